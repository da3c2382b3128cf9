/// A word of an answer or a question, reduced to what matching needs.
struct AnswerWord: Hashable, Sendable {
  /// The grammatical role of a word. A word that `WordRoles` does not list is `plain`. Raw values
  /// are persisted.
  enum Role: UInt8 {
    /// A content word.
    case plain
    /// A stop word: `the`, `is`, `probably`.
    case filler
    /// A non-English stop word.
    case foreignFiller
    /// A word that adds nothing next to another: `city`, `called`.
    case generic
    case number
    /// A known unit or currency, always right after its number.
    case unit
    case month
    case yes
    case no
    case negation
    /// Offers an alternative or retracts an answer: `or`, `but`.
    case contrast
    /// Changes an answer's meaning: `before`, `near`, `if`, `former`.
    case relation
    case conjunction
    case preposition
    /// Starts an explanatory clause: `which`, `so`.
    case aside
    /// Starts a reason: `because`.
    case cause
  }

  /// The spelling and position of a word.
  struct Flags: OptionSet, Hashable {
    let rawValue: UInt8

    static let capitalized = Flags(rawValue: 1)
    static let startsSentence = Flags(rawValue: 2)
    static let afterPunctuation = Flags(rawValue: 4)
    static let inParentheses = Flags(rawValue: 8)
    /// It ends in `-ed`, so it is more likely a verb than part of a name.
    static let pastTense = Flags(rawValue: 16)
    static let possessive = Flags(rawValue: 32)
    /// A number that can be a year.
    static let year = Flags(rawValue: 64)
    static let afterColon = Flags(rawValue: 128)
  }

  /// The case-insensitive hash of the word.
  let hash: UInt32
  /// The hash of the stem; for a number, of its digits as written.
  let stem: UInt32
  let role: Role
  var flags: Flags

  /// Whether punctuation separates it from the word before.
  var isSeparate: Bool {
    !flags.isDisjoint(with: [.startsSentence, .afterPunctuation, .afterColon])
  }
  var isName: Bool { role == .plain && flags.contains(.capitalized) || role == .month }
  var isFiller: Bool { role == .filler || role == .foreignFiller }
  /// Whether it can be an answer, or part of one.
  var isContent: Bool { role == .plain || role == .number || role == .month }

  func isOne(of words: WordSet) -> Bool { words.hashes.contains(hash) }

  /// FNV-1a, folded in half. An accidental match of two words is a 1 in 4 billion event, and a
  /// crafted one only moves its author's own answer.
  static func hash(_ bytes: some Sequence<UInt8>) -> UInt32 {
    let hash = TextWord.hash(bytes)
    return UInt32(truncatingIfNeeded: hash ^ hash >> 32)
  }

  /// Returns the hash of a lower-case word without its English suffix.
  static func stem(of word: ArraySlice<UInt8>) -> UInt32 {
    var rest = WordRoles.irregular[word].map { $0[...] } ?? word
    for suffix in ["s", "ing", "ed", "er", "or", "ly", "e", "i", "y"] as [StaticString] {
      let count = suffix.utf8CodeUnitCount
      if rest.count >= count + 3, BareText.rest(of: rest.suffix(count), after: suffix) != nil {
        rest.removeLast(count)
      }
    }
    return hash(rest)
  }
}

/// A set of words, stored as hashes.
struct WordSet: Sendable {
  // Lookup only; iteration order affects no result.
  fileprivate let hashes: Set<UInt32>

  init(_ words: String) {
    hashes = Set(words.utf8.split(separator: 0x20).map { AnswerWord.hash($0) })
  }
}
