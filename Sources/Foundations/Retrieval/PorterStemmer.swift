/// The Porter stemmer for English ("An algorithm for suffix stripping", Program 14, 1980). Words of
/// one or two letters are unchanged, as in the reference implementation.
///
/// Unlike the paper, it uses lowercase. A word has the form `[C](VC){m}[V]`, where C and V are runs
/// of consonants and vowels and m is its measure.
package struct PorterStemmer {
  /// The current stem, in lowercase ASCII.
  package private(set) var letters: [UInt8] = []

  /// Creates a stemmer, which is reusable across words.
  package init() {}

  /// Stems a lowercase word into `letters`.
  package mutating func stem(_ word: some Sequence<UInt8>) {
    letters.removeAll(keepingCapacity: true)
    letters.append(contentsOf: word)
    guard letters.count > 2 else { return }
    stripPlural()
    stripParticiple()
    if letters.last == Letter.y, hasVowel(letters.count - 1) { replace(1, by: [Letter.i]) }
    replaceSuffix(Self.step2Rules, measureAtLeast: 1)
    replaceSuffix(Self.step3Rules, measureAtLeast: 1)
    stripFinalSuffix()
    stripLastLetter()
  }

  private enum Letter {
    static let a = UInt8(ascii: "a")
    static let e = UInt8(ascii: "e")
    static let i = UInt8(ascii: "i")
    static let l = UInt8(ascii: "l")
    static let o = UInt8(ascii: "o")
    static let s = UInt8(ascii: "s")
    static let t = UInt8(ascii: "t")
    static let u = UInt8(ascii: "u")
    static let w = UInt8(ascii: "w")
    static let x = UInt8(ascii: "x")
    static let y = UInt8(ascii: "y")
    static let z = UInt8(ascii: "z")
  }

  // MARK: Steps

  /// Step 1a.
  private mutating func stripPlural() {
    guard letters.last == Letter.s else { return }
    if hasSuffix(Self.sses) || hasSuffix(Self.ies) {
      letters.removeLast(2)
    } else if letters[letters.count - 2] != Letter.s {
      letters.removeLast()
    }
  }

  /// Step 1b.
  private mutating func stripParticiple() {
    if hasSuffix(Self.eed) {
      if measure(letters.count - 3) > 0 { letters.removeLast() }
      return
    }
    let count = if hasSuffix(Self.ed) { 2 } else if hasSuffix(Self.ing) { 3 } else { 0 }
    guard count > 0, hasVowel(letters.count - count) else { return }
    letters.removeLast(count)
    if hasSuffix(Self.at) || hasSuffix(Self.bl) || hasSuffix(Self.iz) {
      letters.append(Letter.e)
    } else if endsWithDoubleConsonant() {
      let last = letters[letters.count - 1]
      if last != Letter.l, last != Letter.s, last != Letter.z { letters.removeLast() }
    } else if measure(letters.count) == 1, isShort(letters.count) {
      letters.append(Letter.e)
    }
  }

  /// Applies the rules of step 2, 3 or 4. Only the longest matching suffix is considered.
  private mutating func replaceSuffix(_ rules: [Rule], measureAtLeast minimum: Int) {
    let tail = self.tail
    for rule in rules where tail & rule.suffix.mask == rule.suffix.letters {
      if measure(letters.count - rule.suffix.count) >= minimum {
        replace(rule.suffix.count, by: rule.replacement)
      }
      return
    }
  }

  /// Step 4.
  private mutating func stripFinalSuffix() {
    if hasSuffix(Self.ion) {
      guard letters.count > 3 else { return }
      let previous = letters[letters.count - 4]
      guard previous == Letter.s || previous == Letter.t else { return }
      if measure(letters.count - 3) > 1 { letters.removeLast(3) }
    } else {
      replaceSuffix(Self.step4Rules, measureAtLeast: 2)
    }
  }

  /// Step 5.
  private mutating func stripLastLetter() {
    if letters.last == Letter.e {
      let measure = measure(letters.count - 1)
      if measure > 1 || measure == 1 && !isShort(letters.count - 1) { letters.removeLast() }
    }
    if letters.last == Letter.l, endsWithDoubleConsonant(), measure(letters.count) > 1 {
      letters.removeLast()
    }
  }

  // MARK: Conditions

  private func isVowel(_ index: Int, afterVowel: Bool) -> Bool {
    switch letters[index] {
    case Letter.a, Letter.e, Letter.i, Letter.o, Letter.u: true
    case Letter.y: index > 0 && !afterVowel
    default: false
    }
  }

  /// Returns the measure of the first `count` letters.
  private func measure(_ count: Int) -> Int {
    var measure = 0
    var wasVowel = false
    for index in 0..<count {
      let isVowel = isVowel(index, afterVowel: wasVowel)
      if wasVowel, !isVowel { measure += 1 }
      wasVowel = isVowel
    }
    return measure
  }

  private func hasVowel(_ count: Int) -> Bool {
    var wasVowel = false
    for index in 0..<count {
      wasVowel = isVowel(index, afterVowel: wasVowel)
      if wasVowel { return true }
    }
    return false
  }

  /// Whether the first `count` letters end in consonant, vowel, consonant, the last not w, x or y.
  private func isShort(_ count: Int) -> Bool {
    guard count > 2 else { return false }
    let last = letters[count - 1]
    guard last != Letter.w, last != Letter.x, last != Letter.y else { return false }
    var vowels = (false, false, false)
    for index in 0..<count {
      vowels = (vowels.1, vowels.2, isVowel(index, afterVowel: vowels.2))
    }
    return !vowels.0 && vowels.1 && !vowels.2
  }

  private func endsWithDoubleConsonant() -> Bool {
    let count = letters.count
    guard count > 1, letters[count - 1] == letters[count - 2] else { return false }
    switch letters[count - 1] {
    case Letter.a, Letter.e, Letter.i, Letter.o, Letter.u: return false
    // In `yy`, one letter is a vowel.
    case Letter.y: return false
    default: return true
    }
  }
}

