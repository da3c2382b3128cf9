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
  /// The `PanelSetting`s that it has.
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
    for setting in PanelSetting.all {
      guard
        let text = fields.optionalValue(setting.key).map({
          String(($0.string ?? $0.compactText).trimmed)
        })
      else {
        continue
      }
      guard let value = setting.parse(text) else {
        throw fields.refusal(setting.key, text, setting.expectation)
      }
      procedure = procedure.merging([setting.key: value])
    }
    let agents = try fields.objects("agents", count: 1...PanelEntry.agentsMax)
    try fields.expectNoMore()
    entries = try agents.map { agent in
      var fields = agent
      var entry = baseEntry
      try entry.parse(&fields)
      try fields.expectNoMore()
      return entry
    }
  }
}
