internal import Primitives
internal import Records
internal import Platform
internal import Configuration
package import JSONText
internal import Operations

/// The configuration of one model of a panel, from the command line or a file.
///
/// In a file, top-level fields next to `agents` are defaults for all agents:
///
/// ```
/// {"url": "http://127.0.0.1:11434", "agents": [{"model": "llama3.2"}, {"model": "qwen3"}]}
/// ```
///
/// A key applies only to the URL configured with it: overriding `url` also resets the key.
package struct PanelEntry: Sendable {
  /// The maximum number of agents in a panel.
  package static let agentsMax = 64
  /// The valid range of a daily limit.
  package static let budgetRange = 0...(1 << 40)

  /// The agent's name; derived from the model's if `nil`.
  package var name: String?
  package var address: ChatAddress?
  /// The model's name on the server.
  package var model: String?
  /// The number of agents that use the model.
  package var count = 1
  package var key = ModelKey.standard
  /// The sampling temperature.
  package var temperature: JSONValue?
  /// The system prompt for every question.
  package var instructions: String?
  /// Additional request fields.
  package var options: [JSONMember] = []
  /// The header that carries the key, if it is not `Authorization`.
  package var keyHeader: String?
  /// The long-term memory settings; `nil` disables memory.
  package var memory: MemorySettings?
  /// The daily limits of each of its agents.
  package var budget = ModelBudget.Limits()

  package init() {}

  /// Validates a temperature. Returns `nil` unless it is a non-negative number.
  package static func temperature(_ value: JSONValue) -> JSONValue? {
    switch value {
    case .integer(let number): number >= 0 ? value : nil
    case .decimal(let number): number.text.first == UInt8(ascii: "-") ? nil : value
    case .null, .bool, .string, .array, .object: nil
    }
  }

  mutating func parse(_ fields: inout JSONFields) throws {
    if let text = try fields.optionalText("name") {
      guard OperationLimits.name.contains(text.unicodeScalars.count),
        !text.contains(where: { $0.isNewline || $0 < " " })
      else {
        throw fields.refusal(
          "name", text, "expected 3 to 50 characters on one line, without control characters")
      }
      name = text
    }
    if let text = try fields.optionalText("url") {
      address = ChatAddress(text)
      if address == nil { throw fields.refusal("url", text, ChatAddress.expectation) }
      key = .standard
      keyHeader = nil
    }
    model = try fields.optionalText("model") ?? model
    count = try fields.optionalInteger("count", in: 1...PanelEntry.agentsMax) ?? count
    instructions = try fields.optionalText("instructions") ?? instructions
    if let value = fields.optionalScalar("temperature") {
      temperature = PanelEntry.temperature(value)
      if temperature == nil { throw fields.refusal("temperature", value, "expected a number") }
    }
    try parseKey(&fields)
    try parseOptions(&fields)
    if var nested = try fields.optionalObject("memory") { memory = try Self.memory(&nested) }
    if var nested = try fields.optionalObject("budget") {
      budget = ModelBudget.Limits(
        requests: try nested.optionalInteger("requestsPerDay", in: Self.budgetRange),
        tokens: try nested.optionalInteger("tokensPerDay", in: Self.budgetRange))
      try nested.expectNoMore()
    }
  }

  private static func memory(_ fields: inout JSONFields) throws -> MemorySettings {
    var memory = MemorySettings()
    if let value = fields.optionalValue("spaces") {
      memory.spaces = (value.array ?? []).map { $0.string?.lowercased() ?? "" }
      guard (1...8).contains(memory.spaces.count),
        memory.spaces.allSatisfy({ $0 == "own" || $0 == "common" || SpaceID(text: $0) != nil })
      else {
        throw fields.refusal("spaces", value, "expected a list of 1 to 8 space IDs, own or common")
      }
    }
    memory.limit = try fields.optionalInteger("limit", in: 1...20) ?? memory.limit
    memory.learns = try fields.optionalFlag("learn") ?? memory.learns
    try fields.expectNoMore()
    return memory
  }

  private mutating func parseKey(_ fields: inout JSONFields) throws {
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

  private mutating func parseOptions(_ fields: inout JSONFields) throws {
    guard let value = fields.optionalValue("options") else { return }
    guard let optionFields = value.object else {
      throw fields.refusal("options", value, "expected an object {…}")
    }
    if let reserved = optionFields.first(where: { ChatModel.reservedFields.contains($0.key) }) {
      throw fields.refusal(
        "options", value, "\(reserved.key) is not allowed in options: it is set separately")
    }
    options = optionFields
  }
}
