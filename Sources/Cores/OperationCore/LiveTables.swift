internal import AnswerCore
package import Crypto
package import Primitives
package import Records

/// The tentative live state of a swarm: agents, questions, answers, scores, members, records.
///
/// Lanes are applied as they come, so two nodes see the operations of concurrent lanes in different
/// orders, and a malicious lane may name things that arrive later or never. The tables are
/// therefore a function of the *set* of applied operations: every conflict is settled by the
/// operations' stamps and never by the order of arrival (a join in the sense of Shapiro, Preguiça,
/// Baquero and Zawirski, "Conflict-free replicated data types", 2011).
///
/// ```
///  operation ── decode, validate ──► fact (smallest stamp wins) ──► row, set hash
///                                       │ whatever depends on it
///                                       ▼
///                       standing of answers ──► sums per agent ──► score rows
/// ```
///
/// Invariants, whatever the order of arrival:
/// - **I1** Of operations with one key (agent; question; question and agent; question and resolver)
///   the one with the smallest stamp is kept. A node keeps the role of its smallest announcement
///   and the addresses of its largest.
/// - **I2** A resolution is effective if its question is posted, its resolver is registered and may
///   resolve, its value is one of the choices (if there are choices), and no smaller one is such.
/// - **I3** An answer counts if its question is posted, by an agent that is registered and may ask,
///   its own agent is registered and may answer, and is a delegate if there are any, it is not
///   sealed, or opened too late, and one of the choices (if there are choices), its timestamp is
///   not after the deadline, and its stamp is smaller than that of the effective resolution, if
///   any.
/// - **I4** A counted answer counts toward accuracy if the question has an effective resolution by
///   another agent; it is right if the canonical keys are equal, or the texts are near
///   each other where the question asks for texts.
/// - **I5** An agent's score is the sum over its answers. Every registered agent has a score row.
/// - **I6** The set hash covers exactly the newest row of every key.
/// - **I7** The definition of a collection with the smallest stamp counts; its policy chooses what
///   records show and nothing else. A record is what `RecordClock` makes of its writes, the sum of
///   its additions, a request being counted once, and the elements with an addition that stands.
/// - **I8** Changes of records are applied in the order of their lane, each once: lanes are
///   delivered so. A place that does not come after the last one of this run changes nothing.
///
///   In this order sealed answers are opened, too.
/// - **I9** An operation is seen whole or not at all, also by who reads while it is applied in
///   steps.
/// - **I10** `AccuracyStatistics` are the sum over the answers that count toward accuracy (I4) to questions
///   that have a form.
/// - **I11** An operation that came with later rules than the first counts if it is stamped after
///   these came into force, see `RulesInForce`.
/// - **I12** Of the moments at which an agent ended its sessions the latest counts.
/// - **I13** Of what is said about memories every operation has its row, whatever it comes to.
///
/// A stamp must name one operation: lanes are checked for that before they are applied. Texts of
/// answers are in storage only. An answer is applied in O(log answers to its question); a
/// resolution in O(answers to its question); a registration that changes what an agent may do in
/// O(questions, and answers to those that it asked, answered or resolved). The latter two can be
/// applied in steps.
///
/// Answers to questions that are over leave the memory, and come back when something needs them:
/// see `rest`. What the tables say does not change by that.
package struct LiveTables: Sendable {
  var agents = ChunkedList<AgentEntry>()
  var questions = ChunkedList<QuestionEntry>()
  var resolutions = ChunkedList<ResolutionEntry>()
  var asked = ChunkedList<AskedLink>()
  var lanes: [LaneID] = []
  /// Of each lane the first one of the same node, and of each node its first lane: a lane is a
  /// node's of its own until `note` says whose it is.
  var owners: [UInt32] = []
  var ownLanes: [NodeID: UInt32] = [:]
  var memberEntries = SortedMap<NodeID, MemberEntry>()
  var collections = ChunkedList<CollectionEntry>()
  var records = ChunkedList<RecordEntry>()
  /// The rules by which rows are kept, see `ProtocolVersion`.
  package internal(set) var rules = ProtocolVersion.released
  /// The rules that say which operations count.
  var inForce = RulesInForce.all
  /// Operations that wait for theirs.
  var postponed = PostponedOperations()
  /// How many of the first records may have more writes than the rules keep.
  var recordsToThin = 0
  /// Per lane the place of its last change of a record (I8), beside `lanes`.
  var lastChanges: [(number: UInt64, index: UInt32)] = []

  /// Of the answers in memory to questions for texts, by question, what tells their texts apart.
  var texts = ChunkedMap<UInt32, AnswerTexts>()

  // For lookup alone: their order never reaches a result.
  var agentIndexes = SplitDictionary<AgentID, UInt32>()
  var questionIndexes = SplitDictionary<QuestionID, UInt32>()
  var resolutionIndexes = SplitDictionary<UInt64, UInt32>()
  var laneIndexes: [LaneID: UInt32] = [:]
  /// The registered agent with the smallest stamp among those with a token; the rest hang off it.
  var tokenIndexes = SplitDictionary<Digest, UInt32>()

  var collectionIndexes = SplitDictionary<String, UInt32>()
  var recordIndexes = SplitDictionary<RecordID, UInt32>()
  var elements = SplitDictionary<Identifier<ElementKind>, ElementEntry>()
  var requests = SplitDictionary<RecordRequestID, RequestEntry>()
  var sessionsEnds = SplitDictionary<AgentID, SessionsEndEntry>()
  var credentials = SplitDictionary<AgentID, CredentialEntry>()
  /// The agents of `credentials` by the digest of their key.
  var credentialHolders = SplitDictionary<Digest, [AgentID]>()

  /// What is left to do of the operation at work, the next step last.
  var consequences: [DeferredUpdate] = []
  /// Agents whose score row is to be written when that is done.
  var dirtyScores: [UInt32] = []
  /// What declared truths have taught (I10).
  var lessons = AccuracyStatistics()
  /// Lists of choices that are known, by name: `noIndex` while no truth was declared for one.
  var listIndexes = SplitDictionary<ChoiceListID, UInt32>()
  /// Lessons whose rows are to be written when the operation at work is done.
  var changedLessons: [ChangedLesson] = []
  /// How often they changed, a score, or what was asked of whom.
  var grounds = OutcomeGrounds()
  /// What readers see meanwhile; `nil` unless an operation may pause.
  var earlier: EarlierView?
  /// Whether an operation from which much follows may pause.
  var isStepwise = false
  /// Operations that concern no more answers are applied at once in any case.
  package var atOnceMax: UInt32 = 256
  var registeredAgents = 0
  /// How many of them may answer.
  package internal(set) var registeredAnswerers = 0
  var postedQuestions = 0
  var answerCount = 0
  var definedCollections = 0
  var appliedOperations = 0
  var ignoredOperations = 0
  /// How much agents have written lately.
  package var recentWrites = RecentWrites()

  // Rest.
  /// Answers at rest without which the operation at work cannot go on.
  var needed: AnswersWanted?
  /// How many answers of an agent are not in memory, when questions that it answered are needed.
  var sleepingAnswers: UInt32 = 0
  /// Answers at rest that were read and have not been needed yet. For lookup alone.
  var recalled: [AnswersWanted: AnswersFound] = [:]
  var waking = Waking()
  /// Whether what was read last is not what left the memory. It is `wanted` still.
  package internal(set) var areAnswersDamaged = false
  /// An operation on an answer to a question whose answers sleep: applied as soon as they are
  /// awake.
  var delayed: (operation: SwarmOperation, stamp: OperationStamp)?
  /// The question whose answers were woken to be reviewed and go to sleep again at once.
  var visited = noIndex
  /// Questions with answers in memory, by the time after which they may rest.
  var restless = ChunkedMap<RestDue, Void>()
  /// The question that is being laid to rest or taken out of it, and from which agent's answer on
  /// that is left to do.
  var resting: (question: UInt32, next: UInt32)?
  /// Questions at rest that the operation at work has opened again.
  var opened: [UInt32] = []
  /// The time until which questions were last laid to rest.
  var restedUntil: UInt64 = 0
  /// Sums at rest whose rows are to be written.
  var dirtySums: (questions: [UInt32], agents: [UInt32]) = ([], [])
  /// The sum of the first words of the digests of all rows that a start reads.
  var startMark: UInt64 = 0
  /// The same, as loaded.
  var restoredMark: UInt64?

  /// Whether rows are being loaded; see `restore`.
  var isRestoring = false
  /// Writes of records as loaded, to be put beside their records.
  var restoredWrites: [(record: RecordID, write: KeptWrite)] = []
  /// Questions that were answered and are not at rest, as loaded: their answers are to be read.
  var restoredRestless: [UInt32] = []
  /// Terms of questions as loaded, to be put beside them.
  var restoredTerms: [(question: UInt32, terms: QuestionTerms)] = []
  /// Their policies likewise. For lookup alone.
  var restoredPolicies: [UInt32: PolicyRow] = [:]
  /// Aliases as loaded, to be put beside their resolutions.
  var restoredAliases: [AliasRow] = []
  /// Tables of agents as loaded, to be put beside their lists.
  var restoredTables: [(list: ChoiceListID, agent: UInt32, table: AccuracyStatistics.ChoiceTable)] =
    []
  /// Whether answers are judged that the loaded lessons have counted.
  var areLessonsLoaded = false
  /// Score rows as loaded, to be compared with the sums.
  var restoredScores: [ScoreRow] = []

  /// The hash of the set of all rows (I6).
  package internal(set) var rowSet = LatticeHash()
  var hashesRows: Bool

  /// Makes empty tables. Whoever commits to the rows in another way needs no hash of their set.
  package init(hashesRows: Bool = true) {
    self.hashesRows = hashesRows
  }

  /// The same tables for somebody who commits to the rows in another way.
  package var withoutHash: LiveTables {
    var copy = self
    copy.hashesRows = false
    copy.rowSet = LatticeHash()
    copy.dirtySums = ([], [])
    return copy
  }

  /// The digest of the set of all rows: equal on nodes that applied the same operations; of no
  /// meaning when rows are not hashed.
  package var rowsDigest: Digest { rowSet.digest }

  /// Applies one operation and appends the rows that change to `rows`.
  ///
  /// Bytes that are no operation, or break a rule of `SwarmOperation.validate()`, change nothing
  /// and are counted. Applying an operation again at the same stamp changes nothing.
  package mutating func apply(
    _ operation: [UInt8], at stamp: OperationStamp, into rows: inout [Row]
  ) {
    _ = begin(operation, at: stamp, into: &rows)
    var effort = Int.max
    _ = goOn(within: &effort, into: &rows)
    precondition(needed == nil, "an operation that cannot wait needs answers that sleep")
  }

  /// Takes an operation in; what follows from it is left to do. Gives what that has cost.
  mutating func begin(
    _ operation: [UInt8], at stamp: OperationStamp, into rows: inout [Row]
  ) -> Int {
    precondition(!isRestoring, "an operation was applied before finishRestore()")
    precondition(
      earlier == nil && needed == nil && resting == nil,
      "an operation was applied before the last one was")
    appliedOperations += 1
    let decoded = SwarmOperation.valid(operation)
    switch decoded.map({ inForce.counts($0.rules, at: stamp.time) }) ?? false {
    case true?:
      if let decoded {
        recentWrites.count(decoded, at: stamp.time)
        if case .open = decoded, hasPostponed, !isTakingUp {
          // What it opens may have been sealed by an operation that still waits.
          postponeAgain(operation, at: stamp, into: &rows)
        } else {
          take(decoded, at: stamp, into: &rows)
        }
      }
    case false?: ignoredOperations += 1
    case nil: postpone(operation, at: stamp, into: &rows)
    }
    // What breaks a rule may do so only after it was compared.
    let compared = decoded?.header.comparedByteCount ?? operation.count
    return StepCost.operation + compared / StepCost.comparedBytes
  }

  /// Applies an operation that keeps the rules; rows of scores follow with `writeScores`. All
  /// answers that it concerns must be awake.
  package mutating func settle(
    _ operation: SwarmOperation, at stamp: OperationStamp, into rows: inout [Row]
  ) {
    take(operation, at: stamp, into: &rows)
    reviewAll()
    precondition(needed == nil, "an operation that cannot wait needs answers that sleep")
  }

  mutating func take(
    _ operation: SwarmOperation, at stamp: OperationStamp, into rows: inout [Row]
  ) {
    let compact = compact(stamp)
    switch operation {
    case .register(let registration):
      register(registration, stamp, compact, into: &rows)
    case .ask(let posting): post(posting, stamp, compact, into: &rows)
    case .answer(let posting): answer(posting, stamp, compact, into: &rows)
    case .seal(let answer): seal(answer, stamp, compact, into: &rows)
    case .open(let answer): open(answer, stamp, compact, into: &rows)
    case .speak(let word): speak(word, stamp, compact, into: &rows)
    case .resolve(let resolution): resolve(resolution, stamp, compact, into: &rows)
    case .close, .share: break
    case .announce(let announcement): announce(announcement, stamp, compact, into: &rows)
    case .define(let definition): define(definition, stamp, compact, into: &rows)
    case .change(let change): self.change(change, stamp, compact, into: &rows)
    case .endSessions(let end): self.end(end, stamp, into: &rows)
    case .replaceKey(let replacement): replaceKey(replacement, stamp, into: &rows)
    case .memory(let operation): note(operation, stamp, into: &rows)
    case .request(let record): note(record, stamp, into: &rows)
    }
  }
}

