internal import JSONText
internal import ServiceKit

/// An MCP tool and the endpoints that implement it.
struct MCPTool: Sendable {
  /// The mechanism that serves a tool call.
  enum Implementation: Sendable {
    /// The first endpoint for which a required body field is supplied, or else the last.
    case endpoints([String])
    /// The consensus endpoint, which waits until the question is settled.
    case outcome
    /// Several endpoints, as ``MCPDecision`` calls them.
    case decision
    /// The feed of events.
    case events
    /// An endpoint that waits, and the argument that says for how many seconds.
    case longPoll(String, wait: FieldRule)
  }

  /// The side effect of a call.
  enum Effect: Equatable, Sendable {
    case readOnly
    case idempotent
    /// Every call creates something.
    case additive
    /// The call deletes or replaces data.
    case destructive(isIdempotent: Bool)
  }

  /// An argument whose default a model must know.
  struct Default: Sendable {
    let field: String
    /// `nil` for the endpoint's.
    let value: JSONValue?
    /// The field's description in the schema.
    let note: String

    init(_ field: String, _ value: JSONValue?, _ note: String) {
      self.field = field
      self.value = value
      self.note = note
    }

    /// The value as the schema states it; a list is described by the note instead.
    var shownValue: String? { value?.string ?? value?.integer.map { "\($0)" } }
  }

  let name: String
  let title: String
  let effect: Effect
  let implementation: Implementation
  let description: String
  /// Returns a one-line summary of a result.
  let firstLine: (@Sendable (JSONValue) -> String)?
  /// Whether the text result consists of the summary only.
  let isBrief: Bool
  /// The request fields listed in the input schema; `nil` for all.
  let exposedFields: [String]?
  let defaults: [Default]

  init(
    _ name: String, _ title: String, _ effect: Effect, _ implementation: Implementation,
    _ description: String,
    firstLine: (@Sendable (JSONValue) -> String)? = nil, isBrief: Bool = false,
    exposedFields: [String]? = nil, defaults: [Default] = []
  ) {
    self.name = name
    self.title = title
    self.effect = effect
    self.implementation = implementation
    self.description = description
    self.firstLine = firstLine
    self.isBrief = isBrief
    self.exposedFields = exposedFields
    self.defaults = defaults
  }

  /// The routes of its endpoints.
  private var routes: [Route] {
    let names: [String]
    switch implementation {
    case .endpoints(let list): names = list
    case .outcome: names = ["getConsensus"]
    case .decision: names = ["postQuestion"]
    case .events: names = []
    case .longPoll(let name, _): names = [name]
    }
    return names.map { name in
      guard let index = Route.indexByName[name] else {
        preconditionFailure("the tool \(self.name) is for \(name), which no route has")
      }
      return Route.all[index]
    }
  }

  // MARK: Arguments

  /// Request fields that are constant for tool calls, or follow from the token or `waitSeconds`.
  private static let omittedFields: Set<String> = [
    "agent", "consistency", "ids", "include", "metadata", "tag", "tags",
    "timeout", "until", "waitMilliseconds",
  ]
  /// The arguments with which a call of `answer` or `debate` needs no value.
  private static let valueSubstitutes: Set<String> = ["content", "pass", "failure", "answerOf"]
  /// The path parameter that is always the caller.
  private static let caller = JSONMember(key: "agentId", value: "me")

  static let workWait = FieldRule(
    "waitSeconds", .integer(0...25), defaultValue: "4", "Seconds to wait if there is none.")

  /// The wait argument of panel tools. Its default exceeds the usual four seconds, because models
  /// take longer and one call should suffice.
  static let panelWait = FieldRule(
    "waitSeconds", .integer(1...60), defaultValue: "25", "Seconds to wait for the answer.")

  /// The tool's arguments, flattened into one object.
  var fields: [FieldRule] {
    if case .events = implementation { return MCPEventCollector.endpoint.query.fields }
    let routes = routes
    var fields = routes[0].path.compactMap(\.parameterName).filter { $0 != MCPTool.caller.key }
      .map(MCPTool.rule)
    for route in routes {
      let endpoint = route.endpoint
      for field in endpoint.query.fields + (endpoint.body?.fields ?? [])
      where exposedFields?.contains(field.name) ?? !MCPTool.omittedFields.contains(field.name)
        && !fields.contains(where: { $0.name == field.name })
      {
        let own = defaults.first { $0.field == field.name }
        // A field that one of several endpoints requires is absent in calls to the others.
        fields.append(
          FieldRule(
            field.name, field.kind, isRequired: field.isRequired && routes.count == 1,
            defaultValue: own?.shownValue ?? field.defaultValue, own?.note ?? field.note))
      }
    }
    if case .outcome = implementation { fields.append(MCPOutcomeWait.rule) }
    if case .decision = implementation { fields += MCPDecision.rules }
    if case .longPoll(_, let wait) = implementation { fields.append(wait) }
    return fields
  }

  /// Returns the argument name of a path parameter.
  private static func argument(_ parameter: String) -> String {
    parameter.hasSuffix("Id") ? String(parameter.dropLast(2)) : parameter
  }

  private static func rule(ofParameter name: String) -> FieldRule {
    switch name {
    case "questionId":
      FieldRule("question", .identifier, isRequired: true, "The question ID.")
    case "operationId":
      FieldRule(
        "operation", .token(68...100), isRequired: true,
        "The operation ID, from operations in the result of a write.")
    case "consultationId":
      FieldRule("consultation", .identifier, isRequired: true, "The consultation ID.")
    case "memoryId":
      FieldRule("memory", .identifier, isRequired: true, "The memory ID.")
    default: preconditionFailure("\(name) has no description for models")
    }
  }

