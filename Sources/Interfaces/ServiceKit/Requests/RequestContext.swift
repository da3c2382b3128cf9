package import Primitives
package import Records
package import SwarmState

/// The state of one request: its caller, its path parameters and its options.
///
/// `ServiceKit` is the base of the node's services: typed endpoints with validated fields, RFC 9457
/// problems, deferred results, authentication and idempotent lane writes. It knows no transport.
/// A service adds a handler type, which joins this state with the backend that it needs.
package struct RequestContext {
  /// Who asks.
  package var credentials: Credentials
  /// What the client has seen or written elsewhere: this node is at least that far.
  package var position: SwarmPosition
  /// The consistency level, timeout and idempotency key.
  package var options: CallOptions
  /// What the request is about, as its address names it.
  package let names: [String]
  /// What the client sent: the same bytes mean the same request.
  package let bytes: [UInt8]
  /// When the request came in.
  package let start: Instant
  /// Whether the client has gone away; to be asked now and then by what waits long.
  package let hasLeft: () -> Bool
  /// Whether it is handled once more, because what it wrote had been written through another node.
  var isOnceMore = false
  /// What it creates, of things that have no name of their own.
  package var creation: IdempotentID?
  /// The ID of the question that a hand-off creates.
  package var assignedID: IdempotentID?
  /// The request as `write` records it, inside `once`.
  var keyed: KeyedRequest?
  /// Whether the answer shows the receipts of a write that became final and was accepted.
  package var showsReceipts = true
  /// The read-only node that forwarded the request, if one did.
  package var readOnlyEntry: NodeID?
  /// Whether the node makes the request itself, for an agent that an admin has named.
  package var isInternal = false
  /// The phases of its write, where the API reports them.
  package var timing: WriteTiming?

  package init(
    by credentials: Credentials, seeing position: SwarmPosition,
    _ options: CallOptions, about names: [String], bytes: [UInt8], since start: Instant,
    hasLeft: @escaping () -> Bool
  ) {
    self.credentials = credentials
    self.position = position
    self.options = options
    self.names = names
    self.bytes = bytes
    self.start = start
    self.hasLeft = hasLeft
  }

  /// Creates the context of a call that the node makes.
  package init(
    by credentials: Credentials = Credentials(), about names: [String] = [], since start: Instant
  ) {
    self.init(
      by: credentials, seeing: SwarmPosition(), CallOptions(), about: names, bytes: [], since: start
    ) { false }
  }

  /// The agent that asks; only where the endpoint is for agents.
  package var agent: AgentSummary {
    guard let agent = credentials.agent else { preconditionFailure("nobody knows who asks") }
    return agent
  }

  /// Whether a write is recorded for retries, as it is inside `once`.
  package var isKeyed: Bool { keyed != nil }

  /// Until when the client waits.
  package var deadline: Instant { start + .milliseconds(UInt64(options.timeoutMilliseconds)) }

  /// Returns the time until the deadline.
  func remainingMilliseconds(at now: Instant) -> Int {
    let elapsed = now.since(start).nanoseconds / 1_000_000
    return max(0, options.timeoutMilliseconds - Int(min(elapsed, 1 << 32)))
  }

  /// The position that has behind it a revision of the control state, and all that the client had
  /// seen.
  package func position(after revision: UInt64) -> SwarmPosition {
    var position = position
    position.revision = max(position.revision, revision)
    return position
  }
}
