internal import JSONText

/// A type of the interface, as far as clients tell types apart.
indirect enum ClientType: Equatable, Sendable {
  case text, integer, number, flag, anything
  /// An RFC 3339 timestamp: a string in results, a string or a native date in arguments.
  case time
  /// A union of scalar types.
  case either([ClientType])
  /// One of some words.
  case words([String])
  /// A schema with a name.
  case named(String)
  case list(ClientType)
  /// Values by names that are not known beforehand.
  case map(ClientType)
  /// The type, or `null`.
  case optional(ClientType)

  /// The name of the schema that is in it, if there is one.
  var name: String? {
    switch self {
    case .named(let name): name
    case .list(let inner), .map(let inner), .optional(let inner): inner.name
    case .text, .integer, .number, .flag, .anything, .words, .time, .either: nil
    }
  }

  /// Whether values are plain JSON strings, numbers or booleans.
  var isScalar: Bool {
    switch self {
    case .text, .integer, .number, .flag, .words, .time, .either: true
    case .anything, .named, .list, .map, .optional: false
    }
  }
}

/// A member of an object, or a parameter of an operation.
struct ClientMember: Sendable {
  let name: String
  let type: ClientType
  let isRequired: Bool
  /// One sentence; empty when the description has none.
  let note: String
}

/// A schema with a name: an object, or another type when it has no members.
struct ClientSchema: Sendable {
  let name: String
  let members: [ClientMember]
  let alias: ClientType?
}

/// Reads the schemas of a description. Objects inside of others get names made of both.
struct SchemaReader {
  private(set) var schemas: [ClientSchema] = []

  /// Reads a schema that has a name.
  mutating func read(_ schema: JSONValue, named name: String) {
    guard schema["properties"] != nil else {
      let alias = type(of: schema, named: name)
      schemas.append(ClientSchema(name: name, members: [], alias: alias))
      return
    }
    let members = members(of: schema, named: name)
    schemas.append(ClientSchema(name: name, members: members, alias: nil))
  }

  private mutating func members(of schema: JSONValue, named name: String) -> [ClientMember] {
    let required = schema["required"]?.array?.compactMap(\.string) ?? []
    return (schema["properties"]?.object ?? []).map { member in
      ClientMember(
        name: member.key,
        type: type(of: member.value, named: name + member.key.capitalizedFirst),
        isRequired: required.contains(member.key),
        note: member.value["description"]?.string ?? "")
    }
  }

  /// The type that a schema stands for; an object that has no name yet gets this one.
  mutating func type(of schema: JSONValue, named name: String) -> ClientType {
    let type = plainType(of: schema, named: name)
    if case .optional = type { return type }
    return schema["nullable"]?.bool == true && type != .anything ? .optional(type) : type
  }

  /// The union of an `anyOf` or `oneOf`; `nil` unless every alternative is a scalar or null.
  private static func union(of alternatives: [JSONValue]) -> ClientType? {
    // Objects among the alternatives are not to become schemas of the interface.
    var reader = SchemaReader()
    var types: [ClientType] = []
    var isNullable = false
    for alternative in alternatives {
      let type = reader.plainType(of: alternative, named: "")
      let isNull = alternative["type"]?.string == "null" || type == .words([])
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
    if let words = schema["enum"]?.array { return .words(words.compactMap(\.string)) }
    let alternatives = (schema["anyOf"] ?? schema["oneOf"])?.array
    if let union = alternatives.flatMap(SchemaReader.union) { return union }
    switch schema["type"]?.string {
    case "string": return schema["format"]?.string == "date-time" ? .time : .text
    case "integer": return .integer
    case "number": return .number
    case "boolean": return .flag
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
  /// The text with its first letter in capitals.
  var capitalizedFirst: String { prefix(1).uppercased() + dropFirst() }

  /// `apiKey` as `api_key`, what Python reserves with a line behind it.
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
