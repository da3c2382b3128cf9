internal import AnswerCore
internal import Crypto
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState
internal import Wire

/// A hidden answer of another node, of whose key this node holds a share.
struct HeldEscrow: Sendable {
  let sealed: AnswerCommitment
  let escrow: AnswerEscrow
  /// The operation that sealed it, and its node.
  let stamp: OperationStamp
  let home: NodeID
  /// All of that as it is kept on the disk.
  let stored: WithheldOperation

  /// The right pads that were released, each once.
  var pads: [SharePad] = []
  var isReleased = false

  /// Takes a seal; `nil` when it has no escrow.
  init?(_ operation: [UInt8], at stamp: OperationStamp, by home: NodeID) {
    guard case .seal(let sealed)? = SwarmOperation.hiding(operation), let escrow = sealed.escrow
    else { return nil }
    (self.sealed, self.escrow, self.stamp, self.home) = (sealed, escrow, stamp, home)
    var writer = WireWriter()
    // No operation has this tag.
    writer.write(UInt8(0))
    for digest in [home.key, stamp.lane.digest] { writer.write(digest) }
    for number in [stamp.time.raw, stamp.number, UInt64(stamp.index)] {
      writer.writeVariable(number)
    }
    stored = WithheldOperation(writer.bytes + operation)
  }

  /// Reads what was kept on the disk; `nil` when it is something else.
  init?(stored bytes: [UInt8]) {
    var cursor = WireCursor()
    let span = bytes.span.bytes
    do throws(WireError) {
      guard try cursor.readUInt8(span) == 0 else { return nil }
      let (home, lane) = (try cursor.readDigest(span), try cursor.readDigest(span))
      let stamp = try OperationStamp(
        time: HybridTime(raw: cursor.readVariable(span)), lane: LaneID(digest: lane),
        number: cursor.readVariable(span),
        index: Int(cursor.readVariable(span, limit: UInt64(BundleLimits.operationsMax))))
      self.init(Array(bytes[cursor.offset...]), at: stamp, by: NodeID(key: home))
    } catch {
      return nil
    }
  }
}

/// The escrows that this node holds a share of, from their seal until their question is opened.
///
/// ```
/// held ── OPENING, and not shown within 2 s ──► own share released ── threshold ──► recovered
///   └── shown by anybody, or the question goes on without it ──► dropped
/// ```
///
/// Invariants:
/// - K3: a share is released only when the final state says that its question is `OPENING`.
/// - K4: no node has more than `bytesOfOneMax` held here.
struct HeldEscrows: Sendable {
  /// The grace period in which the home node reveals an answer by itself.
  private static let grace = TimeSpan.seconds(2)
  /// The interval between checks for enough shares. Holders take turns at this pace, so that
  /// usually one of them writes the answer.
  private static let turn = TimeSpan.milliseconds(400)
  private static let bytesOfOneMax = 64 << 20

  private struct Question: Sendable {
    let deadline: UInt64
    var answers = ChunkedMap<AgentID, [HeldEscrow]>()
    /// When it is looked at next; `nil` until it is being opened.
    var due: Instant?
    var looks = 0
  }

  private let key: SigningKey
  private var questions = ChunkedMap<QuestionID, Question>()
  // For lookup alone.
  private var secrets: [NodeID: Digest?] = [:]
  private var byteCounts: [NodeID: Int] = [:]
  /// When a question is looked at next.
  private(set) var nextLook: Instant?
  private(set) var count = 0
  /// Answers of other nodes that this one has opened in this run.
  private(set) var recoveredCount: UInt64 = 0
  /// Escrows for which there was no room in this run.
  private(set) var refusedCount: UInt64 = 0

  init(key: SigningKey) { self.key = key }

  /// The secret that this node has with another one.
  mutating func secret(with node: NodeID) -> Digest? {
    if let known = secrets[node] { return known }
    let secret = key.secret(sharedWith: node.key)
    secrets[node] = secret
    return secret
  }

  /// Holds an escrow if this node has a share of it, and room; says whether it is new.
  mutating func hold(_ held: HeldEscrow, until deadline: UInt64) -> Bool {
    let (name, agent) = (held.sealed.question, held.sealed.agent)
    guard let secret = secret(with: held.home),
      held.escrow.index(of: held.escrow.pad(by: secret)) != nil,
      questions[name]?.answers[agent]?.contains(where: { $0.home == held.home }) != true
    else { return false }
    guard byteCounts[held.home, default: 0] + held.stored.bytes.count <= Self.bytesOfOneMax else {
      refusedCount += 1
      return false
    }
    var question = questions.removeValue(forKey: name) ?? Question(deadline: deadline)
    question.answers[agent] = (question.answers[agent] ?? []) + [held]
    questions[name] = question
    byteCounts[held.home, default: 0] += held.stored.bytes.count
    count += 1
    return true
  }

