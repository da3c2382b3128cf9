import AnswerCore
import Foundation

/// Which answers are the same and which are not: `Golden/answers.txt`.
struct AnswerTable {
  /// Answers that are all one, or of which no two are.
  struct Line {
    let kind: AnswerFormat.Kind
    let areSame: Bool
    let answers: [String]
  }

  let lines: [Line]

  init() throws {
    let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
      .appendingPathComponent("Golden/answers.txt")
    var kind: AnswerFormat.Kind?
    var lines: [Line] = []
    for line in try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n") {
      if let named = AnswerFormat.Kind.allCases.first(where: { $0.name == line }) {
        kind = named
      } else if let kind, let mark = line.first, mark != "#" {
        let answers = line.dropFirst(2).components(separatedBy: " | ").map(AnswerTable.text)
        lines.append(Line(kind: kind, areSame: mark == "=", answers: answers))
      }
    }
    self.lines = lines
  }

  /// Puts in the characters that are written by their numbers.
  private static func text(_ written: String) -> String {
    let parts = written.components(separatedBy: "\\u{")
    var text = String.UnicodeScalarView(parts[0].unicodeScalars)
    for part in parts.dropFirst() {
      let number = part.prefix { $0 != "}" }
      if let scalar = UInt32(number, radix: 16).flatMap(Unicode.Scalar.init) { text.append(scalar) }
      text.append(contentsOf: part.dropFirst(number.count + 1).unicodeScalars)
    }
    return String(text)
  }
}
