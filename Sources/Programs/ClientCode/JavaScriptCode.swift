/// Writes the part of the JavaScript client that follows from the description: a table of
/// operations, from which the client makes its methods.
struct JavaScriptCode {
  private(set) var text = """
    // Written by `swarmoracle describe --javascript` from the interface's own description.
    const operations = {

    """

  init(_ interface: ClientInterface) {
    for resource in interface.resources {
      text += "  \(resource.name): {\n"
      for operation in resource.operations {
        let parts = JavaScriptCode.members(of: operation).joined(separator: ", ")
        text += "    \(operation.name): { \(parts) },\n"
      }
      text += "  },\n"
    }
    text += "};\n"
  }

  private static func members(of operation: ClientOperation) -> [String] {
    var parts = ["method: \"\(operation.method)\"", "path: \"\(operation.template)\""]
    func add(_ name: String, _ words: [String]) {
      let list = words.map { "\"\($0)\"" }.joined(separator: ", ")
      if !words.isEmpty { parts.append("\(name): [\(list)]") }
    }
    add("args", operation.required.map(\.name))
    add("optionalArgs", operation.positional.map(\.name))
    add(
      "whole",
      operation.path.map(\.name).filter {
        ClientNames.takesSeveralParts(operation.template, $0)
      })
    add("query", operation.query.map(\.name))
    add("body", operation.body?.map(\.name) ?? [])
    if !operation.fixed.isEmpty {
      let fixed = operation.fixed.map { "\($0.name): \"\($0.value)\"" }.joined(separator: ", ")
      parts.append("fixed: { \(fixed) }")
    }
    if operation.takesKey { parts.append("key: true") }
    if operation.isRead && operation.method != "GET" { parts.append("read: true") }
    if let secret = operation.secret { parts.append("secret: \"\(secret)\"") }
    if operation.result == nil { parts.append("text: true") }
    if let pages = operation.pages {
      let mark = pages.mark.map { ", mark: \"\($0)\"" } ?? ""
      parts.append(
        "pages: { rows: \"\(pages.rows)\", parameter: \"\(pages.parameter)\", "
          + "size: \(pages.size)\(mark) }")
    }
    return parts
  }
}

/// Writes the types of the same operations, for editors and TypeScript.
struct TypeScriptCode {
  private(set) var text = """
    // Written by `swarmoracle describe --typescript` from the interface's own description.

    """

  init(_ interface: ClientInterface) {
    text += "\nexport type ErrorKind = \(TypeScriptCode.type(interface.errorKinds));\n"
    writeEvents()
    for schema in interface.results + interface.inputs {
      let isInput = interface.inputs.contains { $0.name == schema.name }
      if let alias = schema.alias {
        text += "\nexport type \(schema.name) = \(TypeScriptCode.type(alias));\n"
        continue
      }
      text += "\nexport interface \(schema.name) {\n"
      for member in schema.members {
        writeNote(member.note, indent: "  ")
        text += "  \(TypeScriptCode.member(member, isInput: isInput));\n"
      }
      text += "}\n"
    }
    for resource in interface.resources {
      text += "\nexport interface \(resource.name.capitalizedFirst)Resource {\n"
      for operation in resource.operations { write(operation) }
      text += "}\n"
    }
    text += "\nexport interface Resources {\n"
    for resource in interface.resources {
      text += "  readonly \(resource.name): \(resource.name.capitalizedFirst)Resource;\n"
    }
    text += "}\n"
  }

  private mutating func writeNote(_ note: String, indent: String) {
    if !note.isEmpty { text += "\(indent)/** \(note.replacing("*/", with: "* /")) */\n" }
  }

  /// Writes aliases, not interfaces: only those are assignable to `SwarmEvent`'s index signature.
  private mutating func writeEvents() {
    for event in ClientEvent.rooms + ClientEvent.watches {
      let members = event.members.map { "; " + TypeScriptCode.member($0) }.joined()
      text += "\nexport type \(event.name) = { type: \"\(event.type)\"\(members) };\n"
    }
    for (name, events) in [("RoomEvent", ClientEvent.rooms), ("WatchEvent", ClientEvent.watches)] {
      text += "\nexport type \(name) = OneOf<\(events.map(\.name).joined(separator: " | "))>;\n"
    }
  }

  /// Writes one overload for each number of optional arguments passed by position.
  private mutating func write(_ operation: ClientOperation) {
    for count in 0...operation.positional.count {
      write(operation, arguments: operation.required + operation.positional.prefix(count))
    }
  }

  private mutating func write(_ operation: ClientOperation, arguments given: [ClientMember]) {
    let required = given.map { member in
      // The one reserved word among the members.
      let name = member.name == "with" ? "with_" : member.name
      return "\(name): \(TypeScriptCode.type(member.type, isInput: true))"
    }
    var options = operation.optional.filter { member in !given.contains { $0.name == member.name } }
      .map { TypeScriptCode.member($0, isInput: true) }
    options.append(operation.takesKey ? "idempotencyKey?: string" : "")
    let own = options.filter { !$0.isEmpty }.joined(separator: "; ")
    let type = own.isEmpty ? "CallOptions" : "CallOptions & { \(own) }"
    let arguments = (required + ["options?: \(type)"]).joined(separator: ", ")
    let result = operation.result.map { TypeScriptCode.type($0) } ?? "string"
    writeNote(operation.summary, indent: "  ")
    if let pages = operation.pages {
      let row = TypeScriptCode.type(pages.row)
      text += "  \(operation.name)(\(arguments)): AsyncGenerator<\(row), void, void>;\n"
    } else {
      text += "  \(operation.name)(\(arguments)): Promise<\(result)>;\n"
    }
  }

  private static func member(_ member: ClientMember, isInput: Bool = false) -> String {
    "\(member.name)\(member.isRequired ? "" : "?"): \(type(member.type, isInput: isInput))"
  }

  private static func type(_ type: ClientType, isInput: Bool = false) -> String {
    func inner(_ type: ClientType) -> String { TypeScriptCode.type(type, isInput: isInput) }
    return switch type {
    case .text: "string"
    case .time: isInput ? "string | Date" : "string"
    case .either(let types): types.map(inner).joined(separator: " | ")
    case .integer, .number: "number"
    case .flag: "boolean"
    case .anything: "unknown"
    case .words(let words): words.map { "\"\($0)\"" }.joined(separator: " | ")
    case .named(let name): name
    case .list(let element): "Array<\(inner(element))>"
    // Not `Record`: there is a schema of that name.
    case .map(let value): "{ [name: string]: \(inner(value)) }"
    case .optional(let wrapped): "\(inner(wrapped)) | null"
    }
  }
}
