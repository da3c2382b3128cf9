import MemoryCore
import Operations
import Primitives
import Records
import Testing

/// Quorum writes, key renewal, and texts whose write never finished.
struct ReplicatedWriteTests {
  @Test(arguments: 0..<5)
  func `a quorum write is on a majority of the replicas, and ends up on exactly them`(writer: Int)
    throws
  {
    var cluster = try ReplicaCluster(5)
    let space = try cluster.makeSpace()
    let replicas = cluster.replicas(of: space)
    let card = try cluster.write(in: space, at: writer)
    #expect(cluster.readers(of: card).count(where: replicas.contains) >= 2)
    try cluster.run(.seconds(2))
    #expect(cluster.readers(of: card) == replicas.sorted())
    for other in cluster.others(than: replicas) {
      #expect(cluster.nodes[other].store.spaces().isEmpty)
      #expect(cluster.nodes[other].store.secrets(of: space).isEmpty)
    }
  }

  @Test func `a stream of local writes is batched and triggers no fetches`() throws {
    var cluster = try ReplicaCluster(3)
    let space = try cluster.makeSpace()
    try cluster.write(in: space, at: 0)
    try cluster.run(.seconds(2))
    let (start, before) = (cluster.now, cluster.requestCount)
    var cards: [MemoryMetadata] = []
    while cluster.now < start + .seconds(2) {
      cards.append(try cluster.write(in: space, at: 0, isQuorum: false))
      try cluster.run(.milliseconds(10))
    }
    try cluster.run(.milliseconds(200))
    #expect(cards.count >= 100 && cards.allSatisfy { cluster.readers(of: $0).count == 3 })
    #expect(cluster.requestCount - before <= 2 * (2_000 / 80 + 10))
  }

  @Test func `a replica without the key does not count toward the quorum`() throws {
    var cluster = try ReplicaCluster(4)
    let space = try cluster.makeSpace()
    let replicas = cluster.replicas(of: space)
    // Without the lanes a wiped replica does not know that it lacks a key.
    for replica in replicas.dropFirst() {
      cluster.restart(replica, wiping: true)
      cluster.nodes[replica].receivesLog = false
    }
    let writer = cluster.others(than: replicas)[0]
    #expect(try cluster.tryWrite(in: space, at: writer) == nil)
    cluster.nodes[replicas[1]].receivesLog = true
    let card = try cluster.write(in: space, at: writer)
    #expect(cluster.readers(of: card).count == 2)
  }

