internal import Primitives
package import Records

/// Where and when an operation stands: the total order that extends causality.
///
/// Operations of one lane have rising timestamps, and a bundle's timestamps exceed all in its
/// context, so (time, lane) orders every two operations, and causes come first.
package struct OperationStamp: Hashable, Comparable, Sendable {
  /// The timestamp.
  package let time: HybridTime
  /// The lane.
  package let lane: LaneID
  /// The place within the lane.
  package let number: UInt64
  /// The index within the bundle.
  package let index: Int

  package init(time: HybridTime, lane: LaneID, number: UInt64, index: Int) {
    self.time = time
    self.lane = lane
    self.number = number
    self.index = index
  }

  /// The stamp of no operation.
  package static var none: OperationStamp {
    OperationStamp(time: HybridTime(raw: 0), lane: LaneID(digest: .zero), number: 0, index: 0)
  }

  package static func < (left: OperationStamp, right: OperationStamp) -> Bool {
    if left.time != right.time { return left.time < right.time }
    if left.lane != right.lane { return left.lane < right.lane }
    if left.number != right.number { return left.number < right.number }
    return left.index < right.index
  }
}
