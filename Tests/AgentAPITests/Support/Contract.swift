import HTTPServer
import JSONText
import Testing

/// A validator of responses against the OpenAPI document that the API serves. It implements only
/// the subset of JSON Schema that the document uses, and rejects unknown types and formats.
struct Contract {
  let document: JSONValue

  /// Every path template with its methods.
  var operations: [(template: String, method: String, value: JSONValue)] {
    (document["paths"]?.object ?? []).flatMap { path in
      (path.value.object ?? []).map { (path.key, $0.key, $0.value) }
    }
  }

  /// Returns the operation that matches a request, or `nil` if the document has none.
  func operation(_ method: HTTPMethod, _ target: String) -> JSONValue? {
    let path = target.prefix { $0 != "?" }.replacing("/v1/swarms/main/", with: "/v1/")
    let parts = path.split(separator: "/", omittingEmptySubsequences: false)
    // Concrete paths match before templated ones (OpenAPI 3.0.3, "Paths Object").
    if let literal = document["paths"]?[String(path)] {
      return literal[method.rawValue.lowercased()]
    }
    for entry in operations where entry.method == method.rawValue.lowercased() {
      let template = entry.template.split(separator: "/", omittingEmptySubsequences: false)
      // The last parameter of these templates matches the rest of the path.
      let isCatchAll = [
        "/v1/kv/{key}", "/v1/locks/{name}", "/v1/proofs/row/{table}/{key}",
      ].contains(entry.template)
      guard isCatchAll ? template.count <= parts.count : template.count == parts.count else {
        continue
      }
      if zip(template, parts).allSatisfy({ $0 == $1 || $0.hasPrefix("{") }) { return entry.value }
    }
    return nil
  }

  /// Describes how a response violates the document; `nil` if it conforms.
  func violation(_ method: HTTPMethod, _ target: String, _ response: HTTPResponse) -> String? {
    guard let operation = operation(method, target) else {
      // The document does not describe other protocols or the web UI.
      if ["/mcp", "/v1/chat/", "/v1/responses", "/v1/models"].contains(where: target.hasPrefix) {
        return nil
      }
      let isPage = response.contentType?.hasPrefix("text/html") == true
      let isExpected = response.status == 404 || response.status == 405 || isPage
      return isExpected ? nil : "status \(response.status) of an undescribed path"
    }
    guard let reply = operation["responses"]?["\(response.status)"] else {
      return "undescribed status \(response.status)"
    }
    guard let content = reply["content"]?[response.contentType ?? "none"] else {
      return "undescribed media type \(response.contentType ?? "none")"
    }
    guard let schema = content["schema"] else { return "no schema" }
    guard response.contentType?.contains("json") == true else { return nil }
    guard let value = try? JSONValue.parse(response.body, limits: .page) else {
      return "the body is no JSON"
    }
    return violation(value, schema, at: "body")
  }

  private func violation(_ value: JSONValue, _ schema: JSONValue, at path: String) -> String? {
    if let reference = schema["$ref"]?.string {
      guard let name = reference.split(separator: "/").last,
        let target = document["components"]?["schemas"]?[String(name)]
      else { return "\(path): dangling \(reference)" }
      return violation(value, target, at: path)
    }
    if value.isNull {
      return schema["nullable"]?.bool == true ? nil : "\(path): null"
    }
    if let any = schema["anyOf"]?.array {
      let violations = any.compactMap { violation(value, $0, at: path) }
      return violations.count < any.count ? nil : violations.first
    }
    if let all = schema["allOf"]?.array {
      for part in all {
        if let violation = violation(value, part, at: path) { return violation }
      }
      return nil
    }
    if let allowed = schema["enum"]?.array, !allowed.contains(value) {
      return "\(path): not in enum"
    }
    switch schema["type"]?.string {
    case "object": return objectViolation(value, schema, at: path)
    case "array":
      guard let elements = value.array, let items = schema["items"] else {
        return "\(path): no array"
      }
      for (index, element) in elements.enumerated() {
        if let violation = violation(element, items, at: "\(path)[\(index)]") { return violation }
      }
      return nil
    case "string": return stringViolation(value, schema, at: path)
    case "integer":
      guard let number = value.integer else { return "\(path): no integer" }
      if let minimum = schema["minimum"]?.integer, number < minimum { return "\(path): \(number)" }
      return nil
    case "number":
      return value.integer != nil || value.fixedPoint(scale: 6) != nil ? nil : "\(path): no number"
    case "boolean": return value.bool == nil ? "\(path): no boolean" : nil
    // Any JSON value.
    case nil where schema["nullable"]?.bool == true: return nil
    case let other: return "\(path): unknown type \(other ?? "none")"
    }
  }

  private func objectViolation(
    _ value: JSONValue, _ schema: JSONValue, at path: String
  ) -> String? {
    guard let fields = value.object else { return "\(path): no object" }
    guard let properties = schema["properties"] else {
      // A free-form object or a map.
      guard let values = schema["additionalProperties"] else { return nil }
      for field in fields {
        if let violation = violation(field.value, values, at: "\(path).\(field.key)") {
          return violation
        }
      }
      return nil
    }
    for name in schema["required"]?.array ?? [] where value[name.string ?? ""] == nil {
      return "\(path): lacks \(name.string ?? "")"
    }
    for field in fields {
      guard let property = properties[field.key] else {
        return "\(path): undescribed \(field.key)"
      }
      if let violation = violation(field.value, property, at: "\(path).\(field.key)") {
        return violation
      }
    }
    return nil
  }

  private func stringViolation(
    _ value: JSONValue, _ schema: JSONValue, at path: String
  ) -> String? {
    guard let text = value.string else { return "\(path): no string" }
    if let pattern = schema["pattern"]?.string {
      guard let regex = try? Regex(pattern) else { return "\(path): bad pattern \(pattern)" }
      if text.wholeMatch(of: regex) == nil { return "\(path): \(text) is not \(pattern)" }
    }
    switch schema["format"]?.string {
    case "uuid": return text.utf8.count == 36 ? nil : "\(path): \(text) is no UUID"
    case "byte": return text.utf8.count % 4 == 0 ? nil : "\(path): \(text) is no base 64"
    case "date-time":
      return text.utf8.count == 24 && text.hasSuffix("Z") ? nil : "\(path): \(text) is no time"
    case nil: return nil
    case let other?: return "\(path): unknown format \(other)"
    }
  }
}
