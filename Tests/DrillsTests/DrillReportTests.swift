import Drills
import JSONText
import ProgramTestKit
import Testing

@Suite struct DrillReportTests {
  @Test(arguments: [nil, "so_known"])
  func `is stored as a record under the drill's name, truncated to fit`(token: String?) throws {
    let server = try FakeServer([(200, #"{"id":"a"}"#)])
    defer { server.stop() }
    let report = try DrillReport(to: server.url, token: token)
    #expect(server.requests.last?.path == "/v1/collections/drills")
    try report.write(
      "split 2/3", isPassed: false, failures: ["lost: 1", String(repeating: "x", count: 900)],
      metrics: [
        "lost": .number(1), "tiers": .array([["tier": "local"]]), "command": "drill split",
      ])
    #expect(server.requests.count == (token == nil ? 3 : 2))
    let request = try #require(server.requests.last)
    #expect(request.method == "PUT" && request.path == "/v1/records/drills/split-2-3")
    let sent = token ?? "so_"
    #expect(request.headers.contains("Authorization: Bearer \(sent)"))
    let value = try #require(try JSONValue.parse(Array(request.body.utf8))["value"])
    #expect(value["passed"]?.bool == false)
    #expect(value["failures"]?.array?.compactMap { $0.string?.count } == [7, 200])
    #expect(value["figures"]?.object?.map(\.key) == ["lost", "command"])
  }

  @Test func `fails before the drill if the cluster rejects the token`() throws {
    let server = try FakeServer([(401, #"{"type":"/problems/unauthenticated","detail":"no"}"#)])
    defer { server.stop() }
    #expect(throws: (any Error).self) { try DrillReport(to: server.url, token: "so_wrong") }
    #expect(server.requests.count == 1)
  }
}
