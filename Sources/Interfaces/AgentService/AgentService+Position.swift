internal import SwarmBackend
internal import HandlerKit
internal import Primitives
package import Records
package import ServiceKit

/// Read-your-writes at any node: a request with a position (a consistency token) is served only
/// once the node has reached it.
extension AgentService {
  /// Waits until this node has caught up to a client's position.
  package func reach(
    _ position: SwarmPosition, withinMilliseconds timeout: Int
  ) throws(APIProblem) -> Deferred<Void> {
    try shared.checkSwarm(of: position, field: "X-Position")
    if position.isOrigin || backend.covers(position) { return .now(()) }
    guard !shared.precedesRestore(position) else {
      throw APIProblem(
        .notReady, "X-Position is from before the cluster was restored; omit it",
        retryAfterSeconds: 1)
    }
    let reached: Deferred<Void?> = .later { [self] done in
      backend.wait(for: .position, until: backend.now + .milliseconds(UInt64(timeout))) {
        [self] in
        backend.covers(position) ? () : nil
      } completion: {
        done(.success($0))
      }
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

}
