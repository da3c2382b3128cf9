import HTTPServer
import JSONText
import Testing

/// Requests derived from the OpenAPI document, so that a new route is tested without a new row.
extension MemoryFixture {
  /// Returns the smallest request that an operation's schema allows.
  func sampleWrite(_ name: String) throws -> KeyedWrite {
    let route = try #require(
      TestClient.contract.operations.first { $0.value["operationId"]?.string == name })
    let path = route.template.split(separator: "/").map { "/" + sample(segment: $0) }.joined()
    let schema = route.value["requestBody"]?["content"]?["application/json"]?["schema"]
    let isForAgents = route.value["security"]?.array?.contains { $0["AgentAuth"] != nil } == true
    return KeyedWrite(
      try #require(HTTPMethod(rawValue: route.method.uppercased())), path,
      schema.map { String(decoding: sample($0).compact, as: UTF8.self) },
      token: isForAgents && !name.hasSuffix("Exporter") ? nil : TestNode.operatorToken)
  }

  private func sample(segment: Substring) -> String {
    switch segment {
    case "{agentId}": bob.id
    case "{questionId}": http.ask(ada)
    case "{memoryId}": remember("Tea")
    default: segment.hasPrefix("{") ? "sample" : String(segment)
    }
  }

  private func sample(_ schema: JSONValue) -> JSONValue {
    if let name = schema["$ref"]?.string?.split(separator: "/").last {
      return sample(TestClient.contract.document["components"]?["schemas"]?[String(name)] ?? .null)
    }
    if let first = schema["anyOf"]?.array?.first { return sample(first) }
    if let first = schema["enum"]?.array?.first { return first }
    switch schema["type"]?.string {
    case "object":
      let names = schema["required"]?.array?.compactMap(\.string) ?? []
      return .object(
        names.map { JSONMember(key: $0, value: sample(schema["properties"]?[$0] ?? .null)) })
    case "array": return [sample(schema["items"] ?? .null)]
    case "integer", "number": return schema["minimum"] ?? .number(1)
    case "boolean": return .bool(true)
    default:
      return .string(String(repeating: "a", count: max(1, Int(schema["minLength"]?.integer ?? 1))))
    }
  }
}
