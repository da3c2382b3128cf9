package import JSONText

/// Values derived with the help of a schema.
extension SchemaCheck {
  /// The condition under which a decision leaves out the explanations of an object. If there is
  /// nothing else, they are what was asked for.
  enum ReasonOmission: CaseIterable {
    case unlessAlone, unlessOthersAreEmpty, always
  }

  /// The last words of the names of fields that explain a decision.
  private static let explanatoryWords: Set<String> = [
    "reason", "reasons", "reasoning", "explanation", "explanations", "rationale", "justification",
    "thought", "thoughts", "thinking", "scratchpad",
  ]

  /// The words before `steps` in the names of lists that lead to an answer, unlike `next_steps`.
  private static let workingWords: Set<String> = [
    "reasoning", "thinking", "thought", "work", "working", "solution", "calculation",
    "intermediate",
  ]

  /// Repairs what small models get wrong in tool arguments, where that loses nothing: quoted
  /// numbers and lists, unquoted strings, and `null` for an omitted argument.
  package mutating func coerced(_ value: JSONValue, _ schema: JSONValue?, depth: Int = 0)
    -> JSONValue
  {
    guard let schema, !accepts(value, schema, depth: depth) else { return value }
    for branch in branches(of: schema) {
      let result = coerced(value, branch, depth: depth + 1)
      if accepts(result, schema, depth: depth) { return result }
    }
    let types = schema["type"]?.array ?? []
    let allowsString = schema["type"] == "string" || types.contains("string")
    switch value {
    case .null: return value
    case .bool, .integer, .decimal: return allowsString ? .string(value.compactText) : value
    case .string(let text):
      budget -= text.utf8.count / 16
      guard !allowsString, let parsed = JSONValue(parsing: text), parsed.string == nil
      else { return value }
      return coerced(parsed, schema, depth: depth + 1)
    case .array(let items):
      return .array(items.map { [rule = schema["items"]] in coerced($0, rule, depth: depth + 1) })
    case .object(let fields):
      return .object(
        fields.compactMap { [properties = schema["properties"]] member in
          let rule = field(member.key, of: properties)
          if member.value.isNull, !accepts(.null, rule, depth: depth + 1) { return nil }
          return JSONMember(key: member.key, value: coerced(member.value, rule, depth: depth + 1))
        })
    }
  }

  /// Fills in defaults and, if asked, leaves out free text that only explains the other fields.
  /// Fields are in the schema's order, and then by name.
  mutating func decision(
    in value: JSONValue, _ schema: JSONValue?, omitsReasons: Bool, depth: Int = 0
  ) -> JSONValue {
    guard value.object != nil || value.array != nil else { return value }
    let schemas = applicable(schema, to: value, depth: depth)
    guard var fields = value.object else {
      let rule = schemas.compactMap { $0["items"] }.first
      return .array(
        (value.array ?? []).map {
          decision(in: $0, rule, omitsReasons: omitsReasons, depth: depth + 1)
        })
    }
    let properties = schemas.flatMap { $0["properties"]?.object ?? [] }
    budget -= properties.count
    for property in properties {
      guard let fallback = property.value["default"],
        field(property.key, of: .object(fields)) == nil, budget >= 0
      else { continue }
      budget -= fallback.compact.count
      fields.append(JSONMember(key: property.key, value: fallback))
    }
    if fillsNulls, budget >= 0 {
      var given = Set(fields.map(\.key))
      let omitted = properties.filter { given.insert($0.key).inserted }
      fields += omitted.map { JSONMember(key: $0.key, value: .null) }
    }
    let ranks = Dictionary(zip(properties.map(\.key), 0...), uniquingKeysWith: min)
    fields.sort {
      let (left, right) = (ranks[$0.key] ?? .max, ranks[$1.key] ?? .max)
      return left == right ? $0.key.precedesInBytes($1.key) : left < right
    }
    let hasAnswer = Self.hasAnswer(among: fields)
    let decisions = fields.compactMap { member -> JSONMember? in
      let rule = field(member.key, of: .object(properties))
      if omitsReasons, isReason(member, rule, besideAnswer: hasAnswer) { return nil }
      return JSONMember(
        key: member.key,
        value: decision(in: member.value, rule, omitsReasons: omitsReasons, depth: depth + 1))
    }
    let keepsReasons =
      switch reasonOmission {
      case .unlessAlone: decisions.isEmpty
      case .unlessOthersAreEmpty: decisions.allSatisfy(\.value.isEmptyField)
      case .always: false
      }
    return .object(keepsReasons ? fields : decisions)
  }

