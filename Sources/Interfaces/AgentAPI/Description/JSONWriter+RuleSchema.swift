internal import JSONText
internal import ServiceKit

/// The words in which the schema of a request is written.
enum SchemaDialect {
  /// OpenAPI 3.0.3, whose schemas say `nullable` and refer to the document's components.
  case openAPI30
  /// JSON Schema 2020-12 that refers to components in the same way: OpenAPI 3.1.
  case openAPI31
  /// JSON Schema 2020-12 that stands alone, for models, which read it as text: without patterns.
  /// Optional members may be `null`, since strict mode makes a model send them all.
  case tool
}

/// Rules for requests as JSON Schema.
extension JSONWriter {
  /// Writes an object of a request: known members only.
  mutating func schema(of rule: ObjectRule, in dialect: SchemaDialect = .openAPI30) {
    schema(of: rule.fields, takesNull: rule.takesNull, in: dialect)
  }

  /// Writes an object with these members and no others.
  mutating func schema(of fields: [FieldRule], takesNull: Bool, in dialect: SchemaDialect) {
    beginObject()
    member("type", "object")
    key("additionalProperties")
    bool(false)
    let required = fields.filter(\.isRequired).map(\.name)
    if !required.isEmpty {
      key("required")
      words(required)
    }
    key("properties")
    beginObject()
    for field in fields {
      key(field.name)
      schema(
        field.kind, field.fallback, note: field.note, isNullable: takesNull && !field.isRequired,
        in: dialect)
    }
    endObject()
    endObject()
  }

  /// Writes the schema of a field, with the value that stands in for it. A list that may be `null`
  /// may be empty, too.
  mutating func schema(
    _ kind: FieldRule.Kind, _ fallback: String?, note: String? = nil, isNullable: Bool = false,
    in dialect: SchemaDialect = .openAPI30
  ) {
    beginObject()
    switch dialect {
    case .openAPI30 where isNullable: writeNullableKind(kind)
    case .openAPI31 where isNullable, .tool where isNullable: writeOrNull(kind, in: dialect)
    case .openAPI30, .openAPI31, .tool: writeMembers(of: kind, in: dialect)
    }
    if let note {
      let stand = fallback.map { " Default: \($0)." } ?? ""
      member("description", note + stand)
    } else if let fallback {
      member("description", "Default: \(fallback).")
    }
    endObject()
  }

  private mutating func writeNullableKind(_ kind: FieldRule.Kind) {
    member("nullable", true)
    switch kind {
    case .word(let allowed): writeNullable(Shape.word(allowed))
    case .lines(let each, let count): optionalList(each, count)
    case .json: break
    case .line, .name, .text, .output, .exact, .bytes, .base64, .token, .words, .integer, .decimal,
      .signed, .flag, .identifier, .timestamp, .date, .objects, .openWord, .scalar:
      writeMembers(of: kind, in: .openAPI30)
    }
  }

  /// Writes that a value of a kind may also be `null`, as 2020-12 says it.
  private mutating func writeOrNull(_ kind: FieldRule.Kind, in dialect: SchemaDialect) {
    // Any JSON value may be that.
    if case .json = kind { return }
    key("anyOf")
    beginArray()
    beginObject()
    writeMembers(of: kind, in: dialect)
    endObject()
    if case .lines = kind, dialect != .tool {
      beginObject()
      member("type", "array")
      member("maxItems", 0)
      endObject()
    }
    beginObject()
    member("type", "null")
    endObject()
    endArray()
  }

  private mutating func optionalList(_ each: ClosedRange<Int>, _ count: ClosedRange<Int>) {
    member("type", "array")
    member("maxItems", count.upperBound)
    key("items")
    beginObject()
    text(each, pattern: JSONWriter.linePattern(each))
    endObject()
    key("anyOf")
    beginArray()
    for (name, bound) in [("maxItems", 0), ("minItems", count.lowerBound)] {
      beginObject()
      member(name, bound)
      endObject()
    }
    endArray()
  }

