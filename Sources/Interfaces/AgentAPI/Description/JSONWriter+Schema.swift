internal import JSONText
internal import ServiceKit

/// Shapes of answers as JSON Schema.
extension JSONWriter {
  /// Writes the schema of a part of a response, and what it says if that is known.
  mutating func schema(
    of shape: Shape, note: String? = nil, in dialect: SchemaDialect = .openAPI30
  ) {
    beginObject()
    if let note {
      if dialect == .openAPI30 {
        writeAmongOthers(shape)
      } else {
        writeMembers(of: shape, in: dialect)
      }
      member("description", note)
      if Shape.deprecates(note) { member("deprecated", true) }
    } else {
      writeMembers(of: shape, in: dialect)
    }
    endObject()
  }

  private mutating func writeMembers(of shape: Shape, in dialect: SchemaDialect) {
    switch shape {
    case .text: member("type", "string")
    case .word(let allowed): choice(of: allowed)
    case .identifier: text("format", "uuid")
    case .hexadecimal(let count):
      text("pattern", count.map { "^[0-9a-f]{\($0)}$" } ?? "^([0-9a-f]{2})*$")
    case .base64 where dialect == .openAPI30: text("format", "byte")
    case .base64: text("contentEncoding", "base64")
    case .operation: text("pattern", "^[0-9a-f]{64}-[1-9][0-9]*-[0-9]+$")
    case .timestamp: text("format", "date-time")
    case .count:
      member("type", "integer")
      member("minimum", 0)
    case .integer: member("type", "integer")
    case .json: if dialect == .openAPI30 { member("nullable", true) }
    case .decimal:
      member("type", "number")
      member("minimum", 0)
    case .number: member("type", "number")
    case .flag: member("type", "boolean")
    case .list(let inner):
      member("type", "array")
      key("items")
      schema(of: inner, in: dialect)
    case .optional(let inner):
      if dialect == .openAPI30 {
        member("nullable", true)
        writeNullable(inner)
      } else {
        writeOrNull(inner, in: dialect)
      }
    case .object(let members): object(members, in: dialect)
    case .map(let inner):
      member("type", "object")
      key("additionalProperties")
      schema(of: inner, in: dialect)
    case .either(let one, let other):
      key("anyOf")
      beginArray()
      schema(of: one, in: dialect)
      schema(of: other, in: dialect)
      endArray()
    case .named(let name, _): member("$ref", "#/components/schemas/\(name)")
    }
  }

  /// Writes the members of a shape for OpenAPI 3.0, where nothing may stand beside a reference.
  private mutating func writeAmongOthers(_ shape: Shape) {
    guard case .named = shape else { return writeMembers(of: shape, in: .openAPI30) }
    key("allOf")
    beginArray()
    schema(of: shape)
    endArray()
  }

  /// Writes that a value of a shape may also be `null`, as 2020-12 says it.
  private mutating func writeOrNull(_ shape: Shape, in dialect: SchemaDialect) {
    // Any JSON value may be that.
    if case .json = shape { return }
    key("anyOf")
    beginArray()
    schema(of: shape, in: dialect)
    beginObject()
    member("type", "null")
    endObject()
    endArray()
  }

  /// Writes the members of a shape that may also be `null`, which `nullable` has said.
  mutating func writeNullable(_ shape: Shape) {
    switch shape {
    case .word(let allowed):
      member("type", "string")
      key("enum")
      beginArray()
      for word in allowed { string(word) }
      null()
      endArray()
    case .text, .base64, .identifier, .hexadecimal, .operation, .timestamp, .count, .integer,
      .json, .decimal, .number, .flag, .list, .optional, .object, .map, .either, .named:
      writeAmongOthers(shape)
    }
  }

  private mutating func text(_ keyword: String, _ value: String) {
    member("type", "string")
    member(keyword, value)
  }

  mutating func choice(of allowed: [String]) {
    member("type", "string")
    key("enum")
    words(allowed)
  }

  private mutating func object(_ members: [Shape.Member], in dialect: SchemaDialect) {
    member("type", "object")
    let required = members.filter { !$0.isOptional }.map(\.name)
    if !required.isEmpty {
      key("required")
      words(required)
    }
    key("properties")
    beginObject()
    for member in members {
      key(member.name)
      schema(of: member.shape, note: member.note, in: dialect)
    }
    endObject()
  }

  mutating func words(_ words: [String]) {
    beginArray()
    for word in words { string(word) }
    endArray()
  }

  mutating func member(_ name: String, _ text: String) {
    key(name)
    string(text)
  }

  mutating func member(_ name: String, _ number: Int) {
    key(name)
    integer(number)
  }

  mutating func member(_ name: String, _ truth: Bool) {
    key(name)
    bool(truth)
  }
}
