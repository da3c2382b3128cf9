internal import AnswerCore
internal import Operations

/// The keys and words of recent short answers to text questions with lenient matching. Many agents
/// give the same answer, and canonicalizing it is most of the cost of preparing it.
struct CanonicalFormCache: Sendable {
  typealias Entry = (key: AnswerKey, words: AnswerWords?)

  private struct Text: Hashable {
    let form: AnswerFormat
    /// Not a string: equal Swift strings can have different bytes.
    let bytes: [UInt8]
  }

  private static let entriesMax = 1_024
  private static let textBytesMax = 64

  // Used only for lookup: its order affects no result.
  private var entries: [Text: Entry] = [:]

  static func compute(_ posting: AnswerPosting) -> Entry {
    let key = posting.key
    return (key, AnswerWords(of: posting.comparedText, key: key))
  }

  /// Returns the same as `compute`.
  mutating func entry(for posting: AnswerPosting) -> Entry {
    guard let form = posting.form, form.isLenient, !form.kind.isNumber,
      case let content = posting.comparedText.utf8, content.count <= Self.textBytesMax
    else { return Self.compute(posting) }
    let text = Text(form: form, bytes: Array(content))
    if let known = entries[text] { return known }
    if entries.count == Self.entriesMax { entries.removeAll(keepingCapacity: true) }
    let entry = Self.compute(posting)
    entries[text] = entry
    return entry
  }
}
