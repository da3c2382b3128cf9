import Primitives
import Foundation
import HTTPClient
import JSONText
import Testing

/// The `cluster` commands for a single-host cluster, run with the built binary.
@Suite(.waitsForNodes)
struct ClusterCommandTests {
  private let directory: String

  init() throws {
    var template = Array("/tmp/swarmoracle-test-XXXXXX".utf8CString)
    try #require(mkdtemp(&template) != nil)
    directory = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  private func cluster(_ arguments: String...) throws -> (status: Int32, log: String) {
    let child = try NodeChild(["cluster"] + arguments + ["--dir", directory])
    let status = child.waitForExit()
    return (status, child.log)
  }

  private func sendAsOperator(_ method: String, _ url: String) throws -> Int {
    let token = try String(contentsOfFile: "\(directory)/operator.token", encoding: .utf8)
    return try HTTPConnection().send(
      method: method, url: url,
      headers: [
        HTTPField(
          "Authorization", "Bearer \(token.trimmingCharacters(in: .whitespacesAndNewlines))"),
        HTTPField("Content-Type", "application/json"),
      ], body: method == "POST" ? Array(#"{"role":"voter"}"#.utf8) : [],
      timeoutMilliseconds: 30_000
    ).status
  }

  @Test func `a removed node stays down until it is restored, and a broken one blocks no other`()
    throws
  {
    defer {
      _ = try? cluster("down")
      // Leftovers in /tmp are harmless.
      try? FileManager.default.removeItem(atPath: directory)
    }
    let first = try cluster("up", "4", "--detach")
    try #require(first.status == 0, "\(first.log)")
    let file = try JSONValue.parse(
      Array(Data(contentsOf: URL(fileURLWithPath: "\(directory)/cluster.json"))))
    let nodes = try #require(file["nodes"]?.array)
    let api = try #require(nodes[0]["api"]?.string)
    let member = "\(api)/v1/members/\(try #require(nodes[3]["id"]?.string))"
    #expect(try sendAsOperator("DELETE", member) == 200)
    #expect(try cluster("down").status == 0)
    let second = try cluster("up", "--detach")
    #expect(second.status == 0)
    #expect(second.log.contains("node-4 was removed from the cluster"), "\(second.log)")
    #expect(try cluster("status").status == 0)
    #expect(try sendAsOperator("POST", "\(member)/restore") == 200)
    #expect(try cluster("up", "--detach").status == 0)
    let restored = try cluster("status")
    #expect(restored.log.contains("all 4 nodes"), "\(restored.log)")
    #expect(try cluster("down").status == 0)
    try Data("{}".utf8).write(to: URL(fileURLWithPath: "\(directory)/node-3/node.json"))
    let third = try cluster("up", "--detach")
    #expect(third.status == 1)
    #expect(third.log.contains("node-3 exited before it was ready"), "\(third.log)")
    let status = try cluster("status")
    #expect(status.status == 1)
    #expect(status.log.contains("3 of 4 nodes: roots equal"), "\(status.log)")
  }
}
