package import Primitives
package import Records

/// A node's contact with the majority of a swarm's voters.
package protocol QuorumBackend: ClockBackend {
  /// Whether a majority may be reachable. False only if the node knows that none is.
  var hasQuorum: Bool { get }
  /// Whether the node is known to hold every `quorum` write that was acknowledged by `start`.
  func isCurrent(since start: Instant) -> Bool
  /// Completes with true once `isCurrent`, or with false at the deadline or without a majority.
  func catchUp(since start: Instant, until deadline: Instant, completion: @escaping (Bool) -> Void)
  /// Whether a peer has reported bundles that this node lacks.
  var isLagging: Bool { get }
  /// The lanes that are durable on this node.
  var durablePosition: SwarmPosition { get }
  /// Returns the recent operations that have no effect until this node's ledger has executed them.
  func unexecutedOperations(includingPanels: Bool) -> [OperationID]
}

extension WriteBackend {
  /// The least time that a request has to catch up, since a long poll outlasts its deadline.
  private static var catchUpTimeMin: TimeSpan { .seconds(1) }
  /// The time for which a read waits for the ledger.
  private static var executionMilliseconds: Int { 1_000 }

  /// Continues once this node shows every `quorum` write that was acknowledged before a request
  /// began; at once if its level is `local`. The ledger's panels are current only on request.
  package func catchUp(_ context: RequestContext, includingPanels: Bool = false)
    throws(APIProblem) -> Deferred<Void>
  {
    guard context.options.level > .local else { return .now(()) }
    guard !isCurrent(since: context.start) else { return execution(includingPanels) }
    guard hasQuorum else { throw .noQuorum }
    let start = context.start
    let deadline = max(context.deadline, now + Self.catchUpTimeMin)
    let round: Deferred<Bool> = .later { [self] done in
      catchUp(since: start, until: deadline) { done(.success($0)) }
    }
    return try round.then { [self] isCurrent throws(APIProblem) in
      guard isCurrent else { throw hasQuorum ? .notCaughtUp : .noQuorum }
      return execution(includingPanels)
    }
  }

  /// Waits for the ledger, but does not fail: only `final` depends on finality.
  private func execution(_ includesPanels: Bool) -> Deferred<Void> {
    let operations = unexecutedOperations(includingPanels: includesPanels)
    guard !operations.isEmpty else { return .now(()) }
    return .later { [self] done in
      wait(for: operations, level: .final, deadlineMilliseconds: Self.executionMilliseconds) { _ in
        done(.success(()))
      }
    }
  }
}

extension APIProblem {
  /// The advice for a request that needs a majority.
  static let localAdvice =
    "use another node, or choose consistency=local to work with this node's copy alone"

  /// The refusal of a node that reaches no majority. Its retry delay does not grow, since it costs
  /// nothing and a partition can heal at any time.
  package static let noQuorum = APIProblem(
    .noQuorum, "this node cannot reach a majority of the voters; \(localAdvice)",
    retryAfterSeconds: 1)

  /// The refusal of a node that has not caught up with a majority in time.
  package static let notCaughtUp = APIProblem(
    .notReady, "this node has not caught up with a majority of the voters; retry, \(localAdvice)",
    retryAfterSeconds: 1, causes: [.diskFull, .alone, .noQuorum, .behind, .overloaded])
}