  /// Coerces arguments to their declared types, drops null ones, and adds the defaults.
  func normalized(_ arguments: [JSONMember]) -> [JSONMember] {
    let fieldRules =
      fields + routes.flatMap { $0.endpoint.query.fields + ($0.endpoint.body?.fields ?? []) }
    var given: [JSONMember] = arguments.compactMap { entry in
      let value = fieldRules.first { $0.name == entry.key }?.coerce(entry.value) ?? entry.value
      return value.isNull ? nil : JSONMember(key: entry.key, value: value)
    }
    // An empty list is an omitted argument, unless it is all that an answer says: the empty set.
    let isEmptySet =
      JSONValue.object(arguments)["value"] == .array([])
      && !given.contains { MCPTool.valueSubstitutes.contains($0.key) && $0.value != .bool(false) }
    if isEmptySet { given.append(JSONMember(key: "value", value: .array([]))) }
    let absent = defaults.filter { entry in !given.contains { $0.key == entry.field } }
    return given
      + absent.compactMap { entry in entry.value.map { JSONMember(key: entry.field, value: $0) } }
  }

  /// Builds an endpoint call from normalized arguments.
  func call(_ arguments: [JSONMember], from call: OperationCall) throws(APIProblem) -> OperationCall
  {
    let routes = routes
    let route =
      routes.dropLast().first { route in
        (route.endpoint.body?.fields ?? []).contains { field in
          field.isRequired && arguments.contains { $0.key == field.name }
        }
      } ?? routes[routes.count - 1]
    let endpoint = route.endpoint
    let parameters = route.path.compactMap(\.parameterName)
    var call = call
    var body: [JSONMember] = []
    call.operation = endpoint.name
    if parameters.contains(MCPTool.caller.key) { call.parameters.append(MCPTool.caller) }
    let named = parameters.filter { $0 != MCPTool.caller.key }
    for entry in arguments {
      if let name = named.first(where: { MCPTool.argument($0) == entry.key }) {
        call.parameters.append(JSONMember(key: name, value: entry.value))
      } else if endpoint.body == nil
        || endpoint.query.fields.contains(where: { $0.name == entry.key })
      {
        call.parameters.append(entry)
      } else {
        body.append(entry)
      }
    }
    for name in parameters where !call.parameters.contains(where: { $0.key == name }) {
      throw APIProblem(field: MCPTool.argument(name), rule: "required", "is required")
    }
    if endpoint.body != nil { call.body = .object(body) }
    return call
  }

  // MARK: Results

  func result(_ outcome: Result<OperationResult, APIProblem>) -> MCPResult {
    switch outcome {
    case .success(let result): self.result(result.output.json)
    case .failure(let problem): .refusal(problem)
    }
  }

  /// Returns the tool result for a JSON object, with an optional leading line.
  func result(_ json: [UInt8], preface: String? = nil) -> MCPResult {
    let value = MCPText.read(json)
    let headerLines = [preface, firstLine?(value)].compactMap(\.self)
    let text = (headerLines + (isBrief ? [] : [MCPText.lines(value)])).joined(separator: "\n")
    let isOutcome = value["tentative"] != nil
    guard isOutcome, !headerLines.isEmpty else { return .content(text, json) }
    // Some hosts show a model only the structured result, whose winner may be no consensus.
    let summary = JSONValue.string(headerLines.joined(separator: " ")).compact
    return .content(text, Array(#"{"summary":"#.utf8) + summary + ",".utf8 + json.dropFirst())
  }

  // MARK: Description

  /// The result of `tools/list`, which is the same for all clients.
  static var list: MCPResult {
    MCPResult(ttlMilliseconds: MCPExchange.listMilliseconds) { writer in
      writer.key("tools")
      writer.raw(encodedList)
    }
  }

  private static let encodedList: [UInt8] = {
    var writer = JSONWriter(capacity: 16_384)
    writer.beginArray()
    for tool in all { tool.describe(to: &writer) }
    writer.endArray()
    return writer.bytes
  }()

  /// Strict mode requires a type for every argument, so one that takes any JSON is listed as text.
  private static func typed(_ field: FieldRule) -> FieldRule {
    guard case .json(let bytes, _) = field.kind else { return field }
    let note = "As JSON text. " + field.note
    return FieldRule(field.name, .text(bytes), isRequired: field.isRequired, note)
  }

  private func describe(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.writeField("name", name)
    writer.writeField("title", title)
    writer.writeField("description", description)
    writer.key("inputSchema")
    writer.schema(of: fields.map(MCPTool.typed), acceptsNull: true, in: .tool)
    writer.key("annotations")
    writer.beginObject()
    writer.writeField("readOnlyHint", effect == .readOnly)
    let destructive = [true, false].map { Effect.destructive(isIdempotent: $0) }
    writer.writeField("destructiveHint", destructive.contains(effect))
    writer.writeField("idempotentHint", effect != .additive && effect != destructive[1])
    writer.writeField("openWorldHint", false)
    writer.endObject()
    writer.endObject()
  }
}

extension PathPart {
  /// The parameter's name; `nil` for a literal.
  fileprivate var parameterName: String? {
    switch self {
    case .literal: nil
    case .name(let name), .names(let name), .rest(let name): name
    }
  }
}
