import ClientCode
import Foundation
import JSONText
import Testing

/// The generated reference of the HTTP API.
struct HTTPReferenceTests {
  private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .appending(path: "../../docs/reference").standardizedFileURL

  private static func description() throws -> JSONValue {
    try JSONValue.parse(
      [UInt8](Data(contentsOf: folder.appending(path: "openapi.json"))), limits: .document)
  }

  @Test func `the page is generated from the description`() throws {
    let text = HTTPReference.text(for: try Self.description())
    let file = Self.folder.appending(path: "http.md")
    if ProcessInfo.processInfo.environment["UPDATE_GOLDEN"] == "1" {
      try text.write(to: file, atomically: true, encoding: .utf8)
    }
    let isCurrent = try String(contentsOf: file, encoding: .utf8) == text
    #expect(isCurrent, "run the tests with UPDATE_GOLDEN=1 to regenerate http.md")
  }

  @Test func `every endpoint and every object is listed once`() throws {
    let description = try Self.description()
    let lines = HTTPReference.text(for: description).split(separator: "\n")
    for path in try #require(description["paths"]?.object) {
      for operation in path.value.object ?? [] {
        let heading = "### `\(operation.key.uppercased()) \(path.key)`"
        #expect(lines.count { $0 == heading } == 1, "\(heading)")
      }
    }
    let definitions = lines.filter { $0.hasPrefix("### ") || $0.hasPrefix("Re") }
      .compactMap { $0.wholeMatch(of: /(?:###|Request,|Response [0-9 or]+,) `(\w+)`:?/)?.1 }
    let names = try #require(description["components"]?["schemas"]?.object).map(\.key)
    #expect(definitions.map(String.init).sorted() == names.sorted())
  }

  @Test func `every link within the page leads to one heading`() throws {
    let text = HTTPReference.text(for: try Self.description())
    let anchors = text.split(separator: "\n").filter { $0.hasPrefix("#") }.map { line in
      line.lowercased().replacing(/^#+ |[^a-z0-9 _-]/, with: "").replacing(" ", with: "-")
    }
    #expect(Set(anchors).count == anchors.count)
    let targets = text.components(separatedBy: "](#").dropFirst().map { $0.prefix { $0 != ")" } }
    #expect(Set(targets.map(String.init)).subtracting(anchors) == [])
  }

  @Test func `lines outside tables fit 120 columns`() throws {
    let lines = HTTPReference.text(for: try Self.description()).split(separator: "\n")
    #expect(lines.filter { $0.count > 120 && !$0.hasPrefix("|") } == [])
  }

  private static func listing(_ id: String, limit: Int) -> String {
    """
    {"get": {"operationId": "\(id)", "summary": "Lists <things>.", "parameters": [
      {"name": "limit", "in": "query", "description": "Rows.", "schema":
        {"type": "integer", "minimum": 1, "maximum": \(limit), "description": "Default: 5."}},
      {"name": "cursor", "in": "query", "schema": {"type": "string"}}],
      "responses": {"404": {"description": "No such thing (/problems/not-found)"},
        "200": {"content": {"application/json": {"schema":
          {"$ref": "#/components/schemas/Thing"}}}}}}}
    """
  }

  private static let small = """
    {"paths": {"/v1/things": \(listing("listA", limit: 50)), "/v1/b": \(listing("b", limit: 50)),
      "/v1/things/few": \(listing("listFew", limit: 9)),
      "/v1/things/new": {"post": {"operationId": "make", "summary": "Makes.",
        "security": [{"AgentAuth": []}, {"OperatorAuth": []}],
        "requestBody": {"content": {"application/json": {"schema":
          {"$ref": "#/components/schemas/Order"}}}},
        "responses": {"409": {"description": "Taken (/problems/taken)"},
          "202": {"content": {"text/plain": {}}}}}}},
     "components": {"schemas": {
      "Order": {"type": "object", "additionalProperties": false, "properties": {
        "tags": {"type": "array", "nullable": true, "maxItems": 4,
          "anyOf": [{"maxItems": 0}, {"minItems": 2}],
          "items": {"type": "string", "minLength": 1, "maxLength": 8}}}},
      "Thing": {"type": "object", "required": ["id"], "properties": {
        "id": {"type": "string", "format": "uuid"},
        "size": {"type": "integer", "minimum": 0, "nullable": true},
        "part": {"type": "object", "description": "\(String(repeating: "word ", count: 40))",
          "properties": {"kind": {"type": "string", "enum": ["a", "b"]}}}}}}}}
    """

  @Test func `an object that extends another lists only its own fields`() throws {
    let fields = (1...8).map { #""f\#($0)": {"type": "string"}"# }.joined(separator: ", ")
    let description = """
      {"components": {"schemas": {"Base": {"properties": {\(fields)}},
        "More": {"properties": {\(fields), "own": {"type": "boolean"}}}}}}
      """
    let text = HTTPReference.text(for: try JSONValue.parse(Array(description.utf8)))
    #expect(text.hasSuffix("`More`\n\n- `own?` (boolean)\n- Also: fields of [`Base`](#base)\n"))
  }

  @Test(arguments: [
    "### Page parameters\n\n- `limit?` (query, integer 1..50): Rows. Default: 5.\n",
    "Lists \\<things>. Token: none. Accepts [page parameters](#page-parameters).\n\n"
      + "Response 200: [`Thing`](#thing).\n",
    // A parameter that differs from the common one is listed at its endpoint.
    "Token: none.\n\n- `limit?` (query, integer 1..9)",
    "Makes. Token: agent or operator. Errors: `taken`.\n\nRequest, `Order`:\n\n"
      + "- `tags?` (array 0..4 of string 1..8)\n\nResponse 202: `text/plain`.\n\n## B\n",
    "| `/problems/not-found` | 404 | yes | No such thing |\n| `/problems/taken` | 409 | no |",
    "### `Thing`\n\n- `id` (UUID), `size?` (integer or null)\n- `part?` (object): word",
    " word\n  - `kind?` (`a`/`b`)\n",
  ])
  func `the description decides what the page says`(part: String) throws {
    let text = HTTPReference.text(for: try JSONValue.parse(Array(Self.small.utf8)))
    #expect(text.contains(part), "\(text)")
    #expect(text.split(separator: "\n").allSatisfy { $0.count <= 120 })
  }
}
