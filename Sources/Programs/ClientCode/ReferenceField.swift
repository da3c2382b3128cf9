internal import JSONText

/// A parameter or a field of an object, as the reference shows it.
struct ReferenceField: Equatable {
  let name: String
  let isRequired: Bool
  /// The type with its limits, after the location of a parameter.
  let type: String
  /// The description, with the default.
  let note: String
  /// The fields of an object that has no name of its own.
  let fields: [ReferenceField]

  private static let anyValue = "JSON"

  /// The parameters of an operation, except UUIDs in the path, which speak for themselves.
  static func parameters(of operation: JSONValue) -> [ReferenceField] {
    (operation["parameters"]?.array ?? []).compactMap { parameter in
      let schema = parameter["schema"] ?? .null
      let location = parameter["in"]?.string ?? ""
      if location == "path", schema["format"]?.string == "uuid" { return nil }
      let notes = [parameter, schema].compactMap { $0["description"]?.string }
      return ReferenceField(
        name: parameter["name"]?.string ?? "", isRequired: parameter["required"]?.bool == true,
        type: "\(location), \(type(of: schema))", note: notes.joined(separator: " "), fields: [])
    }
  }

  /// The fields of an object, or of the objects in an array or map.
  static func properties(of schema: JSONValue) -> [ReferenceField] {
    guard let properties = schema["properties"]?.object else {
      return (schema["items"] ?? schema["additionalProperties"]).map(properties(of:)) ?? []
    }
    let required = schema["required"]?.array?.compactMap(\.string) ?? []
    // Only requests reject unknown fields, and in them null is the same as an absent field.
    let isRequest = schema["additionalProperties"]?.bool == false
    return properties.map { property in
      let type = type(of: property.value)
      let isNullable = property.value["nullable"]?.bool == true && !isRequest && type != anyValue
      return ReferenceField(
        name: property.key, isRequired: required.contains(property.key),
        type: type + (isNullable ? " or null" : ""),
        note: property.value["description"]?.string ?? "",
        fields: ReferenceField.properties(of: property.value))
    }
  }

  /// One list item per field; consecutive fields that have only a type share one.
  static func items(_ fields: [ReferenceField]) -> [MarkdownPage.Item] {
    var result: [MarkdownPage.Item] = []
    var wasBare = false
    for field in fields {
      let head = "`\(field.name)\(field.isRequired ? "" : "?")` (\(field.type))"
      let isBare = field.note.isEmpty && field.fields.isEmpty
      if isBare && wasBare {
        result[result.count - 1].text += ", " + head
      } else {
        let note = field.note.isEmpty ? "" : ": " + MarkdownPage.escaped(field.note)
        result.append(MarkdownPage.Item(text: head + note, children: items(field.fields)))
      }
      wasBare = isBare
    }
    return result
  }

  /// The name of the schema that a `$ref` points to.
  static func schemaName(_ schema: JSONValue) -> String? {
    schema["$ref"]?.string?.split(separator: "/").last.map(String.init)
  }

  /// The schemas of a union, or else the schema itself.
  static func alternatives(_ schema: JSONValue) -> [JSONValue] {
    (schema["anyOf"] ?? schema["oneOf"] ?? schema["allOf"])?.array ?? [schema]
  }

  /// A type in words, with its limits.
  static func type(of schema: JSONValue) -> String {
    if let name = schemaName(schema) { return MarkdownPage.link("`\(name)`") }
    let union = alternatives(schema)
    // If the schema has a `type`, its alternatives only add constraints.
    if union != [schema], schema["type"] == nil {
      return union.map(type(of:)).joined(separator: " or ")
    }
    if let values = schema["enum"]?.array {
      let words = values.compactMap(\.string).map { "`\($0)`" }
      // A long list needs spaces at which lines can break.
      return words.joined(separator: words.joined().count > 72 ? ", " : "/")
    }
    switch schema["type"]?.string {
    case "string":
      let formats = ["uuid": "UUID", "date-time": "timestamp", "byte": "base64"]
      let format = schema["format"]?.string.flatMap { formats[$0] }
      return (format ?? "string") + range(schema["minLength"], schema["maxLength"])
    case "array":
      let count = range(schema["minItems"], schema["maxItems"])
      return "array\(count) of \(type(of: schema["items"] ?? .null))"
    case "object" where schema["additionalProperties"]?.object?.isEmpty == false:
      return "map of \(type(of: schema["additionalProperties"] ?? .null))"
    case let name?: return name + range(schema["minimum"], schema["maximum"])
    case nil: return anyValue
    }
  }

  /// A range after a space; empty if it only rules out negative numbers.
  private static func range(_ minimum: JSONValue?, _ maximum: JSONValue?) -> String {
    let low = minimum.map(number) ?? "0"
    guard let high = maximum.map(number), maximum?.integer != .max else {
      return low == "0" ? "" : " ≥\(low)"
    }
    return low == high ? " \(low)" : " \(low)..\(high)"
  }

  private static func number(_ value: JSONValue) -> String {
    var writer = JSONWriter()
    writer.value(value)
    return String(decoding: writer.bytes, as: UTF8.self)
  }
}
