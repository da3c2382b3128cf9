package import JSONText
package import Primitives
package import Records
package import SwarmState

/// The state of one request: its caller, its path parameters and its options.
///
/// `ServiceKit` is the base of the node's services: typed endpoints with validated fields, RFC 9457
/// problems, deferred results, authentication and idempotent lane writes. It knows no transport.
/// A service adds a handler type, which joins this state with the backend that it needs.
package struct RequestContext {
  package var credentials: Credentials
  /// The client's consistency token, covering its reads and writes elsewhere. This node has reached
  /// it.
  package var position: SwarmPosition
  /// The consistency level, timeout and idempotency key.
  package var options: CallOptions
  package let pathParameters: [String]
  /// The raw request; equal bytes mean the same request.
  package var bytes: [UInt8]
  /// The arrival time.
  package var start: Instant
  /// Whether the client has disconnected. Long waits should poll it.
  package let isDisconnected: () -> Bool
  /// Whether the request is being handled again, because its write duplicated one made through
  /// another node.
  package internal(set) var isRerun = false
  /// The ID of the created resource, for resources without a natural key.
  package var creation: IdempotentID?
  /// The ID of the question that a hand-off creates.
  package var assignedID: IdempotentID?
  /// The idempotency ID and fingerprint that `write` records; set only inside `LaneWrite.once`.
  var keyedRequest: KeyedRequest?
  /// Whether the request has written. The pipeline sets it for writes, so reads allocate none.
  package var progress: WriteProgress?
  /// The objects that the request has locked.
  var locks: HeldObjects?
  /// Whether the response includes the receipts of a write that became final and was accepted.
  package var includesReceipts = true
  /// The read-only node that forwarded the request, if one did.
  package var readOnlyOrigin: NodeID?
  /// Whether the node makes the request itself, for an agent that an admin has named.
  package var isInternal = false
  /// The durations of the write's phases, if the API reports them.
  package var timing: WriteTiming?
  /// The body's field `signed`, until the pipeline has verified it.
  package var unverified: JSONValue?
  /// The statements that the client has signed.
  package var signed: SignedStatements?

  package init(
    by credentials: Credentials, after position: SwarmPosition,
    _ options: CallOptions, path pathParameters: [String], bytes: [UInt8], since start: Instant,
    isDisconnected: @escaping () -> Bool
  ) {
    self.credentials = credentials
    self.position = position
    self.options = options
    self.pathParameters = pathParameters
    self.bytes = bytes
    self.start = start
    self.isDisconnected = isDisconnected
  }

  /// Creates the context of a call that the node makes.
  package init(
    by credentials: Credentials = Credentials(), path pathParameters: [String] = [],
    since start: Instant
  ) {
    self.init(
      by: credentials, after: SwarmPosition(), CallOptions(), path: pathParameters, bytes: [],
      since: start
    ) { false }
  }

  /// The calling agent. Valid only on endpoints that require an agent.
  package var agent: AgentSummary {
    guard let agent = credentials.agent else { preconditionFailure("the caller is not an agent") }
    return agent
  }

  /// Whether the request has taken effect, or may still do so.
  package var hasWritten: Bool { progress?.hasWritten ?? false }

  /// Whether a write is recorded for retries, as it is inside `once`.
  package var isKeyed: Bool { keyedRequest != nil }

  /// The time at which the client's timeout expires.
  package var deadline: Instant { start + .milliseconds(UInt64(options.timeoutMilliseconds)) }

  /// Returns the time until the deadline.
  func remainingMilliseconds(at now: Instant) -> Int {
    let elapsed = now.since(start).nanoseconds / 1_000_000
    return max(0, options.timeoutMilliseconds - Int(min(elapsed, 1 << 32)))
  }

  /// Returns the client's position, advanced to include a revision of the control state.
  package func position(after revision: UInt64) -> SwarmPosition {
    var position = position
    position.revision = max(position.revision, revision)
    return position
  }
}
