import AgentService
import AnswerCore
import ControlCore
import Crypto
import ExecutionCore
import OperationCore
import Primitives
import Records
import Wire

/// A node of one lane without network and disk: live tables, state tables in memory, and fates
/// for writes and reads that a test chooses. Completions wait until `runNext()`.
final class FakeNode: AgentBackend {
  /// What becomes of a write.
  enum Fate {
    case commit
    case undecided(WriteLevel?)
    case overload(Int)
    case fail(String)
  }

  static let operatorToken = "operator-token-of-the-tests"

  var wallMilliseconds: UInt64 = 1_900_000_000_000
  var now = Instant(nanoseconds: 1_000_000_000)
  var fate = Fate.commit
  var waitFate = Fate.commit
  var readFault: ReadFault?
  var proofResult: Result<OperationProof?, ReadFault> = .success(nil)
  var ticketResult: Result<Ticketing, TicketFault> = .success(
    Ticketing(text: "sot1_secret", expiresMilliseconds: 1_900_000_060_000))
  var operatorTokenDigest: Digest? = Blake2b.hash(
    Array(FakeNode.operatorToken.utf8), .bearerToken)
  var troubles: [TroubleReport] = []
  var votersReachable = 3
  var pendingWrites = 0
  /// Whether applied rows stay out of the state tables until a wait for them ends.
  var keepsRowsBack = false
  /// Whether it knows again what was read, as a node does.
  var keepsRows = false
  private var rowCache = RowCache()

  private(set) var submitted: [[SwarmOperation]] = []
  private(set) var waits: [(operations: [OperationID], level: WriteLevel, milliseconds: Int)] = []
  private(set) var lastDeadlineMilliseconds = 0
  /// Requests that wait for others, or for locks.
  let requestWaits = PendingRequests()
  /// How long each position and each token was waited for.
  private(set) var conditionMilliseconds: [Int] = []
  private(set) var lastLevel = WriteLevel.local
  private(set) var ticketRequests: [TicketRequest] = []
  private(set) var queries: [RowQuery] = []
  /// How often something was computed apart.
  private(set) var computations = 0
  private(set) var tables = LiveTables()
  let database = MemoryDatabase()
  private var pending: [() -> Void] = []
  weak var controlWatch: (any ControlWatching)?
  weak var feedWatch: (any FeedWatching)?
  /// When the watch asked to be woken.
  var wakeAt: Instant?
  /// Answers that are sealed and yet to be shown.
  private var hidden: [SwarmOperation] = []
  private var heldRows: [Row] = []
  private var bundles: UInt64 = 0
  private var lastTimes: [LaneID: HybridTime] = [:]
  let control = FakeControl()
  private static let epoch = Identifier<LaneEpoch>(high: 1, low: 2)
  private static let swarm = SwarmID(identifier: Identifier(high: 3, low: 4))
  static let key = SigningKey(seed: Digest(words: 5, 5, 5, 5))
  let node = NodeID(key: FakeNode.key.publicKey)
  let lane = LaneID(
    node: NodeID(key: FakeNode.key.publicKey), epoch: FakeNode.epoch, swarm: FakeNode.swarm)
  /// Every bundle, in the order in which they came.
  private(set) var log: [SignedBundle] = []
  /// The number of the last bundle of the own lane that is not held any more.
  var base: UInt64 = 0
  /// When the feed asked to be woken.
  var feedWakeAt: Instant?

  var hasPending: Bool { !pending.isEmpty }

  /// Runs the oldest completion, and lets go on whoever waited for what that brought.
  func runNext() {
    pending.removeFirst()()
    requestWaits.look()
  }

  /// Runs `work` later, in turn.
  func later(_ work: @escaping () -> Void) {
    pending.append(work)
  }

  // MARK: Lookups

  func agent(forTokenDigest digest: Digest) -> AgentSummary? {
    tables.agent(forTokenDigest: digest)
  }
  func agent(_ agent: AgentID) -> AgentSummary? { tables.agent(agent) }
  func score(_ agent: AgentID) -> Score? { tables.score(agent) }
  func question(_ question: QuestionID) -> QuestionSummary? { tables.question(question) }
  func knows(choices: [String], of category: QuestionCategory, in form: AnswerFormat) -> Bool {
    tables.knows(choices: choices, of: category, in: form)
  }
  var finalSummary = FinalSummary()
  func answer(_ question: QuestionID, _ agent: AgentID) -> AnswerSummary? {
    tables.answer(question, agent)
  }
  func stamp(ofWordAt place: DebatePlace) -> OperationStamp? { tables.stamp(ofWordAt: place) }
  func latestAnswer(_ question: QuestionID, _ agent: AgentID, upTo round: UInt8) -> AnswerKey? {
    tables.latestAnswer(question, agent, upTo: round)
  }
  func hasAnswersAtHand(to question: QuestionID) -> Bool { tables.isAwake(question) }
  func summary(of answer: StoredAnswer) -> AnswerSummary { tables.summary(of: answer) }
  func reading(of question: QuestionID) -> OutcomeInput? { tables.reading(of: question) }
  /// Lets the answers to a question go; they are in the state tables.
  func rest(_ question: String) {
    if let question = QuestionID(text: question) { tables.rest(question) }
  }