  /// Returns the enums and booleans of a value in their places; `nil` if it has none. A field for
  /// them that is omitted, `null` or empty is `[]`, since that too can be the majority's choice.
  mutating func closedPart(
    of value: JSONValue, _ schema: JSONValue?, omitsSteps: Bool, depth: Int = 0
  ) -> JSONValue? {
    let schemas = applicable(schema, to: value, depth: depth)
    switch value {
    case .bool: return value
    case .null: return nil
    case .string, .integer, .decimal:
      return schemas.contains { $0["enum"] != nil || $0["const"] != nil } ? value : nil
    case .array(let items):
      let prefix = schemas.compactMap { ($0["prefixItems"] ?? $0["items"])?.array }.first ?? []
      let rest = schemas.compactMap { $0["items"] }.first
      let parts = items.enumerated().map { index, item in
        closedPart(
          of: item, prefix.dropFirst(index).first ?? rest, omitsSteps: omitsSteps, depth: depth + 1)
      }
      // The other items keep their positions, to which a pointer may refer.
      return parts.allSatisfy { $0 == nil } ? nil : .array(parts.map { $0 ?? .null })
    case .object(let fields):
      let properties = JSONValue.object(schemas.flatMap { $0["properties"]?.object ?? [] })
      let rest = schemas.compactMap { $0["additionalProperties"] }.first
      let values = Dictionary(fields.map { ($0.key, $0.value) }) { first, _ in first }
      var seen: Set<String> = []
      let names = ((properties.object ?? []) + fields).map(\.key).filter {
        seen.insert($0).inserted
      }
      let hasAnswer = Self.hasAnswer(among: fields)
      let closed = names.compactMap { name -> JSONMember? in
        let rule = field(name, of: properties) ?? rest
        // `decision` fills in no defaults within dictionaries and tuples.
        let scalarDefault = rule?["default"].flatMap {
          $0.object == nil && $0.array == nil ? $0 : nil
        }
        let item = values[name] ?? scalarDefault ?? .null
        if omitsSteps, fields.count > 1, item.array != nil,
          isWorkedSteps(name, besideAnswer: hasAnswer)
        {
          return nil
        }
        if item.isEmptyField {
          return hasClosedPart(rule) ? JSONMember(key: name, value: []) : nil
        }
        let part = closedPart(of: item, rule, omitsSteps: omitsSteps, depth: depth + 1)
        return part.map { JSONMember(key: name, value: $0) }
      }
      return closed.isEmpty ? nil : .object(closed)
    }
  }

  /// Returns the names of the fields that the schema declares for an object.
  func declaredNames(for object: JSONValue) -> Set<String> {
    var check = self
    let schemas = check.applicable(root, to: object, depth: 0)
    return Set(schemas.flatMap { $0["properties"]?.object ?? [] }.map(\.key))
  }

  /// Whether one of the fields has a type that the schema of a model object does not allow.
  func rejectsType(of fields: [JSONMember], beside model: JSONValue) -> Bool {
    var check = self
    let schemas = check.applicable(root, to: model, depth: 0)
    // The cases of a union may give a field different types.
    guard schemas.allSatisfy({ $0["anyOf"] == nil && $0["oneOf"] == nil }) else { return false }
    let properties = JSONValue.object(schemas.flatMap { $0["properties"]?.object ?? [] })
    return fields.contains { member in
      guard !member.value.isEmptyField else { return false }
      return !check.allowsType(of: member.value, check.field(member.key, of: properties))
    }
  }

