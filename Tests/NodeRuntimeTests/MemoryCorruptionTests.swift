import Configuration
import Database
import Foundation
import HTTPClient
import JSONText
import LaneStorage
import Records
import Testing

/// Memories on real nodes across corruption, repair and restarts.
@Suite(.waitsForNodes)
struct MemoryCorruptionTests {
  private static let text = "Her daughter plays the cello."

  private func path(_ swarm: TestSwarm, _ number: Int, _ file: String) -> String {
    "\(swarm.members[number - 1].directory)/data/main/\(file)"
  }

  /// Stores a memory as soon as the protocol version allows it; returns the token and its path.
  private func remember(_ swarm: TestSwarm) throws -> (token: String, path: String) {
    let token = try swarm.register("owner", level: "final")
    let reply = try swarm.send(
      "POST", "/v1/memories?consistency=final", token: token, #"{"text":"\#(Self.text)"}"#)
    let id = try #require(try JSONValue.parse(reply.body)["id"]?.string)
    return (token, "/v1/memories/\(id)")
  }

  private func canRead(
    _ memory: (token: String, path: String), _ swarm: TestSwarm, at number: Int = 1
  ) -> Bool {
    // A restarting node does not respond.
    let reply = try? swarm.send("GET", memory.path, to: number, token: memory.token, level: "local")
    return String(decoding: reply?.body ?? [], as: UTF8.self).contains(Self.text)
  }

  /// The encrypted bytes of the only row of a table.
  private func ciphertext(_ table: String, in path: String) -> [UInt8]? {
    // The file is absent for a moment during a repair.
    try? SQLiteFile(path: path).open(.reader).bytes("SELECT sealed FROM \(table)")
  }

  @Test(arguments: [("texts.db", "text"), ("keys.db", "secret")])
  func `a flipped bit is detected, and the row is restored from another replica`(
    file: String, table: String
  ) throws {
    let swarm = try TestSwarm(voters: 3)
    var nodes = try (1...3).map { try swarm.start($0) }
    defer { for node in nodes { node.crash() } }
    let memory = try remember(swarm)
    let database = path(swarm, 2, "memories/\(file)")
    try swarm.eventually("the replica has it") { ciphertext(table, in: database) != nil }
    nodes[1].send(SIGTERM)
    #expect(nodes[1].waitForExit() == 0)
    var bytes = try Data(contentsOf: URL(fileURLWithPath: database))
    let row = try #require(bytes.range(of: Data(ciphertext(table, in: database) ?? [])))
    bytes[row.lowerBound + 40] ^= 1
    try bytes.write(to: URL(fileURLWithPath: database))
    let directory = swarm.members[1].directory
    #expect(try NodeChild(["verify", directory]).waitForExit() == 1)
    nodes[1] = try swarm.start(2)
    #expect(nodes[1].line(containing: "trouble=memories-damaged", "remedy") != nil)
    #expect(nodes[1].line(containing: "a health condition cleared", "memories-damaged") != nil)
    #expect(try NodeChild(["verify", directory]).waitForExit() == 0)
    // The node has its own copy again.
    for number in [0, 2] { nodes[number].crash() }
    try swarm.eventually("it is read alone") { canRead(memory, swarm, at: 2) }
  }

  @Test func `recover salvages the only copy from a file without its first page`() throws {
    let swarm = try TestSwarm(voters: 1)
    let node = try swarm.start(1)
    let memory = try remember(swarm)
    node.send(SIGTERM)
    #expect(node.waitForExit() == 0)
    for file in ["texts.db", "keys.db"] {
      let handle = try #require(FileHandle(forUpdatingAtPath: path(swarm, 1, "memories/\(file)")))
      try handle.write(contentsOf: Data(count: 4_096))
      try handle.close()
    }
    let recover = ["recover", swarm.members[0].directory]
    #expect(try NodeChild(recover).waitForExit() == 1)
    #expect(try NodeChild(recover + ["--apply"]).waitForExit() == 0)
    #expect(try NodeChild(recover).waitForExit() == 0)
    let restarted = try swarm.start(1)
    defer { restarted.crash() }
    try swarm.eventually("it is read") { canRead(memory, swarm) }
  }

  @Test func `memories survive when the lanes are replaced by a snapshot`() throws {
    let swarm = try TestSwarm(voters: 1) {
      $0.snapshotBlocks = 32
    } settings: {
      $0.historySeconds = 1
      $0.absenceSeconds = 1
    }
    let node = try swarm.start(1)
    defer { node.crash() }
    let memory = try remember(swarm)
    try swarm.eventually("the node prunes history") {
      _ = try swarm.ask("What is next?", token: memory.token, level: "final")
      return try swarm.metric("swarmoracle_bundles_pruned_total") > 0
    }
    node.send(SIGTERM)
    #expect(node.waitForExit() == 0)
    try RepairLog(directory: path(swarm, 1, ""))
      .record(StorageCorruption(.log, ["a page"]), atMilliseconds: 1)
    let restarted = try swarm.start(1)
    defer { restarted.crash() }
    #expect(restarted.line(containing: "joined by a snapshot") != nil, "\(restarted.log)")
    try swarm.eventually("it is read") { canRead(memory, swarm) }
  }

  @Test func `a node that is killed and starts alone keeps its protocol version`() throws {
    let swarm = try TestSwarm(voters: 3)
    let nodes = try (1...3).map { try swarm.start($0) }
    defer { for node in nodes { node.crash() } }
    let memory = try remember(swarm)
    for node in nodes { node.crash() }
    let restarted = try swarm.start(1)
    defer { restarted.crash() }
    #expect(
      try swarm.get("/v1/control")["rules"]?["inForce"]?.integer == Int64(ProtocolVersion.latest))
    #expect(canRead(memory, swarm))
  }
}
