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
