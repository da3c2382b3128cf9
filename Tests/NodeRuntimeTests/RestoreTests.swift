import Platform
import Archives
import Configuration
import Foundation
import HTTPClient
import JSONText
import Primitives
import Records
import SwarmRuntime
import Telemetry
import Testing

/// New clusters restored from another cluster's backups.
@Suite(.waitsForNodes)
struct RestoreTests {
  /// Backs up a stopped voter.
  private func archive(_ swarm: TestSwarm) throws -> ArchiveSet {
    let target = "\(swarm.root)/archives"
    try Files.makeDirectory(target)
    let backup = try NodeChild(["backup", "create", swarm.members[0].directory, "--to", target])
    try #require(backup.waitForExit() == 0, "\(backup.log)")
    return try ArchiveSet([target])
  }

  /// Initializes `next` from the state of `old`. Only the first `seededCount` voters get the data.
  private func restore(
    _ next: TestSwarm, after old: TestSwarm, dataFor seededCount: Int
  ) throws -> Genesis {
    let work = "\(next.root)/work"
    try Files.makeDirectory(work)
    let restored = try ClusterRestore.prepare(
      archive(old), trust: old.genesis, for: next.genesis, in: work, logger: .silent)
    try restored.createControlLog()
    for (index, member) in next.members.enumerated() {
      try Files.replace("\(member.directory)/\(Genesis.fileName)", with: restored.genesis.json)
      guard index < seededCount else { continue }
      try FileManager.default.copyItem(atPath: restored.data, toPath: "\(member.directory)/data")
    }
    return restored.genesis
  }

  private func texts(_ swarm: TestSwarm, at number: Int) throws -> [String] {
    let page = try swarm.get("/v1/questions?limit=100", from: number)
    return (page["questions"]?.array ?? []).compactMap { $0["text"]?.string }
  }

  @Test func `a lost cluster is restored as a new one, which other nodes can join`() throws {
    let old = try TestSwarm(voters: 1)
    let oldNode = try old.start(1)
    let token = try old.register("asker", level: "final")
    _ = try old.ask("What was asked in the old cluster?", token: token, level: "final")
    let put = try old.send("PUT", "/v1/kv/kept", token: old.token.text, #"{"value":"yes"}"#)
    #expect((200...299).contains(put.status), "\(String(decoding: put.body, as: UTF8.self))")
    oldNode.send(SIGTERM)
    #expect(oldNode.waitForExit() == 0)

    let next = try TestSwarm(voters: 4)
    let genesis = try restore(next, after: old, dataFor: 3)
    #expect(genesis.base != nil && genesis.cluster != next.genesis.cluster)
    var nodes = try (1...3).map { try next.start($0) }
    defer { for node in nodes { node.crash() } }
    // The old agent's token still works, and three of four validators finalize new blocks.
    #expect(try texts(next, at: 2) == ["What was asked in the old cluster?"])
    _ = try next.ask("What is asked in the new one?", token: token, level: "final", at: 3)
    let read = try next.send("GET", "/v1/kv/kept", to: 2, token: next.token.text)
    #expect(try JSONValue.parse(read.body)["value"]?.string == "yes")
    #expect(nodes[0].line(containing: "wrote a snapshot") != nil, "\(nodes[0].log)")

    // An initial member without data, and a node that joins later, install a snapshot.
    nodes.append(try next.start(4))
    #expect(nodes[3].line(containing: "joined by a snapshot") != nil, "\(nodes[3].log)")
    let member = try next.join("learner", try next.joinToken())
    nodes.append(try next.start(member.directory))
    #expect(nodes[4].line(containing: "joined by a snapshot") != nil, "\(nodes[4].log)")
    try next.waitUntilConverged((1...4).map(next.api) + [member.api])
    #expect(try texts(next, at: 4).count == 2)

    // Recovery from disk yields the same state.
    nodes[0].crash()
    nodes[0] = try next.start(1)
    _ = try next.ask("What comes after a crash?", token: token, level: "final")
    try next.waitUntilConverged((1...4).map(next.api) + [member.api])
  }

  @Test func `a member of a restored cluster rejects replay and another cluster's data`() throws {
    let old = try TestSwarm(voters: 1)
    let oldNode = try old.start(1)
    _ = try old.register("asker", level: "final")
    oldNode.send(SIGTERM)
    #expect(oldNode.waitForExit() == 0)
    let next = try TestSwarm(voters: 1) { _ in
    } settings: {
      $0.bootstrap = .replay
    }
    let genesis = try restore(next, after: old, dataFor: 0)
    #expect { _ = try next.start(1) } throws: { "\($0)".contains("replay cannot reproduce") }
    let base = try #require(genesis.base)
    let other = try next.genesis.beginning(
      with: GenesisBase(chain: base.chain, height: base.height, root: Digest(words: 1, 1, 1, 1)))
    let directory = next.members[0].directory
    try Files.replace("\(directory)/\(Genesis.fileName)", with: other.json)
    try FileManager.default.copyItem(
      atPath: "\(next.root)/work/data", toPath: "\(directory)/data")
    #expect { _ = try next.start(1) } throws: { "\($0)".contains("belongs to cluster") }
  }
}