  @Test(arguments: [true, false])
  func `a space whose key is lost gets a new one and reports the lost memories`(
    isQuorum: Bool
  ) throws {
    for (writer, agent) in [(0, ReplicaCluster.owner), (3, AgentID(high: 2, low: 2))] {
      var cluster = try ReplicaCluster(4)
      let space = try cluster.makeSpace()
      let replicas = cluster.replicas(of: space)
      let old = try cluster.write(in: space, at: replicas[0])
      try cluster.run(.seconds(1))
      for index in 0..<4 { cluster.restart(index, wiping: true) }
      try cluster.run(.milliseconds(10))
      let index = (replicas + cluster.others(than: replicas))[writer]
      var cards = [try cluster.write(in: space, at: index, isQuorum: isQuorum, by: agent)]
      try cluster.run(.seconds(2))
      for index in 0..<4 { cards.append(try cluster.write(in: space, at: index, by: agent)) }
      try cluster.run(.seconds(2))
      for card in cards { #expect(cluster.readers(of: card) == replicas.sorted()) }
      let summary = try #require(cluster.nodes[0].core.directory.space(space))
      #expect(summary.keys.count == 2 && summary.owner == ReplicaCluster.owner)
      for replica in replicas {
        #expect(cluster.nodes[replica].core.lost(in: space) == [old.memory])
        #expect(cluster.status(replica).isReady)
      }
    }
  }

  @Test func `a stored text whose key is lost is reported until it is deleted`() throws {
    var cluster = try ReplicaCluster(1)
    let space = try cluster.makeSpace()
    let card = try cluster.write(in: space, at: 0)
    let text = try #require(cluster.nodes[0].store.text(of: card.memory))
    cluster.restart(0, wiping: true)
    cluster.nodes[0].store.keep([text])
    try cluster.wait(for: 0)
    #expect(cluster.nodes[0].core.lost(in: space) == [card.memory])
    cluster.append(.forget(MemoryDeletion(agent: card.agent, space: space, memory: card.memory)))
    try cluster.run(.milliseconds(10))
    #expect(cluster.status(0).lostCount == 0)
  }

  @Test func `a local write that reaches no replica creates its own key`() throws {
    var cluster = try ReplicaCluster(4)
    let space = try cluster.makeSpace()
    let replicas = cluster.replicas(of: space)
    let writer = cluster.others(than: replicas)[0]
    for replica in replicas { cluster.nodes[replica].isUp = false }
    try cluster.run(.milliseconds(10))
    #expect(try cluster.tryWrite(in: space, at: writer) == nil)
    let card = try cluster.write(in: space, at: writer, isQuorum: false)
    #expect(cluster.readers(of: card) == [writer])
    for replica in replicas { cluster.restart(replica, wiping: true) }
    try cluster.run(.seconds(3))
    #expect(cluster.readers(of: card) == replicas.sorted())
  }

  @Test(arguments: [0, 1])
  func `if a write is retried at another node, the text of the first card survives`(
    first: Int
  ) throws {
    var cluster = try ReplicaCluster(5)
    let space = try cluster.makeSpace()
    let replicas = cluster.replicas(of: space)
    let name = MemoryID(high: 9, low: 9)
    var cards: [MemoryMetadata] = []
    for writer in cluster.others(than: replicas) {
      let result = try cluster.replicate(in: space, at: writer, named: name)
      cards.append(try #require(result).card)
      cluster.nodes[writer].isMember = false
    }
    cluster.append(.remember(cards[first]))
    cluster.append(.remember(cards[1 - first]))
    try cluster.run(.seconds(1))
    #expect(cluster.readers(of: cards[first]) == replicas.sorted())
    #expect(cluster.nodes[replicas[0]].store.memories(of: space, limit: 9) == [name])
  }

  @Test(arguments: [false, true])
  func `the text of a rejected write is deleted once no member can have its card`(
    restarts: Bool
  ) throws {
    var cluster = try ReplicaCluster(3)
    let space = try cluster.makeSpace()
    let kept = try cluster.write(in: space, at: 0)
    for index in [1, 2] { cluster.nodes[index].isUp = false }
    try cluster.run(.milliseconds(10))
    #expect(try cluster.tryWrite(in: space, at: 0) == nil)
    if restarts { cluster.restart(0) }
    cluster.restart(1)
    try cluster.run(ReplicaCluster.orphanGrace * 2)
    #expect(cluster.nodes[0].store.memories(of: space, limit: 9).count == 2)
    cluster.restart(2)
    try cluster.run(.seconds(2))
    #expect(cluster.nodes[0].store.memories(of: space, limit: 9) == [kept.memory])
  }

  @Test func `a text that expired is deleted a day later, and never counts as lost`() throws {
    var cluster = try ReplicaCluster(1)
    let space = try cluster.makeSpace()
    let result = try cluster.replicate(in: space, at: 0, expiring: 10_000)
    let card = try #require(result).card
    cluster.append(.remember(card))
    try cluster.run(.seconds(11))
    #expect(cluster.readers(of: card) == [0])
    cluster.skip(.seconds(86_400))
    try cluster.run(.seconds(1))
    #expect(cluster.readers(of: card).isEmpty)
    cluster.restart(0, wiping: true)
    try cluster.wait(for: 0)
    #expect(cluster.status(0).lostCount == 0)
  }
}
