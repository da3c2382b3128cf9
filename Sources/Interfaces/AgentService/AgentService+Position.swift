internal import SwarmBackend
internal import HandlerKit
internal import Primitives
package import Records
package import ServiceKit

/// Read-your-writes at any node: a request with a position (a consistency token) is served only
/// once the node has reached it.
extension AgentService {
  /// The wait for a position that an unreachable node may be alone in having. It is long enough for
  /// gossip to fetch the writes from any other.
  private static let shortWait = TimeSpan.seconds(2)

  /// Waits until this node has caught up to a client's position. The wait for one that
  /// `canBeDropped` is short while a peer is unreachable.
  package func reach(
    _ position: SwarmPosition, withinMilliseconds timeout: Int, canBeDropped: Bool = false
  ) throws(APIProblem) -> Deferred<Void> {
    try shared.checkSwarm(of: position, field: "X-Position")
    if position.isOrigin || backend.covers(position) { return .now(()) }
    guard !shared.precedesRestore(position) else {
      throw APIProblem(
        .notReady, "X-Position is from before the cluster was restored; omit it",
        retryAfterSeconds: 1)
    }
    let deadline = backend.now + .milliseconds(UInt64(timeout))
    let firstDeadline = canBeDropped ? min(deadline, backend.now + Self.shortWait) : deadline
    let reached = try wait(for: position, until: firstDeadline).then {
      [self] (reached: Void?) -> Deferred<Void?> in
      guard reached == nil, firstDeadline < deadline, case let status = backend.status,
        status.votersReachable == status.voters, status.peers.allSatisfy(\.isConnected),
        backend.servedLevels.contains(.quorum)
      else { return .now(reached) }
      return wait(for: position, until: deadline)
    }
    return try reached.map { reached throws(APIProblem) in
      guard reached == nil else { return }
      throw APIProblem(
        .notReady,
        "this node has not caught up to X-Position yet; retry, or use another node",
        retryAfterSeconds: 1,
        causes: [.diskFull, .alone, .noQuorum, .removed, .behind, .ledgerBehind, .overloaded])
    }
  }

  private func wait(for position: SwarmPosition, until deadline: Instant) -> Deferred<Void?> {
    .later { [self] done in
      backend.wait(for: .position, until: deadline) { [self] in
        backend.covers(position) ? () : nil
      } completion: {
        done(.success($0))
      }
    }
  }

}
