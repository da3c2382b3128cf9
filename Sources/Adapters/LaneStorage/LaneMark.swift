internal import Journal
package import Platform
internal import Primitives
internal import Records

/// The durable high-water mark (`JournalMark`) of the lanes, which covers `log.db`, its write-ahead
/// log and the tail together.
package struct LaneMark: Sendable {
  /// The sum of the numbers of all heads.
  private(set) var bundleCount: UInt64 = 0
  /// The first word of the last bundle's digest.
  private(set) var lastFingerprint: UInt64 = 0
  /// The head of the node's latest lane, which may not be replicated to any peer.
  private var localHead = (lane: Digest.zero, number: UInt64(0), time: UInt64(0))

  init(_ heads: [LaneHead], owner: NodeID?) {
    bundleCount = heads.reduce(0) { $0 + $1.number }
    trackLocalHead(heads, owner: owner)
  }

  init?(of directory: String) {
    guard let words = JournalMark.read(of: directory) else { return nil }
    bundleCount = words[0]
    lastFingerprint = words[1]
    localHead = (Digest(words: words[2], words[3], words[4], words[5]), words[6], words[7])
  }

  var counters: [UInt64] {
    let lane = localHead.lane.words
    return [
      bundleCount, lastFingerprint, lane.0, lane.1, lane.2, lane.3, localHead.number,
      localHead.time,
    ]
  }

  mutating func add(_ batch: StorageBatch, owner: NodeID?) {
    bundleCount += UInt64(batch.bundles.count)
    lastFingerprint = batch.bundles.last?.digest.words.0 ?? lastFingerprint
    trackLocalHead(batch.heads, owner: owner)
  }

  /// Describes the data loss, if any, given the lanes' actual heads.
  func loss(given heads: some Sequence<LaneHead>) -> String? {
    let storedCount = heads.reduce(0) { $0 &+ $1.number }
    return storedCount < bundleCount
      ? "log.db and log.tail lack \(bundleCount - storedCount) bundles that were durable" : nil
  }

  /// Removes the mark of lanes that are being replaced, and records the local lane's head as a
  /// possible loss.
  package static func retire(of directory: String) throws(IOError) {
    if let localHead = LaneMark(of: directory)?.localHead, localHead.number > 0 {
      try LossLog(in: Files.parent(of: directory)).add(
        .bundles(LanePosition(lane: LaneID(digest: localHead.lane), number: localHead.number)))
    }
    try JournalMark.remove(of: directory)
  }

  private mutating func trackLocalHead(_ heads: [LaneHead], owner: NodeID?) {
    for head in heads where head.node == owner && head.lastTime.raw >= localHead.time {
      localHead = (head.lane.digest, head.number, head.lastTime.raw)
    }
  }
}
