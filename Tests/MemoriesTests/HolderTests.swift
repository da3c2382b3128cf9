import Crypto
import Memories
import MemoryCore
import MemoryStorage
import Operations
import Primitives
import Records
import Testing

/// Several nodes of which only some hold a space.
struct HolderTests {
  private static let agents = (1...12).map { AgentID(high: 2, low: $0) }

  private func write(_ scribe: inout Scribe, _ shelves: [Shelf]) throws {
    for (place, agent) in Self.agents.enumerated() {
      let shelf = shelves[place % shelves.count]
      let before = scribe.facts.count
      try scribe.remember(
        ["agent \(place) keeps red apples", "agent \(place) sold a boat"], by: agent, at: shelf,
        from: UInt64(place) * 10 + 1)
      for other in shelves where other.node != shelf.node {
        try other.apply(Array(scribe.facts[before...]))
      }
    }
  }

  /// What the first holder that is there answers about each agent's space.
  private func answers(
    _ question: String, _ shelves: [Shelf]
  ) throws -> [SpaceAnswer?] {
    try Self.agents.map { agent in
      for shelf in shelves {
        do {
          return try shelf.engine.answer(
            SpaceQuery(
              .own(of: agent), .recall(question, nil), atMilliseconds: 3_000))
        } catch MemoryEngineFault.notHeld {
          continue
        }
      }
      return nil
    }
  }

  @Test func `a write through another node evaluates only its own entry there`() throws {
    let shelves = try (1...4).map { try Shelf($0, of: 4) }
    var scribe = Scribe()
    let space = SpaceID.own(of: Scribe.ann)
    func write(_ texts: [String], at shelf: Shelf, from first: UInt64) throws {
      let before = scribe.facts.count
      try scribe.remember(texts, at: shelf, from: first)
      for other in shelves where other !== shelf { try other.apply(Array(scribe.facts[before...])) }
      try Shelf.settle(shelves)
      while try shelf.engine.workInBackground().hasMore {}
    }
    try write(["first"], at: shelves[0], from: 1)
    let other = try #require(try shelves.first { try $0.engine.store.spaces().isEmpty })
    try write((0..<200).map { "note \($0)" }, at: other, from: 2)
    let count = other.engine.evaluationCount
    try write(["last"], at: other, from: 500)
    #expect(try other.engine.store.spaces().isEmpty && other.engine.evaluationCount - count <= 2)
    let forgetting = MemoryDeletion(agent: Scribe.ann, space: space, memory: nil)
    try other.apply(scribe.write([.forget(forgetting)]).map { (operation: $0.0, stamp: $0.1) })
    try Shelf.settle([other])
    while try other.engine.workInBackground().hasMore {}
    #expect(try other.engine.store.catalog.summary(of: space).count == 0)
  }

  @Test func `texts come to rest at the holders of their space, and nowhere else`() throws {
    let shelves = try (1...5).map { try Shelf($0, of: 5) }
    var scribe = Scribe()
    try write(&scribe, shelves)
    try Shelf.settle(shelves)
    for (place, agent) in Self.agents.enumerated() {
      let holders = shelves[0].engine.holders(of: .own(of: agent))
      #expect(holders.count == 3)
      for shelf in shelves {
        let text = try shelf.engine.store.text(of: MemoryID(high: 5, low: UInt64(place) * 10 + 1))
        let secrets = try shelf.engine.store.secrets(of: .own(of: agent))
        #expect((text != nil) == holders.contains(shelf.node))
        #expect(secrets.isEmpty != holders.contains(shelf.node))
      }
    }
  }

