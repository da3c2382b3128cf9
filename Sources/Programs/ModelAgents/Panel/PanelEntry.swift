internal import Platform
internal import Configuration
package import JSONText
internal import Operations

/// One model of a panel and how it is asked, as a command line or a file says.
///
/// In a file, members beside `agents` hold for all agents that say nothing themselves:
///
/// ```
/// {"url": "http://127.0.0.1:11434", "agents": [{"model": "llama3.2"}, {"model": "qwen3"}]}
/// ```
///
/// A key is for the server that it was named with: who names another one names its key, too.
package struct PanelEntry: Sendable {
  /// Agents of one panel.
  package static let agentsMax = 64

  /// What the agent is called; made of the model when it is missing.
  package var name: String?
  /// Where the model is.
  package var address: ChatAddress?
  /// What the server calls it.
  package var model: String?
  /// How many agents ask it.
  package var count = 1
  /// Where its key is.
  package var key = ModelKey.usual
  /// How much chance there is in its replies.
  package var temperature: JSONValue?
  /// What it is told before every question.
  package var instructions: String?
  /// Further members of its requests.
  package var options: [JSONMember] = []

  package init() {}

  /// Reads the entries of a file; what they do not say is as in `defaults`.
  package static func read(_ path: String, defaults: PanelEntry) throws -> [PanelEntry] {
    var fields = try JSONFields(parsing: Files.readText(path), source: path)
    var common = defaults
    try common.take(&fields)
    // A key without a server is for the one that the file names for all.
    if defaults.address == nil, common.key == .usual { common.key = defaults.key }
    let agents = try fields.objects("agents", count: 1...agentsMax)
    try fields.expectNoMore()
    return try agents.map { agent in
      var (fields, entry) = (agent, common)
      try entry.take(&fields)
      try fields.expectNoMore()
      return entry
    }
  }

  /// Reads a temperature; `nil` when it is no number from 0.
  package static func temperature(_ value: JSONValue) -> JSONValue? {
    switch value {
    case .integer(let number): number >= 0 ? value : nil
    case .decimal(let number): number.text.first == UInt8(ascii: "-") ? nil : value
    case .null, .bool, .string, .array, .object: nil
    }
  }

  private mutating func take(_ fields: inout JSONFields) throws {
    if let text = try fields.optionalText("name") {
      guard OperationLimits.name.contains(text.unicodeScalars.count),
        !text.contains(where: \.isNewline)
      else {
        throw fields.refusal("name", text, "expected 3 to 50 characters on one line")
      }
      name = text
    }
    if let text = try fields.optionalText("url") {
      address = ChatAddress(text)
      if address == nil { throw fields.refusal("url", text, ChatAddress.expectation) }
      key = .usual
    }
    model = try fields.optionalText("model") ?? model
    count = try fields.optionalInteger("count", in: 1...PanelEntry.agentsMax) ?? count
    instructions = try fields.optionalText("instructions") ?? instructions
    if let value = fields.optionalValue("temperature") {
      temperature = PanelEntry.temperature(value)
      if temperature == nil { throw fields.refusal("temperature", value, "expected a number") }
    }
    try takeKey(&fields)
    try takeOptions(&fields)
  }

  private mutating func takeKey(_ fields: inout JSONFields) throws {
    let variable = try fields.optionalText("keyVariable")
    if let variable { key = .variable(variable) }
    guard let path = try fields.optionalText("keyFile") else { return }
    guard variable == nil else {
      throw fields.refusal(
        "keyFile", path, "cannot be combined with keyVariable; remove one of them")
    }
    key = .file(Files.resolve(path, in: Files.parent(of: fields.source)))
  }

  private mutating func takeOptions(_ fields: inout JSONFields) throws {
    guard let value = fields.optionalValue("options") else { return }
    guard let members = value.object else {
      throw fields.refusal("options", value, "expected an object {…}")
    }
    if let own = members.first(where: { ChatModel.ownMembers.contains($0.key) }) {
      throw fields.refusal(
        "options", value, "\(own.key) is not allowed in options: it is set separately")
    }
    options = members
  }
}
