import Demo
import Testing

struct MisspellingDictionaryTests {
  private static let sample = """
    abandonned->abandoned
    abd->and, bad,
    clas->class, disabled because of name clash in C++
    Capital->capital
    it's->its
    teh->the
    broken
    dash-only
    ->nothing
    nothing->
    naïve->naive
    """

  @Test func `only lines with a single plain correction are accepted`() {
    let dictionary = MisspellingDictionary(text: Array(Self.sample.utf8))
    #expect(
      dictionary.entries == [
        Misspelling(word: "abandonned", correction: "abandoned"),
        Misspelling(word: "teh", correction: "the"),
      ])
  }

  @Test func `entries are independent of encoding and line endings`() {
    let entries = MisspellingDictionary(text: Array(Self.sample.utf8)).entries
    let withCRLF = Self.sample.replacing("\n", with: " \r\n")
    let utf16: [UInt8] = withCRLF.utf16.flatMap { unit -> [UInt8] in
      [UInt8(unit & 0xFF), UInt8(unit >> 8)]
    }
    let encodings: [[UInt8]] = [
      Array(withCRLF.utf8), [0xEF, 0xBB, 0xBF] + Array(Self.sample.utf8), [0xFF, 0xFE] + utf16,
    ]
    for bytes in encodings {
      #expect(MisspellingDictionary(text: bytes).entries == entries)
    }
  }

  @Test(arguments: 0..<16 as Range<UInt64>)
  func `a seed deterministically chooses distinct entries`(seed: UInt64) {
    let lines = (0..<200).map { number in
      let letters = String(String(1_000 + number).map { Self.letter($0) })
      return "x\(letters)->y\(letters)\n"
    }
    let dictionary = MisspellingDictionary(text: Array(lines.joined().utf8))
    let chosen = dictionary.choose(50, seed: seed)
    #expect(chosen.count == 50 && Set(chosen).count == 50)
    #expect(chosen == dictionary.choose(50, seed: seed))
    #expect(chosen == Array(dictionary.choose(80, seed: seed).prefix(50)))
    #expect(chosen != dictionary.choose(50, seed: seed + 1))
    #expect(Set(dictionary.choose(1_000, seed: seed)) == Set(dictionary.entries))
  }

  private static func letter(_ digit: Character) -> Character {
    Character(UnicodeScalar(UInt8(ascii: "a") + UInt8(digit.wholeNumberValue ?? 0)))
  }
}
