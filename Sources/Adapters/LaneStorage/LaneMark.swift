internal import Journal
package import Platform
internal import Primitives
internal import Records

/// The `JournalMark` of the lanes, which covers `log.db`, its write-ahead log and the tail
/// together.
package struct LaneMark: Sendable {
  /// The sum of the numbers of all heads.
  private(set) var bundleCount: UInt64 = 0
  /// The first word of the last bundle's digest.
  private(set) var lastWord: UInt64 = 0
  /// The head of the node's latest lane, which may not be replicated to any peer.
  private var own = (lane: Digest.zero, number: UInt64(0), time: UInt64(0))

  init(_ heads: [LaneHead], owner: NodeID?) {
    bundleCount = heads.reduce(0) { $0 + $1.number }
    trackOwnHead(heads, owner: owner)
  }

  init?(of directory: String) {
    guard let words = JournalMark.read(of: directory) else { return nil }
    (bundleCount, lastWord) = (words[0], words[1])
    own = (Digest(words: words[2], words[3], words[4], words[5]), words[6], words[7])
  }

  var counters: [UInt64] {
    let lane = own.lane.words
    return [bundleCount, lastWord, lane.0, lane.1, lane.2, lane.3, own.number, own.time]
  }

  mutating func add(_ batch: StorageBatch, owner: NodeID?) {
    bundleCount += UInt64(batch.bundles.count)
    lastWord = batch.bundles.last?.digest.words.0 ?? lastWord
    trackOwnHead(batch.heads, owner: owner)
  }

  /// Describes the data loss, if any, given the lanes' actual heads.
  func loss(given heads: some Sequence<LaneHead>) -> String? {
    let storedCount = heads.reduce(0) { $0 &+ $1.number }
    return storedCount < bundleCount
      ? "log.db and log.tail lack \(bundleCount - storedCount) bundles that were durable" : nil
  }

  /// Removes the mark of lanes that are being replaced, and records the own head to recover.
  package static func retire(of directory: String) throws(IOError) {
    if let own = LaneMark(of: directory)?.own, own.number > 0 {
      try LossLog(in: Files.parent(of: directory)).add(
        .bundles(LanePosition(lane: LaneID(digest: own.lane), number: own.number)))
    }
    try JournalMark.remove(of: directory)
  }

  private mutating func trackOwnHead(_ heads: [LaneHead], owner: NodeID?) {
    for head in heads where head.node == owner && head.lastTime.raw >= own.time {
      own = (head.lane.digest, head.number, head.lastTime.raw)
    }
  }
}