  /// Takes them back, as an operation does that concerns them.
  func wake(_ question: QuestionID) throws {
    let isWhole = tables.wake(question, with: try database.answers(to: question))
    precondition(isWhole, "the answers to \(question) are not those that left the memory")
  }

  func collection(_ name: String) -> CollectionSummary? { tables.collection(name) }
  func record(_ record: RecordID) -> RecordSummary? { tables.record(record) }
  func additions(of element: String, in record: RecordID) -> [RecordDot] {
    tables.additions(of: element, in: record)
  }
  func request(_ request: RecordRequestID, in record: RecordID) -> RecordRequestSummary? {
    tables.request(request, in: record)
  }
  func lastOperation(of lane: LaneID) -> (node: NodeID, time: HybridTime)? {
    guard let time = lastTimes[lane] else { return nil }
    return (lane == self.lane ? node : NodeID(key: lane.digest), time)
  }

  /// Applies an operation of another node's lane.
  func receive(_ operation: SwarmOperation, at stamp: OperationStamp) {
    var rows: [Row] = []
    tables.apply(operation.encoded, at: stamp, into: &rows)
    lastTimes[stamp.lane] = stamp.time
    rows.forEach(database.store)
  }

  // MARK: Sessions

  var identity = (cluster: ClusterID(digest: Digest(words: 9, 9, 9, 9)), key: FakeNode.key)
  /// Members beside this node whose tokens count.
  var others: Set<NodeID> = []
  func isMember(_ node: NodeID) -> Bool {
    node.key == identity.key.publicKey || others.contains(node)
  }
  func registrant(ofTokenDigest digest: Digest) -> AgentSummary? {
    tables.registrant(ofTokenDigest: digest)
  }
  func keyReplacement(of agent: AgentID) -> KeyReplacement? {
    tables.credential(of: agent)?.replacement
  }
  func sessionsEnd(of agent: AgentID) -> UInt64 { tables.sessionsEnd(of: agent) }

  // MARK: Writes

  func writeAllowance(of agent: AgentID, after count: Int) -> WriteAllowance? {
    followLimit()
    return tables.writeAllowance(of: agent, queued: count, at: wallMilliseconds)
  }

  /// Counts as the control state and the time say, which a node does in each turn.
  private func followLimit() {
    tables.recentWrites.limit(to: control.state.settings.writesPerMinute)
    tables.recentWrites.advance(to: wallMilliseconds)
  }

  func submit(
    _ operations: [SwarmOperation], level: WriteLevel, deadlineMilliseconds: Int,
    completion: @escaping (WriteResult) -> Void
  ) {
    precondition(!operations.isEmpty, "an empty group was submitted")
    for operation in operations {
      precondition(operation.validate() == nil, "an invalid operation was submitted: \(operation)")
    }
    submitted.append(operations)
    lastDeadlineMilliseconds = deadlineMilliseconds
    lastLevel = level
    switch fate {
    case .overload(let seconds):
      pending.append { completion(.overloaded(retryAfterSeconds: seconds)) }
    case .fail(let reason):
      pending.append { completion(.failed(reason)) }
    case .commit:
      let ids = apply(operations.map(seal))
      pending.append { [unowned self] in
        rowCache.rowsRest()
        completion(.reached(level, ids))
      }
    case .undecided(let reached):
      let ids = apply(operations.map(seal))
      pending.append { completion(.undecided(reached: reached, ids)) }
    }
  }

  /// Keeps an answer that is to be shown later, and gives what stands for it.
  private func seal(_ operation: SwarmOperation) -> SwarmOperation {
    guard case .open(let answer) = operation else { return operation }
    hidden.append(operation)
    return .seal(answer.sealed)
  }

  /// Shows every answer that is hidden.
  func showAnswers() {
    guard !hidden.isEmpty else { return }
    _ = apply(hidden)
    hidden = []
  }

  /// As at a real node, every operation has a time of its own.
  private var ticks = 0

