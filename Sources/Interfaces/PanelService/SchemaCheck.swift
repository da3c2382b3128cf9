internal import JSONText

/// A check of structured output against the common keywords of JSON Schema, for model servers that
/// ignore the schema. It ignores unknown keywords, and accepts the value once its work budget is
/// spent.
struct SchemaCheck {
  private let root: JSONValue
  private var workBudget = 20_000

  /// Returns the first violation of `type`, `enum`, `required` or `additionalProperties: false`.
  static func violation(by value: JSONValue, of schema: JSONValue?) -> String? {
    var check = SchemaCheck(root: schema ?? .null)
    return check.visit(value, check.root, path: "$", depth: 0)
  }

  private mutating func visit(
    _ value: JSONValue, _ schema: JSONValue?, path: String, depth: Int
  ) -> String? {
    guard let schema else { return nil }
    let (fields, required) = (value.object ?? [], schema["required"]?.array ?? [])
    let width = [schema, schema["properties"], schema["enum"], schema["required"], schema["type"]]
      .reduce(0) { $0 + ($1?.object?.count ?? $1?.array?.count ?? 0) }
    workBudget -= 1 + width * (1 + fields.count) / 32
    guard workBudget > 0, depth < JSONLimits.schemaDepth else { return nil }
    if let reference = schema["$ref"]?.string, reference.first == "#" {
      return visit(value, resolve(reference), path: path, depth: depth + 1)
    }
    if let options = (schema["anyOf"] ?? schema["oneOf"])?.array,
      !options.contains(where: { visit(value, $0, path: path, depth: depth + 1) == nil })
    {
      return "\(path) matches none of its alternatives"
    }
    if let fault = Self.scalarFault(value, schema) { return "\(path) \(fault)" }
    for case .string(let key) in required where value.object != nil && value[key] == nil {
      return "\(path) lacks \(key.prefix(80))"
    }
    let isClosed =
      schema["additionalProperties"]?.bool == false && schema["patternProperties"] == nil
    for field in fields {
      let (rule, fieldPath) = (schema["properties"]?[field.key], "\(path).\(field.key.prefix(80))")
      if rule == nil, isClosed { return "\(fieldPath) is not allowed" }
      if let fault = visit(field.value, rule, path: fieldPath, depth: depth + 1) { return fault }
    }
    guard schema["prefixItems"] == nil, let rule = schema["items"] else { return nil }
    for item in value.array ?? [] where workBudget > 0 {
      if let fault = visit(item, rule, path: path + "[]", depth: depth + 1) { return fault }
    }
    return nil
  }

  private mutating func resolve(_ reference: String) -> JSONValue? {
    workBudget -= reference.utf8.count / 32
    return reference.split(separator: "/").dropFirst().reduce(root) { (schema: JSONValue?, key) in
      workBudget -= (schema?.object?.count ?? 0) / 32
      return schema?[String(key)]
    }
  }

  private static func scalarFault(_ value: JSONValue, _ schema: JSONValue) -> String? {
    if value.isNull, schema["nullable"]?.bool == true { return nil }
    if value.string != nil, schema["enum"]?.array?.contains(value) == false {
      return "is not one of the allowed values"
    }
    let names: [JSONValue] =
      switch value {
      case .null: ["null"]
      case .bool: ["boolean"]
      case .integer: ["integer", "number"]
      case .decimal(let number):
        number.text.contains(UInt8(ascii: ".")) && value.fixedPoint(scale: 0) == nil
          ? ["number"] : ["integer", "number"]
      case .string: ["string"]
      case .array: ["array"]
      case .object: ["object"]
      }
    guard let type = schema["type"], !(type.array ?? [type]).contains(where: names.contains) else {
      return nil
    }
    return "must be of type \(type.compactText.prefix(80))"
  }
}
