internal import SwarmBackend
internal import HandlerKit
internal import Primitives
package import Records
package import ServiceKit

/// Reading one's own writes at any node: a request that names a position is served by a node that
/// is that far.
extension AgentService {
  /// Waits until this node is as far as a client has seen.
  package func reach(
    _ position: SwarmPosition, withinMilliseconds patience: Int
  ) throws(APIProblem) -> Deferred<Void> {
    try shared.checkSwarm(of: position, field: "X-Position")
    if position.isOrigin || backend.covers(position) { return .now(()) }
    let reached: Deferred<Void?> = .later { [self] done in
      backend.wait(for: .position, until: backend.now + .milliseconds(UInt64(patience))) {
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
        pauseSeconds: 1,
        causes: [.diskFull, .alone, .noQuorum, .removed, .behind, .ledgerBehind, .overloaded])
    }
  }

}
