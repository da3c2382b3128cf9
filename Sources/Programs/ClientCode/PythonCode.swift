/// The generator of the Python client's types, errors and methods.
struct PythonCode {
  /// The base classes of the objects that hold an answer, and must not make a no look true.
  private static let baseClasses = [
    "TentativeOutcome": "OutcomeModel", "FinalOutcome": "OutcomeModel",
    "ListedOutcome": "AnswerModel", "AgentResponse": "ResultModel",
  ]

  private(set) var text = ""

  init(_ interface: ClientInterface) {
    text = """
      \"""Request and response types, errors and methods of the SwarmOracle API.

      Generated from the OpenAPI description by `swarmoracle describe --python`. Do not edit.
      \"""

      from __future__ import annotations

      from collections.abc import AsyncIterator, Iterator, Mapping, Sequence
      from typing import TYPE_CHECKING, Any, Literal, Required, TypedDict

      from ._errors import SwarmOracleError
      from ._model import AsyncCaller, AsyncResource, Caller, Model, Resource, given, named, part
      from ._model import OMITTED, AnswerModel, OutcomeModel, ResultModel, condition
      from ._model import Timestamp, TypedEvent, camel_case


      """
    line("ErrorKind = \(PythonCode.result(interface.errorKinds))")
    for schema in interface.results { writeAlias(schema) }
    for problem in interface.problems { write(problem) }
    for schema in interface.inputs { writeInput(schema) }
    let objects = Set(interface.results.filter { $0.alias == nil }.map(\.name))
    for schema in interface.results where schema.alias == nil { write(schema, objects) }
    writeEvents()
    writeExports(of: interface)
    for isAsync in [false, true] {
      for resource in interface.resources { write(resource, isAsync: isAsync) }
      writeTable(of: interface.resources, isAsync: isAsync)
    }
  }

  mutating func line(_ line: String = "") { text += line + "\n" }

  /// Writes `__all__`, so that the module's imports are not re-exported.
  private mutating func writeExports(of interface: ClientInterface) {
    let names =
      interface.problems.map(\.errorName) + (interface.inputs + interface.results).map(\.name)
      + (ClientEvent.topics + ClientEvent.watches).map(\.name)
      + ["ErrorKind", "RoomEvent", "WatchEvent"]
    line("\n\n__all__ = [")
    for name in names.sorted() { line("    \"\(name)\",") }
    line("]")
  }

  // MARK: Types

  private mutating func writeAlias(_ schema: ClientSchema) {
    guard let alias = schema.alias else { return }
    line("\(schema.name) = \(PythonCode.result(alias))")
  }

  private mutating func write(_ problem: ClientProblem) {
    line("\n\nclass \(problem.errorName)(SwarmOracleError, kind=\"\(problem.kind)\"):")
    line("    \"\"\"\(problem.title).\"\"\"")
  }

  /// Returns the keys of an input object. A key that has both a snake_case and a camelCase spelling
  /// is optional in both.
  private static func keys(of schema: ClientSchema) -> [ClientField] {
    schema.fields.flatMap { field -> [ClientField] in
      guard field.name.contains(where: \.isUppercase) else { return [field] }
      return [field.name.inSnakeCase, field.name].map {
        ClientField(name: $0, type: field.type, isRequired: false, summary: field.summary)
      }
    }
  }

