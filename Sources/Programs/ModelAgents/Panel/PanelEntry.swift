internal import Primitives
internal import Records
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
  /// The values of a daily limit.
  package static let budgets = 0...(1 << 40)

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
  /// The header that carries the key, if it is not `Authorization`.
  package var keyHeader: String?
  /// Its long-term memory; `nil` for none.
  package var memory: MemorySettings?
  /// The daily limits of each of its agents.
  package var budget = ModelBudget.Limits()

  package init() {}

  /// Reads a temperature; `nil` when it is no number from 0.
  package static func temperature(_ value: JSONValue) -> JSONValue? {
    switch value {
    case .integer(let number): number >= 0 ? value : nil
    case .decimal(let number): number.text.first == UInt8(ascii: "-") ? nil : value
    case .null, .bool, .string, .array, .object: nil
    }
  }

  mutating func take(_ fields: inout JSONFields) throws {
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
      (key, keyHeader) = (.usual, nil)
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
    if var given = try fields.optionalObject("memory") { memory = try Self.memory(&given) }
    if var given = try fields.optionalObject("budget") {
      budget = ModelBudget.Limits(
        requests: try given.optionalInteger("requestsPerDay", in: Self.budgets),
        tokens: try given.optionalInteger("tokensPerDay", in: Self.budgets))
      try given.expectNoMore()
    }
  }

  private static func memory(_ fields: inout JSONFields) throws -> MemorySettings {
    var memory = MemorySettings()
    if let value = fields.optionalValue("spaces") {
      memory.spaces = (value.array ?? []).map { $0.string ?? "" }
      guard (1...8).contains(memory.spaces.count),
        memory.spaces.allSatisfy({ $0 == "own" || $0 == "common" || SpaceID(text: $0) != nil })
      else {
        throw fields.refusal("spaces", value, "expected a list of 1 to 8 space IDs, own or common")
      }
    }
    memory.limit = try fields.optionalInteger("limit", in: 1...20) ?? memory.limit
    if let value = fields.optionalValue("learn") {
      guard let learns = value.bool else {
        throw fields.refusal("learn", value, "expected true or false")
      }
      memory.learns = learns
    }
    try fields.expectNoMore()
    return memory
  }

  private mutating func takeKey(_ fields: inout JSONFields) throws {
    keyHeader = try fields.optionalText("keyHeader") ?? keyHeader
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
