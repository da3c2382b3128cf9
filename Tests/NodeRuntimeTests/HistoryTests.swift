import Configuration
import Foundation
import HTTPClient
import Testing

/// Nodes that let go of what is final and old.
@Suite(.waitsForNodes)
struct HistoryTests {
  @Test func `who was away while others let go of history joins again and lacks nothing`() throws {
    let drill = try NodeChild([
      "drill", "history", "--clients", "4", "--history", "1", "--absence", "1",
    ])
    let status = drill.waitForEnd()
    #expect(status == 0, "\(drill.log)")
    #expect(drill.line(containing: "PASS") != nil)
    #expect(drill.line(containing: "waiting until the others delete the history") != nil)
  }

  @Test(arguments: ["main/state.db", "main/log.db", "finality/ledger/ledger.db"])
  func `a node without its beginning mends damage with a snapshot of its own`(file: String) throws {
    let swarm = try TestSwarm(voters: 1) {
      $0.snapshotBlocks = 32
    } settings: {
      $0.historySeconds = 1
      $0.absenceSeconds = 1
    }
    let node = try swarm.start(1)
    defer { node.crash() }
    let token = try swarm.register("asker", level: "final")
    var asked: [String] = []
    try swarm.eventually("the node lets go of something") {
      asked.append(
        try swarm.ask("What is number \(asked.count)?", token: token, level: "final"))
      return try swarm.metric("swarmoracle_bundles_pruned_total") > 0
    }
    let count = try swarm.metric("swarmoracle_bundles_held")
    #expect(count < asked.count)
    asked.append(try swarm.ask("What does nobody else have?", token: token))
    node.send(SIGTERM)
    #expect(node.waitForEnd() == 0)
    try damage("\(swarm.places[0].directory)/data/\(file)")
    // Nobody else is there to ask.
    let again = try swarm.start(1)
    defer { again.crash() }
    #expect(
      again.line(containing: "restoring from this node's own snapshot") != nil,
      "\(again.log)")
    #expect(again.line(containing: "joined by a snapshot") != nil, "\(again.log)")
    try swarm.eventually("everything that was asked is there") {
      try asked.allSatisfy { try swarm.send("GET", "/v1/questions/\($0)").status == 200 }
    }
    _ = try swarm.ask("Does it go on?", token: token, level: "final")
  }

  /// Removes a database; of the lanes, which nothing can replace, only the header.
  private func damage(_ path: String) throws {
    if path.hasSuffix("log.db") {
      let handle = try #require(FileHandle(forUpdatingAtPath: path))
      try handle.write(contentsOf: Data(count: 16))
      return try handle.close()
    }
    for suffix in ["", "-wal", "-shm"] {
      // The last two are there after a crash only.
      try? FileManager.default.removeItem(atPath: path + suffix)
    }
  }
}
