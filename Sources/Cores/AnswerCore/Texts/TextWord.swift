/// A weighted word of a free text.
struct TextWord {
  /// The weight of a significant word. Its square is the word's contribution to the squared
  /// distance per row.
  static let fullWeight: Int32 = 4

  /// The normalized word, in UTF-8.
  let bytes: ArraySlice<UInt8>
  let hash: UInt64
  var weight = TextWord.fullWeight

  private init(_ word: ArraySlice<UInt8>) {
    bytes = TextWord.forms[word]?[...] ?? word
    hash = TextWord.hash(bytes)
  }

  private static let forms = WordTable("is are am")

  /// The FNV-1a (Fowler, Noll and Vo) hash of `bytes`, continuing from the state `seed`.
  static func hash(
    _ bytes: some Sequence<UInt8>, after seed: UInt64 = 0xcbf2_9ce4_8422_2325
  ) -> UInt64 {
    var hash = seed
    for byte in bytes { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
    return hash
  }

  /// The words of a text in the canonical form of free texts, each with its full weight.
  static func all(in text: [UInt8]) -> [TextWord] {
    var words: [TextWord] = []
    for run in text.split(separator: 0x20) {
      for part in parts(of: run) { append(part, to: &words) }
    }
    return words
  }

  // MARK: Suffixes

  /// Appends a normalized word: `isn't` becomes `is not`, `it's` becomes `it is`, and `planets`
  /// becomes `planet`. `Tom's` is unchanged, because its meaning depends on the next word.
  private static func append(_ word: ArraySlice<UInt8>, to words: inout [TextWord]) {
    if word.count == 6, word.elementsEqual("cannot".utf8) {
      words += [TextWord(word.prefix(3)), TextWord(word.suffix(3))]
    } else if let verb = stem(of: word, before: "n't") {
      let baseForm = irregular[verb]?[...] ?? verb
      words += [TextWord(baseForm), TextWord(Array("not".utf8)[...])]
    } else if let rest = stem(of: word, before: "'re") ?? stem(of: word, before: "'m")
      ?? stem(of: word, before: "'s").flatMap({ subjects[$0] == nil ? nil : $0 })
    {
      words += [TextWord(rest), TextWord(Array("is".utf8)[...])]
    } else {
      words.append(TextWord(isPlural(word) ? word.dropLast() : word))
    }
  }

  private static let irregular = WordTable("can ca\nwill wo")
  private static let subjects = WordTable("x it that he she there here what who where")

  private static func stem(
    of word: ArraySlice<UInt8>, before ending: StaticString
  ) -> ArraySlice<UInt8>? {
    let length = ending.utf8CodeUnitCount
    guard word.count > length, word.suffix(3).contains(0x27) else { return nil }
    let hasEnding = ending.withUTF8Buffer { word.suffix(length).elementsEqual($0) }
    return hasEnding ? word.dropLast(length) : nil
  }

  /// Whether a word ends in a plural s, unlike `glass`, `virus` or `Paris`.
  private static func isPlural(_ word: ArraySlice<UInt8>) -> Bool {
    guard word.count > 3, word.last == 0x73 else { return false }
    let before = word[word.endIndex - 2]
    return ASCII.isLetter(before) && before != 0x73 && before != 0x69 && before != 0x75
  }

  // MARK: Parts

  /// Splits a run without spaces into words: at hyphens, and at each character of a script that
  /// uses no spaces.
  static func parts(of run: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
    var parts: [ArraySlice<UInt8>] = []
    var start = run.startIndex
    var index = start
    while index < run.endIndex {
      let next = min(index + length(from: run[index]), run.endIndex)
      let isUnspaced = next - index > 2 && isUnspaced(scalar(run[index..<next]))
      let isHyphen =
        run[index] == 0x2d && index > run.startIndex && ASCII.isLetter(run[index - 1])
        && next < run.endIndex && ASCII.isLetter(run[next])
      if isUnspaced || isHyphen {
        if start < index { parts.append(run[start..<index]) }
        if isUnspaced { parts.append(run[index..<next]) }
        start = next
      }
      index = next
    }
    if start < run.endIndex { parts.append(run[start...]) }
    return parts
  }

  /// The length of the UTF-8 sequence with this lead byte.
  private static func length(from byte: UInt8) -> Int {
    byte < 0xc0 ? 1 : byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4
  }

  /// Decodes a UTF-8 sequence of three or four bytes.
  private static func scalar(_ bytes: ArraySlice<UInt8>) -> UInt32 {
    let first = UInt32(bytes[bytes.startIndex]) & (bytes.count == 3 ? 0xf : 0x7)
    return bytes.dropFirst().reduce(first) { $0 << 6 | UInt32($1 & 0x3f) }
  }

  /// Characters of scripts that put no spaces between words: Thai, Lao, Tibetan, Burmese, Khmer,
  /// Kana and Han.
  private static func isUnspaced(_ scalar: UInt32) -> Bool {
    switch scalar {
    case 0xe00..<0x10a0, 0x1780..<0x1800, 0x3040..<0x3100, 0x3400..<0xa000, 0xf900..<0xfb00,
      0x20000...:
      true
    // open set: all other scalars
    default: false
    }
  }
}
