package import JSONText
internal import Operations
package import ProgramKit

/// A field of a panel's definition, as a settings file and the command line give it.
package struct PanelSetting: Sendable {
  private enum Kind { case choice, integer(ClosedRange<UInt64>), probability, pointers }

  /// The settings that one question can override.
  package static let ofQuestions = [
    Self(
      "decide", .choice,
      .value(
        "decide", "RULE", choices: PanelRule.allCases.map(\.name),
        "vote (a panel's default), adaptive, rank or synthesize")),
    Self(
      "rounds", .integer(OperationLimits.rounds),
      .value("rounds", "N", "debate rounds if drafts disagree (a panel's default: 0)")),
    Self(
      "seconds", .integer(PanelLimits.seconds),
      .value("seconds", "S", "time limit of each step (a panel's default: 120)")),
    Self(
      "graceSeconds", .integer(0...PanelLimits.seconds.upperBound),
      .value("grace-seconds", "S", "wait for members that are not needed; 0: the whole step")),
    Self(
      "minConfidence", .probability,
      .value("min-confidence", "P", "abstain below this measured confidence, such as 0.8")),
  ]

  package static let all =
    ofQuestions + [
      Self(
        "minimumAnswers", .integer(1...UInt64(PanelLimits.members.upperBound)),
        .value("minimum", "N", "drafts that a result needs (default: a majority; adaptive: 2)")),
      Self(
        "samplePercent", .integer(0...100),
        .value("sample-percent", "N", "share of questions that ask everyone, to learn from")),
      Self(
        "textSeconds", .integer(PanelLimits.textSeconds),
        .value("text-seconds", "S", "lifetime of prompts and drafts (default: 30 days)")),
      Self(
        "onDisconnect", .choice,
        .value(
          "on-disconnect", "ACTION", choices: ["continue", "cancel"],
          "when a client has left: continue (default) or cancel")),
      Self(
        "onTruncation", .choice,
        .value(
          "on-truncation", "ACTION", choices: ["finish", "error"],
          "at the token limit: finish (default) or error")),
      Self(
        "usage", .choice,
        .value(
          "usage", "SCOPE", choices: ["total", "draft"],
          "tokens that a completion reports: total (default) or draft")),
      Self(
        "derive", .choice,
        .value(
          "derive", "STATE", choices: ["on", "off"],
          "a second call for each reply's short answer (default: on)")),
      Self(
        "compare", .pointers,
        .value(
          "compare", "POINTER", "a JSON field to compare, such as /verdict, or all; may be repeated"
        )),
    ]

  let key: String
  private let kind: Kind
  package let option: Option

  private init(_ key: String, _ kind: Kind, _ option: Option) {
    self.key = key
    self.kind = kind
    self.option = option
  }

  /// Returns the fields that a command line sets, and otherwise those of `defaults`.
  package static func fields(_ arguments: ArgumentList, defaults: JSONValue = [:]) throws
    -> JSONValue
  {
    try all.reduce(defaults) { fields, setting in
      let values = arguments.values(setting.option.name)
      guard var text = values.last else { return fields }
      if case .pointers = setting.kind { text = values.joined(separator: ",") }
      guard let value = setting.parse(text) else {
        throw UsageError("--\(setting.option.name) is '\(text)': \(setting.expectation)")
      }
      return fields.merging([setting.key: value])
    }
  }

  func parse(_ text: String) -> JSONValue? {
    switch kind {
    case .choice: option.choices.first { $0 == text.lowercased() }.map(JSONValue.string)
    case .integer(let range):
      (Int64(text) ?? JSONValue(parsing: text)?.fixedPoint(scale: 0)).flatMap(UInt64.init(exactly:))
        .flatMap { range.contains($0) ? .number($0) : nil }
    case .probability:
      Double(text).flatMap {
        (0...1).contains($0) ? .fixedPoint(Int64(($0 * 1e6).rounded()), scale: 6) : nil
      }
    case .pointers: Self.pointers(in: text)
    }
  }

  private static func pointers(in text: String) -> JSONValue? {
    if text == "all" { return [] }
    let list =
      JSONValue(parsing: text)?.array
      ?? text.split(separator: /,\s*(?=\/)/).map { .string(String($0)) }
    return list.allSatisfy { $0.string?.first == "/" } ? .array(list) : nil
  }

  var expectation: String {
    switch kind {
    case .choice: "expected " + option.choices.joined(separator: " or ")
    case .integer(let range):
      "expected a whole number from \(range.lowerBound) to \(range.upperBound)"
    case .probability: "expected a number from 0 to 1"
    case .pointers: "expected JSON pointers such as /verdict, or all"
    }
  }
}
