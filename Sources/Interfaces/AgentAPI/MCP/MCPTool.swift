internal import JSONText
internal import ServiceKit

/// Something that a model can have done, with the endpoints that do it.
struct MCPTool: Sendable {
  /// What does the work.
  enum Work: Sendable {
    /// The first endpoint of whose required members one is given, or else the last.
    case endpoints([String])
    /// The endpoint that tells what a question amounts to, until it is settled.
    case outcome
    /// The feed of events.
    case events
    /// An endpoint that waits for a panel.
    case panel(String)
  }

  /// What a call changes.
  enum Effect: Equatable, Sendable {
    case nothing
    /// The same call again changes nothing more.
    case once
    /// Every call makes something new.
    case always
    /// It deletes or replaces something; the same call again may too, or not.
    case destructive(isIdempotent: Bool)
  }

  let name: String
  let title: String
  let effect: Effect
  let work: Work
  let description: String
  /// Tells what matters most of a result.
  let firstLine: (@Sendable (JSONValue) -> String)?
  /// Whether that is all the model is to read.
  let isBrief: Bool
  /// The members that a model is told of, where it needs few of them; `nil`: all.
  let members: [String]?

  init(
    _ name: String, _ title: String, _ effect: Effect, _ work: Work, _ description: String,
    firstLine: (@Sendable (JSONValue) -> String)? = nil, isBrief: Bool = false,
    members: [String]? = nil
  ) {
    self.name = name
    self.title = title
    self.effect = effect
    self.work = work
    self.description = description
    self.firstLine = firstLine
    self.isBrief = isBrief
    self.members = members
  }

  /// The routes of its endpoints.
  private var routes: [Route] {
    let names: [String]
    switch work {
    case .endpoints(let list): names = list
    case .outcome: names = ["getConsensus"]
    case .events: names = []
    case .panel(let name): names = [name]
    }
    return names.map { name in
      guard let place = Route.places[name] else {
        preconditionFailure("the tool \(self.name) is for \(name), which no route has")
      }
      return Route.all[place]
    }
  }

  // MARK: What a model gives

  /// Members of requests that are the same for every call of a model, or follow from its token.
  private static let omitted: Set<String> = ["agent", "consistency", "timeout"]

  /// Models take longer than the four seconds that suit every client, and one call should suffice.
  static let panelWait = FieldRule(
    "waitSeconds", .integer(1...60), fallback: "25", "Seconds to wait for the answer.")

  /// What a model may give, in one flat object.
  var fields: [FieldRule] {
    if case .events = work { return MCPEventCollection.endpoint.query.fields }
    let routes = routes
    var fields = routes[0].path.compactMap(\.parameterName).map(MCPTool.rule)
    for route in routes {
      let endpoint = route.endpoint
      for field in endpoint.query.fields + (endpoint.body?.fields ?? [])
      where !MCPTool.omitted.contains(field.name) && members?.contains(field.name) ?? true
        && !fields.contains(where: { $0.name == field.name })
      {
        // What one of several endpoints requires, a call of another one leaves out.
        fields.append(
          FieldRule(
            field.name, field.kind, isRequired: field.isRequired && routes.count == 1,
            fallback: field.fallback, field.note))
      }
    }
    if case .outcome = work { fields.append(MCPOutcomeWait.rule) }
    if case .panel = work { fields.append(MCPTool.panelWait) }
    return fields
  }

  /// What a model calls a parameter of a path.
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
    default: preconditionFailure("nobody says what \(name) is to a model")
    }
  }

  /// A model's arguments with the types that the tool declares, and without those left out.
  func normalized(_ arguments: [JSONMember]) -> [JSONMember] {
    let known =
      fields + routes.flatMap { $0.endpoint.query.fields + ($0.endpoint.body?.fields ?? []) }
    return arguments.compactMap { member in
      let value = known.first { $0.name == member.key }?.coerce(member.value) ?? member.value
      return value.isNull ? nil : JSONMember(key: member.key, value: value)
    }
  }

  /// Makes a call of an endpoint of normalized arguments.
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
    for member in arguments {
      if let name = parameters.first(where: { MCPTool.argument($0) == member.key }) {
        call.parameters.append(JSONMember(key: name, value: member.value))
      } else if endpoint.body == nil
        || endpoint.query.fields.contains(where: { $0.name == member.key })
      {
        call.parameters.append(member)
      } else {
        body.append(member)
      }
    }
    for name in parameters where !call.parameters.contains(where: { $0.key == name }) {
      throw APIProblem(field: MCPTool.argument(name), rule: "required", "is required")
    }
    if endpoint.body != nil { call.body = .object(body) }
    return call
  }

  // MARK: What it gets

  /// The result of a call.
  func result(_ outcome: Result<OperationResult, APIProblem>) -> MCPResult {
    switch outcome {
    case .success(let result): self.result(result.output.json)
    case .failure(let problem): .refusal(problem)
    }
  }

  /// The result that is a JSON object, behind a line of its own if there is more to say.
  func result(_ json: [UInt8], remark: String? = nil) -> MCPResult {
    let value = MCPText.read(json)
    let first = [remark, firstLine?(value)].compactMap(\.self)
    return .content(
      (first + (isBrief ? [] : [MCPText.lines(value)])).joined(separator: "\n"), json)
  }

  // MARK: Description

  /// The list of all, which is the same for everybody.
  static var list: MCPResult {
    MCPResult(keptMilliseconds: MCPExchange.listMilliseconds) { writer in
      writer.key("tools")
      writer.raw(described)
    }
  }

  private static let described: [UInt8] = {
    var writer = JSONWriter(capacity: 16_384)
    writer.beginArray()
    for tool in all { tool.describe(to: &writer) }
    writer.endArray()
    return writer.bytes
  }()

  private func describe(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.member("name", name)
    writer.member("title", title)
    writer.member("description", description)
    writer.key("inputSchema")
    writer.schema(of: fields, takesNull: true, in: .tool)
    writer.key("annotations")
    writer.beginObject()
    writer.member("readOnlyHint", effect == .nothing)
    let destructive = [true, false].map { Effect.destructive(isIdempotent: $0) }
    writer.member("destructiveHint", destructive.contains(effect))
    writer.member("idempotentHint", effect != .always && effect != destructive[1])
    writer.member("openWorldHint", false)
    writer.endObject()
    writer.endObject()
  }
}

extension PathPart {
  /// What it names; `nil` for a word.
  fileprivate var parameterName: String? {
    switch self {
    case .literal: nil
    case .name(let name), .names(let name), .rest(let name): name
    }
  }
}