  /// Takes a share that some node has released.
  mutating func take(_ share: ReleasedShare) {
    change(share.question, share.agent) { escrows in
      for index in escrows.indices
      where escrows[index].escrow.index(of: share.pad) != nil
        && !escrows[index].pads.contains(share.pad)
      {
        escrows[index].pads.append(share.pad)
      }
    }
  }

  /// Lets go of the escrow of an answer that an operation of a lane shows; gives what it was stored
  /// as.
  mutating func drop(shown answer: AnswerReveal, in lane: LaneID) -> [Digest] {
    var shown: [HeldEscrow] = []
    change(answer.posting.question, answer.posting.agent) { escrows in
      let seal = answer.sealed.seal
      let isShown = { (held: HeldEscrow) in
        held.sealed.seal == seal
          && (answer.sealStamp.map { $0 == held.stamp } ?? (lane == held.stamp.lane))
      }
      shown = escrows.filter(isShown)
      escrows.removeAll(where: isShown)
    }
    return release(shown)
  }

  private mutating func change(
    _ name: QuestionID, _ agent: AgentID, _ body: (inout [HeldEscrow]) -> Void
  ) {
    let place = questions.search(name)
    guard place.isFound, var escrows = questions[place].answers[agent] else { return }
    body(&escrows)
    questions[place].answers[agent] = escrows.isEmpty ? nil : escrows
    if questions[place].answers.isEmpty { questions.remove(at: place) }
  }

  private mutating func release(_ escrows: [HeldEscrow]) -> [Digest] {
    count -= escrows.count
    for held in escrows {
      let left = byteCounts[held.home, default: 0] - held.stored.bytes.count
      precondition(left >= 0 && left <= Self.bytesOfOneMax, "K4: \(left) bytes held for one node")
      byteCounts[held.home] = left
    }
    return escrows.map(\.stored.digest)
  }

  /// Follows the final state; gives what the escrows were stored as that are needed no more.
  mutating func follow(_ courses: FinalPhases, at now: Instant) -> [Digest] {
    var dropped: [Digest] = []
    for (name, question) in questions {
      let phase = courses[name]?.phase
      if phase == .debating || courses.isOver(name, until: question.deadline) {
        dropped += release(question.answers.flatMap(\.value))
        questions[name] = nil
      } else if phase == .opening, question.due == nil {
        questions[name]?.due = now + Self.grace
      }
    }
    nextLook = questions.compactMap(\.value.due).min()
    return dropped
  }

  /// The operations that are to be written now, each with the answer that it is about: this node's
  /// shares, and answers that enough shares have opened.
  mutating func due(at now: Instant) -> [(sealed: AnswerCommitment, operation: [UInt8])] {
    guard let first = nextLook, first <= now else { return [] }
    var operations: [(sealed: AnswerCommitment, operation: [UInt8])] = []
    for (name, var question) in questions where question.due.map({ $0 <= now }) == true {
      for (agent, var escrows) in question.answers {
        for index in escrows.indices {
          if let next = next(for: &escrows[index], looks: question.looks) {
            operations.append((escrows[index].sealed, next.encoded))
          }
        }
        question.answers[agent] = escrows
      }
      (question.due, question.looks) = (now + Self.turn, question.looks + 1)
      questions[name] = question
    }
    nextLook = questions.compactMap(\.value.due).min()
    return operations
  }

  private mutating func next(for held: inout HeldEscrow, looks: Int) -> SwarmOperation? {
    guard let pad = secret(with: held.home).map(held.escrow.pad) else { return nil }
    guard held.isReleased else {
      held.isReleased = true
      return .share(ReleasedShare(of: held.sealed, pad: pad))
    }
    guard held.pads.count >= held.escrow.threshold,
      looks > min(held.escrow.index(of: pad) ?? 0, 3)
    else { return nil }
    // Once: what a lying node has sealed opens no better later.
    defer { held.pads = [] }
    guard var answer = held.escrow.open(with: held.pads).flatMap(SwarmOperation.openedAnswer),
      answer.sealed.seal == held.sealed.seal
    else { return nil }
    answer.sealStamp = held.stamp
    recoveredCount += 1
    return .open(answer)
  }
}
