internal import JSONText
internal import Operations
internal import PanelCore
internal import PanelService
internal import Primitives
internal import Records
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
  var content: JSONValue? {
    guard refusal == nil else { return nil }
    return failure.map { .string($0.content ?? "") } ?? answer?["content"]
  }

  var refusal: String? {
    if consultation.isBelowMinConfidence { return summary }
    guard let failure, failure.cause == .refused else { return nil }
    return failure.content ?? summary
  }

  /// The reason why the reply is incomplete, if it is: `tokenLimit` or `filtered`.
  var interruption: PassCause? { refusal == nil ? failure?.cause : nil }

  /// The time of the question in Unix seconds.
  var created: JSONValue { .number(consultation.steps[0].start / 1_000) }

  var tokens: (input: JSONValue, output: JSONValue, total: JSONValue) {
    var input = inputTokens
    var output = outputTokens
    if let policy = consultation.panel.policy, policy.reportsDraftUsage {
      let firstDraft =
        consultation.winner.flatMap { consultation.steps[0][$0.member] }
        ?? consultation.contributions.first
      input = Int(firstDraft?.inputTokens ?? 0)
      output = Int((consultation.winner ?? firstDraft)?.outputTokens ?? 0)
    }
    return (.number(input), .number(output), .number(input + output))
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
    let usage = members.map { member -> JSONValue in
      [
        "name": .string(member.name), "prompt_tokens": .number(member.inputTokens),
        "completion_tokens": .number(member.outputTokens),
      ]
    }
    let fields = JSONValue.present([
      "question": .string(id), "decidedBy": .text(consultation.basis?.rawValue),
      "asked": .number(askedCount), "askedEveryone": .bool(consultation.askedEveryone),
      "answered": .number(consultation.drafts.count),
      "conclusive": verdict.map { .bool($0.isConclusive) },
      "agreeing": .number(consultation.agreeingCount),
      "author": .text(author),
      "final": .bool(true), "value": answer?["value"], "summary": .string(summary),
      "reasoning": answer?["reasoning"],
      "dissent": Self.json(dissent), "receipt": .text(receiptPath), "fields": fieldAgreement,
      "usage": .array(usage),
      "unmatched": unmatchedPointers.isEmpty ? nil : .strings(unmatchedPointers),
      "drafts": abstains ? Self.json(answers) : nil,
      "confidenceCount": .number(consultation.confidence?.count),
    ])
    let confidence = consultation.confidence.map {
      JSONValue.fixedPoint(Int64($0.probability), scale: 6)
    }
    return .object(
      (fields.object ?? []) + [JSONMember(key: "confidence", value: confidence ?? .null)])
  }

  /// Long texts are cut so that a stream's last events fit its buffer. The consultation has them.
  private static func json(_ answers: [DissentView]) -> JSONValue {
    .array(
      answers.map {
        [
          "value": .text($0.value), "agents": .strings($0.agents),
          "text": .text($0.text.map { String($0.unicodeScalars.prefix(65_536)) }),
        ]
      })
  }
}
