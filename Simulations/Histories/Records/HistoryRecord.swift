/// One client operation: its request, result and timing.
///
/// Instants are nanoseconds on a clock that all clients share.
package struct HistoryRecord: Equatable, Sendable {
  /// The client. Workloads keep at most one operation in flight per client.
  package let client: UInt64
  /// The key, the lock's name, or the watched prefix.
  package let key: String
  package let operation: HistoryOperation
  package private(set) var result: HistoryResult
  /// The call time.
  package let call: UInt64
  /// The response time; `nil` if there was no response, in which case the result is unknown.
  package private(set) var returned: UInt64?

  /// The result must be valid for the operation.
  package init(
    client: UInt64, key: String, operation: HistoryOperation, result: HistoryResult = .unknown,
    call: UInt64, returned: UInt64? = nil
  ) {
    self.client = client
    self.key = key
    self.operation = operation
    self.result = .unknown
    self.call = call
    if let returned {
      complete(result, at: returned)
    } else {
      precondition(result == .unknown, "\(result) has no notification time")
    }
  }

  /// Records the response.
  mutating func complete(_ result: HistoryResult, at instant: UInt64) {
    precondition(operation.admits(result), "\(operation.name) cannot have the result \(result)")
    precondition(instant >= call, "answered at \(instant), before the call at \(call)")
    precondition(returned == nil, "answered a second time, at \(instant)")
    self.result = result
    returned = instant
  }
}
