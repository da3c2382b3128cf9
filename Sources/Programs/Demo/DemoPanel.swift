internal import JSONText
internal import ProgramKit

/// A demo scenario: its questions, and the programs that answer them.
struct DemoPanel: Sendable {
  let programs: [any DemoProgram]
  /// A plural noun for the programs.
  let kind: String
  /// The name of a question's subject in the JSON results.
  let subject: String
  /// The name of the agent that supplies the ground truth.
  let judge: String
  /// The origin of the questions.
  let source: String
  /// Picks `count` distinct questions, or all if there are fewer, deterministically from the seed.
  let choose: @Sendable (_ count: Int, _ seed: UInt64) -> [DemoQuestion]

  /// Returns exactly `count` questions, or throws.
  func questions(_ count: Int, seed: UInt64) throws(UsageError) -> [DemoQuestion] {
    let questions = choose(count, seed)
    guard questions.count == count else {
      throw UsageError(
        "\(source) yields only \(questions.count) questions, fewer than \(count)")
    }
    return questions
  }
}

/// A program that answers for an agent.
protocol DemoProgram: Sendable {
  /// The agent's name.
  var name: String { get }
  /// The agent's description.
  var summary: String { get }
  /// Returns a closure that answers questions in the API's format; it must be used on one thread.
  func makeAnswerer() -> (JSONValue) throws -> ProgramAnswer
}

/// A question with a known ground truth.
struct DemoQuestion: Hashable, Sendable {
  let subject: String
  let text: String
  /// The allowed answers; empty for free text.
  var choices: [String] = []
  /// The ground truth.
  let truth: String

  /// The body of `POST /v1/questions`; programs can read it, too.
  var body: JSONValue {
    var fields = [
      JSONMember(key: "text", value: .string(text)),
      JSONMember(key: "category", value: .string("factual")),
      JSONMember(key: "minimumAnswers", value: .number(1)),
    ]
    if !choices.isEmpty { fields.append(JSONMember(key: "choices", value: .strings(choices))) }
    return .object(fields)
  }
}
