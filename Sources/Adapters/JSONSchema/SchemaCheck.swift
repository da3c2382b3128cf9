package import JSONText

/// A check of structured output against a JSON Schema (draft 2020-12), for model servers that
/// ignore the schema. What it cannot check within its budget fails a strict schema, and passes
/// any other.
package struct SchemaCheck {
  private static let unsupportedKeywords = [
    "unevaluatedProperties", "unevaluatedItems", "$dynamicRef",
  ]

  private static let types: [JSONValue] = [
    "null", "boolean", "integer", "number", "string", "array", "object",
  ]

  package let root: JSONValue
  let isStrict: Bool
  /// The remaining work, in units of roughly one visited value.
  package var budget = 500_000
  /// Whether any list of steps beside an answer counts as its explanation, as it does for
  /// consultations that do not vote on closed fields.
  package var omitsAnySteps = false
  /// Whether a time may lack its offset, as Pydantic writes a naive `datetime`.
  package var acceptsLocalTimes = false
  /// Whether an object with `properties` has no others, unless `additionalProperties` allows them.
  package var closesObjects = false
  /// Whether a decision has `null` for each omitted field that has no default.
  var fillsNulls = false
  var reasonOmission = ReasonOmission.unlessAlone
  private var patterns: [String: SchemaPattern?] = [:]
  /// The reason why the result is unreliable.
  private(set) var obstacle: String?

  /// Without a schema, any object passes.
  package init(_ schema: JSONValue?, isStrict: Bool = false) {
    root = schema ?? ["type": "object"]
    self.isStrict = isStrict
  }

  /// Returns the first violation.
  package consuming func violation(by value: JSONValue) -> String? {
    let fault = visit(value, root, depth: 0).map { "$" + $0 }
    guard isStrict, let obstacle = budget < 0 ? "it is too complex" : obstacle else { return fault }
    return "the strict schema cannot be checked: \(obstacle)"
  }

  /// Returns why a strict schema cannot be checked, whatever the value.
  package consuming func unsupportedPart() -> String? {
    if isStrict { survey(root) }
    return obstacle
  }

  private mutating func survey(_ schema: JSONValue) {
    for item in schema.array ?? [] { survey(item) }
    for keyword in schema.object ?? [] where budget >= 0 {
      switch keyword.key {
      case "const", "enum", "default", "examples": break
      case "$ref": _ = resolve(keyword.value)
      case "pattern": _ = matches("", keyword.value.string ?? "")
      case "properties", "patternProperties", "$defs", "definitions":
        for entry in keyword.value.object ?? [] { survey(entry.value) }
      case let key where Self.unsupportedKeywords.contains(key): obstacle = "it uses \(key)"
      default: survey(keyword.value)
      }
    }
  }

  /// Returns the path below the value, followed by the fault.
  mutating func visit(_ value: JSONValue, _ schema: JSONValue?, depth: Int) -> String? {
    guard let keywords = schema?.object, let schema else {
      return schema == .bool(false) ? " is not allowed" : nil
    }
    if value.isNull, schema["nullable"] == .bool(true) { return nil }
    budget -= 1 + keywords.count
    if depth > 2 * JSONLimits.schemaDepth { budget = -1 }
    guard budget >= 0 else { return nil }
    if let type = schema["type"], !allows(value, type) {
      return " must be of type \(type.compactText.prefix(80))"
    }
    for keyword in keywords where budget >= 0 {
      if Self.unsupportedKeywords.contains(keyword.key) { obstacle = "it uses \(keyword.key)" }
      if let fault = visitSubschemas(value, keyword, in: schema, depth: depth + 1) { return fault }
      if !satisfies(value, keyword, in: schema, depth: depth + 1), budget >= 0 {
        let rule = keyword.value.compactText
        budget -= rule.utf8.count / 16
        return " violates \(keyword.key) \(rule.prefix(120))"
      }
    }
    if let fields = value.object { return visitFields(fields, schema, depth: depth + 1) }
    let prefix = (schema["prefixItems"] ?? schema["items"])?.array ?? []
    for (index, item) in (value.array ?? []).enumerated() where budget >= 0 {
      budget -= 1 + keywords.count / 32
      if let fault = visit(
        item, index < prefix.count ? prefix[index] : schema["items"], depth: depth + 1)
      {
        return "[\(index)]" + fault
      }
    }
    return nil
  }

  mutating func accepts(_ value: JSONValue, _ schema: JSONValue?, depth: Int) -> Bool {
    budget -= 1
    return visit(value, schema, depth: depth) == nil
  }

  /// Returns the target of a `$ref`. Nothing is ever fetched.
  mutating func resolve(_ reference: JSONValue?) -> JSONValue? {
    guard let reference = reference?.string else { return nil }
    budget -=
      (reference.utf8.count + ((root["$defs"] ?? root["definitions"])?.object?.count ?? 0)) / 8
    let target = root[reference: reference]
    if target == nil { obstacle = "it lacks \(reference.prefix(80))" }
    return target
  }

  mutating func matches(_ text: String, _ source: String) -> Bool {
    budget -= 1 + (text.utf8.count + source.utf8.count) / 32
    if patterns[source] == nil {
      budget -= 50 * source.utf8.count
      guard budget >= 0 else { return true }
      patterns[source] = .some(SchemaPattern(source))
    }
    guard case let pattern?? = patterns[source] else {
      obstacle = "the pattern \(source.prefix(80)) is not supported"
      return true
    }
    return budget < 0 || pattern.isFound(in: text, budget: &budget)
  }

  private mutating func visitSubschemas(
    _ value: JSONValue, _ keyword: JSONMember, in schema: JSONValue, depth: Int
  ) -> String? {
    let subschemas: [JSONValue?] =
      switch keyword.key {
      case "$ref": [resolve(keyword.value)]
      case "allOf": keyword.value.array ?? []
      case "if": [schema[accepts(value, keyword.value, depth: depth) ? "then" : "else"]]
      case "dependentSchemas", "dependentRequired":
        (keyword.value.object ?? []).filter { field($0.key, of: value) != nil }.map {
          $0.value.array == nil ? $0.value : ["required": $0.value]
        }
      default: []
      }
    budget -= subschemas.count
    for subschema in subschemas {
      if let fault = visit(value, subschema, depth: depth) { return fault }
    }
    return nil
  }

  private mutating func visitFields(_ fields: [JSONMember], _ schema: JSONValue, depth: Int)
    -> String?
  {
    for key in schema["required"]?.array ?? []
    where field(key.string ?? "", of: .object(fields)) == nil {
      return budget < 0 ? nil : " lacks \(key.compactText.prefix(80))"
    }
    let properties = schema["properties"]
    let patterned = schema["patternProperties"]?.object ?? []
    let isClosed = closesObjects && properties != nil
    let others = schema["additionalProperties"] ?? .bool(!isClosed)
    let names = schema["propertyNames"]
    for member in fields where budget >= 0 {
      let rules =
        [field(member.key, of: properties)].compactMap(\.self)
        + patterned.filter { matches(member.key, $0.key) }.map(\.value)
      for rule in rules.isEmpty ? [others] : rules where budget >= 0 {
        guard
          let fault = visit(member.value, rule, depth: depth)
            ?? visit(.string(member.key), names, depth: depth)
        else { continue }
        return ".\(member.key.prefix(80))" + fault
      }
    }
    return nil
  }

  /// Looks up a field, which takes linear time.
  mutating func field(_ key: String, of object: JSONValue?) -> JSONValue? {
    budget -= 1 + (object?.object?.count ?? 0) / 64
    return budget < 0 ? nil : object?[key]
  }

  private mutating func allows(_ value: JSONValue, _ type: JSONValue) -> Bool {
    let names: [JSONValue] =
      switch value {
      case .null: ["null"]
      case .bool: ["boolean"]
      case .integer, .decimal:
        value.double == value.double?.rounded() ? ["integer", "number"] : ["number"]
      case .string: ["string"]
      case .array: ["array"]
      case .object: ["object"]
      }
    budget -= type.array?.count ?? 0
    return (type.array ?? [type]).contains {
      names.contains($0) || (!isStrict && !Self.types.contains($0))
    }
  }
}

extension JSONValue {
  var double: Double? {
    guard case .decimal(let number) = self else { return integer.map(Double.init) }
    return Double(String(decoding: number.text, as: UTF8.self))
  }
}
