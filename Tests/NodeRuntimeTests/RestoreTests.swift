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

/// Clusters that begin with what archives of another one hold.
@Suite(.waitsForNodes)
struct RestoreTests {
  /// Makes an archive of a voter that does not run.
  private func archive(_ swarm: TestSwarm) throws -> ArchiveSet {
    let target = "\(swarm.root)/archives"
    try Files.makeDirectory(target)
    let made = try NodeChild(["backup", "create", swarm.places[0].directory, "--to", target])
    try #require(made.waitForEnd() == 0, "\(made.log)")
    return try ArchiveSet([target])
  }

  /// Lets a cluster begin with the state of another one; some of its voters get the data.
  private func begin(
    _ next: TestSwarm, after old: TestSwarm, dataFor founders: Int
  ) throws -> Genesis {
    let work = "\(next.root)/work"
    try Files.makeDirectory(work)
    let restored = try ClusterRestore.prepare(
      archive(old), trust: old.genesis, for: next.genesis, in: work, logger: .silent)
    for (index, place) in next.places.enumerated() {
      try Files.replace("\(place.directory)/\(Genesis.fileName)", with: restored.genesis.json)
      guard index < founders else { continue }
      try FileManager.default.copyItem(atPath: restored.data, toPath: "\(place.directory)/data")
    }
    return restored.genesis
  }

  private func texts(_ swarm: TestSwarm, at number: Int) throws -> [String] {
    let page = try swarm.get("/v1/questions?limit=100", from: number)
    return (page["questions"]?.array ?? []).compactMap { $0["text"]?.string }
  }

  @Test func `a lost cluster begins anew, and goes on with all who come`() throws {
    let old = try TestSwarm(voters: 1)
    let last = try old.start(1)
    let token = try old.register("asker", level: "final")
    _ = try old.ask("What was asked in the old cluster?", token: token, level: "final")
    let put = try old.send("PUT", "/v1/kv/kept", token: old.token.text, #"{"value":"yes"}"#)
    #expect((200...299).contains(put.status), "\(String(decoding: put.body, as: UTF8.self))")
    last.send(SIGTERM)
    #expect(last.waitForEnd() == 0)

    let next = try TestSwarm(voters: 4)
    let genesis = try begin(next, after: old, dataFor: 3)
    #expect(genesis.base != nil && genesis.cluster != next.genesis.cluster)
    var nodes = try (1...3).map { try next.start($0) }
    defer { for node in nodes { node.crash() } }
    // Who asked before is known, with the same token, and three of four agree on further blocks.
    #expect(try texts(next, at: 2) == ["What was asked in the old cluster?"])
    _ = try next.ask("What is asked in the new one?", token: token, level: "final", at: 3)
    let read = try next.send("GET", "/v1/kv/kept", to: 2, token: next.token.text)
    #expect(try JSONValue.parse(read.body)["value"]?.string == "yes")
    #expect(nodes[0].line(containing: "wrote a snapshot") != nil, "\(nodes[0].log)")

    // A founder without data, and a node that joins later, take a snapshot.
    nodes.append(try next.start(4))
    #expect(nodes[3].line(containing: "joined by a snapshot") != nil, "\(nodes[3].log)")
    let place = try next.join("learner", try next.ticket())
    nodes.append(try next.start(place.directory))
    #expect(nodes[4].line(containing: "joined by a snapshot") != nil, "\(nodes[4].log)")
    try next.waitUntilEqual((1...4).map(next.api) + [place.api])
    #expect(try texts(next, at: 4).count == 2)

    // What is on the disk leads to the same again.
    nodes[0].crash()
    nodes[0] = try next.start(1)
    _ = try next.ask("What comes after a crash?", token: token, level: "final")
    try next.waitUntilEqual((1...4).map(next.api) + [place.api])
  }

  @Test func `a founder refuses the data of another cluster, and to replay`() throws {
    let old = try TestSwarm(voters: 1)
    let last = try old.start(1)
    _ = try old.register("asker", level: "final")
    last.send(SIGTERM)
    #expect(last.waitForEnd() == 0)
    let next = try TestSwarm(voters: 1) { _ in
    } settings: {
      $0.bootstrap = .replay
    }
    let genesis = try begin(next, after: old, dataFor: 0)
    #expect { _ = try next.start(1) } throws: { "\($0)".contains("replay cannot reproduce") }
    let base = try #require(genesis.base)
    let other = try next.genesis.beginning(
      with: GenesisBase(chain: base.chain, height: base.height, root: Digest(words: 1, 1, 1, 1)))
    let directory = next.places[0].directory
    try Files.replace("\(directory)/\(Genesis.fileName)", with: other.json)
    try FileManager.default.copyItem(
      atPath: "\(next.root)/work/data", toPath: "\(directory)/data")
    #expect { _ = try next.start(1) } throws: { "\($0)".contains("belongs to cluster") }
  }
}
