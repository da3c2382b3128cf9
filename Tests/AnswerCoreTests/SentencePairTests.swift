import AnswerCore
import Foundation
import Primitives
import Testing

/// Matching of full-sentence answers, against the model-labelled pairs of `Golden/sentences.txt`.
@Suite struct SentencePairTests {
  struct Pair {
    let question: String
    let answers: [String]
    let areEqual: Bool

    /// Whether the two answers are grouped when they are the question's only answers.
    func isGrouped(as kind: AnswerFormat.Kind) -> Bool {
      groups(of: answers, to: question, in: AnswerFormat(kind).lenient).count == 1
    }
  }

  let pairs: [Pair]

  init() throws {
    let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
      .appendingPathComponent("Golden/sentences.txt")
    let blocks = try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n? ")
    pairs = blocks.dropFirst().flatMap { block in
      let lines = block.split(separator: "\n")
      return lines.indices.dropFirst().flatMap { index in
        lines[1..<index].map { earlier in
          Pair(
            question: String(lines[0]),
            answers: [earlier, lines[index]].map { String($0.dropFirst(2)) },
            areEqual: earlier.first == lines[index].first)
        }
      }
    }
  }

  @Test(arguments: [AnswerFormat.Kind.short, .free])
  func `at most 1 percent of different answers are grouped`(kind: AnswerFormat.Kind) {
    let different = pairs.filter { !$0.areEqual }
    let grouped = different.filter { $0.isGrouped(as: kind) }
    #expect(different.count >= 300)
    #expect(grouped.count * 100 <= different.count, "\(grouped)")
  }

  @Test(arguments: [AnswerFormat.Kind.short, .free])
  func `at least 60 percent of equal answers are grouped`(kind: AnswerFormat.Kind) {
    let equal = pairs.filter(\.areEqual)
    let grouped = equal.count { $0.isGrouped(as: kind) }
    #expect(grouped * 100 >= 60 * equal.count, "\(grouped) of \(equal.count)")
  }
}
