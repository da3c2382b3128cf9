import MemoryCore
import Operations
import Primitives
import Records
import Testing

struct SpaceContentsTests {
  private static let first = MemoryID(high: 9, low: 1)
  private static let second = MemoryID(high: 9, low: 2)

  private static func card(
    _ memory: MemoryID = first, by agent: AgentID = Facts.ben, form: MemoryForm = .fact,
    replacing replaced: [MemoryID] = [], digest: UInt64 = 1
  ) -> MemoryOperation {
    .remember(
      MemoryMetadata(
        agent: agent, space: Facts.shared, memory: memory, form: form, replaced: replaced,
        digest: Digest(words: digest, 0, 0, 0), byteCount: 100))
  }

  private static func use(
    _ request: UInt64, isSuccess: Bool = true, reward: Int64 = 500_000
  ) -> MemoryOperation {
    .use(
      MemoryUse(
        agent: Facts.cat, space: Facts.shared, memory: first,
        request: CountRequestID(high: 0, low: request), isSuccess: isSuccess,
        reward: SignedFraction(reward), milliseconds: 40, tokens: 10))
  }

  private static func support(
    _ agent: AgentID, _ isSupporting: Bool = true
  ) -> MemoryOperation {
    .support(
      InsightSupport(
        agent: agent, space: Facts.shared, memory: first, isSupporting: isSupporting))
  }

  private func contents(_ facts: [(MemoryOperation, OperationStamp)]) -> SpaceContents {
    var contents = SpaceContents(space: Facts.shared, owner: Facts.ann)
    for (operation, stamp) in facts { contents.apply(operation, at: stamp) }
    return contents
  }

  @Test func `the earliest card wins, and replacement and deletion are permanent`() throws {
    let facts: [(MemoryOperation, OperationStamp)] = [
      (Self.card(), Facts.stamp(10)), (Self.card(digest: 2), Facts.stamp(12)),
      (Self.card(Self.second, replacing: [Self.first]), Facts.stamp(20)),
      (
        .forget(MemoryDeletion(agent: Facts.ann, space: Facts.shared, memory: Self.second)),
        Facts.stamp(30)
      ),
      (
        .forget(MemoryDeletion(agent: Facts.cat, space: Facts.shared, memory: Self.first)),
        Facts.stamp(40)
      ),
    ]
    for order in Facts.permutations(of: facts) {
      let contents = contents(order)
      let first = try #require(contents.memory(Self.first))
      #expect(first.card.digest.words.0 == 1)
      #expect(first.replacement == Self.second)
      // A deletion by an unrelated agent has no effect; one by the space's owner does.
      #expect(!first.isForgotten && !first.isCurrent(at: 50))
      #expect(contents.memory(Self.second)?.isForgotten == true)
      let second = try #require(contents.memory(Self.second))
      #expect(try contents.reader.history(of: second.card).map(\.card) == [first.card])
    }
  }

  @Test func `the author's latest copy holds the text, and is deleted with its memory`() throws {
    let copies = (3...5).map { MemoryID(high: 9, low: $0) }
    func restore(_ copy: MemoryID, by agent: AgentID) -> MemoryOperation {
      .restore(MemoryRestoration(agent: agent, space: Facts.shared, memory: Self.first, copy: copy))
    }
    let facts: [(MemoryOperation, OperationStamp)] = [
      (Self.card(), Facts.stamp(10)), (restore(copies[0], by: Facts.ben), Facts.stamp(20)),
      (restore(copies[1], by: Facts.ben), Facts.stamp(30)), (Self.card(copies[1]), Facts.stamp(31)),
      (restore(copies[2], by: Facts.ann), Facts.stamp(40)),
    ]
    for order in Facts.permutations(of: facts) {
      var contents = contents(order)
      #expect(contents.memory(Self.first)?.textID == copies[1])
      #expect(try contents.reader.memory(withText: copies[1])?.card.memory == Self.first)
      let deletion = MemoryDeletion(agent: Facts.ben, space: Facts.shared, memory: Self.first)
      contents.apply(.forget(deletion), at: Facts.stamp(50))
      #expect(contents.memory(copies[1])?.isForgotten == true)
    }
  }

  @Test func `uses add up and a retried one counts once, in any order`() throws {
    let facts: [(MemoryOperation, OperationStamp)] = [
      (Self.card(), Facts.stamp(10)), (Self.use(1), Facts.stamp(20)),
      (Self.use(1, isSuccess: false, reward: -1_000_000), Facts.stamp(30)),
      (Self.use(2, isSuccess: false, reward: 100_000), Facts.stamp(25)),
    ]
    for order in Facts.permutations(of: facts) {
      let tally = try #require(contents(order).memory(Self.first)?.tally)
      #expect(tally.uses == 2 && tally.successes == 1)
      #expect(tally.rewardMillionths == 300_000)
      #expect(tally.milliseconds == 40 && tally.tokens == 10)
    }
  }

