import Configuration
import Foundation
import HTTPClient
import JSONText
import Testing

/// The endpoints that the web UI reads, on a running cluster.
@Suite(.waitsForNodes)
struct ConsoleTests {
  private func names(_ swarm: TestSwarm) throws -> [String: String] {
    try (swarm.get("/v1/members")["members"]?.array ?? []).reduce(into: [:]) {
      $0[$1["node"]?.string ?? ""] = $1["name"]?.string
    }
  }

  @Test func `a node learns the names of its peers, and remembers those that are down`() throws {
    var configured = ["alpha", "twin", "twin"][...]
    let swarm = try TestSwarm(voters: 3, settings: { $0.name = configured.removeFirst() })
    var nodes = try (1...3).map { try swarm.start($0) }
    defer { for node in nodes { node.crash() } }
    let ids = try (1...3).map { try #require(swarm.get("/v1/status", from: $0)["node"]?.string) }
    let expected = [
      ids[0]: "alpha", ids[1]: "twin@\(ids[1].prefix(8))", ids[2]: "twin@\(ids[2].prefix(8))",
    ]
    try swarm.eventually("the names are known and on disk") {
      let file = try String(contentsOfFile: "\(swarm.members[0].directory)/peers", encoding: .utf8)
      return try names(swarm) == expected && file.ranges(of: "twin").count == 2
    }
    for node in nodes { node.crash() }
    nodes = [try swarm.start(1)]
    #expect(try names(swarm) == expected)
    #expect(try swarm.get("/v1/status")["name"] == "alpha")
  }

  @Test func `a node reports its leaders and its scheduled backups`() throws {
    var backup = BackupSettings(directory: "backups")
    backup.everySeconds = 1
    let swarm = try TestSwarm(voters: 1, settings: { $0.backup = backup })
    let node = try swarm.start(1)
    defer { node.crash() }
    _ = try swarm.register("asker", level: "final")
    let leader = try swarm.get("/v1/status/history")["leaders"]?.array?.last?["leader"]
    #expect(try leader == swarm.get("/v1/status")["node"])
    var listed: [JSONValue] = []
    try swarm.eventually("a backup is listed") {
      let response = try swarm.send("GET", "/v1/backups", token: swarm.token.text)
      listed = try JSONValue.parse(response.body)["backups"]?.array ?? []
      return !listed.isEmpty
    }
    #expect(listed.last?["kind"] == "full")
    let file = "\(swarm.members[0].directory)/backups/\(listed.last?["file"]?.string ?? "")"
    #expect(
      FileManager.default.contents(atPath: file)?.count
        == listed.last?["bytes"]?.integer.map(Int.init))
  }
}
