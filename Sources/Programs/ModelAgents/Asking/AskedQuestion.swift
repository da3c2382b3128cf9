internal import AnswerCore
package import JSONText
internal import Primitives

/// A question as far as a model and its agent need it.
package struct AskedQuestion: Hashable, Sendable {
  /// Its identifier.
  package let id: String
  /// What is asked.
  package let text: String
  /// The allowed answers; none for free text.
  package let choices: [String]
  /// What is asked for, as nodes name it; `nil` when the node does not say.
  package let type: String?
  /// The unit of a number, if it has one.
  package let unit: String?
  /// Numbers count as one that have the same nearest multiple of this.
  package let tolerance: String?
  /// Until when it takes answers, in milliseconds since 1970.
  package let endsMilliseconds: Int?
  /// The round that the agent is to take part in; `nil` for a first answer.
  var debate: DebateRound?

  /// The name of the work: a question comes up again in every round.
  var task: String { Self.task(id, round: debate?.number) }

  /// The form in which the nodes read its answers.
  var form: AnswerFormat {
    guard choices.isEmpty else { return AnswerFormat(.choice) }
    let millionths = tolerance.flatMap { JSONValue(parsing: $0)?.fixedPoint(scale: 6) } ?? 0
    return AnswerFormat(
      AnswerFormat.Kind.allCases.first { $0.name == type } ?? .short, unit: unit ?? "",
      toleranceMillionths: min(UInt64(clamping: millionths), AnswerFormat.toleranceMax)
    ).lenient
  }

  static func task(_ id: String, round: Int64?) -> String { round.map { "\(id)/\($0)" } ?? id }

  func key(of answer: String) -> String { form.text(of: answer) }

  package init(
    id: String, text: String, choices: [String] = [], type: String? = nil, unit: String? = nil,
    tolerance: String? = nil, endsMilliseconds: Int? = nil
  ) {
    self.id = id
    self.text = text
    self.choices = choices
    self.type = type
    self.unit = unit
    self.tolerance = tolerance
    self.endsMilliseconds = endsMilliseconds
  }

  /// Reads a question as a node lists it; `nil` when it lacks its identifier or text.
  package init?(_ json: JSONValue) {
    guard let id = json["id"]?.string, let text = json["text"]?.string else { return nil }
    let end = json["endsAt"]?.string ?? json["deadline"]?.string
    self.init(
      id: id, text: text, choices: json["choices"]?.array?.compactMap(\.string) ?? [],
      type: json["type"]?.string, unit: json["unit"]?.string,
      tolerance: json["tolerance"].map { String(decoding: $0.compact, as: UTF8.self) },
      endsMilliseconds: end.flatMap(CalendarTime.milliseconds).map { Int($0) })
  }
}
