import Foundation
import HTTPServer
import JSONText
import Testing

/// The OpenAPI document and its checked-in copy.
struct OpenAPITests {
  private static let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .appending(path: "../../docs/reference/openapi.json").standardizedFileURL

  @Test func `the checked-in copy matches the served document`() throws {
    let text = OpenAPITests.indented(TestClient.contract.document)
    if ProcessInfo.processInfo.environment["UPDATE_GOLDEN"] == "1" {
      try Data(text.utf8).write(to: OpenAPITests.file)
    }
    let stored = try String(contentsOf: OpenAPITests.file, encoding: .utf8)
    #expect(stored == text, "run the tests with UPDATE_GOLDEN=1 to write it anew")
  }

  @Test func `every operation has a unique id and documents its errors`() {
    let names = TestClient.contract.operations.compactMap { $0.value["operationId"]?.string }
    #expect(names.count == TestClient.contract.operations.count)
    #expect(Set(names).count == names.count)
    for operation in TestClient.contract.operations {
      for status in ["400", "414", "422", "431", "503"] {
        #expect(operation.value["responses"]?[status] != nil, "\(operation.template) \(status)")
      }
      #expect(operation.value["summary"]?.string?.isEmpty == false)
    }
  }

  @Test func `every reference resolves`() {
    let text = String(decoding: TestClient().get("/openapi.json").response.body, as: UTF8.self)
    for part in text.components(separatedBy: "\"#/components/").dropFirst() {
      let names = part.prefix { $0 != "\"" }.split(separator: "/").map(String.init)
      #expect(TestClient.contract.document["components"]?[names[0]]?[names[1]] != nil, "\(names)")
    }
  }

  @Test func `the OpenAPI 3.1 document has the same content in 3.1 syntax`() throws {
    let reply = TestClient().get("/openapi-3.1.json")
    #expect(reply.json["openapi"]?.string == "3.1.0")
    for part in ["paths", "components"] {
      let names = reply.json[part]?.object?.map(\.key)
      #expect(names == TestClient.contract.document[part]?.object?.map(\.key))
    }
    let schemas = reply.json["components"]?["schemas"]
    let names = schemas?.object?.map(\.key)
    #expect(names == TestClient.contract.document["components"]?["schemas"]?.object?.map(\.key))
    for keyword in ["nullable", "allOf"] { #expect(!reply.text.contains("\"\(keyword)\"")) }
    #expect(!reply.text.contains(#""format":"byte""#))
    let leader = schemas?["Control"]?["properties"]?["leader"]?["anyOf"]?.array
    #expect(leader?.compactMap { $0["type"]?.string } == ["string", "null"])
    let value = schemas?["KeyEntry"]?["properties"]?["valueBase64"]
    #expect(value?["contentEncoding"]?.string == "base64")
  }

  /// `HTTPReferenceTests` checks the endpoints in http.md, which is generated from the copy.
  @Test func `every problem type is explained in the guide`() throws {
    let page = OpenAPITests.file.deletingLastPathComponent().appending(path: "api.md")
    let text = try String(contentsOf: page, encoding: .utf8)
    let document = String(decoding: TestClient().get("/openapi.json").response.body, as: UTF8.self)
    let kinds = Set(
      document.components(separatedBy: "(/problems/").dropFirst()
        .map { String($0.prefix { $0 != ")" }) })
    #expect(kinds.count > 10)
    for kind in kinds { #expect(text.contains("| `/problems/\(kind)` |"), "\(kind)") }
  }

  /// Pretty-prints JSON with two-space indentation and one field or element per line.
  private static func indented(_ value: JSONValue) -> String {
    var text = ""
    write(value, indent: "", to: &text)
    return text + "\n"
  }

  private static func write(_ value: JSONValue, indent: String, to text: inout String) {
    let inner = indent + "  "
    switch value {
    case .object(let fields) where !fields.isEmpty:
      text += "{\n"
      for (index, field) in fields.enumerated() {
        text += inner + compact(.string(field.key)) + ": "
        write(field.value, indent: inner, to: &text)
        text += index + 1 < fields.count ? ",\n" : "\n"
      }
      text += indent + "}"
    case .array(let elements) where !elements.isEmpty:
      text += "[\n"
      for (index, element) in elements.enumerated() {
        text += inner
        write(element, indent: inner, to: &text)
        text += index + 1 < elements.count ? ",\n" : "\n"
      }
      text += indent + "]"
    case .object, .array, .null, .bool, .integer, .decimal, .string: text += compact(value)
    }
  }

  private static func compact(_ value: JSONValue) -> String {
    var writer = JSONWriter()
    writer.value(value)
    return String(decoding: writer.bytes, as: UTF8.self)
  }
}
