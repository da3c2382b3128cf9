/// A batch of vote journal records that is written and acknowledged as a unit.
package struct VoteStep: Hashable, Sendable {
  /// The maximum record size.
  package static let recordBytesMax = BlockLimits.bodyBytesMax + 65_536
  /// The maximum number of records per step.
  package static let recordsMax = 65_536

  /// A strictly increasing number, reported by `onDurable`.
  package let sequence: UInt64
  /// The records, which recovery replays in this order.
  package let records: [[UInt8]]
  /// Whether the records supersede all earlier ones, which are then discarded.
  package let isCheckpoint: Bool
  /// Whether this checkpoint completes recovery from a lost vote journal, so that the validator can
  /// safely sign again.
  package let endsRecovery: Bool

  /// Makes a step; only a checkpoint can end recovery.
  package init(
    sequence: UInt64, records: [[UInt8]], isCheckpoint: Bool = false, endsRecovery: Bool = false
  ) {
    precondition(
      isCheckpoint || !endsRecovery, "step \(sequence) ends amnesia without a checkpoint")
    precondition(
      records.count <= VoteStep.recordsMax, "step \(sequence) has \(records.count) records")
    precondition(
      records.allSatisfy { $0.count <= VoteStep.recordBytesMax },
      "step \(sequence) has a record of \(records.map(\.count).max() ?? 0) bytes")
    self.sequence = sequence
    self.records = records
    self.isCheckpoint = isCheckpoint
    self.endsRecovery = endsRecovery
  }

  /// The size charged against the write queue.
  package var byteCount: Int { records.reduce(64) { $0 + $1.count + 8 } }
}
