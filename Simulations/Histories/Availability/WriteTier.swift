/// The consistency level that a write must reach before it is acknowledged.
package enum WriteTier: String, CaseIterable, Sendable {
  /// Synced on the home node.
  case local
  /// Synced on a majority of the voters.
  case quorum
  /// Finalized by the validators, and executed on the home node.
  case final
  /// Committed to the Raft log.
  case ordered
}

/// A write and its result.
package struct WriteAttempt: Equatable, Sendable {
  /// The result as the client saw it.
  package enum Outcome: String, CaseIterable, Sendable {
    case acknowledged
    /// No response, or an indeterminate one.
    case unknown
    /// Rejected without effect.
    case refused
  }

  package let tier: WriteTier
  /// The call time, in nanoseconds.
  package let call: UInt64
  /// The response time; `nil` if there was no response.
  package let returned: UInt64?
  package let outcome: Outcome
  /// The zero-based index of the target node; `nil` if the attempt does not reflect its
  /// availability.
  package var node: Int?

  /// The time until the acknowledgement; `nil` if there was none.
  package var latency: UInt64? { outcome == .acknowledged ? returned.map { $0 - call } : nil }

  /// An attempt without a response must have the outcome `unknown`.
  package init(tier: WriteTier, call: UInt64, returned: UInt64?, outcome: Outcome, node: Int? = nil)
  {
    precondition(returned != nil || outcome == .unknown, "\(outcome) without an instant")
    if let returned { precondition(returned >= call, "answered at \(returned), called at \(call)") }
    self.tier = tier
    self.call = call
    self.returned = returned
    self.outcome = outcome
    self.node = node
  }

  /// Converts a control plane record; `nil` if it is not a write.
  package init?(_ record: HistoryRecord, node: Int? = nil) {
    switch record.operation {
    case .put, .compareAndSet, .delete: break
    case .get, .lock, .unlock, .watch: return nil
    }
    let outcome: Outcome
    switch record.result {
    case .unknown: outcome = .unknown
    case .refused: outcome = .refused
    // A conflict shows that the `ordered` level is available, just as a new version does.
    case .written, .deleted, .absent, .conflict, .value, .acquired, .held, .released, .lost,
      .observed:
      outcome = .acknowledged
    }
    self.init(
      tier: .ordered, call: record.call, returned: record.returned, outcome: outcome, node: node)
  }
}
