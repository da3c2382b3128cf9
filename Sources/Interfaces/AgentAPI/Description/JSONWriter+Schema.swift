internal import JSONText
internal import ServiceKit

/// Response shapes as JSON Schema.
extension JSONWriter {
  /// Writes the schema of a response shape, with an optional description.
  mutating func schema(
    of shape: Shape, note: String? = nil, in dialect: SchemaDialect = .openAPI30
  ) {
    beginObject()
    if let note {
      if dialect == .openAPI30 {
        writeWrappingReference(shape)
      } else {
        writeKeywords(of: shape, in: dialect)
      }
      writeField("description", note)
    } else {
      writeKeywords(of: shape, in: dialect)
    }
    endObject()
  }

  private mutating func writeKeywords(of shape: Shape, in dialect: SchemaDialect) {
    switch shape {
    case .text: writeField("type", "string")
    case .choice(let choices): choice(of: choices)
    case .identifier: text("format", "uuid")
    case .hexadecimal(let count):
      text("pattern", count.map { "^[0-9a-f]{\($0)}$" } ?? "^([0-9a-f]{2})*$")
    case .base64 where dialect == .openAPI30: text("format", "byte")
    case .base64: text("contentEncoding", "base64")
    case .operation: text("pattern", "^[0-9a-f]{64}-[1-9][0-9]*-[0-9]+$")
    case .timestamp: text("format", "date-time")
    case .count:
      writeField("type", "integer")
      writeField("minimum", 0)
    case .integer: writeField("type", "integer")
    case .json: if dialect == .openAPI30 { writeField("nullable", true) }
    case .decimal:
      writeField("type", "number")
      writeField("minimum", 0)
    case .number: writeField("type", "number")
    case .flag: writeField("type", "boolean")
    case .list(let inner):
      writeField("type", "array")
      key("items")
      schema(of: inner, in: dialect)
    case .optional(let inner):
      if dialect == .openAPI30 {
        writeField("nullable", true)
        writeNullable(inner)
      } else {
        writeOrNull(inner, in: dialect)
      }
    case .object(let fields): object(fields, in: dialect)
    case .map(let inner):
      writeField("type", "object")
      key("additionalProperties")
      schema(of: inner, in: dialect)
    case .either(let one, let other):
      key("anyOf")
      beginArray()
      schema(of: one, in: dialect)
      schema(of: other, in: dialect)
      endArray()
    case .named(let name, _): writeField("$ref", "#/components/schemas/\(name)")
    }
  }

  /// Writes a shape's keywords for OpenAPI 3.0, where `$ref` must have no siblings.
  private mutating func writeWrappingReference(_ shape: Shape) {
    guard case .named = shape else { return writeKeywords(of: shape, in: .openAPI30) }
    key("allOf")
    beginArray()
    schema(of: shape)
    endArray()
  }

  /// Writes a nullable shape in the 2020-12 form.
  private mutating func writeOrNull(_ shape: Shape, in dialect: SchemaDialect) {
    // Arbitrary JSON already includes `null`.
    if case .json = shape { return }
    key("anyOf")
    beginArray()
    schema(of: shape, in: dialect)
    beginObject()
    writeField("type", "null")
    endObject()
    endArray()
  }

  /// Writes the keywords of a shape that the caller has marked `nullable`.
  mutating func writeNullable(_ shape: Shape) {
    switch shape {
    case .choice(let choices):
      writeField("type", "string")
      key("enum")
      beginArray()
      for word in choices { string(word) }
      null()
      endArray()
    case .text, .base64, .identifier, .hexadecimal, .operation, .timestamp, .count, .integer,
      .json, .decimal, .number, .flag, .list, .optional, .object, .map, .either, .named:
      writeWrappingReference(shape)
    }
  }

  private mutating func text(_ keyword: String, _ value: String) {
    writeField("type", "string")
    writeField(keyword, value)
  }

  mutating func choice(of choices: [String]) {
    writeField("type", "string")
    key("enum")
    stringArray(choices)
  }

  private mutating func object(_ fields: [Shape.ObjectField], in dialect: SchemaDialect) {
    writeField("type", "object")
    let required = fields.filter { !$0.isOptional }.map(\.name)
    if !required.isEmpty {
      key("required")
      stringArray(required)
    }
    key("properties")
    beginObject()
    for field in fields {
      key(field.name)
      schema(of: field.shape, note: field.note, in: dialect)
    }
    endObject()
  }

  mutating func stringArray(_ stringArray: [String]) {
    beginArray()
    for word in stringArray { string(word) }
    endArray()
  }

  mutating func writeField(_ name: String, _ text: String) {
    key(name)
    string(text)
  }

  mutating func writeField(_ name: String, _ number: Int) {
    key(name)
    integer(number)
  }

  mutating func writeField(_ name: String, _ flag: Bool) {
    key(name)
    bool(flag)
  }
}
