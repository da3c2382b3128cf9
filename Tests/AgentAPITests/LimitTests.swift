import AgentAPI
import AgentService
import HTTPServer
import JSONText
import Primitives
import Testing

/// Field limits and the byte budget.
struct LimitTests {
  /// An OpenAPI limit on the length, count or value of a body field or parameter.
  struct Limit: CustomTestStringConvertible {
    let operation: String
    let field: String
    let isInQuery: Bool
    let schema: JSONValue
    let bound: Int

    var testDescription: String { "\(operation) \(field) \(bound)" }

    func value(_ size: Int) -> JSONValue {
      if schema["maximum"] != nil { return .number(size) }
      guard schema["maxItems"] != nil else { return .string(String(repeating: "a", count: size)) }
      return .array((0..<size).map { schema["items"]?["$ref"] == nil ? .string("a\($0)") : [:] })
    }
  }

  private static let limits: [Limit] = TestClient.contract.operations.flatMap { operation in
    let name = operation.value["operationId"]?.string ?? ""
    let reference = operation.value["requestBody"]?["content"]?["application/json"]?["schema"]?[
      "$ref"]
    let title = String(reference?.string?.split(separator: "/").last ?? "")
    let body =
      TestClient.contract.document["components"]?["schemas"]?[title]?["properties"]?.object ?? []
    let query = (operation.value["parameters"]?.array ?? []).filter { $0["in"] == "query" }
    let fields =
      body.map { ($0.key, false, $0.value) }
      + query.map { ($0["name"]?.string ?? "", true, $0["schema"] ?? .null) }
    return fields.compactMap { field, isInQuery, schema -> Limit? in
      let schema =
        schema["type"] == nil
        ? schema["anyOf"]?.array?.first ?? schema["oneOf"]?.array?.last ?? schema : schema
      let bound = (schema["maximum"] ?? schema["maxItems"] ?? schema["maxLength"])?.integer
      // The length of base64 text only approximates the decoded size.
      guard let bound, bound < 1 << 40, schema["format"] != "byte" else { return nil }
      return Limit(
        operation: name, field: field, isInQuery: isInQuery, schema: schema, bound: Int(bound))
    }
  }

  @Test func `the OpenAPI document declares limits to test`() { #expect(Self.limits.count > 200) }

  @Test(arguments: limits)
  func `a field is accepted at its limit and rejected at ten times the limit`(limit: Limit) throws {
    let fixture = try MemoryFixture()
    let operation = try #require(
      TestClient.contract.operations.first { $0.value["operationId"]?.string == limit.operation })
    let method = try #require(HTTPMethod(rawValue: operation.method.uppercased()))
    let path = operation.template.split(separator: "/").map { $0.hasPrefix("{") ? "a" : $0 }
    let needsOperator = operation.value["security"] == [["OperatorAuth": []]]
    for (size, isRefused) in [(limit.bound, false), (10 * limit.bound, true)] {
      let value = limit.value(size)
      let text = value.string ?? "\(size)"
      let body: JSONValue = .object(
        limit.isInQuery ? [] : [JSONMember(key: limit.field, value: value)])
      let sent = fixture.http.start(
        method,
        "/" + path.joined(separator: "/") + (limit.isInQuery ? "?\(limit.field)=\(text)" : ""),
        token: needsOperator ? TestNode.operatorToken : fixture.ada.token,
        body: operation.value["requestBody"] == nil ? nil : body.compact)
      let name = (limit.isInQuery ? "query." : "") + limit.field
      let isViolated = sent.reply?.json["errors"]?.array?.contains { error in
        let detail = error["detail"]?.string ?? ""
        return error["field"]?.string == name && detail.hasPrefix("must")
          && detail.contains("\(limit.bound)")
      }
      let isTooLarge = [400, 413].contains(sent.reply?.status)
      #expect(
        (isViolated == true || isTooLarge) == isRefused, "\(sent.reply?.text.prefix(300) ?? "")")
    }
  }

  // MARK: The byte budget

  /// Returns a client of an API with the given budget and 100 records of 16 KB.
  private func records(budget: ByteBudget) -> TestClient {
    let node = TestNode()
    let http = TestClient(over: node, api: AgentAPI(AgentService(backend: node), budget: budget))
    let (ada, value) = (
      http.register("Ada"), String(repeating: "x", count: 16_000)
    )
    http.send(.put, "/v1/collections/v", token: ada.token, body: Array(#"{"policy":"lww"}"#.utf8))
    for key in 0..<100 {
      http.send(
        .put, "/v1/records/v/k\(key)", token: ada.token,
        body: Array(#"{"value":["\#(value)"]}"#.utf8)
      )
    }
    return http
  }

  @Test func `large reads wait for budget, time out with 503, and release their reservation`() {
    let budget = ByteBudget(limit: 4 << 20)
    let http = records(budget: budget)
    let pages = (0..<8).map { http.start(.get, "/v1/records/v?limit=\(100 - $0)") }
    while http.node.hasPending {
      #expect(budget.used <= budget.limit)
      http.node.runNext()
    }
    #expect(pages.allSatisfy { $0.reply?.status == 200 } && budget.used == 0)

    budget.charge(budget.limit)
    let starved = http.start(.get, "/v1/records/v?limit=100")
    http.node.advance(milliseconds: 5_000)
    #expect(starved.reply?.status == 503 && http.get("/v1/records/v/k1").status == 200)
    #expect(budget.used == budget.limit)
  }

  @Test func `a GraphQL query stops reading at its byte limit, and returns stored values`() {
    let budget = ByteBudget()
    let http = records(budget: budget)
    let aliases = (0..<64).map {
      #"a\#($0):records(collection:"v",pagination:{limit:\#(100 - $0)}){nodes{key}}"#
    }
    let pages = http.query("{\(aliases.joined(separator: " "))}")["data"]?.object ?? []
    #expect((5...7).contains(pages.count { !$0.value.isNull }) && budget.used == 0)
    let record = http.query(#"{record(collection:"v",key:"k1"){value}}"#)["data"]?["record"]
    #expect(record?["value"]?.array?.first?.string?.count == 16_000)
  }

  @Test func `a burst of large GraphQL requests is spread over loop iterations`() throws {
    let http = TestClient()
    let body = #"{"query":"{__typename}\#(String(repeating: " ", count: 4_000))"}"#
    let request = try #require(
      HTTPRequest(
        .post, "/graphql", headers: [HTTPField("Content-Type", "application/json")],
        body: Array(body.utf8)))
    var statuses: [Int] = []
    let responder = Responder(
      park: { true }, respond: { statuses.append($0.status) }, stream: { _, _ in RecordingSink() })
    for _ in 0..<10 { http.api.handle(request, responder) }
    #expect(statuses.count == 2)
    http.node.runNext()
    #expect(statuses.count == 4)
    while http.node.hasPending { http.node.runNext() }
    #expect(statuses == Array(repeating: 200, count: 10))
  }

  @Test func `a page of memories ends at its byte limit, and the next page has the rest`() throws {
    let fixture = try MemoryFixture()
    let data = String(repeating: "x", count: 60_000)
    for number in 0..<50 {
      fixture.create("/v1/memories", #"{"kind":"event","type":"t\#(number)","data":"\#(data)"}"#)
    }
    let first = fixture.must(.get, "/v1/memories?limit=100")
    let rest = fixture.must(.get, "/v1/memories?limit=100&cursor=\(first["next"]?.string ?? "")")
    #expect([first, rest].map { $0["memories"]?.array?.count } == [35, 15] && rest["next"] == nil)
  }
}
