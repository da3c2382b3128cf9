/// The characters that reorder the text behind them: embeddings, overrides and isolates (Unicode
/// Standard Annex 9). In a name they could make a terminal show other text than the line has.
enum BidirectionalControls {
  /// The text with each of them written as `\u202e`, which in JSON is still the same string.
  static func escaped(_ text: String) -> String {
    // Each of them begins with this byte.
    guard text.utf8.contains(0xE2) else { return text }
    var result = String.UnicodeScalarView()
    for scalar in text.unicodeScalars {
      switch scalar.value {
      case 0x202A...0x202E, 0x2066...0x2069:
        result.append(contentsOf: "\\u\(String(scalar.value, radix: 16))".unicodeScalars)
      default: result.append(scalar)
      }
    }
    return String(result)
  }
}
