internal import Configuration
internal import LaneStorage
internal import NodeCore
internal import Platform
internal import Primitives
internal import Records

/// Letting go of final bundles, as the machine asks for it.
extension SwarmHost {
  /// How often it is looked at what can go: often enough that little gathers, and seldom enough to
  /// cost nothing.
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
    // Not at once: the turn that asked is not over.
    if result != .accepted { stores.inbox.call { $0.step(.pruned([])) } }
  }
}
