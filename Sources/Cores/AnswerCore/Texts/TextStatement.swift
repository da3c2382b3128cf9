/// The weighted words of a free text, and the order of the significant ones.
///
/// An unlisted word has full weight, and its position matters. Gaps in the lists, such as whole
/// languages, can therefore only separate equivalent texts, never merge different ones.
struct TextStatement {
  /// The weight of the feature that encodes which clause came last.
  static let clauseOrderWeight: Int32 = 3

  private(set) var words: [TextWord]
  /// The hash of the significant words, in order.
  private(set) var order: UInt64
  /// The hash of the words before the last clause, if that clause could be fronted.
  private(set) var clausePrefixHash: UInt64?

  /// Parses a text in canonical form.
  init(_ text: [UInt8]) {
    words = TextWord.all(in: text)
    let leadInCount = TextStatement.weighLeadIn(of: &words)
    for index in words.indices.dropFirst(leadInCount + 1)
    where TextStatement.stopWords[words[index].bytes] != nil {
      words[index].weight = 1
    }
    let significant = Array(
      TextStatement.normalizingCopula(words[leadInCount...]).filter {
        $0.weight == TextWord.fullWeight
      })
    let clause = significant.lastIndex { TextStatement.clauses[$0.bytes] != nil }
    let isFirst = significant.first.map { TextStatement.clauses[$0.bytes] != nil } == true
    guard let clause else {
      order = TextStatement.hash(significant[...])
      return
    }
    // `In 1919 they signed it` is `They signed it in 1919`.
    let index = isFirst ? 0 : clause
    let before = significant[..<index]
    order = TextStatement.hash(significant[(index + 1)...] + before)
    if !isFirst { clausePrefixHash = TextStatement.hash(before) }
  }

  private static func hash(_ words: ArraySlice<TextWord>) -> UInt64 {
    words.reduce(TextWord.hash(EmptyCollection())) {
      TextWord.hash(CollectionOfOne(0x20), after: TextWord.hash($1.bytes, after: $0))
    }
  }

  // MARK: Lead-ins

  /// Words with little or no meaning before the first significant word: `It is`, `The answer is`,
  /// `Yes,`. Later in a text they can invert its meaning: `Apple is sued`, `not really`.
  private static let leadIns = WordTable(
    """
    1 the a an is answer
    3 yes because very also really actually definitely certainly indeed simply
    3 der das ein eine le la les una el los las il gli het een
    """)
  /// Words that are insignificant only before `is`: `This dog` differs from `That dog`.
  private static let subjects = WordTable("1 it this that these those")
  /// Words that are insignificant except at the start: `Yes and no` differs from `No`.
  private static let stopWords = WordTable("1 the and")

  /// Weights the words before the first significant one, and returns their count.
  private static func weighLeadIn(of words: inout [TextWord]) -> Int {
    // In a text that contains `b`, `a` is a name.
    let hasNames = words.contains { isName($0.bytes) }
    var leadInCount = 0
    while leadInCount < words.count {
      let (word, next) = (
        words[leadInCount].bytes, words.dropFirst(leadInCount + 1).first?.bytes ?? []
      )
      let isSubject = next.elementsEqual("is".utf8)
      // `A few` means some, whereas `few` means not many.
      let isSignificant = word.elementsEqual([0x61]) && (hasNames || amounts[next] != nil)
      guard !isSignificant, let weight = leadIns[word] ?? (isSubject ? subjects[word] : nil) else {
        return leadInCount
      }
      words[leadInCount].weight = Int32(weight[0] - 0x30)
      leadInCount += 1
    }
    // A text with only lead-in words, such as `Yes` or `it is`, keeps full weight.
    for index in words.indices { words[index].weight = TextWord.fullWeight }
    return 0
  }

  private static let amounts = WordTable("x few little")

  /// Whether a word is a single ASCII letter other than the English words `a` and `i`.
  private static func isName(_ word: ArraySlice<UInt8>) -> Bool {
    guard word.count == 1, let letter = word.first else { return false }
    return letter < 0x80 && ASCII.isLetter(letter) && letter != 0x61 && letter != 0x69
  }

  // MARK: Reordering

  /// Words that begin a clause.
  private static let clauses = WordTable("x in at on to for with because if 在")
  private static let copulas = WordTable("x is was were")

  /// Rewrites `Canberra is the capital` as `the capital is Canberra`.
  private static func normalizingCopula(_ words: ArraySlice<TextWord>) -> ArraySlice<TextWord> {
    let verb = words.indices.dropFirst().dropLast().first { index in
      copulas[words[index].bytes] != nil && words[index + 1].bytes.elementsEqual("the".utf8)
    }
    guard let verb else { return words }
    return words[(verb + 1)...] + [words[verb]] + words[..<verb]
  }
}