// MARK: - Dense indices and stamps

extension LiveTables {
  /// The index of an agent, as a placeholder when it is new.
  mutating func index(of agent: AgentID) -> UInt32 {
    if let index = agentIndexes[agent] { return index }
    let index = UInt32(agents.count)
    agents.append(AgentEntry(agent: agent))
    agentIndexes[agent] = index
    return index
  }

  /// The index of a question, as a placeholder when it is new.
  mutating func index(of question: QuestionID) -> UInt32 {
    if let index = questionIndexes[question] { return index }
    let index = UInt32(questions.count)
    questions.append(QuestionEntry(question: question))
    questionIndexes[question] = index
    return index
  }

  /// The key of a question with a resolver in the lookup table.
  static func pair(_ question: UInt32, _ agent: UInt32) -> UInt64 {
    UInt64(question) << 32 | UInt64(agent)
  }

  mutating func compact(_ stamp: OperationStamp) -> CompactStamp {
    precondition(
      (0...Int(UInt32.max)).contains(stamp.index), "index \(stamp.index) within a bundle")
    return CompactStamp(
      time: stamp.time.raw, number: stamp.number, lane: laneIndex(of: stamp.lane),
      index: UInt32(stamp.index))
  }

  /// The index of a lane, which is a new one when it was not named before.
  mutating func laneIndex(of lane: LaneID) -> UInt32 {
    if let known = laneIndexes[lane] { return known }
    let index = UInt32(lanes.count)
    lanes.append(lane)
    owners.append(index)
    lastChanges.append((0, 0))
    laneIndexes[lane] = index
    return index
  }