  @Test func `a replica is behind while the text of a write that the asker has seen is due`() throws
  {
    let shelves = try (1...3).map { try Shelf($0, of: 3) }
    var scribe = Scribe()
    let kept = try scribe.remember(["red apples"], at: shelves[0])
    try shelves[1].apply(scribe.facts)
    let (replica, stamp) = (shelves[1].engine, try #require(scribe.facts.last).stamp)
    replica.now = stamp.time.milliseconds
    var keys = kept.parcel
    keys.texts = []
    try shelves[1].take(keys)
    let unaware = SpaceQuery(
      .own(of: Scribe.ann), .recall("apples", nil), atMilliseconds: 0)
    var question = unaware
    question.position.advance(stamp.lane, to: stamp.number)
    #expect(try replica.answer(question).isBehind)
    #expect(try replica.answer(unaware).isBehind == false)
    // A text that is missing for long is left to the repair, and delays no reader.
    replica.now += 1_000
    #expect(try replica.answer(question).isBehind == false)
    replica.now -= 1_000
    try shelves[1].take(kept.parcel)
    let answer = try replica.answer(question)
    #expect(!answer.isBehind && answer.findings.count == 1)
  }

  @Test func `five nodes of which one is lost answer as one that holds everything`() throws {
    let one = try Shelf()
    let shelves = try (1...5).map { try Shelf($0, of: 5) }
    var scribe = Scribe()
    try write(&scribe, shelves)
    try Shelf.settle(shelves)
    // The one takes every key and text that the five have.
    try one.apply(scribe.facts)
    for shelf in shelves {
      var parcel = ReplicaBatch()
      for agent in Self.agents {
        let space = SpaceID.own(of: agent)
        parcel.secrets += try shelf.engine.store.secrets(of: space).map {
          ReplicaBatch.Key(space: space, seed: $0.seed)
        }
        try shelf.engine.store.forEachText(of: space) { parcel.texts.append($0) }
      }
      try one.take(parcel)
    }
    let expected = try answers("apples", [one])
    for lost in shelves.indices {
      let rest = shelves.filter { $0.node != shelves[lost].node }
      #expect(try answers("apples", rest) == expected)
    }
    // Once the lost one is no member any more, three others hold what it held.
    let rest = Array(shelves.dropFirst())
    for shelf in rest { shelf.view.members.removeFirst() }
    try Shelf.settle(rest)
    for agent in Self.agents {
      let holding = try rest.count {
        try $0.engine.store.secrets(of: .own(of: agent)).isEmpty == false
      }
      #expect(holding == 3)
    }
    #expect(try answers("apples", rest) == expected)
  }

  @Test func `a node that holds no space writes to it all the same`() throws {
    let shelves = try (1...5).map { try Shelf($0, of: 5) }
    var scribe = Scribe()
    let space = SpaceID.own(of: Scribe.ann)
    let holders = shelves[0].engine.holders(of: space)
    let stranger = try #require(shelves.first { !holders.contains($0.node) })
    let holder = try #require(shelves.first { holders.contains($0.node) })
    try scribe.remember(["the first word"], at: holder)
    for shelf in shelves where shelf.node != holder.node { try shelf.apply(scribe.facts) }
    try Shelf.settle(shelves)
    let before = scribe.facts.count
    let kept = try scribe.remember(["a word from afar"], at: stranger, from: 2)
    #expect(kept.operations.count == 1 && kept.parcel.secrets.isEmpty)
    #expect(throws: MemoryEngineFault.notHeld(space)) {
      try stranger.engine.recall("afar", in: space)
    }
    for shelf in shelves where shelf.node != stranger.node {
      try shelf.apply(Array(scribe.facts[before...]))
    }
    try Shelf.settle(shelves)
    #expect(try holder.engine.recall("afar", in: space).first == MemoryID(high: 5, low: 2))
    #expect(try stranger.engine.store.text(of: MemoryID(high: 5, low: 2)) == nil)
  }

