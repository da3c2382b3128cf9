internal import JSONText

/// An API type, with only the distinctions that clients need.
indirect enum ClientType: Equatable, Sendable {
  case text, integer, number, boolean, anything
  /// An RFC 3339 timestamp: a string in results, a string or a native date in arguments.
  case time
  /// A union of scalar types.
  case either([ClientType])
  /// One of a fixed set of strings.
  case enumeration([String])
  /// A reference to a named schema.
  case named(String)
  case list(ClientType)
  /// An object with arbitrary keys.
  case map(ClientType)
  /// The type, or `null`.
  case optional(ClientType)

  /// The name of the schema that this type refers to, if any.
  var name: String? {
    switch self {
    case .named(let name): name
    case .list(let inner), .map(let inner), .optional(let inner): inner.name
    case .text, .integer, .number, .boolean, .anything, .enumeration, .time, .either: nil
    }
  }

  /// Whether values are plain JSON strings, numbers or booleans.
  var isScalar: Bool {
    switch self {
    case .text, .integer, .number, .boolean, .enumeration, .time, .either: true
    case .anything, .named, .list, .map, .optional: false
    }
  }
}

/// A field of an object, or a parameter of an operation.
struct ClientField: Sendable {
  let name: String
  let type: ClientType
  let isRequired: Bool
  /// One sentence; empty when the description has none.
  let summary: String
}

/// A named schema: an object, or a type alias if it has no fields.
struct ClientSchema: Sendable {
  let name: String
  let fields: [ClientField]
  let alias: ClientType?
}

/// A parser of OpenAPI schemas. A nested object is named after its parent and its field.
struct SchemaReader {
  private(set) var schemas: [ClientSchema] = []

  /// Parses a named schema.
  mutating func read(_ schema: JSONValue, named name: String) {
    guard schema["properties"] != nil else {
      let alias = type(of: schema, named: name)
      schemas.append(ClientSchema(name: name, fields: [], alias: alias))
      return
    }
    let fields = fields(of: schema, named: name)
    schemas.append(ClientSchema(name: name, fields: fields, alias: nil))
  }

  private mutating func fields(of schema: JSONValue, named name: String) -> [ClientField] {
    let required = schema["required"]?.array?.compactMap(\.string) ?? []
    return (schema["properties"]?.object ?? []).map { field in
      ClientField(
        name: field.key,
        type: type(of: field.value, named: name + field.key.capitalizedFirst),
        isRequired: required.contains(field.key),
        summary: field.value["description"]?.string ?? "")
    }
  }

  /// Returns the type of a schema; an anonymous object is registered under `name`.
  mutating func type(of schema: JSONValue, named name: String) -> ClientType {
    let type = plainType(of: schema, named: name)
    if case .optional = type { return type }
    return schema["nullable"]?.bool == true && type != .anything ? .optional(type) : type
  }

  /// The union of an `anyOf` or `oneOf`; `nil` unless every alternative is a scalar or null.
  private static func union(of alternatives: [JSONValue]) -> ClientType? {
    // A scratch reader keeps objects among the alternatives from being registered as schemas.
    var reader = SchemaReader()
    var types: [ClientType] = []
    var isNullable = false
    for alternative in alternatives {
      let type = reader.plainType(of: alternative, named: "")
      let isNull = alternative["type"]?.string == "null" || type == .enumeration([])
      isNullable = isNullable || isNull || alternative["nullable"]?.bool == true
      if !isNull && !types.contains(type) { types.append(type) }
    }
    guard let first = types.first, types.allSatisfy(\.isScalar) else { return nil }
    let union = types.count == 1 ? first : .either(types)
    return isNullable ? .optional(union) : union
  }

  private mutating func plainType(of schema: JSONValue, named name: String) -> ClientType {
    if let reference = schema["$ref"]?.string {
      return .named(reference.split(separator: "/").last.map(String.init) ?? reference)
    }
    if let parts = schema["allOf"]?.array, parts.count == 1 {
      return type(of: parts[0], named: name)
    }
    if let cases = schema["enum"]?.array { return .enumeration(cases.compactMap(\.string)) }
    let alternatives = (schema["anyOf"] ?? schema["oneOf"])?.array
    if let union = alternatives.flatMap(SchemaReader.union) { return union }
    switch schema["type"]?.string {
    case "string": return schema["format"]?.string == "date-time" ? .time : .text
    case "integer": return .integer
    case "number": return .number
    case "boolean": return .boolean
    case "array": return .list(schema["items"].map { type(of: $0, named: name) } ?? .anything)
    case "object" where schema["properties"] != nil:
      read(schema, named: name)
      return .named(name)
    case "object":
      let values = schema["additionalProperties"].flatMap { $0.object == nil ? nil : $0 }
      return .map(values.map { type(of: $0, named: name) } ?? .anything)
    default: return .anything
    }
  }
}

extension String {
  /// The string with its first letter uppercased.
  var capitalizedFirst: String { prefix(1).uppercased() + dropFirst() }

  /// The name in snake case (`api_key`), with a trailing underscore for Python keywords.
  var inSnakeCase: String {
    let text = reduce(into: "") { text, letter in
      text += letter.isUppercase ? "_" + letter.lowercased() : String(letter)
    }
    return String.reservedInPython.contains(text) ? text + "_" : text
  }

  private static let reservedInPython: Set<String> = [
    "and", "as", "assert", "async", "await", "break", "class", "continue", "def", "del", "elif",
    "else", "except", "finally", "for", "from", "global", "if", "import", "in", "is", "lambda",
    "nonlocal", "not", "or", "pass", "raise", "return", "try", "while", "with", "yield",
  ]
}
