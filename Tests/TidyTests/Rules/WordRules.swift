import Foundation

/// Rules against markers of unfinished work, unjustified traps and calls that make tests flaky.
enum WordRules {
  private static let markers = ["TODO", "FIXME", "XXX"]
  private static let phrases = ["not implemented", "unimplemented", "for now", "dummy"]
  /// The reason phrase of HTTP 501, which is allowed.
  private static let statusPhrase = "Not Implemented"
  private static let sleeps: Set<String> = ["sleep", "usleep", "nanosleep"]
  private static let pollingHelper = "Tests/Polling/polling.c"

  /// The folder that is exempt because its test inputs contain the forbidden words.
  private static let ownFolder = "Tests/TidyTests"

  /// Rejects markers of unfinished work in code, comments and strings.
  static func unfinished(_ file: SourceFile) -> [Finding] {
    guard file.isIn("Sources", "Tests", "Simulations"), !file.isIn(ownFolder) else { return [] }
    var findings: [Finding] = []
    for token in file.tokens {
      for word in words(in: token) {
        findings.append(Finding(file, token.line, "\"\(word)\": finish it, or leave it out"))
      }
    }
    return findings
  }

  private static func words(in token: Token) -> [String] {
    switch token.kind {
    case .punctuation, .number: return []
    case .word:
      if markers.contains(token.text) { return [token.text] }
      return token.text.lowercased().hasPrefix("dummy") ? ["dummy"] : []
    case .string, .comment, .documentation:
      if token.text == statusPhrase { return [] }
      let text = token.text.replacingOccurrences(of: "501 " + statusPhrase, with: "")
      let lowercased = text.lowercased()
      return markers.filter { containsPhrase(text, $0) }
        + phrases.filter { containsPhrase(lowercased, $0) }
    }
  }

  /// Whether the text contains the phrase as whole words.
  static func containsPhrase(_ text: String, _ phrase: String) -> Bool {
    var rest = text[...]
    while let range = rest.range(of: phrase) {
      let before = text[..<range.lowerBound].last
      let after = text[range.upperBound...].first
      if !isWordPart(before) && !isWordPart(after) { return true }
      rest = rest[range.upperBound...]
    }
    return false
  }

  private static func isWordPart(_ character: Character?) -> Bool {
    guard let character else { return false }
    return character.isLetter || character.isNumber || character == "_"
  }

  /// Rejects `try!` everywhere, and `fatalError` without `// Unreachable:` and a reason.
  static func crashes(_ file: SourceFile) -> [Finding] {
    guard file.isSwift else { return [] }
    var findings: [Finding] = []
    for index in file.code.indices.dropLast() {
      let (token, next) = (file.code[index], file.code[index + 1])
      // With a space between them, `!` negates the expression that is tried.
      if token.isText("try"), next.isText("!"), file.lines[token.line - 1].contains("try!") {
        findings.append(Finding(file, token.line, "`try!`: throw, or handle the error"))
      }
      if token.isText("fatalError"), next.isText("("),
        !file.hasReason("Unreachable:", at: token.line)
      {
        findings.append(
          Finding(file, token.line, "`fatalError`: use a precondition, or `// Unreachable: why`"))
      }
    }
    return findings
  }

  /// Rejects sleeping in tests and simulations.
  static func sleeping(_ file: SourceFile) -> [Finding] {
    guard file.isIn("Tests", "Simulations"), file.path != pollingHelper else { return [] }
    return file.code.indices.dropLast()
      .filter { sleeps.contains(file.code[$0].text) && file.code[$0 + 1].isText("(") }
      .filter { file.code[$0].kind == .word }
      .map { Finding(file, file.code[$0].line, "a sleep: wait for the event itself") }
  }

  /// Rejects Swift Testing's time limit, which also counts a test's wait for a thread.
  static func timeLimits(_ file: SourceFile) -> [Finding] {
    guard file.isIn("Tests") else { return [] }
    return file.code.filter { $0.kind == .word && $0.text == "timeLimit" }
      .map { Finding(file, $0.line, "`timeLimit`: put a timeout on the wait itself") }
  }
}
