internal import JSONText
internal import ServiceKit

/// A dialect of JSON Schema.
enum SchemaDialect {
  /// OpenAPI 3.0.3, whose schemas use `nullable` and refer to the document's components.
  case openAPI30
  /// JSON Schema 2020-12 that refers to components in the same way: OpenAPI 3.1.
  case openAPI31
  /// Self-contained JSON Schema 2020-12 without patterns, for LLMs, which read it as text. Optional
  /// fields may be `null`, since strict mode makes a model send them all.
  case tool
}

/// Request validation rules as JSON Schema.
extension JSONWriter {
  /// Writes the schema of a request object, which allows no unknown fields.
  mutating func schema(of rule: ObjectRule, in dialect: SchemaDialect = .openAPI30) {
    schema(of: rule.fields, acceptsNull: rule.acceptsNull, in: dialect)
  }

  /// Writes the schema of an object with only these fields.
  mutating func schema(of fields: [FieldRule], acceptsNull: Bool, in dialect: SchemaDialect) {
    beginObject()
    writeField("type", "object")
    key("additionalProperties")
    bool(false)
    let required = fields.filter(\.isRequired).map(\.name)
    if !required.isEmpty {
      key("required")
      stringArray(required)
    }
    key("properties")
    beginObject()
    for field in fields {
      key(field.name)
      schema(
        field.kind, field.defaultValue, note: field.note,
        isNullable: acceptsNull && !field.isRequired,
        in: dialect)
    }
    endObject()
    endObject()
  }

  /// Writes the schema of a field, with its default. A nullable list may also be empty.
  mutating func schema(
    _ kind: FieldRule.Kind, _ defaultValue: String?, note: String? = nil, isNullable: Bool = false,
    in dialect: SchemaDialect = .openAPI30
  ) {
    beginObject()
    switch dialect {
    case .openAPI30 where isNullable: writeNullableKind(kind)
    case .openAPI31 where isNullable, .tool where isNullable: writeOrNull(kind, in: dialect)
    case .openAPI30, .openAPI31, .tool: writeKeywords(of: kind, in: dialect)
    }
    if let note {
      let defaultNote = defaultValue.map { " Default: \($0)." } ?? ""
      writeField("description", note + defaultNote)
    } else if let defaultValue {
      writeField("description", "Default: \(defaultValue).")
    }
    endObject()
  }

  private mutating func writeNullableKind(_ kind: FieldRule.Kind) {
    writeField("nullable", true)
    switch kind {
    case .choice(let choices): writeNullable(Shape.choice(choices))
    case .lines(let itemLength, let count, let allowsScalars):
      optionalList(itemLength, count, allowsScalars)
    case .json: break
    case .line, .name, .text, .output, .exact, .bytes, .base64, .token, .choices, .integer,
      .decimal,
      .signed, .flag, .identifier, .timestamp, .date, .objects, .openChoice, .scalar:
      writeKeywords(of: kind, in: .openAPI30)
    }
  }

  /// Writes a nullable kind in the 2020-12 form.
  private mutating func writeOrNull(_ kind: FieldRule.Kind, in dialect: SchemaDialect) {
    // Arbitrary JSON already includes `null`.
    if case .json = kind { return }
    key("anyOf")
    beginArray()
    beginObject()
    writeKeywords(of: kind, in: dialect)
    endObject()
    if case .lines = kind, dialect != .tool {
      beginObject()
      writeField("type", "array")
      writeField("maxItems", 0)
      endObject()
    }
    beginObject()
    writeField("type", "null")
    endObject()
    endArray()
  }

  private mutating func optionalList(
    _ itemLength: ClosedRange<Int>, _ count: ClosedRange<Int>, _ allowsScalars: Bool
  ) {
    writeField("type", "array")
    writeField("maxItems", count.upperBound)
    key("items")
    beginObject()
    writeKeywords(of: allowsScalars ? .scalar(itemLength) : .line(itemLength), in: .openAPI30)
    endObject()
    key("anyOf")
    beginArray()
    for (name, bound) in [("maxItems", 0), ("minItems", count.lowerBound)] {
      beginObject()
      writeField(name, bound)
      endObject()
    }
    endArray()
  }

  private mutating func writeKeywords(of kind: FieldRule.Kind, in dialect: SchemaDialect) {
    switch kind {
    case .exact(let range): text(range, pattern: JSONWriter.exactPattern(range), in: dialect)
    case .line(let range), .name(let range):
      text(range, pattern: JSONWriter.linePattern(range), in: dialect)
    case .text(let range), .output(let range):
      text(range, pattern: JSONWriter.textPattern(range), in: dialect)
    case .bytes(let range): text(bytes: range)
    case .base64(let range): base64(range, in: dialect)
    case .token(let range):
      text(range, pattern: "^[!-~]*$", minLength: range.lowerBound, in: dialect)
    case .choice(let allowed): choice(of: allowed)
    case .openChoice(let choices): word(choices, in: dialect)
    case .scalar(let range, let allowsLines, let jsonBytesMax):
      scalar(range, allowsLines: allowsLines, jsonBytesMax: jsonBytesMax, in: dialect)
    case .choices(let allowed):
      writeField("type", "array")
      writeField("uniqueItems", true)
      key("items")
      beginObject()
      choice(of: allowed)
      endObject()
    case .lines(let itemLength, let count, let allowsScalars):
      list(count)
      key("items")
      beginObject()
      writeKeywords(of: allowsScalars ? .scalar(itemLength) : .line(itemLength), in: dialect)
      endObject()
    case .integer(let range): number("integer", "\(range.lowerBound)", "\(range.upperBound)")
    case .decimal(let range):
      number(
        "number", FieldRule.decimalString(range.lowerBound),
        FieldRule.decimalString(range.upperBound))
    case .signed(let range):
      let formatted = { (bound: Int64) in
        (bound < 0 ? "-" : "") + FieldRule.decimalString(bound.magnitude)
      }
      number("number", formatted(range.lowerBound), formatted(range.upperBound))
    case .json: if dialect == .openAPI30 { writeField("nullable", true) }
    case .flag: writeField("type", "boolean")
    // AutoGen accepts only version 4 for the format `uuid`.
    case .identifier where dialect == .tool: writeField("type", "string")
    case .identifier: text(in: "uuid")
    case .timestamp, .date: text(in: "date-time")
    case .objects(let rule, let count): list(of: rule, count, in: dialect)
    }
  }

