import AnswerCore
import Foundation

/// The equivalent and distinct answers listed in `Golden/answers.txt`.
struct AnswerTable {
  /// Answers that are either all equivalent or pairwise distinct.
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

  /// Expands Unicode escapes.
  private static func text(_ escaped: String) -> String {
    let parts = escaped.components(separatedBy: "\\u{")
    var text = String.UnicodeScalarView(parts[0].unicodeScalars)
    for part in parts.dropFirst() {
      let number = part.prefix { $0 != "}" }
      if let scalar = UInt32(number, radix: 16).flatMap(Unicode.Scalar.init) { text.append(scalar) }
      text.append(contentsOf: part.dropFirst(number.count + 1).unicodeScalars)
    }
    return String(text)
  }
}
