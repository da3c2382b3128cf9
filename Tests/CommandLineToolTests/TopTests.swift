import CommandLineTool
import JSONText
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct TopTests {
  private static func status(_ node: String, conditions: String = "") -> String {
    """
    {"node":"\(node)","startedAt":"2030-01-01T00:00:00.000Z","now":"2030-01-01T12:00:05.000Z",
    "ready":true,"voters":3,"votersReachable":2,"control":{"leader":"aa","term":4},
    "troubles":[\(conditions)],"protection":[],"peers":[{"node":"bb","behindBundles":7}]}
    """
  }

  private static let members: JSONValue = [
    Responses.member("aa", ["name": "a:1", "apiAddress": "http://a:1", "leader": .bool(true)]),
    Responses.member(
      "bb",
      ["name": "b:2", "apiAddress": "http://b:2", "state": "down", "reachable": .bool(false)]),
    Responses.member("cc", ["role": .null, "apiAddress": "http://c:3", "state": "removed"]),
  ]

  /// Returns the metrics after `rounds` rounds of 50 requests, 20 writes and 2 blocks.
  private static func metrics(_ rounds: Int) -> String {
    let requests = "swarmoracle_http_request_duration_seconds_bucket{route=\"postQuestion\",le="
    let delays = "swarmoracle_finality_delay_seconds_bucket{le="
    return """
      # TYPE swarmoracle_http_requests_total counter
      swarmoracle_http_requests_total{route="postQuestion",status="2xx"} \(50 * rounds)
      swarmoracle_http_requests_total{route="getMetrics",status="2xx"} \(900 * rounds)
      \(requests)"0.001"} \(25 * rounds)
      \(requests)"0.01"} \(50 * rounds)
      \(requests)"+Inf"} \(50 * rounds)
      swarmoracle_operations_written_total \(20 * rounds)
      swarmoracle_finality_height \(10 + 2 * rounds)
      swarmoracle_finality_blocks_total \(2 * rounds)
      \(delays)"0.1"} 0
      \(delays)"0.3"} \(2 * rounds)
      \(delays)"+Inf"} \(2 * rounds)
      active_agents_total 5
      swarmoracle_sockets 1
      """
  }

  private static func sample(
    _ rounds: Int, conditions: String = "", metrics: String? = nil
  ) throws -> ClusterSample {
    let node = try #require(
      NodeSample(
        endpoint: "http://a:1", nanoseconds: UInt64(rounds) * 1_000_000_000,
        status: try JSONValue.parse(Array(status("aa", conditions: conditions).utf8)),
        metrics: metrics ?? Self.metrics(rounds)))
    return ClusterSample(
      observer: node, nodes: [node],
      members: try Responses.decode(members),
      questions: ["questions": .strings(["a", "b", "c"]), "next": "more"])
  }

  @Test func `reports rates since the first sample`() throws {
    let condition = #"{"name":"disk-low","reason":"li\u001bttle","remedy":"make room"}"#
    let report = TopReport([try Self.sample(1), try Self.sample(3, conditions: condition)])
    let lines = report.lines(Transcript().console(), columns: 80, rows: 24)
    #expect(
      lines == [
        "b:2 is unreachable  (12:00:05 UTC, as seen by a:1)",
        "leader a:1 in term 4, 2 of 3 voters reachable",
        "final height 16, 2.0 blocks/s, time to finality 0.20 s",
        "50 requests/s, 20 writes/s, p50 1.0 ms, p99 9.8 ms",
        "3+ open questions from the last hour, 5 active agents, 1 WebSockets",
        "",
        "NODE  STATE  ROLE    LAG  HEIGHT  REQ/S  WRITE/S  P99 MS",
        "a:1   alive  leader    -      16     50       20     9.8",
        "b:2   down   voter     7       -      -        -       -",
        "",
        "a:1: disk-low: li\u{FFFD}ttle; make room",
      ])
    #expect(report.json["nodes"]?.array?.count == 2)
    #expect(report.json["requestsPerSecond"]?.integer == 50)
  }

  @Test func `shows configured names`() throws {
    let status: JSONValue = ["node": "aa"]
    let sample = try #require(
      NodeSample(endpoint: "a", nanoseconds: 0, status: status, metrics: ""))
    let member: MemberView = try Responses.decode(
      Responses.member("aa", ["name": "node-1", "apiAddress": "a:1"]))
    let report = TopReport([ClusterSample(observer: sample, nodes: [sample], members: [member])])
    #expect(report.lines(Transcript().console()).last?.hasPrefix("node-1 ") == true)
  }

  @Test(arguments: ["NaN", "+Inf", "1e300"])
  func `omits non-finite and out-of-range metrics`(value: String) throws {
    let names = [
      "swarmoracle_finality_height", "active_agents_total", "swarmoracle_operations_written_total",
    ]
    let metrics = names.map { "\($0) \(value)" }.joined(separator: "\n")
    let report = TopReport([try Self.sample(1), try Self.sample(2, metrics: metrics)])
    for key in ["finalHeight", "activeAgents"] { #expect(report.json[key]?.isNull == true) }
    let node = try #require(report.json["nodes"]?.array?.first)
    #expect(node["finalHeight"]?.isNull == true)
    #expect(report.lines(Transcript().console()).contains { $0.hasPrefix("final height -") })
  }

  @Test func `omits healthy nodes when the terminal is too small`() throws {
    let lines = TopReport([try Self.sample(1)])
      .lines(Transcript().console(), columns: 80, rows: 10)
    #expect(lines.count <= 10)
    #expect(lines.contains { $0.hasPrefix("b:2") } && !lines.contains { $0.hasPrefix("a:1") })
    #expect(lines.last == "and 1 more nodes")
  }

  @Test func `fails over when the node that it queries is down`() throws {
    let servers = try ["aa", "bb"].map { node in
      try FakeServer { request in
        switch request.path {
        case "/v1/status": (200, Self.status(node))
        case "/metrics": (200, Self.metrics(1))
        default: (404, "{}")
        }
      }
    }
    defer { servers[1].stop() }
    var watch = ClusterPoller(servers.map(\.url))
    func sourceAddress() throws -> String? {
      try watch.sample().flatMap { sample in
        TopReport([sample]).lines(Transcript().console())[0].split(separator: "/").last.map(
          String.init)
      }
    }
    #expect(try sourceAddress()?.hasPrefix("127.0.0.1:\(servers[0].port))") == true)
    servers[0].stop()
    #expect(try sourceAddress()?.hasPrefix("127.0.0.1:\(servers[1].port))") == true)
  }

  @Test func `reports when no node responds`() {
    let transcript = Tool.standard { _ in 0 }.transcript("top", "--api", "127.0.0.1:1")
    #expect(transcript.status == 1)
    #expect(transcript.errors == "swarmoracle top: no node responds\n")
  }
}
