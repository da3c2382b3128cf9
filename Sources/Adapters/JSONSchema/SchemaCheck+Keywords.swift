internal import JSONText

/// The keywords that a value either satisfies or violates as a whole.
extension SchemaCheck {
  /// The formats of OpenAI's strict mode, as patterns.
  private static let formats: [String: String] = {
    let leapYear = #"(\d\d(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00)"#
    let day = #"((0[1-9]|1[0-2])-(0[1-9]|1\d|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31)"#
    let date = #"(\d{4}-\#(day)|\#(leapYear)-02-29)"#
    let time = #"([01]\d|2[0-3]):[0-5]\d:([0-5]\d|60)(\.\d+)?([Zz]|[+-]\d\d:[0-5]\d)"#
    let label = "[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?"
    let hex = "[0-9A-Fa-f]"
    let octet = #"(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)"#
    let group = hex + "{1,4}"
    let ipv4 = #"(\#(octet)\.){3}\#(octet)"#
    return [
      "date": date, "time": time, "date-time": date + "[Tt]" + time, "ipv4": ipv4,
      "duration": #"P(?=.)(\d+Y)?(\d+M)?(\d+W)?(\d+D)?(T(?=.)(\d+H)?(\d+M)?(\d+(\.\d+)?S)?)?"#,
      "hostname": #"\#(label)(\.\#(label))*"#, "email": #"[^@\s]+@\#(label)(\.\#(label))*"#,
      "uuid": "\(hex){8}(-\(hex){4}){3}-\(hex){12}",
      "ipv6": "(\(group):){6}(\(group):\(group)|\(ipv4))|(?!(:*\(group)\\b){8})"
        + "(\(group)(:\(group))*)?::((\(group):)*(\(group)|\(ipv4)))?",
    ]
  }()

  mutating func satisfies(
    _ value: JSONValue, _ keyword: JSONMember, in schema: JSONValue, depth: Int
  ) -> Bool {
    let rule = keyword.value
    let options = keyword.value.array ?? []
    switch keyword.key {
    case "const": return normalized(value) == normalized(rule)
    case "enum":
      budget -= options.count / 32
      if value.string != nil { return options.contains(value) }
      guard let normalizedOptions = normalized(rule).array else { return true }
      return normalizedOptions.contains(normalized(value))
    case "oneOf" where isStrict: return options.count { accepts(value, $0, depth: depth) } == 1
    // Generators also write oneOf for alternatives that overlap.
    case "anyOf", "oneOf": return options.contains { accepts(value, $0, depth: depth) }
    case "not": return !accepts(value, rule, depth: depth) || obstacle != nil
    case "pattern": return value.string.map { matches($0, rule.string ?? "") } ?? true
    case "format":
      guard isStrict, let text = value.string, let pattern = Self.formats[rule.string ?? ""] else {
        return true
      }
      let whole = "^(\(pattern))$"
      let mayLackOffset = acceptsLocalTimes && (rule == "time" || rule == "date-time")
      return matches(text, whole) || mayLackOffset && matches(text + "Z", whole)
    case "uniqueItems":
      guard rule == .bool(true), let items = normalized(value).array else { return true }
      return Set(items.map(\.compact)).count == items.count
    case "contains":
      guard let count = value.array?.count(where: { accepts($0, rule, depth: depth) }) else {
        return true
      }
      let minimum = schema["minContains"]?.integer ?? 1
      let maximum = schema["maxContains"]?.integer ?? .max
      return minimum <= count && count <= maximum
    case "multipleOf":
      guard let number = value.double, let step = rule.double, step > 0 else { return true }
      if let number = value.fixedPoint(scale: 0), let step = rule.integer {
        return number % step == 0
      }
      return abs((number / step).rounded() - number / step) <= 4 * (number / step).ulp
    default: return isWithinBound(value, keyword)
    }
  }

  private mutating func isWithinBound(_ value: JSONValue, _ bound: JSONMember) -> Bool {
    let size: JSONValue
    switch bound.key {
    case "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum": size = value
    case "minItems", "maxItems": size = .number(value.array?.count)
    case "minProperties", "maxProperties": size = .number(value.object?.count)
    case "minLength", "maxLength":
      budget -= (value.string?.utf8.count ?? 0) / 64
      size = .number(value.string?.unicodeScalars.count)
    default: return true
    }
    let isLower = bound.key.hasPrefix("min") || bound.key == "exclusiveMinimum"
    let (low, high) = isLower ? (bound.value, size) : (size, bound.value)
    func holds<Number: Comparable>(_ low: Number?, _ high: Number?) -> Bool? {
      guard let low, let high else { return nil }
      return bound.key.hasPrefix("exclusive") ? low < high : low <= high
    }
    return holds(low.integer, high.integer) ?? holds(low.double, high.double) ?? true
  }

  private mutating func normalized(_ value: JSONValue) -> JSONValue {
    budget -= value.compact.count / 16
    return value.normalized
  }
}
