package import Primitives
internal import Records

/// The latency and cluster-wide cost of replicating writes to every node's disk.
package struct PropagationStatistics: Sendable {
  /// The end of the warm-up, during which nodes are still connecting and latencies are ignored.
  private static let warmupEnd = Instant.origin + .seconds(2)

  /// For each bundle after the warm-up, the time from being durable on its home node to being
  /// durable on all nodes.
  package private(set) var delays: [TimeSpan] = []
  /// The number of gossip messages: bundles and their metadata.
  package private(set) var messages: UInt64 = 0
  /// The total size of gossip messages, excluding transport overhead.
  package private(set) var bytes: UInt64 = 0
  /// The number of BFT messages.
  package private(set) var consensusMessages: UInt64 = 0
  /// Group commits: of bundles and their rows, of votes, and of executed blocks.
  package private(set) var commits: UInt64 = 0
  /// Blocks that were executed, counted at every node.
  package private(set) var blocks: UInt64 = 0
  /// Bundles that some nodes still lack: the time of the first durable copy, and the number of
  /// copies.
  private var propagating: [Digest: (since: Instant, count: Int)] = [:]

  package init() {}

  /// Records that bundles became durable on a node.
  mutating func record(_ bundles: [SignedBundle], of nodeCount: Int, at now: Instant) {
    for bundle in bundles {
      var progress = propagating[bundle.digest] ?? (now, 0)
      progress.count += 1
      if progress.count == nodeCount {
        propagating[bundle.digest] = nil
        if progress.since > PropagationStatistics.warmupEnd {
          delays.append(now.since(progress.since))
        }
      } else {
        propagating[bundle.digest] = progress
      }
    }
  }

  mutating func countConsensusMessage() { consensusMessages += 1 }

  /// Counts a commit and the blocks that it executed.
  mutating func countCommit(blocks count: Int = 0) {
    commits += 1
    blocks += UInt64(count)
  }

  /// Counts a sent gossip message.
  mutating func countMessage(bytes count: Int) {
    messages += 1
    bytes += UInt64(count)
  }
}
