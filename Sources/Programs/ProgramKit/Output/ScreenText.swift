/// Text formatting for terminals.
package enum ScreenText {
  /// Truncates a line to `columns`; color escapes have no width.
  package static func truncated(_ line: String, to columns: Int) -> String {
    var result = ""
    var width = 0
    var isColor = false
    for character in line {
      if character == "\u{1B}" { isColor = true }
      if isColor {
        result.append(character)
        isColor = !character.isLetter
      } else if width < columns {
        result.append(character)
        width += 1
      }
    }
    return result
  }

  /// Word-wraps text to `columns`, indenting continuation lines.
  package static func wrapped(_ text: String, to columns: Int) -> [String] {
    var lines: [String] = []
    var line = ""
    for word in text.split(separator: " ") {
      if !line.isEmpty, line.count + 1 + word.count > columns {
        lines.append(line)
        line = "  \(word)"
      } else {
        line += line.isEmpty ? word : " \(word)"
      }
    }
    return lines + (line.isEmpty ? [] : [line])
  }

  /// Replaces terminal control characters in untrusted text.
  package static func sanitized(_ text: String) -> String {
    String(
      String.UnicodeScalarView(
        text.unicodeScalars.map { $0.properties.generalCategory == .control ? "\u{FFFD}" : $0 }))
  }
}