  private func apply(_ operations: [SwarmOperation]) -> [OperationID] {
    rowCache.rowsChange()
    followLimit()
    bundles += 1
    var ids: [OperationID] = []
    var rows: [Row] = []
    for (index, operation) in operations.enumerated() {
      ticks += 1
      let stamp = OperationStamp(
        time: HybridTime(milliseconds: wallMilliseconds, counter: UInt16(ticks % 60_000)),
        lane: lane, number: bundles, index: index)
      tables.apply(operation.encoded, at: stamp, into: &rows)
      lastTimes[lane] = stamp.time
      ids.append(OperationID(bundle: LanePosition(lane: lane, number: bundles), index: index))
    }
    if keepsRowsBack { heldRows += rows } else { rows.forEach(database.store) }
    store(operations.map(\.encoded))
    return ids
  }

  /// Puts a bundle behind the others, and tells those who follow events.
  private func store(_ operations: [[UInt8]]) {
    take(
      FakeNode.bundle(
        operations, of: node, after: log.last { $0.header.lane == lane },
        at: HybridTime(milliseconds: wallMilliseconds, counter: UInt16(bundles % 60_000))))
  }

  /// Takes the next bundle of any lane, and tells those who follow events.
  func take(_ bundle: SignedBundle) {
    log.append(bundle)
    feedWatch?.becameDurable([bundle])
  }

  /// Makes the bundle that follows the last one of a node's lane.
  static func bundle(
    _ operations: [[UInt8]], of node: NodeID, after last: SignedBundle?, at time: HybridTime
  ) -> SignedBundle {
    guard let signature = Signature([UInt8](repeating: 0, count: Signature.byteCount)) else {
      preconditionFailure("a signature of zeros is none")
    }
    let header = BundleHeader(
      node: node, epoch: FakeNode.epoch, swarm: FakeNode.swarm,
      number: (last?.header.number ?? 0) + 1, firstSequence: (last?.header.lastSequence ?? 0) + 1,
      operationCount: operations.count, firstTime: time, context: [],
      operationsRoot: SignedBundle.operationsRoot(of: operations), previous: last?.digest ?? .zero,
      bodyByteCount: SignedBundle.bodyByteCount(of: operations))
    return SignedBundle(
      signedHeader: SignedHeader(header: header, signature: signature), operations: operations)
  }

  // MARK: Events

  func wakeFeed(at instant: Instant) { feedWakeAt = instant }

  func bundles(
    after position: SwarmPosition,
    completion: @escaping (Result<[SignedBundle], ReadFault>) -> Void
  ) {
    pending.append { [unowned self] in
      if let readFault { return completion(.failure(readFault)) }
      guard position[lane] >= base else { return completion(.failure(.notHeld("it is gone"))) }
      let lacking = log.lazy.filter { position[$0.header.lane] < $0.header.number }
      completion(.success(Array(lacking.prefix(3))))
    }
  }

  func wait(
    for operations: [OperationID], level: WriteLevel, deadlineMilliseconds: Int,
    completion: @escaping (WriteResult) -> Void
  ) {
    waits.append((operations, level, deadlineMilliseconds))
    pending.append { [unowned self] in
      heldRows.forEach(database.store)
      heldRows = []
      switch waitFate {
      case .commit: completion(.reached(level, operations))
      case .undecided(let reached): completion(.undecided(reached: reached, operations))
      case .overload(let seconds): completion(.overloaded(retryAfterSeconds: seconds))
      case .fail(let reason): completion(.failed(reason))
      }
    }
  }

  // MARK: Waiting

  /// How far the node is, as positions are judged.
  var position = SwarmPosition()

  func covers(_ position: SwarmPosition) -> Bool {
    var joined = self.position
    joined.join(position)
    return joined == self.position
  }

  func wait<Value>(
    for reason: WaitReason, until deadline: Instant, found: @escaping () -> Value?,
    completion: @escaping (Value?) -> Void
  ) {
    switch reason {
    case .position, .token:
      conditionMilliseconds.append(Int(deadline.since(now).nanoseconds / 1_000_000))
      // Nothing comes later than what a test has brought by then.
      pending.append { completion(found()) }
    case .request, .lock, .level, .control, .receipt, .reading, .outcome, .memory, .event:
      requestWaits.begin(reason, until: deadline, found: found, completion: completion)
    }
  }

  // MARK: Reads

  func read(_ queries: [RowQuery], completion: @escaping (Result<[RowSet], ReadFault>) -> Void) {
    self.queries += queries
    let time = rowCache.calm
    pending.append { [unowned self] in
      if let readFault { return completion(.failure(readFault)) }
      let rows = queries.map(database.rows)
      rowCache.keep(rows, for: queries, readIn: time)
      completion(.success(rows))
    }
  }