  @Test func `an insight becomes a conclusion at the stamp of its third supporter`() throws {
    let facts: [(MemoryOperation, OperationStamp)] = [
      (Self.card(form: .insight), Facts.stamp(10)), (Self.support(Facts.cat), Facts.stamp(20)),
      (Self.support(Facts.ann, false), Facts.stamp(25)), (Self.support(Facts.ann), Facts.stamp(30)),
    ]
    for order in Facts.permutations(of: facts) {
      let insight = try #require(contents(order).memory(Self.first))
      #expect(insight.supporters == [Facts.ann, Facts.ben, Facts.cat])
      #expect(insight.formedMilliseconds == 30)
    }
    let fewer = contents(Array(facts.prefix(3))).memory(Self.first)
    #expect(fewer?.supporters == [Facts.ben, Facts.cat])
    #expect(fewer?.formedMilliseconds == nil)
  }

  @Test func `links are traversed transitively, and observations outweigh claims`() throws {
    let third = MemoryID(high: 9, low: 3)
    func link(_ source: MemoryID, _ target: MemoryID, _ confidence: UInt32) -> MemoryOperation {
      .link(
        MemoryLink(
          agent: Facts.ben, space: Facts.shared, source: source, target: target,
          relation: "causes", uplift: SignedFraction(900_000), confidenceMillionths: confidence,
          reason: nil))
    }
    var facts: [(MemoryOperation, OperationStamp)] = [
      (link(Self.first, Self.second, 100_000), Facts.stamp(1)),
      (link(Self.first, Self.second, 800_000), Facts.stamp(2)),
      (link(Self.second, third, 500_000), Facts.stamp(3)),
    ]
    let links = try contents(facts).reader.links(around: Self.first, depth: 2, relation: nil)
    #expect(links.map(\.depth) == [1, 2])
    #expect(links.map(\.confidenceMillionths) == [800_000, 400_000])
    #expect(
      try contents(facts).reader.links(around: third, depth: 1, relation: "causes").count == 1)
    #expect(try contents(facts).reader.links(around: third, depth: 1, relation: "helps").isEmpty)
    for number in 0..<UInt64(12) {
      let isWith = number.isMultiple(of: 2)
      // Outcomes are 0.6 and 0.4 with the source memory, 0.1 and -0.1 without it.
      let spread: Int64 = number % 4 < 2 ? 100_000 : -100_000
      facts.append(
        (
          .observe(
            MemoryObservation(
              agent: Facts.ben, space: Facts.shared, source: Self.first, target: Self.second,
              request: CountRequestID(high: 1, low: number), isSourcePresent: isWith,
              outcome: SignedFraction((isWith ? 500_000 : 0) + spread))), Facts.stamp(100 + number)
        ))
    }
    let observed = try #require(contents(facts).uplift(from: Self.first, to: Self.second))
    #expect(observed.millionths == 500_000)
    #expect(observed.with == 6 && observed.without == 6)
    #expect(observed.confidenceMillionths > 999_000)
    #expect(contents(facts.reversed()).uplift(from: Self.first, to: Self.second) == observed)
    #expect(contents(Array(facts.prefix(8))).uplift(from: Self.first, to: Self.second) == nil)
  }

  @Test func `a restricted card replaces only its own agent's memories, in any order`() throws {
    for agent in [Facts.ben, Facts.cat] {
      guard case .remember(var card) = Self.card(Self.second, replacing: [Self.first]) else {
        return
      }
      (card.agent, card.isRestricted) = (agent, true)
      let facts = [(Self.card(), Facts.stamp(10)), (.remember(card), Facts.stamp(20))]
      for contents in Facts.permutations(of: facts).map(contents) {
        #expect(contents.memory(Self.first)?.isCurrent(at: 50) == (agent != Facts.ben))
        #expect(try contents.reader.history(of: card).count == (agent == Facts.ben ? 1 : 0))
      }
    }
  }

  @Test func `a link is gone once every agent has withdrawn its latest claim`() throws {
    func link(_ agent: AgentID, isRemoved: Bool) -> MemoryOperation {
      let (space, source, target) = (Facts.shared, Self.first, Self.second)
      return .link(
        isRemoved
          ? MemoryLink(
            removing: "causes", agent: agent, space: space, source: source, target: target)
          : MemoryLink(
            agent: agent, space: space, source: source, target: target, relation: "causes",
            uplift: SignedFraction(0), confidenceMillionths: 1, reason: nil))
    }
    let facts = [
      (link(Facts.ben, isRemoved: false), Facts.stamp(1)),
      (link(Facts.ben, isRemoved: true), Facts.stamp(2)),
      (link(Facts.cat, isRemoved: true), Facts.stamp(3)),
      (link(Facts.cat, isRemoved: false), Facts.stamp(4)),
    ]
    for contents in Facts.permutations(of: facts).map(contents) {
      #expect(contents.claims(at: Self.second).map(\.agent) == [Facts.cat])
    }
    #expect(contents(Array(facts.prefix(3))).claims(at: Self.first).isEmpty)
  }
}

extension SpaceContents {
  fileprivate var reader: SpaceReader { SpaceReader { _ in self } }
}