  private mutating func writeInput(_ schema: ClientSchema) {
    // A reserved word such as `from` can be a key only in the functional syntax.
    if schema.fields.contains(where: { $0.name.inSnakeCase == $0.name + "_" }) {
      line("\n\n\(schema.name) = TypedDict(\"\(schema.name)\", {")
      for field in PythonCode.keys(of: schema) {
        let type = "\"\(PythonCode.input(field.type).replacing("\"", with: "'"))\""
        line("    \"\(field.name)\": \(field.isRequired ? "Required[\(type)]" : type),")
      }
      return line("}, total=False)")
    }
    line("\n\nclass \(schema.name)(TypedDict, total=False):")
    line("    \"\"\"Keys may be in snake_case or camelCase.\"\"\"\n")
    for field in PythonCode.keys(of: schema) {
      let type = PythonCode.input(field.type)
      line("    \(field.name): \(field.isRequired ? "Required[\(type)]" : type)")
    }
  }

  private mutating func write(_ schema: ClientSchema, _ objects: Set<String>) {
    line("\n\nclass \(schema.name)(\(PythonCode.baseClasses[schema.name] ?? "Model")):")
    var shapes: [String] = []
    for field in schema.fields {
      let type = PythonCode.result(field.type)
      let isOptional = !field.isRequired && !type.hasSuffix(" | None") && type != "Any"
      line("    \(field.name.inSnakeCase): \(type)\(isOptional ? " | None" : "")")
      if !field.summary.isEmpty { line("    \"\"\"\(PythonCode.escaped(field.summary))\"\"\"") }
      if let name = field.type.name, objects.contains(name) {
        shapes.append("\"\(field.name)\": \"\(name)\"")
      }
    }
    if !shapes.isEmpty { line("\n    _shapes = {\(shapes.joined(separator: ", "))}") }
  }

  /// Returns the annotation of a response type.
  static func result(_ type: ClientType) -> String {
    switch type {
    case .list(let element): "list[\(result(element))]"
    case .map(let value): "dict[str, \(result(value))]"
    case .optional(let inner): "\(result(inner)) | None"
    case .either(let types): types.map(result).joined(separator: " | ")
    case .text, .time, .integer, .number, .boolean, .anything, .enumeration, .named: plain(type)
    }
  }

  /// Returns the annotation of an argument type, which accepts any sequence or mapping.
  private static func input(_ type: ClientType) -> String {
    switch type {
    case .list(let element): "Sequence[\(input(element))]"
    case .map(let value): "Mapping[str, \(input(value))]"
    // Omitted arguments are not sent.
    case .optional(let inner): input(inner)
    case .either(let types): types.map(input).joined(separator: " | ")
    case .time: "Timestamp"
    case .text, .integer, .number, .boolean, .anything, .enumeration, .named: plain(type)
    }
  }

  private static func plain(_ type: ClientType) -> String {
    switch type {
    case .text, .time: "str"
    case .integer: "int"
    case .number: "float"
    case .boolean: "bool"
    case .enumeration(let values): "Literal[\(values.map { "\"\($0)\"" }.joined(separator: ", "))]"
    case .named(let name): name
    case .anything, .list, .map, .optional, .either: "Any"
    }
  }

  private static func escaped(_ text: String) -> String {
    text.replacing("\\", with: "\\\\").replacing("\"\"\"", with: "'''")
  }

  // MARK: Operations

  private mutating func write(_ resource: ClientResource, isAsync: Bool) {
    let name = resource.name.capitalizedFirst
    let prefix = isAsync ? "Async" : ""
    line("\n\nclass \(prefix)\(name)Resource(\(prefix)Resource):")
    line("    \"\"\"\(ClientNames.summary(of: resource.name))\"\"\"")
    for operation in resource.operations { write(operation, isAsync: isAsync) }
  }

  private mutating func write(_ operation: ClientOperation, isAsync: Bool) {
    let isList = operation.pages != nil
    line("\n    \(isAsync && !isList ? "async " : "")def \(operation.name.inSnakeCase)(")
    line("        self,")
    for field in operation.required {
      line("        \(field.name.inSnakeCase): \(PythonCode.input(field.type)),")
    }
    let optional = { (field: ClientField) in
      let fallback = operation.conditions.contains(field.name) ? " = OMITTED" : " | None = None"
      return "        \(field.name.inSnakeCase): \(PythonCode.input(field.type))\(fallback),"
    }
    let positional = operation.positional
    for field in positional { line(optional(field)) }
    line("        *,")
    for field in operation.optional where !positional.contains(where: { $0.name == field.name }) {
      line(optional(field))
    }
    if operation.usesIdempotencyKey { line("        idempotency_key: str | None = None,") }
    line("        timeout: float | None = None,")
    let row = operation.pages.map { PythonCode.result($0.row) }
    let result = operation.result.map(PythonCode.result) ?? "str"
    let iterator = isAsync ? "AsyncIterator" : "Iterator"
    line("    ) -> \(row.map { "\(iterator)[\($0)]" } ?? result):")
    writeDocstring(of: operation)
    writeCall(of: operation, isAsync: isAsync, result: row ?? result)
  }

  private mutating func writeDocstring(of operation: ClientOperation) {
    let fields = (operation.required + operation.optional).filter { !$0.summary.isEmpty }
    guard !fields.isEmpty else {
      return line("        \"\"\"\(PythonCode.escaped(operation.summary))\"\"\"")
    }
    line("        \"\"\"\(PythonCode.escaped(operation.summary))\n")
    for field in fields {
      line("        \(field.name.inSnakeCase): \(PythonCode.escaped(field.summary))")
    }
    line("        \"\"\"")
  }

  private mutating func writeCall(of operation: ClientOperation, isAsync: Bool, result: String) {
    var path = operation.template
    for field in operation.path {
      let spansSegments = ClientNames.spansSegments(operation.template, field.name)
      let value = field.name.inSnakeCase + (spansSegments ? ", whole=True" : "")
      path = path.replacing("{\(field.name)}", with: "{part(\(value))}")
    }
    let model = result.hasPrefix("dict[") ? "dict" : result
    let method = operation.pages == nil ? "call" : "pages"
    line(
      "        return \(isAsync && operation.pages == nil ? "await " : "")self._client.\(method)(")
    line("            \(model),")
    if operation.pages == nil { line("            \"\(operation.method)\",") }
    line("            \(operation.path.isEmpty ? "" : "f")\"\(path)\",")
    if let pages = operation.pages {
      let cursorField = pages.cursorField.map { ", \"\($0)\"" } ?? ""
      line("            (\"\(pages.rows)\", \"\(pages.parameter)\", \(pages.size)\(cursorField)),")
    }
    let fixed = operation.fixedQuery.map { "\"\($0.name)\": \"\($0.value)\"" }
    if let query = PythonCode.fields(operation.query, fixed, of: operation) {
      line("            query=\(query),")
    }
    if let body = operation.body {
      line("            body=\(PythonCode.fields(body, of: operation) ?? "{}"),")
    }
    if operation.usesIdempotencyKey { line("            key=named(idempotency_key),") }
    if operation.isRead && operation.method != "GET" { line("            read=True,") }
    if let secret = operation.secret { line("            secret=\"\(secret)\",") }
    line("            timeout=timeout,")
    line("        )")
  }

  /// Returns a dictionary expression of the passed arguments; required ones are included even if
  /// `None`.
  private static func fields(
    _ fields: [ClientField], _ fixed: [String] = [], of operation: ClientOperation
  ) -> String? {
    func entries(_ fields: [ClientField]) -> [String] {
      fields.map { field in
        let name = field.name.inSnakeCase
        let value =
          operation.conditions.contains(field.name) ? "condition(\"\(name)\", \(name))" : name
        return "\"\(field.name)\": \(field.type.name == nil ? value : "camel_case(\(value))")"
      }
    }
    let optional = entries(fields.filter { !$0.isRequired }).joined(separator: ", ")
    let required = entries(fields.filter(\.isRequired)) + fixed
    if required.isEmpty { return optional.isEmpty ? nil : "given({\(optional)})" }
    let rest = optional.isEmpty ? [] : ["**given({\(optional)})"]
    return "{\((required + rest).joined(separator: ", "))}"
  }

  private mutating func writeTable(of resources: [ClientResource], isAsync: Bool) {
    let prefix = isAsync ? "Async" : ""
    line("\n\nclass \(prefix)Resources:")
    line("    \"\"\"The methods of the API, grouped by resource.\"\"\"\n")
    line("    def __init__(self, client: \(prefix)Caller) -> None:")
    for resource in resources {
      let type = "\(prefix)\(resource.name.capitalizedFirst)Resource"
      line("        self.\(resource.name) = \(type)(client)")
    }
  }
}
