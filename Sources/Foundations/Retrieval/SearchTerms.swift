/// The index terms of a text for lexical search: 64-bit hashes of word stems.
///
/// English words are indexed by stem, and camelCase words also by their parts. Words with other
/// letters are indexed in full and by a prefix that approximates the stem: always two terms, so
/// that a long word does not outweigh a short one. Vietnamese words are also indexed with their
/// accents. Runs of characters are indexed by unigrams and bigrams, in alphabets such as Thai by
/// bigrams and trigrams, and in Korean by the word, its first syllable and bigrams. Two terms
/// collide with probability 2^-64, which yields a false match.
package enum SearchTerms {
  /// The maximum number of distinct query terms; later ones are ignored.
  package static let queryTermsMax = 256

  /// The length of the prefix that approximates a stem (McNamee, Nicholas and Mayfield, "Addressing
  /// morphological variation in alphabetic languages", 2009).
  private static let prefixLength = 5
  /// A Devanagari consonant includes a vowel, so stems have fewer letters.
  private static let devanagariPrefixLength = 3

  /// Articles, conjunctions and prepositions that Arabic and Hebrew attach to a word. They are
  /// stripped from the stem if three letters remain.
  private static let particles = ["وال", "بال", "كال", "فال", "لل", "ال", "וה", "ב", "ה", "ו", "ל"]
    .map { Array($0.utf8) }

  /// Returns the terms of a text in order, including duplicates.
  package static func all(of text: FoldedText) -> [UInt64] {
    var terms: [UInt64] = []
    terms.reserveCapacity(text.words.count)
    var stemmer = PorterStemmer()
    for word in text.words + text.parts { append(word, of: text, &stemmer, to: &terms) }
    return terms
  }

  /// Returns the distinct terms of a query in order. Stop words are dropped unless it has no
  /// others.
  package static func query(_ text: FoldedText) -> [UInt64] {
    let words = text.words + text.parts
    let keywords = words.filter {
      text.isVietnamese && $0.accents != 0 || !stopWords.contains(hash(text.bytes[$0.bytes]))
    }
    var terms: [UInt64] = []
    var seenTerms: Set<UInt64> = []
    var stemmer = PorterStemmer()
    for word in keywords.isEmpty ? words : keywords where terms.count < queryTermsMax {
      var wordTerms: [UInt64] = []
      append(word, of: text, &stemmer, to: &wordTerms)
      terms += wordTerms.filter { seenTerms.insert($0).inserted }
    }
    return Array(terms.prefix(queryTermsMax))
  }

  private static func append(
    _ word: FoldedText.Word, of text: FoldedText, _ stemmer: inout PorterStemmer,
    to terms: inout [UInt64]
  ) {
    let bytes = text.bytes[word.bytes]
    if text.isVietnamese, word.accents != 0 {
      terms.append(hash(bytes) ^ UInt64(word.accents) << 32)
    }
    if word.isRun {
      appendCharacters(bytes, to: &terms)
    } else if bytes.allSatisfy({ $0 >= UInt8(ascii: "a") && $0 <= UInt8(ascii: "z") }) {
      stemmer.stem(bytes)
      terms.append(hash(stemmer.letters[...]))
    } else {
      terms.append(hash(bytes))
      guard bytes.contains(where: { $0 >= 0x80 }) else { return }
      let particle = particles.first { bytes.count >= $0.count + 6 && bytes.starts(with: $0) }
      let bytes = bytes.dropFirst(particle?.count ?? 0)
      let isDevanagari = bytes.starts(with: [0xe0, 0xa4]) || bytes.starts(with: [0xe0, 0xa5])
      let length = isDevanagari ? devanagariPrefixLength : prefixLength
      let end = bytes.indices.lazy.filter { bytes[$0] & 0xc0 != 0x80 }.dropFirst(length).first
      terms.append(~hash(bytes[..<(end ?? bytes.endIndex)]))
    }
  }

  private static func appendCharacters(_ bytes: ArraySlice<UInt8>, to terms: inout [UInt64]) {
    // Thai, Lao, Burmese and Khmer are below U+2000, where one character carries little
    // information.
    let isAlphabet = bytes.count > 3 && bytes[bytes.startIndex] <= 0xe1
    // Korean has spaces: its run is a word, which begins with its stem.
    let isKorean = (0xea...0xed).contains(bytes[bytes.startIndex])
    if isKorean { terms.append(~hash(bytes)) }
    var (last, beforeLast): (Int?, Int?)
    var start = bytes.startIndex
    while start < bytes.endIndex {
      var end = start + 1
      while end < bytes.endIndex, bytes[end] & 0xc0 == 0x80 { end += 1 }
      let other = isAlphabet ? beforeLast : isKorean && last != nil ? nil : start
      if let other { terms.append(hash(bytes[other..<end])) }
      if let last { terms.append(hash(bytes[last..<end])) }
      (beforeLast, last, start) = (last, start, end)
    }
  }

  /// FNV-1a in 64 bits.
  private static func hash(_ bytes: ArraySlice<UInt8>) -> UInt64 {
    bytes.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
  }

  /// English stop words, and the fragments of contractions.
  private static let stopWords: Set<UInt64> = Set(
    """
    a about an and are as at be been but by can could d did do does for from had has have he her \
    him his how i if in into is it its ll m me my no not of on or our re s she so t that the their \
    them then there these they this to us ve was we were what when where which who why will with \
    would you your
    """.split(separator: " ").map { hash(Array($0.utf8)[...]) })
}
