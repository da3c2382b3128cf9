internal import LedgerService
internal import HTTPServer
internal import AgentService
internal import ControlCore
internal import ControlService
internal import JSONText
internal import Operations
internal import Records
internal import ServiceKit

/// The OpenAPI document, generated from the routes' validation rules.
struct OpenAPIDocument {
  /// The schema dialect: OpenAPI 3.0 or 3.1.
  let dialect: SchemaDialect

  /// The document of version 3.0.3 as JSON text.
  static let bytes30 = OpenAPIDocument(dialect: .openAPI30).bytes
  /// The document of version 3.1 as JSON text.
  static let bytes31 = OpenAPIDocument(dialect: .openAPI31).bytes

  private var bytes: [UInt8] {
    var writer = JSONWriter(capacity: 65_536)
    write(to: &writer)
    writer.endLine()
    return writer.bytes
  }

  /// The API version.
  static let version = "1.0.0"

  private func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.key("openapi")
    writer.string(dialect == .openAPI30 ? "3.0.3" : "3.1.0")
    if dialect != .openAPI30 {
      writer.writeField("jsonSchemaDialect", "https://json-schema.org/draft/2020-12/schema")
    }
    writer.key("info")
    writer.beginObject()
    writer.key("title")
    writer.string("SwarmOracle agent API")
    writer.key("version")
    writer.string(Self.version)
    writer.key("description")
    writer.string(
      "Agents ask and answer questions on any node, and answers replicate to all nodes. Paths under"
        + " /v1 belong to the swarm main and are also served under /v1/swarms/main.")
    writer.endObject()
    writer.key("servers")
    writer.beginArray()
    writer.beginObject()
    writer.key("url")
    writer.string("/")
    writer.endObject()
    writer.endArray()
    writer.key("paths")
    writePaths(to: &writer)
    writer.key("components")
    writeComponents(to: &writer)
    writer.endObject()
  }

  // MARK: Paths

  private func writePaths(to writer: inout JSONWriter) {
    var templates: [String] = []
    for route in Route.described where !templates.contains(route.template) {
      templates.append(route.template)
    }
    writer.beginObject()
    for template in templates {
      writer.key(template)
      writer.beginObject()
      for route in Route.described where route.template == template {
        writer.key(route.method.rawValue.lowercased())
        write(route, to: &writer)
      }
      writer.endObject()
    }
    writer.endObject()
  }

  private func write(_ route: Route, to writer: inout JSONWriter) {
    writer.beginObject()
    writer.key("operationId")
    writer.string(route.endpoint.name)
    if let name = route.sdkName {
      writer.key("x-sdk-name")
      writer.string(name)
    }
    writer.key("summary")
    writer.string(route.endpoint.summary)
    writeParameters(of: route, to: &writer)
    if let body = route.endpoint.body {
      writer.key("requestBody")
      writer.beginObject()
      writer.key("required")
      writer.bool(true)
      writer.key("content")
      Self.writeContent("application/json", to: &writer) { writer in
        Self.reference(body.name, to: &writer)
      }
      writer.endObject()
    }
    Self.writeSecurity(of: route.endpoint.access, to: &writer)
    writer.key("responses")
    writer.beginObject()
    for status in route.statuses {
      writer.key("\(status)")
      writeSuccess(of: route, describing: Self.description(of: status), to: &writer)
    }
    let problems = Self.problems(of: route)
    for (status, problems) in problems {
      writer.key("\(status)")
      let titles = problems.map { "\($0.title) (\($0.type))" }.joined(separator: "; ")
      writer.beginObject()
      writer.key("description")
      writer.string(titles)
      writer.key("content")
      Self.writeContent("application/problem+json", to: &writer) { writer in
        Self.reference("Problem", to: &writer)
      }
      writer.endObject()
    }
    for refusal in Self.serverRefusals
    where !problems.contains(where: { $0.status == refusal.status }) {
      writer.key("\(refusal.status)")
      Self.reference(refusal.name, in: "responses", to: &writer)
    }
    writer.endObject()
    writer.endObject()
  }

  /// The errors that the HTTP server returns before routing.
  private static let serverRefusals = [
    (status: 400, name: "Malformed", text: "The HTTP request is malformed"),
    (status: 414, name: "TargetTooLong", text: "The path and query are too long"),
    (status: 431, name: "HeadersTooLarge", text: "The request headers are too large or too many"),
    (status: 503, name: "Busy", text: "Too many clients are connected or waiting; retry later"),
  ]

  /// Returns the problems that a route can produce, by status.
  static func problems(of route: Route) -> [(status: Int, kinds: [ProblemKind])] {
    let endpoint = route.endpoint
    var kinds = Set(endpoint.problems)
    kinds.formUnion([.notAcceptable, .invalid])
    if route.acceptsPosition { kinds.insert(.notReady) }
    if route.endpoint.policy.scope == .host { kinds.insert(.wrongNode) }
    switch endpoint.access {
    case .always: break
    case .open, .openOrOperator, .openOrAgent, .agent, .agentOrOperator, .openOrBearer, .operator_:
      kinds.formUnion([.unauthenticated, .forbidden])
    }
    if route.path.contains(where: { if case .literal = $0 { false } else { true } }) {
      kinds.insert(.notFound)
    }
    if endpoint.body != nil {
      kinds.formUnion([.malformedJSON, .payloadTooLarge, .unsupportedMediaType])
    }
    switch endpoint.kind {
    case .node: break
    case .nodeOrLedger, .ledger: kinds.formUnion([.noFinality, .overloaded, .storageFailed])
    case .lane:
      kinds.formUnion([
        .storageFailed, .overloaded, .outcomeUnknown, .noFinality, .refusedFinally, .readOnly,
        .swarmFull,
      ])
      if case .agent = endpoint.access { kinds.insert(.tooManyWrites) }
    case .control: kinds.formUnion([.noLeader, .overloaded])
    case .command:
      kinds.formUnion([.noLeader, .overloaded, .outcomeUnknown, .idempotencyMismatch, .readOnly])
      if case .agentOrOperator = endpoint.access { kinds.insert(.tooManyWrites) }
    }
    let ordered = ProblemKind.allCases.filter(kinds.contains)
    let statuses = Set(ordered.map(\.status)).sorted()
    return statuses.map { status in (status, ordered.filter { $0.status == status }) }
  }

  private static func description(of status: Int) -> String {
    switch status {
    case 201: "Written at the requested consistency level."
    case 202: "Accepted; the operation has started."
    default: "Success. For a write, the replayed result of an earlier request."
    }
  }

  private func writeParameters(of route: Route, to writer: inout JSONWriter) {
    writer.key("parameters")
    writer.beginArray()
    for part in route.path { writeParameter(part, to: &writer) }
    for rule in route.endpoint.query.fields {
      Self.parameter(rule.name, in: "query", isRequired: rule.isRequired, rule.note, to: &writer) {
        $0.schema(rule.kind, rule.defaultValue, in: dialect)
      }
    }
    if route.endpoint.acceptsIdempotencyKey {
      Self.parameter(
        "Idempotency-Key", in: "header", isRequired: false,
        "A client-chosen key for this request. A retry with it, on any node, is applied only once.",
        to: &writer
      ) { $0.schema(.token(CallOptions.keyLength), nil) }
    }
    if route.endpoint.needsQuorum {
      Self.parameter(
        "X-Consistency", in: "header", isRequired: false,
        "The client's default for the consistency query parameter.",
        to: &writer
      ) { $0.schema(.choice(WriteLevel.allCases.map(\.rawValue)), nil) }
    }
    if route.acceptsPosition {
      Self.parameter(
        IncomingRequest.positionHeader, in: "header", isRequired: false,
        "The client's latest consistency token. The response reflects all writes up to it.",
        to: &writer
      ) { $0.schema(.token(1...8_192), nil) }
    }
    if case .watch = route.source {
      Self.parameter(
        "Last-Event-ID", in: "header", isRequired: false,
        "The revision of the last event received. Overrides the after parameter.",
        to: &writer
      ) { $0.schema(.integer(0...Int64.max), nil) }
    } else if case .events = route.source {
      Self.parameter(
        "Last-Event-ID", in: "header", isRequired: false,
        "The last cursor received. Overrides the after parameter.", to: &writer
      ) { $0.schema(.token(1...8_192), nil) }
    }
    writer.endArray()
  }

  private func writeParameter(_ part: PathPart, to writer: inout JSONWriter) {
    switch part {
    case .literal: break
    case .name(let name):
      let definition = Self.parameter(named: name)
      Self.parameter(name, in: "path", isRequired: true, definition.note, to: &writer) {
        switch definition.value {
        case .rule(let kind): $0.schema(kind, nil, in: dialect)
        case .shape(let shape): $0.schema(of: shape, in: dialect)
        }
      }
    case .names(let name):
      Self.parameter(
        name, in: "path", isRequired: true,
        "The rest of the path, with one key column per segment: integers in decimal, bytes in"
          + " hexadecimal (16 bytes also as a UUID), strings percent-encoded.",
        to: &writer
      ) { $0.schema(.bytes(1...2_048), nil) }
    case .rest(let name):
      Self.parameter(
        name, in: "path", isRequired: true,
        "The rest of the path. Slashes are part of the name, whether encoded or not.", to: &writer
      ) { $0.schema(.bytes(ControlLimits.nameBytes), nil) }
    }
  }

  private enum ParameterValue {
    case rule(FieldRule.Kind)
    case shape(Shape)
  }

  /// Returns the description and type of a path parameter.
  private static func parameter(named name: String) -> (note: String, value: ParameterValue) {
    switch name {
    case "questionId", "agentId", "webhookId", "memoryId", "consultationId":
      ("The resource's UUID.", .rule(.identifier))
    case "panel": ("The panel's name.", .rule(.token(OperationLimits.collection)))
    case "step": ("The number of the step, from 0.", .rule(.integer(0...255)))
    case "spaceId": ("A space ID, own or common.", .rule(.token(3...36)))
    case "operationId": ("The operation ID: lane-number-index.", .shape(.operation))
    case "collection":
      (
        "The collection name: letters, digits, '.', '-' and '_'.",
        .rule(.token(OperationLimits.collection))
      )
    case "key":
      (
        "The record key: one line of up to 256 bytes, percent-encoded.",
        .rule(.exact(OperationLimits.recordKeyBytes))
      )
    case "swarm": ("The swarm name.", .rule(.token(1...32)))
    case "other": ("The name of the other swarm.", .rule(.token(1...32)))
    case "messageId": ("The message ID.", .rule(.integer(1...Int64.max)))
    case "leaseId": ("The lease ID.", .rule(.integer(1...Int64.max)))
    case "changeId": ("The ID of the membership change.", .shape(.hexadecimal(64)))
    case "nodeId": ("The node ID (its public key).", .shape(.hexadecimal(64)))
    case "exporter": ("The name of the exporter.", .rule(.line(1...64)))
    case "setting": ("The setting name.", .rule(.choice(ControlSetting.clientNames)))
    case "height": ("The block height.", .rule(.integer(0...Int64(BlockLimits.numberMax))))
    case "table": ("The table name.", .rule(.choice(FinalTables.names)))
    default: preconditionFailure("the path parameter \(name) has no description")
    }
  }

  private static func parameter(
    _ name: String, in location: String, isRequired: Bool, _ note: String,
    to writer: inout JSONWriter, _ schema: (inout JSONWriter) -> Void
  ) {
    writer.beginObject()
    writer.key("name")
    writer.string(name)
    writer.key("in")
    writer.string(location)
    writer.key("required")
    writer.bool(isRequired)
    writer.key("description")
    writer.string(note)
    writer.key("schema")
    schema(&writer)
    writer.endObject()
  }

  private static func writeSecurity(of access: Access, to writer: inout JSONWriter) {
    let schemes: [String?]
    switch access {
    case .always, .open: return
    case .openOrOperator: schemes = [nil, "OperatorAuth"]
    case .openOrAgent: schemes = [nil, "AgentAuth"]
    case .openOrBearer: schemes = [nil, "AgentAuth", "OperatorAuth"]
    case .agent: schemes = ["AgentAuth"]
    case .agentOrOperator: schemes = ["AgentAuth", "OperatorAuth"]
    case .operator_: schemes = ["OperatorAuth"]
    }
    writer.key("security")
    writer.beginArray()
    for scheme in schemes {
      writer.beginObject()
      if let scheme {
        writer.key(scheme)
        writer.beginArray()
        writer.endArray()
      }
      writer.endObject()
    }
    writer.endArray()
  }

  private func writeSuccess(
    of route: Route, describing description: String, to writer: inout JSONWriter
  ) {
    writer.beginObject()
    writer.key("description")
    writer.string(description)
    writer.key("content")
    Self.writeContent(route.mediaType, to: &writer) { writer in
      if let shape = route.endpoint.result {
        writer.schema(of: shape, in: dialect)
      } else if case .description = route.source {
        writer.beginObject()
        writer.key("type")
        writer.string("object")
        writer.endObject()
      } else {
        writer.schema(of: .text, in: dialect)
      }
    }
    writer.endObject()
  }

  private static func writeContent(
    _ type: String, to writer: inout JSONWriter, _ schema: (inout JSONWriter) -> Void
  ) {
    writer.beginObject()
    writer.key(type)
    writer.beginObject()
    writer.key("schema")
    schema(&writer)
    writer.endObject()
    writer.endObject()
  }

  private static func reference(
    _ name: String, in section: String = "schemas", to writer: inout JSONWriter
  ) {
    writer.beginObject()
    writer.key("$ref")
    writer.string("#/components/\(section)/\(name)")
    writer.endObject()
  }

  // MARK: Components

  private func writeComponents(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.key("schemas")
    writer.beginObject()
    var writtenNames: Set<String> = []
    for route in Route.described {
      if let body = route.endpoint.body { write(body, &writtenNames, to: &writer) }
    }
    for shape in [APIProblem.shape] + Route.described.compactMap(\.endpoint.result) {
      write(named: shape, &writtenNames, to: &writer)
    }
    writer.endObject()
    writer.key("responses")
    writer.beginObject()
    for refusal in Self.serverRefusals {
      writer.key(refusal.name)
      writer.beginObject()
      writer.key("description")
      writer.string("\(refusal.text) (about:blank)")
      writer.key("content")
      Self.writeContent("application/problem+json", to: &writer) { writer in
        Self.reference("Problem", to: &writer)
      }
      writer.endObject()
    }
    writer.endObject()
    writer.key("securitySchemes")
    writer.beginObject()
    for (name, note) in [
      ("AgentAuth", "An agent's API key, issued at registration."),
      ("OperatorAuth", "The operator token."),
    ] {
      writer.key(name)
      writer.beginObject()
      writer.key("type")
      writer.string("http")
      writer.key("scheme")
      writer.string("bearer")
      writer.key("description")
      writer.string(note)
      writer.endObject()
    }
    writer.endObject()
    writer.endObject()
  }

  private func write(
    _ rule: ObjectRule, _ writtenNames: inout Set<String>, to writer: inout JSONWriter
  ) {
    guard writtenNames.insert(rule.name).inserted else { return }
    writer.key(rule.name)
    writer.schema(of: rule, in: dialect)
    for field in rule.fields {
      if case .objects(let element, _) = field.kind { write(element, &writtenNames, to: &writer) }
    }
  }

  private func write(
    named shape: Shape, _ writtenNames: inout Set<String>, to writer: inout JSONWriter
  ) {
    switch shape {
    case .named(let name, let inner):
      if writtenNames.insert(name).inserted {
        writer.key(name)
        writer.schema(of: inner, in: dialect)
      }
      write(named: inner, &writtenNames, to: &writer)
    case .list(let inner), .optional(let inner), .map(let inner):
      write(named: inner, &writtenNames, to: &writer)
    case .object(let fields):
      for field in fields { write(named: field.shape, &writtenNames, to: &writer) }
    case .either(let one, let other):
      write(named: one, &writtenNames, to: &writer)
      write(named: other, &writtenNames, to: &writer)
    case .text, .base64, .choice, .identifier, .hexadecimal, .operation, .timestamp, .count,
      .integer, .json, .decimal, .number, .flag:
      break
    }
  }
}
