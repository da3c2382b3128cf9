internal import PanelCore
internal import Operations
internal import PanelService
internal import JSONText
internal import Primitives
internal import ServiceKit

/// A wire format of OpenAI's API: Chat Completions or Responses.
protocol CompletionFormat: SendableMetatype {
  /// Translates a request to the form of chat completions.
  static func chat(of request: JSONValue) throws(APIProblem) -> JSONValue

  init(request: JSONValue)

  /// Returns the non-streaming response.
  func response(_ reply: ConsultationView) -> JSONValue
  /// Returns the server-sent events that open a stream.
  mutating func begin(_ reply: ConsultationView) -> String
  /// Returns the events that report progress.
  mutating func progress(_ reply: ConsultationView) -> String
  /// Returns the events that carry the answer and end the stream.
  mutating func finish(_ reply: ConsultationView) -> String
  /// Returns the events that end the stream with an error.
  mutating func fail(_ error: OpenAIError) -> String
}

/// The parts of a completion.
extension ConsultationView {
  var id: String { consultation.request.id.description }
  var isFinished: Bool { consultation.end != nil }
  var content: JSONValue? { answer?["content"] }

  /// The time of the question in Unix seconds.
  var created: JSONValue { .number(consultation.steps[0].start / 1_000) }

  var tokens: (input: JSONValue, output: JSONValue, total: JSONValue) {
    (.number(inputTokens), .number(outputTokens), .number(inputTokens + outputTokens))
  }

  /// The tool calls. Their IDs are sent to every panel member in the next chat turn, so they have
  /// the form that the strictest servers require: nine letters and digits.
  var calls: [(id: String, name: JSONValue, arguments: JSONValue)] {
    (answer?["toolCalls"]?.array ?? []).enumerated().map { index, call in
      (
        String(id.prefix(7)) + "\(index)".zeroPadded(to: 2), call["name"] ?? "",
        .string((call["arguments"] ?? [:]).compactText)
      )
    }
  }

  /// The extension object of a response.
  var swarm: JSONValue {
    let others = dissent.map { group -> JSONValue in
      ["value": .text(group.value), "agents": .strings(group.agents), "text": .text(group.text)]
    }
    return .present([
      "question": .string(id), "decidedBy": .text(consultation.basis?.rawValue),
      "asked": .number(names.count),
      "answered": .number(consultation.drafts.count),
      "agreeing": .number(consultation.agreeingCount),
      "author": .text(author),
      "final": .bool(true), "value": answer?["value"], "summary": .string(summary),
      "reasoning": answer?["reasoning"],
      "dissent": .array(others), "receipt": .text(receiptPath),
    ])
  }
}