  private mutating func number(_ type: String, _ minimum: String, _ maximum: String) {
    writeField("type", type)
    key("minimum")
    raw(Array(minimum.utf8))
    key("maximum")
    raw(Array(maximum.utf8))
  }

  /// Writes an open enum. The known values stay an `enum`, so that generated clients keep their
  /// constants.
  private mutating func word(_ choices: [String], in dialect: SchemaDialect) {
    key("oneOf")
    beginArray()
    beginObject()
    choice(of: choices)
    endObject()
    beginObject()
    text(1...32, pattern: "^[A-Za-z0-9._-]+( [A-Za-z0-9._-]+)*$", in: dialect)
    key("not")
    value(["enum": .strings(choices)])
    endObject()
    endArray()
  }

  /// Tool schemas declare only the string form: frameworks handle a plain type best.
  private mutating func scalar(
    _ range: ClosedRange<Int>, allowsLines: Bool, jsonBytesMax: Int?, in dialect: SchemaDialect
  ) {
    let kind: FieldRule.Kind = allowsLines ? .text(range) : .line(range)
    guard dialect != .tool else {
      let encoded = jsonBytesMax.map { FieldRule.Kind.text(range.lowerBound...$0) }
      return writeKeywords(of: encoded ?? kind, in: dialect)
    }
    key("anyOf")
    beginArray()
    beginObject()
    writeKeywords(of: kind, in: dialect)
    endObject()
    for type in ["number", "boolean"] { value(["type": .string(type)]) }
    if jsonBytesMax != nil {
      value(["type": "object"])
      value(["type": "array", "items": [:]])
    }
    endArray()
  }

  private mutating func text(in format: String) {
    writeField("type", "string")
    writeField("format", format)
  }

  private mutating func list(
    of rule: ObjectRule, _ count: ClosedRange<Int>, in dialect: SchemaDialect
  ) {
    list(count)
    key("items")
    if dialect == .tool {
      schema(of: rule, in: dialect)
    } else {
      beginObject()
      writeField("$ref", "#/components/schemas/\(rule.name)")
      endObject()
    }
  }

  // MARK: Strings and lists

  /// Most minimum lengths are in bytes, and a character has at most four.
  private mutating func text(
    _ range: ClosedRange<Int>, pattern: String, minLength: Int? = nil,
    in dialect: SchemaDialect = .openAPI30
  ) {
    writeField("type", "string")
    let minLength = minLength ?? (range.lowerBound + 3) / 4
    if minLength > 0 || dialect != .tool { writeField("minLength", minLength) }
    writeField("maxLength", range.upperBound)
    if dialect != .tool { writeField("pattern", pattern) }
  }

  /// A character has at least one byte, so the byte limit also bounds the length.
  private mutating func text(bytes range: ClosedRange<Int>) {
    writeField("type", "string")
    writeField("minLength", range.lowerBound == 0 ? 0 : 1)
    writeField("maxLength", range.upperBound)
  }

  private mutating func base64(_ range: ClosedRange<Int>, in dialect: SchemaDialect) {
    writeField("type", "string")
    if dialect == .openAPI30 {
      writeField("format", "byte")
    } else {
      writeField("contentEncoding", "base64")
    }
    writeField("maxLength", (range.upperBound + 2) / 3 * 4)
  }

  private mutating func list(_ count: ClosedRange<Int>) {
    writeField("type", "array")
    writeField("minItems", count.lowerBound)
    writeField("maxItems", count.upperBound)
  }

  /// Matches text without control characters; not blank unless it may be empty.
  private static func exactPattern(_ range: ClosedRange<Int>) -> String {
    pattern(range, ends: "", any: #"[^\u0000-\u001f\u007f-\u009f]*"#)
  }

  /// Like `exactPattern`, but allows surrounding whitespace.
  private static func linePattern(_ range: ClosedRange<Int>) -> String {
    pattern(range, ends: #"[\t-\r ]*"#, any: #"[^\u0000-\u001f\u007f-\u009f]*"#)
  }

  /// Like `linePattern`, but allows line breaks and tabs anywhere.
  private static func textPattern(_ range: ClosedRange<Int>) -> String {
    pattern(
      range, ends: #"[\t-\r ]*"#, any: #"[^\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f]*"#)
  }

  private static func pattern(_ range: ClosedRange<Int>, ends: String, any: String) -> String {
    let visible = #"[^\u0000-\u0020\u007f-\u009f]"#
    return range.lowerBound == 0
      ? "^\(ends)\(any)\(ends)$" : "^\(ends)\(any)\(visible)\(any)\(ends)$"
  }
}
