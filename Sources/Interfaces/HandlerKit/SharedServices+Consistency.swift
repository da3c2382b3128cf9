internal import ControlCore
package import Records
package import ServiceKit
internal import SwarmBackend

extension SharedServices {
  /// The level of every request, by any interface, that names none.
  package var defaultLevel: WriteLevel {
    nodeLevel ?? (backend.settings.isOn(.consistency) ? .local : .quorum)
  }

  /// Continues once this node shows every `quorum` write that was acknowledged before a request
  /// began; at once if its level is `local`.
  package func catchUp(_ context: RequestContext) throws(APIProblem) -> Deferred<Void> {
    try backend.catchUp(context)
  }
}