  /// Whether a field is named like one that explains a decision.
  static func isExplanatory(_ name: String) -> Bool {
    let words = words(of: name)
    return explanatoryWords.contains(words.last ?? "") || words == ["thought", "process"]
  }

  private static func hasAnswer(among fields: [JSONMember]) -> Bool {
    fields.contains { words(of: $0.key).last == "answer" }
  }

  /// Whether a list is named like the steps that lead to an answer.
  private func isWorkedSteps(_ name: String, besideAnswer: Bool) -> Bool {
    let words = Self.words(of: name)
    guard words.last == "steps", besideAnswer || words.first == "reasoning" else { return false }
    return omitsAnySteps || words.count == 1 || Self.workingWords.contains(words[0])
  }

  private mutating func isReason(_ member: JSONMember, _ rule: JSONValue?, besideAnswer: Bool)
    -> Bool
  {
    let words = Self.words(of: member.key)
    if isWorkedSteps(member.key, besideAnswer: besideAnswer) {
      return member.value.array != nil
    }
    guard Self.isExplanatory(member.key),
      member.value.isNull || (member.value.array ?? [member.value]).allSatisfy({ $0.string != nil })
    else { return false }
    // `return_reason: "damaged"` is a label.
    if words.count > 1, words.last == "reason", let text = member.value.string,
      text.split(separator: " ", maxSplits: 2).count < 3
    {
      return false
    }
    return !isEnumerated(rule, depth: 0)
  }

  /// Checks only the keyword `type`. What cannot be checked is allowed.
  private mutating func allowsType(of value: JSONValue, _ schema: JSONValue?, depth: Int = 0)
    -> Bool
  {
    guard let schema, depth < 8 else { return true }
    if let type = schema["type"] { return accepts(value, ["type": type], depth: 0) }
    let branches = branches(of: schema)
    return branches.isEmpty || branches.contains { allowsType(of: value, $0, depth: depth + 1) }
  }

  /// Whether a schema allows an enum or a boolean anywhere.
  private mutating func hasClosedPart(_ rule: JSONValue?) -> Bool {
    var pending = [rule].compactMap(\.self)
    var references: Set<String> = []
    while budget >= 0, let schema = pending.popLast() {
      let isBoolean = (schema["type"]?.array ?? [schema["type"] ?? .null]).contains("boolean")
      if isBoolean || schema["enum"] != nil || schema["const"] != nil { return true }
      if let reference = schema["$ref"]?.string, !references.insert(reference).inserted { continue }
      let properties = (schema["properties"]?.object ?? []).map(\.value)
      pending += branches(of: schema) + properties + [schema["items"]].compactMap(\.self)
    }
    return false
  }

  private mutating func isEnumerated(_ schema: JSONValue?, depth: Int) -> Bool {
    guard let schema, depth < 8 else { return false }
    return ["enum", "const", "pattern"].contains { schema[$0] != nil }
      || (branches(of: schema) + [schema["items"]]).contains { isEnumerated($0, depth: depth + 1) }
  }

  /// Returns a schema, and those of its branches that the value satisfies.
  private mutating func applicable(_ schema: JSONValue?, to value: JSONValue, depth: Int)
    -> [JSONValue]
  {
    guard let schema, budget >= 0 else { return [] }
    return [schema]
      + branches(of: schema).flatMap {
        accepts(value, $0, depth: depth + 1) ? applicable($0, to: value, depth: depth + 1) : []
      }
  }

  private mutating func branches(of schema: JSONValue) -> [JSONValue] {
    guard budget >= 0 else { return [] }
    let branches =
      [resolve(schema["$ref"])].compactMap(\.self)
      + ["allOf", "anyOf", "oneOf"].flatMap { schema[$0]?.array ?? [] }
    budget -= 1 + branches.count
    return branches
  }

  /// Splits a name in snake, kebab or camel case.
  private static func words(of name: String) -> [String] {
    var spaced = ""
    for character in name.suffix(64) {
      if character.isUppercase, let previous = spaced.last, previous.isLowercase { spaced += " " }
      spaced.append(character)
    }
    return spaced.split { !$0.isLetter }.map { $0.lowercased() }
  }
}
