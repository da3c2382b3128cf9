internal import Configuration
internal import LaneStorage
internal import NodeCore
internal import Platform
internal import Primitives
internal import Records

/// Pruning of final bundles at the core's request.
extension SwarmHost {
  /// Returns the pruning configuration. Its interval is short enough to keep the backlog small, and
  /// long enough to make the cost negligible.
  static func pruning(_ settings: NodeSettings) -> PruningConfiguration {
    PruningConfiguration(
      retentionMilliseconds: UInt64(settings.historySeconds) * 1_000,
      absenceMilliseconds: UInt64(settings.absenceSeconds) * 1_000,
      interval: .seconds(UInt64(min(max(settings.historySeconds / 10, 1), 60))))
  }

  func prune(to positions: [LanePosition]) {
    guard let stores else { return }
    let result = stores.storage.prune(to: positions) { [inbox = stores.inbox] heads in
      inbox.call { $0.step(.pruned(heads)) }
    }
    // Deferred, because the loop iteration that requested it is still running.
    if result != .accepted { stores.inbox.call { $0.step(.pruned([])) } }
  }
}
