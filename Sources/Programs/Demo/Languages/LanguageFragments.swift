internal import Primitives

/// A few words of a text, and the language that it is in.
package struct LanguageFragment: Hashable, Sendable {
  /// Two to four words in lower case.
  package let words: String
  /// The code of the language.
  package let language: String
}

/// The demo's question pool: fragments of translated messages that identify their language.
package struct LanguageFragments: Sendable {
  /// Shorter runs of words are labels more often than sentences.
  private static let runWordsMin = 4
  /// Shorter fragments are too ambiguous.
  private static let charactersMin = 6
  /// The word length from which two languages are unlikely to share a word by chance.
  private static let distinctiveLengthMin = 4

  /// The fragments of each language that has any.
  package let pools: [[LanguageFragment]]

  /// Extracts one fragment from each run of words, deterministically.
  ///
  /// Excludes fragments that share words with `original`, such as program names, and fragments that
  /// occur in two languages.
  ///
  /// - Parameters:
  ///   - original: the messages in the language that they were translated from.
  ///   - translations: the messages in other languages.
  package init(
    original: (language: String, messages: [String]),
    translations: [(language: String, messages: [String])]
  ) {
    var random = Xoshiro256(seed: 0, purpose: "demo fragments")
    let originalRuns = original.messages.flatMap(PlainWords.runs)
    let originalWords = Set(originalRuns.joined())
    var languageByText: [String: String] = [:]
    var ambiguousTexts: Set<String> = []
    var pools: [[LanguageFragment]] = []
    for (language, runs) in [(original.language, originalRuns)]
      + translations.map({ ($0.language, $0.messages.flatMap(PlainWords.runs)) })
    {
      var pool: [LanguageFragment] = []
      for run in runs where run.count >= LanguageFragments.runWordsMin {
        let words = LanguageFragments.part(of: run, &random)
        let text = words.joined(separator: " ")
        guard text.count >= LanguageFragments.charactersMin,
          language == original.language || LanguageFragments.isDistinct(words, from: originalWords)
        else { continue }
        if let previous = languageByText.updateValue(language, forKey: text) {
          if previous != language { ambiguousTexts.insert(text) }
        } else {
          pool.append(LanguageFragment(words: text, language: language))
        }
      }
      pools.append(pool)
    }
    self.pools = pools.map { $0.filter { !ambiguousTexts.contains($0.words) } }.filter {
      !$0.isEmpty
    }
  }

  /// Returns two to four consecutive words.
  private static func part(of run: [String], _ random: inout Xoshiro256) -> ArraySlice<String> {
    let count = 2 + random.next(below: 3)
    let start = random.next(below: run.count - count + 1)
    return run[start..<(start + count)]
  }

  private static func isDistinct(_ words: ArraySlice<String>, from originalWords: Set<String>)
    -> Bool
  {
    !words.allSatisfy(originalWords.contains)
      && !words.contains { $0.count >= distinctiveLengthMin && originalWords.contains($0) }
  }

  /// Samples up to `count` distinct fragments, deterministically from the seed. All languages are
  /// equally likely.
  package func choose(_ count: Int, seed: UInt64) -> [LanguageFragment] {
    var random = Xoshiro256(seed: seed, purpose: "demo questions")
    var pools = pools
    var sample = [LanguageFragment]()
    while sample.count < count && !pools.isEmpty {
      let language = random.next(below: pools.count)
      let index = random.next(below: pools[language].count)
      pools[language].swapAt(index, pools[language].count - 1)
      sample.append(pools[language].removeLast())
      if pools[language].isEmpty { pools.remove(at: language) }
    }
    return sample
  }
}
