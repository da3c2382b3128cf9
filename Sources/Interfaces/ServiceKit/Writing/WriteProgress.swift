/// The record of whether a request has taken effect, shared by the copies of its context.
///
/// Clients treat status 503 as proof that nothing was written. The pipeline applies `afterWrite` to
/// the problem of a request that has written, so no later step can break that rule.
package final class WriteProgress {
  /// Whether the request has written, or has found the write of an earlier attempt.
  package private(set) var hasWritten = false

  package init() {}

  /// Records that the request has taken effect, or may still do so.
  package func recordWrite() { hasWritten = true }
}

extension APIProblem {
  /// The problem as the response to a request that has written: a 503 becomes a 504.
  package var afterWrite: APIProblem {
    guard kind.status == 503 else { return self }
    return APIProblem(
      .outcomeUnknown,
      "the request has taken effect, at least in part; retry it with the same Idempotency-Key;"
        + " a later step failed with: \(detail)")
  }
}
