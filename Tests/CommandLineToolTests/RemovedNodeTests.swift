import CommandLineTool
import JSONText
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct RemovedNodeTests {
  private static let removedStatus = Responses.status(
    "a",
    [
      "lanesRoot": "stale",
      "troubles": [["name": "removed", "reason": "it was removed", "remedy": "stop it"]],
      "protection": [
        [
          "swarm": "blue", "problems": ["its hosts are gone; terminate it"], "warnings": [],
          "tolerance": [], "backupAgeSeconds": .null,
        ]
      ],
    ])

  private static func server(_ status: JSONValue, members: JSONValue) throws -> FakeServer {
    try FakeServer {
      Responses.serve(
        $0.path, from: ["/v1/status": status, "/v1/members": members, "/metrics": ""])
    }
  }

  /// Starts a member, and a removed node that still lists both as members.
  private static func servers() throws -> (removed: FakeServer, member: FakeServer) {
    let member = try server(
      Responses.status("b"), members: Responses.members(Responses.member("b", ["name": "west"])))
    let listed = Responses.members(
      Responses.member("a", ["name": "east"]),
      Responses.member("b", ["name": "west", "apiAddress": .string(member.url)]))
    return (try server(removedStatus, members: listed), member)
  }

  @Test func `top gives no advice on swarms from a removed node, and moves to a member`() throws {
    let (removed, member) = try Self.servers()
    defer { for server in [removed, member] { server.stop() } }
    var poller = ClusterPoller([removed.url])
    func screen() throws -> String {
      let sample = try #require(try poller.sample())
      return TopReport([sample]).lines(Transcript().console()).joined(separator: "\n")
    }
    let first = try screen()
    #expect(first.contains("as seen by east") && first.contains("east: removed: it was removed"))
    #expect(!first.contains("terminate"))
    #expect(try screen().contains("as seen by west"))
  }

  @Test func `cluster status does not count a node that says that it was removed`() throws {
    let (removed, member) = try Self.servers()
    defer { for server in [removed, member] { server.stop() } }
    let result = Tool.standard { _ in 0 }.transcript("cluster", "status", "--api", removed.url)
    #expect(result.status == 0 && result.output.contains("all 1 nodes: roots equal"))
    #expect(!result.output.contains("terminate"), "\(result.output)")
  }
}