// MARK: - Suffixes

extension PorterStemmer {
  /// A suffix of up to eight letters, packed with the last in the low byte for a single comparison.
  private struct Suffix {
    let letters: UInt64
    let mask: UInt64
    let count: Int

    init(_ text: String) {
      letters = text.utf8.reduce(0) { $0 << 8 | UInt64($1) }
      count = text.utf8.count
      mask = .max >> UInt64(64 - 8 * count)
    }
  }

  private struct Rule {
    let suffix: Suffix
    let replacement: [UInt8]

    /// Parses a rule such as `ational-ate`.
    init(_ text: Substring) {
      let parts = text.split(separator: "-", omittingEmptySubsequences: false)
      suffix = Suffix(String(parts[0]))
      replacement = Array(parts[1].utf8)
    }
  }

  private static func rules(_ text: String) -> [Rule] { text.split(separator: " ").map(Rule.init) }

  private static let sses = Suffix("sses")
  private static let ies = Suffix("ies")
  private static let eed = Suffix("eed")
  private static let ed = Suffix("ed")
  private static let ing = Suffix("ing")
  private static let at = Suffix("at")
  private static let bl = Suffix("bl")
  private static let iz = Suffix("iz")
  private static let ion = Suffix("ion")

  // If one suffix ends with another, the longer one comes first.
  private static let step2Rules = rules(
    """
    ational-ate tional-tion enci-ence anci-ance izer-ize abli-able alli-al entli-ent eli-e \
    ousli-ous ization-ize ation-ate ator-ate alism-al iveness-ive fulness-ful ousness-ous aliti-al \
    iviti-ive biliti-ble
    """)
  private static let step3Rules = rules("icate-ic ative- alize-al iciti-ic ical-ic ful- ness-")
  private static let step4Rules = rules(
    """
    al- ance- ence- er- ic- able- ible- ant- ement- ment- ent- ou- ism- ate- iti- ous- ive- ize-
    """)

  /// The last eight letters.
  private var tail: UInt64 { letters.suffix(8).reduce(0) { $0 << 8 | UInt64($1) } }

  private func hasSuffix(_ suffix: Suffix) -> Bool { tail & suffix.mask == suffix.letters }

  private mutating func replace(_ count: Int, by replacement: [UInt8]) {
    letters.removeLast(count)
    letters.append(contentsOf: replacement)
  }
}
