import Crypto
import Memories
import MemoryCore
import MemoryStorage
import Operations
import Primitives
import Records
import Testing

struct LibraryTests {
  private static let texts = [
    "Ann likes green tea and never drinks coffee", "The database runs on port 5432",
    "Ben moved to Lisbon in May", "Deploy with make release, then tell the team",
  ]

  private func memory(_ number: UInt64) -> MemoryID { MemoryID(high: 5, low: number) }

  @Test func `what was remembered is found by its words and by its meaning`() throws {
    let shelf = try Shelf()
    var scribe = Scribe()
    try scribe.remember(Self.texts, at: shelf)
    let space = SpaceID.own(of: Scribe.ann)
    #expect(try shelf.engine.recall("which port has the database", in: space).first == memory(2))
    #expect(try shelf.engine.recall("What does Ann drink?", in: space).first == memory(1))
    try shelf.reopen()
    #expect(try shelf.engine.recall("Lisbon", in: space).first == memory(3))
    let answer = try shelf.engine.answer(
      SpaceQuery(space, .texts([memory(3)]), atMilliseconds: 2_000))
    #expect(answer.findings.map(\.text) == [Array(#"{"text":"\#(Self.texts[2])"}"#.utf8)])
  }

  @Test
  func `two nodes with the same facts and texts answer the same, in whatever order they came`()
    throws
  {
    let first = try Shelf(1, of: 2)
    let second = try Shelf(2, of: 2)
    var scribe = Scribe()
    var parcel = ReplicaBatch()
    for number in 0..<40 {
      let text = "\(Self.texts[number % 4]) \(number / 4)"
      let kept = try scribe.remember([text], at: first, from: UInt64(number) + 1)
      parcel.secrets += kept.parcel.secrets
      parcel.texts += kept.parcel.texts
    }
    // Half of the texts come before their cards, and half after them.
    parcel.texts.reverse()
    var early = parcel
    early.texts.removeLast(20)
    try second.take(early)
    try second.apply(scribe.facts.reversed())
    let space = SpaceID.own(of: Scribe.ann)
    #expect(try second.engine.recall("tea", in: space).isEmpty == false)
    try second.take(parcel)
    for question in ["tea", "port 7", "who moved", "release 3", "nothing of this"] {
      let questions = SpaceQuery(space, .recall(question, nil), atMilliseconds: 2_000)
      #expect(try first.engine.answer(questions) == second.engine.answer(questions))
    }
  }

