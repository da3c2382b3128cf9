internal import AnswerCore
internal import Operations

/// The keys and words of recent short answers to text questions with lenient matching. Many agents
/// give the same answer, and canonicalizing it is most of the cost of preparing it.
struct CanonicalFormCache: Sendable {
  typealias Entry = (key: AnswerKey, words: AnswerWords?)

  private struct CacheKey: Hashable {
    let form: AnswerFormat
    /// Not a string: equal Swift strings can have different bytes.
    let bytes: [UInt8]
  }

  private static let entriesMax = 1_024
  private static let textBytesMax = 64

  // Used only for lookup: its order affects no result.
  private var entries: [CacheKey: Entry] = [:]

  static func compute(_ posting: AnswerPosting) -> Entry {
    let key = posting.key
    return (key, AnswerWords(of: posting.comparedText, key: key))
  }

  /// Returns the cached result of `compute`, computing it on a miss.
  mutating func entry(for posting: AnswerPosting) -> Entry {
    guard let form = posting.form, form.isLenient, !form.kind.isNumber else {
      return Self.compute(posting)
    }
    let content = posting.comparedText.utf8
    guard content.count <= Self.textBytesMax else { return Self.compute(posting) }
    let cacheKey = CacheKey(form: form, bytes: Array(content))
    if let cachedEntry = entries[cacheKey] { return cachedEntry }
    if entries.count == Self.entriesMax { entries.removeAll(keepingCapacity: true) }
    let entry = Self.compute(posting)
    entries[cacheKey] = entry
    return entry
  }
}