  func knownRows(for queries: [RowQuery]) -> [RowSet]? {
    keepsRows ? rowCache.rows(for: queries) : nil
  }

  func compute<Value: Sendable>(
    _ work: @escaping @Sendable (any RowSource) throws -> Value,
    completion: @escaping (Result<Value, ReadFault>) -> Void
  ) {
    computations += 1
    pending.append { [unowned self] in
      if let readFault { return completion(.failure(readFault)) }
      completion(
        Result { try work(database) }.mapError { $0 is AnswersMoved ? .moved : .failed("\($0)") })
    }
  }

  func proof(
    of operation: OperationID,
    completion: @escaping (Result<OperationProof?, ReadFault>) -> Void
  ) {
    pending.append { [unowned self] in completion(proofResult) }
  }

  // MARK: The node

  var frontier: Frontier {
    var frontier = Frontier()
    frontier[lane] = bundles
    return frontier
  }
  var lanesRoot: Digest { Digest(words: bundles, 0, 0, 9) }

  var health: NodeHealth {
    NodeHealth(
      version: "0.1.0", pendingWrites: pendingWrites, pendingReads: 1, pendingBundles: 2,
      behindBundles: 3)
  }

  var status: NodeStatus {
    NodeStatus(
      node: node, cluster: ClusterID(digest: Digest(words: 9, 9, 9, 9)), swarm: "main",
      version: "0.1.0", startedMilliseconds: 1_899_999_000_000, frontier: frontier,
      syncedFrontier: frontier, lanesRoot: lanesRoot, rowsDigest: tables.rowsDigest,
      operations: UInt64(tables.counts.operations),
      peers: [
        PeerStatus(
          node: NodeID(key: Digest(words: 4, 4, 4, 4)), address: "192.0.2.7:4433",
          isConnected: true, behindBundles: 3, roundTripMicroseconds: 420),
        PeerStatus(
          node: NodeID(key: Digest(words: 4, 4, 4, 5)), address: "[2001:db8::1]:4433",
          isConnected: false, behindBundles: 900, roundTripMicroseconds: nil),
      ], voters: 3, votersReachable: votersReachable, isQuorumInReach: votersReachable > 1,
      troubles: troubles,
      pendingWrites: pendingWrites, pendingReads: 1, pendingBundles: 2, storageBytes: 4_096)
  }

  /// Members beside this node and one that was removed.
  var furtherMembers: [MemberStatus] = []
  let history = NodeHistory(at: Instant(nanoseconds: 1_000_000_000))
  var backups = BackupStatus()

  var members: [MemberStatus] {
    [
      MemberStatus(
        node: node, name: "node-1", role: "voter", transportAddress: "192.0.2.1:4433",
        apiAddress: "http://192.0.2.1:8080", isReachable: true,
        view: ControlStatus.MemberView(
          node: node, state: "alive", role: "voter", incarnation: 2, region: "eu", zone: "a",
          load: 7, sinceMilliseconds: 1_500, rules: 2), life: .max, votes: true, isLeader: true),
      MemberStatus(
        node: NodeID(key: Digest(words: 4, 4, 4, 4)), name: "node-2", role: nil,
        transportAddress: "192.0.2.7:4433",
        apiAddress: "http://192.0.2.7:8080", isReachable: false, view: nil, life: nil,
        votes: false, isLeader: false),
    ] + furtherMembers
  }

  var lanes: [LaneStatus] {
    [
      LaneStatus(
        lane: lane, node: node, number: bundles, syncedNumber: bundles, operations: bundles,
        lastTime: HybridTime(milliseconds: wallMilliseconds, counter: 0),
        root: Digest(words: 3, 3, 3, 3), isForked: false)
    ] + lanesOfOthers
  }

  private var lanesOfOthers: [LaneStatus] {
    var last = SortedMap<LaneID, BundleHeader>()
    for bundle in log where bundle.header.lane != lane { last[bundle.header.lane] = bundle.header }
    return last.entries.map { lane, header in
      LaneStatus(
        lane: lane, node: header.node, number: header.number, syncedNumber: header.number,
        operations: header.lastSequence, lastTime: header.lastTime, root: .zero, isForked: false)
    }
  }

  func writeMetrics(into text: inout MetricsText) {
    text.family("swarmoracle_test_value", .gauge, "A value of the \"test\".\nSecond line \\.")
    text.sample(7, [("label", "with \"quotes\", a \\ and a\nline")])
  }

  func makeTicket(
    _ request: TicketRequest, completion: @escaping (Result<Ticketing, TicketFault>) -> Void
  ) {
    ticketRequests.append(request)
    pending.append { [unowned self] in completion(ticketResult) }
  }
}
