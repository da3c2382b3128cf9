internal import JSONText
internal import Primitives
internal import ServiceKit

/// One of OpenAI's two forms of a completion.
protocol CompletionFormat: SendableMetatype {
  /// Translates a request to the form of chat completions.
  static func chat(of request: JSONValue) throws(APIProblem) -> JSONValue

  init(request: JSONValue)

  /// The whole response.
  func response(_ reply: ConsultationReply) -> JSONValue
  /// The server-sent events that open a stream.
  mutating func begin(_ reply: ConsultationReply) -> String
  /// Those that report progress.
  mutating func progress(_ reply: ConsultationReply) -> String
  /// Those that carry the answer and end the stream.
  mutating func finish(_ reply: ConsultationReply) -> String
  /// Those that end it with an error.
  mutating func fail(_ error: OpenAIError) -> String
}

/// A consultation as its endpoint returns it.
struct ConsultationReply {
  let json: JSONValue

  var id: String { json["id"]?.string ?? "" }
  var isOver: Bool { json["receipt"] != nil }
  var summary: String { json["summary"]?.string ?? "" }
  var content: JSONValue? { json["answer"]?["content"] }

  /// The time of the question in Unix seconds.
  var created: JSONValue {
    .number((json["createdAt"]?.string.flatMap(CalendarTime.milliseconds) ?? 0) / 1_000)
  }

  var tokens: (input: JSONValue, output: JSONValue, total: JSONValue) {
    let (input, output) = (json["inputTokens"]?.integer ?? 0, json["outputTokens"]?.integer ?? 0)
    return (.integer(input), .integer(output), .integer(input + output))
  }

  /// The tool calls. Their ids return to every member with the next turn, so they have the form
  /// that the strictest servers require: nine letters and digits.
  var calls: [(id: String, name: JSONValue, arguments: JSONValue)] {
    (json["answer"]?["toolCalls"]?.array ?? []).enumerated().map { index, call in
      (
        String(id.prefix(7)) + "\(index)".zeroPadded(to: 2), call["name"] ?? "",
        .string((call["arguments"] ?? [:]).compactText)
      )
    }
  }

  /// The extension object of a response.
  var swarm: JSONValue {
    .present([
      "question": json["id"], "decidedBy": json["decidedBy"], "asked": json["asked"],
      "answered": json["answered"], "agreeing": json["agreeing"], "author": json["author"],
      "final": .bool(true), "value": json["answer"]?["value"], "summary": json["summary"],
      "reasoning": json["answer"]?["reasoning"],
      "dissent": json["dissent"], "receipt": json["receipt"],
    ])
  }
}
