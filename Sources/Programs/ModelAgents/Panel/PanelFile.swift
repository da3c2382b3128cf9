internal import Configuration
package import JSONText
internal import Operations
internal import Platform

/// The settings of some model agents, and of the panel that they form.
package struct PanelFile: Sendable {
  /// The agents.
  package let entries: [PanelEntry]
  /// The panel's name.
  package private(set) var name: String?
  /// The fields `decide`, `rounds`, `seconds` and `minimumAnswers` of its definition.
  package private(set) var procedure: JSONValue = [:]

  package init(_ entries: [PanelEntry]) { self.entries = entries }

  /// Reads a panel file. Settings that it omits come from `defaults`.
  package init(contentsOf path: String, defaults: PanelEntry) throws {
    var fields = try JSONFields(parsing: Files.readText(path), source: path)
    var baseEntry = defaults
    try baseEntry.parse(&fields)
    // A default key without a URL applies to the file's top-level URL.
    if defaults.address == nil, baseEntry.key == .standard { baseEntry.key = defaults.key }
    if defaults.address == nil, baseEntry.keyHeader == nil {
      baseEntry.keyHeader = defaults.keyHeader
    }
    name = try fields.optionalText("panel")
    let rule = try fields.optionalText("decide")
    if let rule, !PanelRule.allCases.map(\.name).contains(rule) {
      throw fields.refusal("decide", rule, "expected vote, rank or synthesize")
    }
    procedure = .present([
      "decide": .text(rule),
      "rounds": .number(
        try fields.optionalInteger("rounds", in: 0...Int(OperationLimits.rounds.upperBound))),
      "seconds": .number(
        try fields.optionalInteger("seconds", in: 1...Int(PanelLimits.seconds.upperBound))),
      "minimumAnswers": .number(
        try fields.optionalInteger("minimumAnswers", in: PanelLimits.members)),
    ])
    let agents = try fields.objects("agents", count: 1...PanelEntry.agentsMax)
    try fields.expectNoMore()
    entries = try agents.map { agent in
      var (fields, entry) = (agent, baseEntry)
      try entry.parse(&fields)
      try fields.expectNoMore()
      return entry
    }
  }
}
