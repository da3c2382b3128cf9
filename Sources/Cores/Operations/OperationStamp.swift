internal import Primitives
package import Records

/// An operation's position in a total order that extends causality.
///
/// Timestamps increase within a lane, and a bundle's timestamps exceed all those in its context, so
/// (time, lane) orders any two operations, and causes come first.
package struct OperationStamp: Hashable, Comparable, Sendable {
  package let time: HybridTime
  package let lane: LaneID
  /// The bundle's sequence number in the lane.
  package let number: UInt64
  /// The index within the bundle.
  package let index: Int

  package init(time: HybridTime, lane: LaneID, number: UInt64, index: Int) {
    self.time = time
    self.lane = lane
    self.number = number
    self.index = index
  }

  /// A placeholder that identifies no operation.
  package static var none: OperationStamp {
    OperationStamp(time: HybridTime(raw: 0), lane: LaneID(digest: .zero), number: 0, index: 0)
  }

  mutating func visit<Visitor: FieldVisitor>(
    _ visitor: inout Visitor, _ field: OperationFault.Field
  )
    throws(Visitor.Failure)
  {
    var time = time.raw
    var lane = lane.digest
    var number = number
    var index = UInt64(index)
    try visitor.visit(&time, field, 0...UInt64(Int64.max))
    try visitor.visit(&lane)
    try visitor.visit(&number, field, 0...UInt64(Int64.max))
    try visitor.visit(&index, field, 0...UInt64(BundleLimits.operationsMax))
    self = OperationStamp(
      time: HybridTime(raw: time), lane: LaneID(digest: lane), number: number, index: Int(index))
  }

  package static func < (left: OperationStamp, right: OperationStamp) -> Bool {
    if left.time != right.time { return left.time < right.time }
    if left.lane != right.lane { return left.lane < right.lane }
    if left.number != right.number { return left.number < right.number }
    return left.index < right.index
  }
}
