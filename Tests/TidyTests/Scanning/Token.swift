/// A Swift or C token, classified only as finely as the rules need.
struct Token {
  enum Kind {
    /// An identifier or keyword; a raw identifier keeps its backticks.
    case word
    case number
    /// One character of punctuation.
    case punctuation
    /// A string or character literal; `text` is its content, each interpolation left out.
    case string
    case comment
    /// A comment that documents the declaration below it.
    case documentation
  }

  var kind: Kind
  var text: String
  /// The one-based start line.
  var line: Int
  var endLine: Int

  /// Whether the token is code rather than a comment.
  var isCode: Bool {
    switch kind {
    case .word, .number, .punctuation, .string: true
    case .comment, .documentation: false
    }
  }

  /// Whether the token is the given keyword, name or punctuation (never a string's content).
  func isText(_ expected: String) -> Bool {
    switch kind {
    case .word, .number, .punctuation: text == expected
    case .string, .comment, .documentation: false
    }
  }
}
