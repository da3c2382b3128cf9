/// Numbers below a hundred in English.
enum NumberWords {
  private static let values = WordTable(
    """
    0 zero
    1 one
    2 two
    3 three
    4 four
    5 five
    6 six
    7 seven
    8 eight
    9 nine
    10 ten
    11 eleven
    12 twelve
    13 thirteen
    14 fourteen
    15 fifteen
    16 sixteen
    17 seventeen
    18 eighteen
    19 nineteen
    20 twenty
    30 thirty
    40 forty
    50 fifty
    60 sixty
    70 seventy
    80 eighty
    90 ninety
    """)

  /// Whether a run of ASCII letters, in any case, is a number.
  static func contains(_ letters: ArraySlice<UInt8>) -> Bool {
    values[letters.lazy.map { $0 | 0x20 }] != nil
  }

  static func parse(
    _ text: ArraySlice<UInt8>
  ) -> (number: WrittenNumber, rest: ArraySlice<UInt8>)? {
    let first = text.prefix(while: ASCII.isLetter)
    guard var digits = values[PlainText.folded(first)] else { return nil }
    var rest = text.dropFirst(first.count)
    if digits.count == 2, digits[0] > 0x31, rest.first == 0x2d || rest.first == 0x20 {
      let second = rest.dropFirst().prefix(while: ASCII.isLetter)
      if let ones = values[PlainText.folded(second)], ones.count == 1, ones[0] > 0x30 {
        digits[1] = ones[0]
        rest = rest.dropFirst(1 + second.count)
      }
    }
    return (WrittenNumber(isNegative: false, integer: digits, fraction: []), rest)
  }
}
