/// The client operations of one run, in the order in which their calls were recorded.
///
/// Appending is cheap and in place. The size is bounded: when the history is full, `begin` returns
/// `nil` and the client must not send the operation, because an unrecorded effect would look like a
/// violation.
package struct History: Equatable, Sendable {
  /// A reference to an operation that awaits its response.
  package struct Handle: Hashable, Sendable {
    fileprivate let index: Int
  }

  package static let capacityDefault = 1_000_000

  /// The maximum number of operations.
  package let capacity: Int
  package private(set) var records: [HistoryRecord] = []

  package init(capacity: Int = Self.capacityDefault) {
    precondition(capacity > 0, "a history of \(capacity) operations")
    self.capacity = capacity
  }

  /// Whether no operation can be added.
  package var isFull: Bool { records.count >= capacity }

  /// The record of a call.
  package subscript(handle: Handle) -> HistoryRecord { records[handle.index] }

  /// Records a call. Returns `nil` when full, in which case the operation must not be sent.
  package mutating func begin(
    client: UInt64, key: String, operation: HistoryOperation, at call: UInt64
  ) -> Handle? {
    guard !isFull else { return nil }
    records.append(HistoryRecord(client: client, key: key, operation: operation, call: call))
    return Handle(index: records.count - 1)
  }

  /// Records the response to a call. Without one, the result stays unknown.
  package mutating func complete(_ handle: Handle, _ result: HistoryResult, at instant: UInt64) {
    precondition(handle.index < records.count, "a handle from another history")
    records[handle.index].complete(result, at: instant)
  }

  /// Appends a complete record. Returns `false` when full.
  package mutating func append(_ record: HistoryRecord) -> Bool {
    guard !isFull else { return false }
    records.append(record)
    return true
  }
}
