/// An occurrence of a term in an entry. Postings are ordered by entry id.
package struct Posting: Hashable, Comparable, Sendable {
  /// The exclusive upper bound of entry ids.
  static let entryLimit: Int64 = 1 << 39
  /// Postings in one row, which then needs no overflow page.
  static let chunkMax = 112

  /// The entry's id, the lower 16 bits of the term's code, and the impact.
  let raw: Int64

  /// The id of the entry.
  package var entry: Int64 { raw >> 24 }
  /// The term's quantized BM25 weight in the entry's text.
  package var impact: UInt8 { UInt8(truncatingIfNeeded: raw) }

  package static func < (left: Posting, right: Posting) -> Bool { left.raw < right.raw }
}

/// A term of one text, as stored in the on-disk inverted index.
package struct PostedTerm: Sendable {
  /// The code and the impact.
  let raw: UInt32

  /// Takes the lower 24 bits of a keyed hash of the term as its code. Terms may share one.
  package init(hash: UInt64, impact: UInt8 = 0) {
    raw = UInt32(truncatingIfNeeded: hash) << 8 | UInt32(impact)
  }

  init(raw: UInt32) { self.raw = raw }

  /// Terms share 256 lists, so that posting a batch of texts changes few rows.
  var bucket: Int64 { Int64(raw >> 24) }

  func posting(of entry: Int64) -> Posting { Posting(raw: entry << 24 | Int64(raw & 0xff_ffff)) }

  /// Whether a posting in this term's bucket belongs to this term.
  func matches(_ posting: Posting) -> Bool { (posting.raw ^ Int64(raw)) & 0xff_ff00 == 0 }
}
