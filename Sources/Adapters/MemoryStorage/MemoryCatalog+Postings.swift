package import Database
internal import Primitives
package import Records

/// The inverted index on disk. Ready entries are added to it ("posted") in batches; until then
/// their `terms` are NULL. A row of `posting` holds consecutive postings of one bucket, keyed by
/// its last posting.
extension MemoryCatalog {
  private static let unposted =
    "entry INDEXED BY entry_unposted WHERE state = 4 AND terms IS NULL AND space = ?"

  /// The number of ready entries of a space that are not posted, up to a limit.
  package func unpostedCount(in space: SpaceID, limit: Int) throws(SQLiteError) -> Int {
    try count(
      "(SELECT 1 FROM \(Self.unposted) LIMIT ?)", [.bytes(space.bytes), .integer(Int64(limit))])
  }

  /// The next ready entries of a space that are not posted.
  package func unpostedEntries(
    in space: SpaceID, after id: Int64 = 0, limit: Int
  ) throws(SQLiteError) -> [CatalogEntry] {
    try entries(
      "\(Self.unposted) AND id > ? ORDER BY id LIMIT ?",
      [.bytes(space.bytes), .integer(id), .integer(Int64(limit))])
  }

  /// Returns the postings of a term, and of any terms whose hash code collides with it.
  package func postings(of term: PostedTerm, in space: SpaceID) throws(SQLiteError) -> [Posting] {
    try store.texts.rows(
      "SELECT list FROM posting WHERE space = ? AND bucket = ?",
      [.bytes(space.bytes), .integer(term.bucket)]
    ).flatMap { $0[0].unpacked().lazy.map(Posting.init).filter(term.matches) }
  }

  /// Returns the entry of a posting, if it is ready.
  package func readyEntry(_ id: Int64, in space: SpaceID) throws(SQLiteError) -> CatalogEntry? {
    try entries("entry WHERE id = ?", [.integer(id)]).first {
      $0.state == .ready && $0.space == space
    }
  }
}

/// The postings that one transaction adds and removes, collected so that a row is rewritten once.
struct PostingChanges {
  struct Bucket: Hashable {
    let space: SpaceID
    let number: Int64
  }

  /// True for an added posting, false for a removed one.
  var buckets: [Bucket: [Posting: Bool]] = [:]

  mutating func set(_ terms: [PostedTerm], of entry: CatalogEntry, isPosted: Bool) {
    for term in terms {
      let bucket = Bucket(space: entry.space, number: term.bucket)
      buckets[bucket, default: [:]][term.posting(of: entry.id)] = isPosted
    }
  }
}

extension CatalogWriter {
  /// Adds an entry to the inverted index.
  package func post(_ terms: [PostedTerm], of entry: CatalogEntry) throws(SQLiteError) {
    postings.set(terms, of: entry, isPosted: true)
    try run(
      "UPDATE entry SET terms = ? WHERE id = ?",
      [ColumnValue(packing: terms.map(\.raw)), .integer(entry.id)])
  }

  /// Removes an entry from the inverted index, before it is emptied or deleted.
  func unpost(_ entry: CatalogEntry) throws(SQLiteError) {
    let row = try catalog.store.texts.rows(
      "SELECT terms FROM entry WHERE id = ?", [.integer(entry.id)])
    postings.set(row.flatMap { $0[0].unpacked().map(PostedTerm.init) }, of: entry, isPosted: false)
  }

  /// Writes the collected changes.
  func writePostings() throws(SQLiteError) {
    // order: buckets are independent of each other
    for (bucket, changes) in postings.buckets {
      let key = [ColumnValue.bytes(bucket.space.bytes), .integer(bucket.number)]
      var rest = changes.keys.sorted()[...]
      while let first = rest.first {
        let covering = try chunk("AND last >= ? ORDER BY last", key + [.integer(first.raw)])
        let row = covering == nil ? try chunk("ORDER BY last DESC", key) : covering
        let changed = rest.prefix { $0.raw <= covering?.last ?? .max }
        rest = rest.dropFirst(changed.count)
        if let row {
          try run(
            "DELETE FROM posting WHERE space = ? AND bucket = ? AND last = ?",
            key + [.integer(row.last)])
        }
        let unchangedPostings = (row?.list ?? []).filter { changes[$0] == nil }
        let addedPostings = changed.filter { changes[$0, default: false] }
        try insert((unchangedPostings + addedPostings).sorted(), into: key)
      }
    }
    postings = PostingChanges()
  }

  private func chunk(
    _ clause: String, _ values: [ColumnValue]
  ) throws(SQLiteError) -> (last: Int64, list: [Posting])? {
    try catalog.store.texts.rows(
      "SELECT last, list FROM posting WHERE space = ? AND bucket = ? \(clause) LIMIT 1", values
    ).first.map { ($0[0].number, $0[1].unpacked().map(Posting.init)) }
  }

  private func insert(_ list: [Posting], into bucket: [ColumnValue]) throws(SQLiteError) {
    for start in stride(from: 0, to: list.count, by: Posting.chunkMax) {
      let chunk = list[start...].prefix(Posting.chunkMax).map(\.raw)
      try run(
        "INSERT OR REPLACE INTO posting VALUES (?, ?, ?, ?)",
        bucket + [.integer(chunk[chunk.count - 1]), ColumnValue(packing: chunk)])
    }
  }
}
