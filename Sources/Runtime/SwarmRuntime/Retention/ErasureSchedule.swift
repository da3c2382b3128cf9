internal import Configuration

/// The times after an erasure, in milliseconds, at which its texts leave a node's files.
struct ErasureSchedule: Sendable {
  private static let day: UInt64 = 86_400_000
  /// More than a lane's clock can be ahead of a block that follows its bundle.
  private static let clockSkew: UInt64 = 1_000

  let history: UInt64

  init(_ settings: NodeSettings) { history = UInt64(settings.historySeconds) * 1_000 }

  /// The time at which a snapshot with a new base is due. The erasures until then share it.
  var rewrite: UInt64 { min(max(history, 5_000), Self.day / 2) }
  /// The time at which all bundles with the texts may be pruned.
  var sweep: UInt64 { history + Self.clockSkew }
  /// The time that the operator is told. Its margin is for the rewrite and the sweep.
  var deadline: UInt64 { history + min(max(2 * history, 60_000), Self.day) }
}
