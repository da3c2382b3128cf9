/// A word of an answer or a question, reduced to what matching needs.
struct AnswerWord: Hashable, Sendable {
  /// The grammatical role of a word. A word that `WordRoles` does not list is `plain`.
  enum Role: UInt8 {
    /// It says something.
    case plain
    /// It says nothing by itself: `the`, `is`, `probably`.
    case filler
    /// The same in another language than English.
    case foreignFiller
    /// It says nothing beside another word: `city`, `called`.
    case generic
    case number
    /// A known unit or currency, always right after its number.
    case unit
    case month
    case yes
    case no
    case negation
    /// It offers another answer or takes one back: `or`, `but`.
    case contrast
    /// It changes what an answer means: `before`, `near`, `if`, `former`.
    case relation
    case conjunction
    case preposition
    /// It begins a clause that explains: `which`, `so`.
    case aside
    /// It begins a reason: `because`.
    case cause
  }

  /// The spelling and position of a word.
  struct Marks: OptionSet, Hashable {
    let rawValue: UInt8

    static let capital = Marks(rawValue: 1)
    static let startsSentence = Marks(rawValue: 2)
    static let afterPause = Marks(rawValue: 4)
    static let inParentheses = Marks(rawValue: 8)
    /// It ends in `-ed`, so it is more likely a verb than part of a name.
    static let past = Marks(rawValue: 16)
    static let possessive = Marks(rawValue: 32)
    /// A number that can be a year.
    static let year = Marks(rawValue: 64)
    static let afterColon = Marks(rawValue: 128)
  }

  /// Equal for equal words, in any case.
  let hash: UInt32
  /// Equal for the forms of one word. Of a number: the hash of its digits as they are written.
  let stem: UInt32
  let role: Role
  var marks: Marks

  /// Whether punctuation separates it from the word before.
  var isSeparate: Bool { !marks.isDisjoint(with: [.startsSentence, .afterPause, .afterColon]) }
  var isName: Bool { role == .plain && marks.contains(.capital) || role == .month }
  var isFiller: Bool { role == .filler || role == .foreignFiller }
  /// Whether it can be an answer, or part of one.
  var isContent: Bool { role == .plain || role == .number || role == .month }

  /// Whether it is one of the words of a set.
  func isOne(of words: WordSet) -> Bool { words.hashes.contains(hash) }

  /// FNV-1a, folded in half. An accidental match of two words is a 1 in 4 billion event, and a
  /// crafted one only moves its author's own answer.
  static func hash(_ bytes: some Sequence<UInt8>) -> UInt32 {
    let hash = TextWord.hash(bytes)
    return UInt32(truncatingIfNeeded: hash ^ hash >> 32)
  }

  /// The hash of a word in lower case without its English ending.
  static func stem(of word: ArraySlice<UInt8>) -> UInt32 {
    var rest = WordRoles.irregular[word].map { $0[...] } ?? word
    for ending in ["s", "ing", "ed", "er", "or", "ly", "e", "i", "y"] as [StaticString] {
      let count = ending.utf8CodeUnitCount
      if rest.count >= count + 3, BareText.rest(of: rest.suffix(count), after: ending) != nil {
        rest.removeLast(count)
      }
    }
    return hash(rest)
  }
}

/// Some words by their hashes.
struct WordSet: Sendable {
  // For lookup alone: its order reaches no result.
  fileprivate let hashes: Set<UInt32>

  init(_ words: String) {
    hashes = Set(words.utf8.split(separator: 0x20).map { AnswerWord.hash($0) })
  }
}