  @Test func `who is made a holder gets what was remembered before`() throws {
    let shelves = try (1...5).map { try Shelf($0, of: 5) }
    var scribe = Scribe()
    let space = SpaceID.own(of: Scribe.ann)
    try scribe.remember(["the first word"], at: shelves[0])
    for shelf in shelves.dropFirst() { try shelf.apply(scribe.facts) }
    try Shelf.settle(shelves)
    var description = try #require(shelves[0].engine.directory.space(space)).description
    description.replicas = 5
    let written = scribe.write([.describe(description)])
    for shelf in shelves { try shelf.apply(written.map { (operation: $0.0, stamp: $0.1) }) }
    try Shelf.settle(shelves)
    for shelf in shelves { #expect(try shelf.engine.recall("word", in: space).count == 1) }
  }

  @Test func `a node that is no holder searches nothing, and shows only texts that it has`() throws
  {
    let shelves = try (1...5).map { try Shelf($0, of: 5) }
    let space = SpaceID.own(of: Scribe.ann)
    let holders = shelves[0].engine.holders(of: space)
    let stranger = try #require(shelves.first { !holders.contains($0.node) })
    #expect(throws: MemoryEngineFault.notHeld(space)) {
      try stranger.engine.recall("word", in: space)
    }
    var scribe = Scribe()
    let kept = try scribe.remember(["the first word"], at: stranger)
    let question = SpaceQuery(
      space, .texts([MemoryID(high: 5, low: 1)]), atMilliseconds: 2_000)
    #expect(try stranger.engine.answer(question).findings.count == 1)
    #expect(throws: MemoryEngineFault.notHeld(space)) {
      try stranger.engine.recall("word", in: space)
    }
    // Its key goes to the holders with the text, and does not stay.
    for shelf in shelves where shelf.node != stranger.node { try shelf.apply(scribe.facts) }
    try Shelf.settle(shelves)
    #expect(try stranger.engine.store.secrets(of: space).isEmpty)
    #expect(throws: MemoryEngineFault.notHeld(space)) { try stranger.engine.answer(question) }
    // What only passed through is gone from the files, too, once the space is erased.
    let forgetting = MemoryDeletion(agent: Scribe.ann, space: space, memory: nil)
    try stranger.apply(scribe.write([.forget(forgetting)]).map { (operation: $0.0, stamp: $0.1) })
    try Shelf.settle([stranger])
    #expect(try stranger.hasInFiles(Array(kept.parcel.texts[0].bytes.suffix(24))) == false)
  }

  @Test func `a text that its card does not name is refused, and drives out none that it does`()
    throws
  {
    let shelf = try Shelf(1, of: 2)
    let other = try Shelf(2, of: 2)
    var scribe = Scribe()
    let kept = try scribe.remember(["a true word"], at: shelf)
    try other.apply(scribe.facts)
    var forged = kept.parcel
    var bytes = forged.texts[0].bytes
    bytes[bytes.count - 1] ^= 1
    forged.texts = [
      EncryptedContent(memory: MemoryID(high: 5, low: 1), space: .own(of: Scribe.ann), bytes: bytes)
    ]
    for place in [other, shelf] { try place.take(forged) }
    #expect(try other.engine.store.text(of: MemoryID(high: 5, low: 1)) == nil)
    #expect(try shelf.engine.store.text(of: MemoryID(high: 5, low: 1)) == kept.parcel.texts[0])
    // What was taken before is taken again without a change.
    for _ in 0..<2 { try other.take(kept.parcel) }
    #expect(try other.engine.recall("true", in: .own(of: Scribe.ann)).count == 1)
  }

  @Test func `a holder that has taken a text can open it, whatever else was lost`() throws {
    let (home, holder) = (try Shelf(1, of: 2), try Shelf(2, of: 2))
    var scribe = Scribe()
    try scribe.remember(["the first one never arrives"], at: home)
    let second = try scribe.remember(["green tea"], at: home, from: 2)
    try holder.apply(scribe.facts)
    try holder.take(second.parcel)
    #expect(
      try holder.engine.recall("tea", in: .own(of: Scribe.ann)) == [MemoryID(high: 5, low: 2)])
  }

  @Test(arguments: [SpaceID.own(of: Scribe.ann), .common])
  func `a space that was restored without its key is searched and written again`(space: SpaceID)
    throws
  {
    var scribe = Scribe()
    try scribe.remember(["green tea"], in: space, at: try Shelf())
    let restored = try Shelf()
    try restored.apply(scribe.facts)
    restored.engine.now = Scribe.longAfter
    // What earlier programs acknowledged in this state: a text for a key that nobody has.
    let unreadable = try scribe.remember(["black tea"], in: space, at: restored, from: 2)
    #expect(unreadable.parcel.needsConfirmation(isQuorum: false))
    #expect(throws: MemoryEngineFault.notHeld(space)) {
      try restored.engine.recall("tea", in: space)
    }
    try Shelf.settle([restored])
    #expect(try restored.engine.recall("tea", in: space).isEmpty)
    let agent = space == .common ? Scribe.ben : Scribe.ann
    try scribe.remember(["white tea"], by: agent, in: space, at: restored, from: 3)
    #expect(try restored.engine.recall("tea", in: space) == [MemoryID(high: 5, low: 3)])
    let loss = try restored.engine.answer(
      SpaceQuery(space, .lost(among: []), atMilliseconds: 0))
    #expect(loss.missing == 2 && loss.findings.map(\.memory.low) == [1, 2])
  }

  @Test func `a second attempt with an additional key encrypts the text again`() throws {
    var scribe = Scribe()
    let space = SpaceID.own(of: Scribe.ann)
    try scribe.remember(["green tea"], at: try Shelf())
    let restored = try Shelf()
    try restored.apply(scribe.facts)
    let new = NewMemory(
      memory: MemoryID(high: 5, low: 2), form: .fact, text: Array(#"{"text":"white tea"}"#.utf8),
      expiresMilliseconds: nil, replaced: [])
    let first = try restored.engine.keep([new], in: space, by: Scribe.ann, atMilliseconds: 1)
    #expect(first.parcel.secrets.isEmpty)
    let second = try scribe.remember(["white tea"], at: restored, from: 2, renewingKey: true)
    #expect(second.parcel.secrets.count == 1 && second.operations.count == 2)
    #expect(try restored.engine.recall("tea", in: space) == [new.memory])
  }
}
