/// A builder of man(7) source that escapes text so that it renders verbatim.
struct ManualText {
  /// The line width of the source, which the formatter reflows.
  private static let sourceColumns = 78
  /// The width left for preformatted lines on an 80-column terminal.
  private static let literalColumns = 70

  private(set) var source = ""

  /// Writes a roff request without escaping its arguments.
  mutating func request(_ line: String) { source += ".\(line)\n" }

  /// Writes a line of markup, as returned by `bold`, `italic` and `escaped`.
  mutating func markup(_ line: String) { source += line + "\n" }

  /// Writes a section (`SH`) or subsection (`SS`) heading.
  mutating func heading(_ macro: String, _ text: String) {
    source += ".\(macro) \"\(ManualText.escaped(text))\"\n"
  }

  /// Writes a tagged paragraph: a term in markup, and its description.
  mutating func item(_ markup: String, _ text: String) {
    source += ".TP\n\(markup)\n"
    fill(text[...])
  }

  /// Writes filled text; lines that begin with a space are preformatted.
  mutating func prose(_ text: String) {
    var isLiteral = false
    for line in text.split(separator: "\n", omittingEmptySubsequences: false) {
      if line.hasPrefix(" ") != isLiteral {
        isLiteral.toggle()
        request(isLiteral ? "EX" : "EE")
      }
      if line.isEmpty {
        request("PP")
      } else if isLiteral {
        source += ManualText.escaped(line) + "\n"
      } else {
        fill(line)
      }
    }
    if isLiteral { request("EE") }
  }

  /// Writes a command with a comment, ready to paste into a shell.
  mutating func example(_ command: String, _ note: String) {
    source += ManualText.escaped("# \(note)") + "\n"
    let lines = ManualText.folded(command).map { ManualText.escaped($0) }
    source += lines.joined(separator: " \(ManualText.escaped("\\"))\n    ") + "\n"
  }

  private mutating func fill(_ line: Substring) {
    var column = 0
    for word in line.split(separator: " ").map({ ManualText.escaped($0) }) {
      let isFull = column + 1 + word.utf8.count > ManualText.sourceColumns
      if column > 0 { source += isFull ? "\n" : " " }
      column = (isFull ? 0 : column + 1) + word.utf8.count
      source += word
    }
    source += "\n"
  }

  // MARK: Markup

  /// Marks up text that is typed literally.
  static func bold(_ text: String) -> String { "\\fB\(escaped(text))\\fR" }

  /// Marks up a placeholder.
  static func italic(_ text: String) -> String { "\\fI\(escaped(text))\\fR" }

  /// Escapes text so that it renders literally in every locale.
  static func escaped(_ text: some StringProtocol) -> String {
    // A line that begins with a period is a request; a zero-width character prevents that.
    var escaped = text.hasPrefix(".") ? "\\&" : ""
    for scalar in text.unicodeScalars {
      switch scalar {
      case "\\": escaped += "\\(rs"
      case "-": escaped += "\\-"
      case "'": escaped += "\\(aq"
      case "`": escaped += "\\(ga"
      case "\"": escaped += "\\(dq"
      case "^": escaped += "\\(ha"
      case "~": escaped += "\\(ti"
      // Three periods render in every locale.
      case "…": escaped += "\\&..."
      case _ where scalar.isASCII: escaped.unicodeScalars.append(scalar)
      default:
        let digits = String(scalar.value, radix: 16, uppercase: true)
        escaped += "\\[u\(String(repeating: "0", count: max(0, 4 - digits.count)))\(digits)]"
      }
    }
    return escaped
  }

  // MARK: Long commands

  /// Wraps a command at argument boundaries.
  private static func folded(_ command: String) -> [String] {
    var lines: [String] = []
    for argument in arguments(of: command) {
      if let last = lines.last, last.count + argument.count + 7 <= literalColumns {
        lines[lines.count - 1] += " \(argument)"
      } else {
        lines.append(argument)
      }
    }
    return lines
  }

  /// Splits a command into words, keeping together quoted strings, and options with their values.
  private static func arguments(of command: String) -> [String] {
    var arguments: [String] = []
    var isOpen = false
    for word in command.split(separator: " ") {
      if isOpen {
        arguments[arguments.count - 1] += " \(word)"
      } else {
        arguments.append("\(word)")
      }
      let quotes = arguments[arguments.count - 1].count { $0 == "'" }
      isOpen = !quotes.isMultiple(of: 2) || word.hasPrefix("-")
    }
    return arguments
  }
}
