internal import OperationCore
package import Records

/// Following rooms on behalf of a request.
extension RequestContext {
  /// The room of the question that the address names, which this node must know.
  package func questionRoom() throws(APIProblem) -> Room {
    .question(try knownQuestion().question)
  }

  /// The room of the agent that the address names.
  package func agentRoom() throws(APIProblem) -> Room { .agent(try agentID()) }

  /// Whether the caller is still authorized: a stream can outlive its session or key.
  package var isStillAllowed: Bool { service.refusal(of: credentials) == nil }

  /// Follows rooms as whoever asks; see `EventFeed.follow`.
  package func follow(
    _ rooms: [Room], after cursor: SwarmPosition?, _ follower: any EventFollower
  ) throws(APIProblem) -> EventSubscription {
    try service.events.follow(rooms, after: cursor, by: credentials, follower)
  }
}
