/// The characters that reorder the following text: embeddings, overrides and isolates (Unicode
/// Standard Annex 9). In a name they could make a terminal display misleading text.
enum BidirectionalControls {
  /// Escapes each control in the form `\u202e`, which leaves a JSON string's value unchanged.
  static func escaped(_ text: String) -> String {
    // In UTF-8, each control starts with this byte.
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
