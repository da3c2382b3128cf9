import Configuration
import Foundation
import HTTPClient
import Testing

/// Pruning of old final history on real nodes.
@Suite(.waitsForNodes)
struct HistoryTests {
  @Test func `a node that was down while the others pruned history rejoins with all data`() throws {
    let drill = try NodeChild([
      "drill", "history", "--clients", "4", "--history", "1", "--absence", "1",
    ])
    let status = drill.waitForExit()
    #expect(status == 0, "\(drill.log)")
    #expect(drill.line(containing: "PASS") != nil)
    #expect(drill.line(containing: "waiting until the others delete the history") != nil)
  }

  @Test(arguments: ["main/state.db", "main/log.db", "finality/ledger/ledger.db"])
  func `a node with pruned history repairs corruption from its own snapshot`(file: String) throws {
    let swarm = try TestSwarm(voters: 1) {
      $0.snapshotBlocks = 32
    } settings: {
      $0.historySeconds = 1
      $0.absenceSeconds = 1
    }
    let node = try swarm.start(1)
    defer { node.crash() }
    let token = try swarm.register("asker", level: "final")
    var questions: [String] = []
    try swarm.eventually("the node lets go of something") {
      questions.append(
        try swarm.ask("What is number \(questions.count)?", token: token, level: "final"))
      return try swarm.metric("swarmoracle_bundles_pruned_total") > 0
    }
    let count = try swarm.metric("swarmoracle_bundles_held")
    #expect(count < questions.count)
    questions.append(try swarm.ask("What does nobody else have?", token: token))
    node.send(SIGTERM)
    #expect(node.waitForExit() == 0)
    try corrupt("\(swarm.members[0].directory)/data/\(file)")
    // There is no peer to recover from.
    let restarted = try swarm.start(1)
    defer { restarted.crash() }
    #expect(
      restarted.line(containing: "restoring from this node's own snapshot") != nil,
      "\(restarted.log)")
    #expect(restarted.line(containing: "joined by a snapshot") != nil, "\(restarted.log)")
    try swarm.eventually("everything that was asked is there") {
      try questions.allSatisfy { try swarm.send("GET", "/v1/questions/\($0)").status == 200 }
    }
    _ = try swarm.ask("Does it go on?", token: token, level: "final")
  }

  /// Deletes a database. For the lane log, which is irreplaceable, zeroes only the header.
  private func corrupt(_ path: String) throws {
    if path.hasSuffix("log.db") {
      let handle = try #require(FileHandle(forUpdatingAtPath: path))
      try handle.write(contentsOf: Data(count: 16))
      return try handle.close()
    }
    for suffix in ["", "-wal", "-shm"] {
      // The last two files exist only after a crash.
      try? FileManager.default.removeItem(atPath: path + suffix)
    }
  }
}