  /// Takes note whose lane it is: who registers agents is held to what one owner's answers may
  /// weigh, see `OwnerShares`.
  package mutating func note(_ node: NodeID, of lane: LaneID) {
    let index = laneIndex(of: lane)
    let first = ownLanes[node] ?? index
    ownLanes[node] = first
    if owners[Int(index)] == first { return }
    owners[Int(index)] = first
    grounds.agents += 1
  }

  func expand(_ stamp: CompactStamp) -> OperationStamp {
    OperationStamp(
      time: HybridTime(raw: stamp.time), lane: lanes[Int(stamp.lane)], number: stamp.number,
      index: Int(stamp.index))
  }

  /// The order of `OperationStamp`, on the compact form.
  func precedes(_ left: CompactStamp, _ right: CompactStamp) -> Bool {
    left.precedes(right, lanes)
  }

  /// Takes a row out of the set hash (I6).
  mutating func removeDigest(_ old: Digest) {
    guard hashesRows else { return }
    startMark &-= old.words.0
    rowSet.remove(old)
  }

  /// Replaces a row in the set hash (I6).
  mutating func replaceDigest(_ old: Digest?, with new: Digest) {
    guard hashesRows else { return }
    startMark &+= new.words.0 &- (old?.words.0 ?? 0)
    // The hash over rows that are loaded with a mark is loaded, too.
    if restoredMark != nil { return }
    if let old { rowSet.remove(old) }
    rowSet.insert(new)
  }
}

extension LiveTables {
  /// Applies every operation of a bundle, each with its stamp.
  package mutating func apply(_ bundle: SignedBundle, into rows: inout [Row]) {
    for (index, operation) in bundle.operations.enumerated() {
      apply(operation, at: bundle.stamp(ofOperation: index), into: &rows)
    }
  }
}

extension SignedBundle {
  /// The stamp of one of the bundle's operations.
  package func stamp(ofOperation index: Int) -> OperationStamp {
    OperationStamp(
      time: HybridTime(raw: header.firstTime.raw + UInt64(index)), lane: header.lane,
      number: header.number, index: index)
  }
}
