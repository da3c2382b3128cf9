internal import Database
internal import MemoryStorage

/// The progress of the search for mentions whose facts are purged. Every read of the mentioned
/// memory would look them up, and a tombstone does not say which memories its facts referred to.
struct MentionSweep {
  /// Only valid mentions count, so that the sweep keeps up however many a memory leaves.
  private static let checksPerTombstone = 64

  fileprivate var last: MemoryCatalog.Mention?
  private var pendingChecks = 0
  /// Whether the current pass over the table began after the last tombstone.
  private var isFinalPass = false

  var hasWork: Bool { pendingChecks > 0 }

  mutating func add(tombstones count: Int) {
    pendingChecks += count * Self.checksPerTombstone
    isFinalPass = last == nil
  }

  fileprivate mutating func advance(
    past mentions: [MemoryCatalog.Mention], validCount: Int, isAtEnd: Bool
  ) {
    last = isAtEnd ? nil : mentions.last
    pendingChecks = isAtEnd && isFinalPass ? 0 : max(0, pendingChecks - validCount)
    if isAtEnd { isFinalPass = true }
  }
}

extension MemoryEngine {
  /// Checks the next mentions, and deletes those whose facts are purged.
  func sweepMentions() throws {
    guard indexing.mentionSweep.hasWork else { return }
    let limit = try indexing.allowance(.fact, for: nil)
    let mentions = try catalog.mentions(after: indexing.mentionSweep.last, limit: limit)
    let dangling = try mentions.filter { try facts.fact(at: $0.row).isEmpty }
    if !dangling.isEmpty {
      try catalog.change { (writer) throws(SQLiteError) in
        for mention in dangling { try writer.remove(mention) }
      }
    }
    indexing.mentionSweep.advance(
      past: mentions, validCount: mentions.count - dangling.count, isAtEnd: mentions.count < limit)
    indexing.spend(mentions.count, .fact, for: nil)
  }
}
