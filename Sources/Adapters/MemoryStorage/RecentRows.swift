internal import Primitives
internal import Records

/// A write-through cache of `texts.db`: replication, the catalog and the next recall each read a
/// new text and the summary of its space.
struct RecentRows {
  typealias Summary = (count: Int, owner: AgentID?)

  private static let countMax = 1_024
  private static let textBytesMax = 4_096

  // Used only for lookups.
  private(set) var texts: [MemoryID: EncryptedContent] = [:]
  private(set) var summaries: [SpaceID: Summary] = [:]

  mutating func insert(_ text: EncryptedContent) {
    guard text.bytes.count <= Self.textBytesMax else { return }
    if texts.count == Self.countMax { removeTexts() }
    texts[text.memory] = text
  }

  mutating func insert(_ summary: Summary, of space: SpaceID) {
    if summaries.count == Self.countMax { summaries.removeAll(keepingCapacity: true) }
    summaries[space] = summary
  }

  mutating func removeTexts() { texts.removeAll(keepingCapacity: true) }
}
