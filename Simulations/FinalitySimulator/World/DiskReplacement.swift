internal import Primitives

/// The replacement of one validator's disk, with the faults that accompany it.
struct DiskReplacement: Sendable {
  /// The steps of a replacement, in order.
  enum Stage: Sendable {
    /// The network begins to hold the node's messages back.
    case withhold
    /// The node loses its journal and its ledger.
    case wipe
    /// The operator checks whether every validator has recovered.
    case check
  }

  let host: Int
  /// The delay after the previous recovery.
  var startDelay = TimeSpan.zero
  /// The time before the wipe during which this node's messages reach only Byzantine validators,
  /// and theirs only this node. It thus votes in views that no honest validator knows of.
  var leadTime = TimeSpan.zero
  /// The time after the wipe until the Byzantine validators reach the other nodes again. Withheld
  /// messages arrive within twice this delay.
  var releaseDelay = TimeSpan.zero
  /// Nodes that restart this long after the wipe.
  var restarts: (hosts: [Int], after: TimeSpan) = ([], .zero)
  /// The side of each node in a partition that begins with the wipe, and how long it lasts.
  var partition: (sides: [Int], duration: TimeSpan)?
}
