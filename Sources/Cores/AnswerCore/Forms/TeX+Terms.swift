/// The operands of fractions and roots, which are parenthesized wherever linear notation would be
/// ambiguous: `\frac{1}{2x}` is `1/(2x)`, since `\frac{1}{2}x` is `1/2x`.
extension TeX {
  static func parenthesized(_ text: [UInt8]) -> [UInt8] { [0x28] + text + [0x29] }

  /// Formats a numerator. A product needs no parentheses, as in `2x/3`, nor does a minus sign at
  /// the start of an expression.
  static func dividend(_ text: [UInt8], isFirst: Bool) -> [UInt8] {
    let product = isFirst && text.first == 0x2d ? text.dropFirst() : text[...]
    let isProduct = String(decoding: product, as: UTF8.self).unicodeScalars.allSatisfy { scalar in
      switch scalar.value {
      case 0..<0x80:
        ASCII.isLetter(UInt8(scalar.value)) || ASCII.isDigit(UInt8(scalar.value))
          || ".,^".unicodeScalars.contains(scalar)
      case 0x221a: true
      case 0x80..<0xc0, 0xd7, 0xf7, 0x2000..<0x2c00: false
      // open set: the letters of all scripts
      default: true
      }
    }
    return isProduct ? text : parenthesized(text)
  }

  /// Formats a denominator. Parentheses are omitted only for a number, a character, a `\text` word,
  /// or an integer power or root of one, as in `1/x^2`, `1/√2` and `J/mol`.
  static func divisor(_ text: [UInt8], word: [UInt8]) -> [UInt8] {
    let base = text.prefix { $0 != 0x5e }
    let power = text.dropFirst(base.count)
    let hasIntegerPower = power.count != 1 && power.dropFirst().allSatisfy(ASCII.isDigit)
    let isWord = !word.isEmpty && base.elementsEqual(word) && word.allSatisfy(ASCII.isLetter)
    let isRoot = power.isEmpty && base.starts(with: root) && isAtom(base.dropFirst(root.count))
    return hasIntegerPower && (isWord || isRoot || isAtom(base)) ? text : parenthesized(text)
  }

  /// Formats a radicand. Parentheses are omitted only for a number or a single character.
  static func radicand(_ text: [UInt8]) -> [UInt8] {
    isAtom(text[...]) ? text : parenthesized(text)
  }

  private static func isAtom(_ text: ArraySlice<UInt8>) -> Bool {
    text.allSatisfy { ASCII.isDigit($0) || $0 == 0x2e || $0 == 0x2c }
      || String(decoding: text, as: UTF8.self).unicodeScalars.count == 1
  }
}
