internal import Histories
internal import NodeCore
internal import Primitives
internal import Records

/// What a run remembers to judge the nodes by.
struct RunLedger {
  /// A write as its client knows it.
  struct Write {
    let node: Int
    let life: UInt64
    let operations: [[UInt8]]
    let level: WriteLevel
    let submittedAt: Instant
    let deadline: Instant
    /// Whether the node signs contradictions: then its promises count for nothing.
    let isLiars: Bool
    /// Who waits for its outcome.
    var done: ((WriteOutcome) -> Void)?
  }

  /// An operation that somebody was promised.
  struct Promise {
    let operation: OperationID
    let bytes: [UInt8]
    let level: WriteLevel
  }

  /// What equal frontiers must agree on.
  struct Roots: Equatable {
    let lanes: Digest
    let rows: Digest
  }

  /// Whose lane is whose.
  var authors: [LaneID: Int] = [:]
  /// Every bundle ever signed, by its digest.
  var signed: Set<Digest> = []
  /// The one bundle of each place that was seen by others or durable.
  var places: [LanePosition: Digest] = [:]
  var roots: [Digest: Roots] = [:]
  var open: [WriteID: Write] = [:]
  var promises: [Promise] = []
  /// Disks of lanes that are gone, with their node and when.
  var lostDisks: [(node: NodeID, disk: SimulatedDisk, at: Instant)] = []
  /// The last write that somebody waits for; no other clients use such numbers.
  var lastAwaited: UInt64 = 1 << 50
  var writes = Verdict.Writes()
  /// The writes to lanes that have ended.
  var attempts: [WriteAttempt] = []
  /// The node of each record in the history of commands; `nil` if its client was hasty.
  var commandNodes: [Int?] = []
  var partitions: [PartitionInterval] = []
  /// The number of crashes whose detection was checked.
  var detections = 0
  /// How long each write took that became final.
  var finalDelays: [TimeSpan] = []
  var spread = Verdict.Spread()
  /// Per bundle and node: after how many hops of pushes it came first; 0 when it did not.
  var hops: [Digest: [Int]] = [:]
  /// Bundles in all lanes, by the largest number of each.
  private var numbers = SortedMap<LaneID, UInt64>()

  var bundleCount: UInt64 { numbers.entries.reduce(0) { $0 + $1.value } }

  mutating func count(_ position: LanePosition) {
    numbers[position.lane] = max(numbers[position.lane] ?? 0, position.number)
  }

  /// The timeout below which a client gives up on purpose, so that its failure is no outage.
  static let hastyTimeout = TimeSpan.milliseconds(100)

  mutating func record(_ write: Write, _ outcome: WriteAttempt.Outcome, at now: Instant) {

    let isHasty = write.deadline.since(write.submittedAt) < Self.hastyTimeout
    guard !isHasty || outcome == .acknowledged else { return }
    attempts.append(
      WriteAttempt(
        tier: write.level.tier, call: write.submittedAt.nanoseconds,
        returned: outcome == .unknown ? nil : now.nanoseconds, outcome: outcome,
        node: isHasty ? nil : write.node))
  }
}

extension WriteLevel {
  var tier: WriteTier {
    switch self {
    case .local: .local
    case .quorum: .quorum
    case .final: .final
    }
  }
}