  @Test func `nobody sees what is another agent's, until that agent lets it in`() throws {
    let shelf = try Shelf()
    var scribe = Scribe()
    try scribe.remember(Self.texts, at: shelf)
    let space = SpaceID.own(of: Scribe.ann)
    #expect(throws: MemoryEngineFault.unknownMemory(memory(1))) {
      try shelf.engine.memory(memory(1), for: Scribe.ben)
    }
    #expect(throws: MemoryEngineFault.unknownSpace(space)) {
      try shelf.engine.require(.read, of: Scribe.ben, in: space)
    }
    let known = try #require(shelf.engine.directory.space(space)).description
    var description = known
    description.readers = .admitted
    let admission = SpaceAdmission(
      agent: Scribe.ann, space: space, reader: Scribe.ben, right: .read)
    let written = scribe.write([.describe(description), .admit(admission)])
    try shelf.apply(written.map { (operation: $0.0, stamp: $0.1) })
    #expect(try shelf.engine.memory(memory(1), for: Scribe.ben).card.agent == Scribe.ann)
    #expect(throws: MemoryEngineFault.notAllowed(space, needs: .write)) {
      try shelf.engine.require(.write, of: Scribe.ben, in: space)
    }
  }

  @Test func `what is replaced, forgotten or over is not found`() throws {
    let shelf = try Shelf()
    var scribe = Scribe()
    try scribe.remember(Self.texts, at: shelf)
    let space = SpaceID.own(of: Scribe.ann)
    #expect(try shelf.engine.recall("port", in: space).first == memory(2))
    try scribe.remember(
      ["The database runs on port 6000"], at: shelf, from: 9, replacing: [memory(2)])
    #expect(try shelf.engine.recall("port", in: space).contains(memory(2)) == false)
    let card = try shelf.engine.memory(memory(9), for: Scribe.ann).card
    #expect(try shelf.engine.reader(of: space).history(of: card).map(\.card.memory) == [memory(2)])
    let forgetting = MemoryDeletion(agent: Scribe.ann, space: space, memory: memory(9))
    try shelf.apply(scribe.write([.forget(forgetting)]).map { (operation: $0.0, stamp: $0.1) })
    #expect(try shelf.engine.recall("port", in: space).contains(memory(9)) == false)
    try Shelf.settle([shelf])
    #expect(try shelf.engine.store.text(of: memory(9)) == nil)
  }

  @Test func `no text stands in a file, and who has no key reads none`() throws {
    let shelf = try Shelf()
    var scribe = Scribe()
    let kept = try scribe.remember(Self.texts, at: shelf)
    try shelf.engine.close()
    for text in Self.texts { #expect(try shelf.hasInFiles(Array(text.utf8.prefix(12))) == false) }
    #expect(try shelf.hasInFiles(Array(kept.parcel.texts[0].bytes.suffix(16))))
    let other = try Shelf(2, of: 2)
    var parcel = kept.parcel
    let keys = parcel.secrets
    parcel.secrets = []
    try other.take(parcel)
    try other.apply(scribe.facts)
    other.engine.now = Scribe.longAfter
    let space = SpaceID.own(of: Scribe.ann)
    #expect(throws: MemoryEngineFault.notHeld(space)) { try other.engine.recall("tea", in: space) }
    parcel.secrets = keys
    try other.take(parcel)
    #expect(try other.engine.recall("tea", in: space).first == memory(1))
  }

  @Test func `of an erased space neither key nor text is left, and old copies stay closed`() throws
  {
    let shelf = try Shelf()
    var scribe = Scribe()
    let kept = try scribe.remember(Self.texts, at: shelf)
    let space = SpaceID.own(of: Scribe.ann)
    let forgetting = MemoryDeletion(agent: Scribe.ann, space: space, memory: nil)
    try shelf.apply(scribe.write([.forget(forgetting)]).map { (operation: $0.0, stamp: $0.1) })
    #expect(throws: MemoryEngineFault.unknownSpace(space)) {
      try shelf.engine.recall("tea", in: space)
    }
    #expect(try Shelf.settle([shelf]) == [.erase(SpaceErasure(space: space))])
    try shelf.engine.close()
    for text in kept.parcel.texts {
      #expect(try shelf.hasInFiles(Array(text.bytes.suffix(24))) == false)
    }
    // A copy of the texts that comes back finds no key.
    try shelf.take(kept.parcel)
    #expect(try shelf.engine.store.secrets(of: space).isEmpty)
    #expect(try shelf.engine.store.text(of: memory(1)) == nil)
    let said = (operation: MemoryOperation.erase(SpaceErasure(space: space)), stamp: scribe.stamp())
    try shelf.apply([said])
    #expect(try Shelf.settle([shelf]) + Shelf.settle([shelf]) == [])
    // The agent goes on with another space.
    try scribe.remember(["a new beginning"], at: shelf, from: 50)
    let next = shelf.engine.directory.ownSpace(of: Scribe.ann)
    #expect(try next != space && shelf.engine.recall("beginning", in: next) == [memory(50)])
  }

  @Test func `a memory that is forgotten before its whole space keeps no duty from being done`()
    throws
  {
    let shelf = try Shelf()
    var scribe = Scribe()
    try scribe.remember(Self.texts, at: shelf)
    let space = SpaceID.own(of: Scribe.ann)
    for memory in [memory(1), nil] {
      let forgetting = MemoryDeletion(agent: Scribe.ann, space: space, memory: memory)
      try shelf.apply(scribe.write([.forget(forgetting)]).map { (operation: $0.0, stamp: $0.1) })
    }
    #expect(try Shelf.settle([shelf]) == [.erase(SpaceErasure(space: space))])
    #expect(shelf.engine.replication.status.isReady)
  }

  @Test func `what has ended is not shown, and its text is gone a day later`() throws {
    let shelf = try Shelf()
    var scribe = Scribe()
    let end: UInt64 = 5_000
    try scribe.remember(["a parcel comes today"], at: shelf, until: end)
    try Shelf.settle([shelf])
    #expect(try shelf.engine.memory(memory(1), for: Scribe.ann).card.expiresMilliseconds == end)
    shelf.engine.now = end
    #expect(throws: MemoryEngineFault.unknownMemory(memory(1))) {
      try shelf.engine.memory(memory(1), for: Scribe.ann)
    }
    try Shelf.settle([shelf])
    #expect(try shelf.engine.store.text(of: memory(1)) != nil)
    shelf.engine.now = end + 86_400_001
    try Shelf.settle([shelf])
    #expect(try shelf.engine.store.text(of: memory(1)) == nil)
    try Shelf.settle([shelf])
    #expect(try shelf.engine.store.missingCount() == 0)
  }

  @Test func `a key that no lane names seals nothing`() throws {
    let first = try Shelf(1, of: 2)
    let second = try Shelf(2, of: 2)
    var lost = Scribe()
    // The first node made a key, and its write got nowhere.
    _ = try first.engine.makeKey(of: .own(of: Scribe.ann), for: Scribe.ann)
    try lost.remember(["one"], at: second)
    try first.apply(lost.facts)
    let kept = try lost.remember(["two"], at: first, from: 2)
    try second.take(kept.parcel)
    try second.apply(Array(lost.facts.suffix(1)))
    #expect(try second.engine.recall("two", in: .own(of: Scribe.ann)).first == memory(2))
  }

  @Test func `an agent makes so many spaces, and may go on when it has erased one`() throws {
    let shelf = try Shelf()
    var scribe = Scribe()
    let spaces = (0..<UInt64(MemoryEngine.spacesMax)).map { SpaceID(high: 7, low: $0) }
    let described = spaces.map { space in
      MemoryOperation.describe(
        SpaceDescription(agent: Scribe.ann, space: space, name: "s", readers: .owner, key: .zero))
    }
    try shelf.apply(scribe.write(described).map { (operation: $0.0, stamp: $0.1) })
    let next = SpaceID(high: 8, low: 0)
    #expect(throws: MemoryEngineFault.tooManySpaces(Scribe.ann)) {
      try shelf.engine.makeKey(of: next, for: Scribe.ann)
    }
    let forgetting = MemoryDeletion(agent: Scribe.ann, space: spaces[0], memory: nil)
    try shelf.apply(scribe.write([.forget(forgetting)]).map { (operation: $0.0, stamp: $0.1) })
    _ = try shelf.engine.makeKey(of: next, for: Scribe.ann)
  }

  @Test func `a name that is taken keeps its text`() throws {
    let shelf = try Shelf()
    var scribe = Scribe()
    let first = try scribe.remember(["one"], at: shelf)
    let again = try scribe.remember(["one"], at: shelf)
    #expect(first.parcel.texts == again.parcel.texts)
    #expect(throws: MemoryEngineFault.nameTaken(memory(1))) {
      try scribe.remember(["two"], at: shelf)
    }
  }

  @Test func `a writer hears of memories that say nearly the same`() throws {
    let shelf = try Shelf()
    var scribe = Scribe()
    try scribe.remember(Self.texts, at: shelf)
    let kept = try scribe.remember([Self.texts[1] + "."], at: shelf, from: 9)
    #expect(kept.similar.map { $0.map(\.memory) } == [[memory(2)]])
    let found = try shelf.engine.recall("database port", in: .own(of: Scribe.ann))
    // Of two that say the same the newer is shown.
    #expect(found.filter { [memory(2), memory(9)].contains($0) } == [memory(9)])
  }
}
