internal import Histories
internal import NodeCore
internal import Primitives
internal import Records

/// The record of a run that the checkers compare the nodes against.
struct RunLedger {
  /// A write as its client knows it.
  struct Write {
    let node: Int
    let incarnation: UInt64
    let operations: [[UInt8]]
    let level: WriteLevel
    let submittedAt: Instant
    let deadline: Instant
    /// Whether the node equivocates, in which case its acknowledgements guarantee nothing.
    let isByzantine: Bool
    /// The callback for the write's outcome.
    var completion: ((WriteOutcome) -> Void)?
  }

  /// An acknowledged operation.
  struct AcknowledgedOperation {
    let operation: OperationID
    let bytes: [UInt8]
    let level: WriteLevel
  }

  /// The roots that must match at equal frontiers.
  struct Roots: Equatable {
    let lanes: Digest
    let rows: Digest
  }

  /// The node index of each lane's author.
  var authors: [LaneID: Int] = [:]
  /// Every bundle ever signed, by its digest.
  var signedDigests: Set<Digest> = []
  /// The digest of the bundle that peers first applied at each lane position.
  var digests: [LanePosition: Digest] = [:]
  var roots: [Digest: Roots] = [:]
  var pending: [WriteID: Write] = [:]
  var acknowledged: [AcknowledgedOperation] = []
  /// Wiped lane disks, with their node and the time of loss.
  var lostDisks: [(node: NodeID, disk: SimulatedDisk, at: Instant)] = []
  /// The last ID of a write with a callback, from a range that no other client uses.
  var lastCallbackID: UInt64 = 1 << 50
  var writes = Verdict.Writes()
  /// The writes to lanes that have ended.
  var attempts: [WriteAttempt] = []
  /// The node of each record in the command history; `nil` if the client used a short timeout.
  var commandNodes: [Int?] = []
  var partitions: [PartitionInterval] = []
  var phaseLog = PhaseLog(first: FaultPhase("", from: 0))
  /// The number of crashes whose detection was checked.
  var detections = 0
  /// The latencies of `final` writes.
  var finalDelays: [TimeSpan] = []
  var dissemination = Verdict.Dissemination()
  /// Per bundle and node, the push hops of the first copy; 0 if none arrived.
  var hops: [Digest: [Int]] = [:]
  /// The highest bundle number of each lane.
  private var numbers = SortedMap<LaneID, UInt64>()

  var bundleCount: UInt64 { numbers.entries.reduce(0) { $0 + $1.value } }

  mutating func count(_ position: LanePosition) {
    numbers[position.lane] = max(numbers[position.lane] ?? 0, position.number)
  }

  /// The timeout below which a client gives up deliberately, so that its failure does not count as
  /// an outage.
  static let shortTimeout = TimeSpan.milliseconds(100)

  mutating func record(_ write: Write, _ outcome: WriteAttempt.Outcome, at now: Instant) {

    let hasShortTimeout = write.deadline.since(write.submittedAt) < Self.shortTimeout
    guard !hasShortTimeout || outcome == .acknowledged else { return }
    attempts.append(
      WriteAttempt(
        tier: write.level.tier, call: write.submittedAt.nanoseconds,
        returned: outcome == .unknown ? nil : now.nanoseconds, outcome: outcome,
        node: hasShortTimeout ? nil : write.node))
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
