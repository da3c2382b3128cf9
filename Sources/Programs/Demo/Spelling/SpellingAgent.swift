internal import JSONText
package import ProgramKit

/// A spelling checker that acts as an agent program: question JSON in, answer JSON out.
///
/// ```
/// {"text": "Which English word …", …} ─► the misspelt word ─► checker ─► its first suggestion
///                          {"value": …, "content": …, "reasoning": …, "confidence": …} ◄─┘
/// ```
package struct SpellingAgent: Sendable {
  /// The reason that the agent has no answer.
  package enum Abstention: Error, Hashable, Sendable, CustomStringConvertible {
    /// The input is not a question about a misspelling.
    case invalidQuestion(String)
    /// The checker failed to run.
    case failed(ProgramFault)
    /// The checker accepts the word as correct.
    case accepted(String)
    /// The checker has no suggestion for the word.
    case noSuggestion(String)

    package var description: String {
      switch self {
      case .invalidQuestion(let reason): "not a question about a misspelling: \(reason)"
      case .failed(let fault): "the checker \(fault)"
      case .accepted(let word): "the checker accepts '\(word)' as an English word"
      case .noSuggestion(let word): "the checker has no suggestion for '\(word)'"
      }
    }
  }

  private let program: SpellingProgram

  package init(_ program: SpellingProgram) {
    self.program = program
  }

  /// Answers a JSON question, of which only the `text` field is read.
  package func answer(to question: [UInt8]) throws(Abstention) -> [UInt8] {
    let word = try SpellingAgent.word(in: question)
    let reply: SpellingReply
    do {
      reply = try program.ask(word)
    } catch {
      throw .failed(error)
    }
    switch reply {
    case .accepted: throw .accepted(word)
    case .noSuggestion: throw .noSuggestion(word)
    case .suggestions(let suggestions): return answer(suggestions, to: word)
    }
  }

  /// Encodes the first suggestion as the answer.
  ///
  /// The confidence is 0.5 + 0.45 / n for n suggestions. Checkers report no confidence; the only
  /// signal is that a lone suggestion is correct more often than the first of many.
  package func answer(_ suggestions: [String], to word: String) -> [UInt8] {
    precondition(!suggestions.isEmpty, "an answer without a suggestion")
    let best = suggestions[0]
    let count = suggestions.count
    let others = count == 1 ? "and nothing else" : "first of \(count) suggestions"
    let answer: JSONValue = [
      "value": .string(best), "content": .string("The misspelling ‘\(word)’ means ‘\(best)’."),
      "reasoning": .string(
        "\(program.name) does not know ‘\(word)’ and suggests ‘\(best)’, \(others)."),
      "confidence": .fixedPoint(500_000 + 450_000 / Int64(count), scale: 6),
    ]
    return answer.compact
  }

  private static func word(in question: [UInt8]) throws(Abstention) -> String {
    let json: JSONValue
    do {
      json = try JSONValue.parse(question)
    } catch {
      throw .invalidQuestion("\(error)")
    }
    guard let text = json["text"]?.string else {
      throw .invalidQuestion("the field text is missing")
    }
    guard let parsed = SpellingQuestion(text: text) else {
      throw .invalidQuestion("'\(text.prefix(100))' does not have the expected form")
    }
    return parsed.misspelling
  }
}
