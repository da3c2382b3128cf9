package import Primitives
internal import Records

/// How soon writes are on every node's disk, and what all nodes together do for it.
package struct ReachBook: Sendable {
  /// Until when nodes find each other: what is written by then is late for that reason.
  private static let beginning = Instant.origin + .seconds(2)

  /// How long after it was on its own node's disk each bundle was on all others', from the moment
  /// on when nodes have found each other.
  package private(set) var delays: [TimeSpan] = []
  /// Messages about lanes that nodes sent each other: bundles, and what they say of them.
  package private(set) var messages: UInt64 = 0
  /// Their bytes, without what a transport adds.
  package private(set) var bytes: UInt64 = 0
  /// Messages of agreement on blocks.
  package private(set) var agreements: UInt64 = 0
  /// Group commits: of bundles and their rows, of votes, and of executed blocks.
  package private(set) var commits: UInt64 = 0
  /// Blocks that were executed, counted at every node.
  package private(set) var blocks: UInt64 = 0
  /// Bundles that some nodes lack: since when they are on the first disk, and on how many.
  private var spreading: [Digest: (since: Instant, count: Int)] = [:]

  package init() {}

  /// Takes note that a node has bundles on its disk.
  mutating func note(_ bundles: [SignedBundle], of nodeCount: Int, at now: Instant) {
    for bundle in bundles {
      var place = spreading[bundle.digest] ?? (now, 0)
      place.count += 1
      if place.count == nodeCount {
        spreading[bundle.digest] = nil
        if place.since > ReachBook.beginning { delays.append(now.since(place.since)) }
      } else {
        spreading[bundle.digest] = place
      }
    }
  }

  /// Takes note of a message of agreement.
  mutating func countAgreement() { agreements += 1 }

  /// Takes note that something is on a disk, with so many blocks executed.
  mutating func countCommit(blocks count: Int = 0) {
    commits += 1
    blocks += UInt64(count)
  }

  /// Takes note of a message on its way.
  mutating func countMessage(bytes count: Int) {
    messages += 1
    bytes += UInt64(count)
  }
}
