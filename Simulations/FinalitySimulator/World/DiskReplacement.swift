internal import Primitives

/// The replacement of one validator's disk, with the faults that accompany it.
struct DiskReplacement: Sendable {
  /// The steps of a replacement, in order.
  enum Stage: Sendable {
    /// The network begins to hold the node's messages back.
    case withhold
    /// The node loses its journal and its ledger.
    case wipe
    /// The operator looks whether every validator has recovered.
    case check
  }

  let host: Int
  /// The delay from the previous recovery to its start.
  var pause = TimeSpan.zero
  /// For how long before the wipe the node's messages reach Byzantine validators only, and theirs
  /// this node only: it votes in views of which no honest validator knows.
  var lead = TimeSpan.zero
  /// How long after the wipe the others hear the Byzantine validators again; the messages that were
  /// held back arrive at any time within twice that.
  var lateness = TimeSpan.zero
  /// Nodes that restart this long after the wipe.
  var restarts: (hosts: [Int], after: TimeSpan) = ([], .zero)
  /// The side of each node in a partition that begins with the wipe, and how long it lasts.
  var partition: (sides: [Int], duration: TimeSpan)?
}