  private mutating func writeMembers(of kind: FieldRule.Kind, in dialect: SchemaDialect) {
    switch kind {
    case .exact(let range): text(range, pattern: JSONWriter.exactPattern(range), in: dialect)
    case .line(let range), .name(let range):
      text(range, pattern: JSONWriter.linePattern(range), in: dialect)
    case .text(let range), .output(let range):
      text(range, pattern: JSONWriter.textPattern(range), in: dialect)
    case .bytes(let range): text(bytes: range)
    case .base64(let range): base64(range, in: dialect)
    case .token(let range):
      text(range, pattern: "^[!-~]*$", least: range.lowerBound, in: dialect)
    case .word(let allowed): choice(of: allowed)
    case .openWord(let known): word(known, in: dialect)
    case .scalar(let range, let allowsLines): scalar(range, allowsLines: allowsLines, in: dialect)
    case .words(let allowed):
      member("type", "array")
      member("uniqueItems", true)
      key("items")
      beginObject()
      choice(of: allowed)
      endObject()
    case .lines(let each, let count):
      list(count)
      key("items")
      beginObject()
      text(each, pattern: JSONWriter.linePattern(each), in: dialect)
      endObject()
    case .integer(let range): number("integer", "\(range.lowerBound)", "\(range.upperBound)")
    case .decimal(let range):
      number("number", FieldRule.units(range.lowerBound), FieldRule.units(range.upperBound))
    case .signed(let range):
      let spelled = { (bound: Int64) in (bound < 0 ? "-" : "") + FieldRule.units(bound.magnitude) }
      number("number", spelled(range.lowerBound), spelled(range.upperBound))
    case .json: if dialect == .openAPI30 { member("nullable", true) }
    case .flag: member("type", "boolean")
    // AutoGen takes the format `uuid` for version 4 only.
    case .identifier where dialect == .tool: member("type", "string")
    case .identifier: text(in: "uuid")
    case .timestamp, .date: text(in: "date-time")
    case .objects(let rule, let count): list(of: rule, count, in: dialect)
    }
  }

  private mutating func number(_ type: String, _ minimum: String, _ maximum: String) {
    member("type", type)
    key("minimum")
    raw(Array(minimum.utf8))
    key("maximum")
    raw(Array(maximum.utf8))
  }

  /// The enum stays, so that generated clients keep their constants.
  private mutating func word(_ known: [String], in dialect: SchemaDialect) {
    key("oneOf")
    beginArray()
    beginObject()
    choice(of: known)
    endObject()
    beginObject()
    text(1...32, pattern: "^[A-Za-z0-9._-]+( [A-Za-z0-9._-]+)*$", in: dialect)
    key("not")
    value(["enum": .strings(known)])
    endObject()
    endArray()
  }

  /// Models are told of the text only: frameworks handle a plain type best.
  private mutating func scalar(
    _ range: ClosedRange<Int>, allowsLines: Bool, in dialect: SchemaDialect
  ) {
    let kind: FieldRule.Kind = allowsLines ? .text(range) : .line(range)
    guard dialect != .tool else { return writeMembers(of: kind, in: dialect) }
    key("anyOf")
    beginArray()
    beginObject()
    writeMembers(of: kind, in: dialect)
    endObject()
    for type in ["number", "boolean"] { value(["type": .string(type)]) }
    endArray()
  }

  private mutating func text(in format: String) {
    member("type", "string")
    member("format", format)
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
      member("$ref", "#/components/schemas/\(rule.name)")
      endObject()
    }
  }

  // MARK: Texts and lists

  /// The least length of most texts counts bytes, of which a character has four at most.
  private mutating func text(
    _ range: ClosedRange<Int>, pattern: String, least: Int? = nil,
    in dialect: SchemaDialect = .openAPI30
  ) {
    member("type", "string")
    let least = least ?? (range.lowerBound + 3) / 4
    if least > 0 || dialect != .tool { member("minLength", least) }
    member("maxLength", range.upperBound)
    if dialect != .tool { member("pattern", pattern) }
  }

  /// A character takes at least one byte, so that its bytes bound its characters.
  private mutating func text(bytes range: ClosedRange<Int>) {
    member("type", "string")
    member("minLength", range.lowerBound == 0 ? 0 : 1)
    member("maxLength", range.upperBound)
  }

  private mutating func base64(_ range: ClosedRange<Int>, in dialect: SchemaDialect) {
    member("type", "string")
    if dialect == .openAPI30 {
      member("format", "byte")
    } else {
      member("contentEncoding", "base64")
    }
    member("maxLength", (range.upperBound + 2) / 3 * 4)
  }

  private mutating func list(_ count: ClosedRange<Int>) {
    member("type", "array")
    member("minItems", count.lowerBound)
    member("maxItems", count.upperBound)
  }

  /// Text without control characters; not blank unless it may be empty.
  private static func exactPattern(_ range: ClosedRange<Int>) -> String {
    pattern(range, ends: "", any: #"[^\u0000-\u001f\u007f-\u009f]*"#)
  }

  /// The same with white space of all kinds around it.
  private static func linePattern(_ range: ClosedRange<Int>) -> String {
    pattern(range, ends: #"[\t-\r ]*"#, any: #"[^\u0000-\u001f\u007f-\u009f]*"#)
  }

  /// The same with line ends and tabs everywhere.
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
