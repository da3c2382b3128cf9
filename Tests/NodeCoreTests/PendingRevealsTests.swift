import AnswerCore
import NodeCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Answers that a node seals, keeps to itself, and shows when their question takes no more.
@Suite struct KeptAnswersTests {
  private static let question = QuestionID(high: 2, low: 1)
  private static let deadline: UInt64 = 1_000
  /// When answers are shown: blocks take others until then.
  private static let opens: UInt64 = 1_501

  private static func answer(_ number: UInt64) -> SwarmOperation {
    .open(
      AnswerReveal(
        AnswerPosting(
          question: question, agent: AgentID(high: 1, low: number), form: AnswerFormat(.short),
          value: "Paris", content: "It is Paris, I think.",
          reasoning: "I have been there more than once.", confidenceMillionths: 900_000,
          stakeMillionths: 0), salt: AnswerSalt(high: 9, low: number)))
  }

  /// A swarm that has taken so many answers, and what it has written.
  private static func answered(
    _ count: UInt64 = 1
  ) throws -> (swarm: LonelySwarm, written: StorageBatch) {
    var swarm = try LonelySwarm()
    var terms = QuestionTerms(AnswerFormat(.short))
    terms.mode = .bft
    swarm.submit(
      [
        .ask(
          QuestionPosting(
            question: question, asker: AgentID(high: 1, low: 0), terms: terms,
            text: "Which is the capital of France?", category: .factual,
            deadlineMilliseconds: LonelySwarm.time(deadline), minimumAnswers: 1, choices: []))
      ], at: 0)
    let first = swarm.endTurn(at: 1)
    swarm.handle(.durable(through: try #require(first).sequence), at: 2)
    swarm.submit((1...count).map(answer), at: 3)
    let written = try #require(write(&swarm, at: 4))
    swarm.handle(.durable(through: written.sequence), at: 14)
    return (swarm, written)
  }

  /// Ends turns until what was written is applied, as many answers take some.
  private static func write(_ swarm: inout LonelySwarm, at milliseconds: UInt64) -> StorageBatch? {
    for time in milliseconds..<milliseconds + 10 {
      swarm.handle(.deadline, at: time)
      if let batch = swarm.endTurn(at: time) { return batch }
    }
    return nil
  }

  private static func operations(_ batch: StorageBatch?) -> [[UInt8]] {
    batch?.bundles.flatMap(\.operations) ?? []
  }

  @Test func `an answer is sealed, and shown when no block takes others`() throws {
    var (swarm, written) = try Self.answered()
    let shown = Self.answer(1).encoded
    guard case .open(let answer) = Self.answer(1) else { return }
    #expect(Self.operations(written) == [SwarmOperation.seal(answer.sealed).encoded])
    #expect(written.withheld.map(\.bytes) == [shown] && written.released.isEmpty)
    #expect(swarm.machine.answersKept == 1)
    swarm.handle(.deadline, at: Self.opens - 1)
    let early = swarm.endTurn(at: Self.opens - 1)
    #expect(early == nil)
    #expect(swarm.machine.nextDeadline == .origin + .milliseconds(Self.opens))
    let late = swarm.endTurn(at: Self.opens)
    #expect(Self.operations(late) == [shown])
    #expect(late?.released == written.withheld.map(\.digest))
    #expect(swarm.machine.answersKept == 0 && swarm.machine.answersShown == 1)
    let known = swarm.machine.tables.answer(Self.question, AgentID(high: 1, low: 1))
    #expect(known?.key == answer.posting.key)
  }

  @Test func `when everybody has answered nobody waits for the deadline`() throws {
    var (swarm, _) = try Self.answered()
    var life = QuestionLifecycle(
      askedAt: LonelySwarm.time(0), deadline: LonelySwarm.time(Self.deadline))
    life.beginOpening(at: LonelySwarm.time(15))
    var courses = FinalPhases()
    courses.note(life, of: Self.question)
    swarm.handle(.courses(courses), at: 20)
    #expect(Self.operations(swarm.endTurn(at: 21)) == [Self.answer(1).encoded])
  }

  @Test func `when the truth is known what is hidden stays so`() throws {
    var (swarm, written) = try Self.answered()
    let judge = AgentID(high: 1, low: 0)
    swarm.submit(
      [
        .register(
          AgentRegistration(
            agent: judge, name: "Judge", description: "", platform: "custom", specialties: [],
            capabilities: .all, tokenDigest: Digest(words: 7, 0, 0, 0))),
        .resolve(
          Resolution(
            question: Self.question, resolver: judge, form: AnswerFormat(.short), value: "Paris")),
      ], at: 20)
    let declared = swarm.endTurn(at: 21)
    #expect(Self.operations(declared).count == 2)
    swarm.handle(.durable(through: try #require(declared).sequence), at: 22)
    let after = swarm.endTurn(at: 23)
    #expect(Self.operations(after).isEmpty)
    #expect(after?.released == written.withheld.map(\.digest))
    #expect(swarm.machine.answersKept == 0 && swarm.machine.answersLate == 1)
  }

  @Test func `while the clock may be wrong nothing is shown`() throws {
    var (swarm, _) = try Self.answered()
    swarm.doubt(until: 1_900, at: 20)
    let early = swarm.endTurn(at: 1_899)
    #expect(early == nil)
    #expect(Self.operations(swarm.endTurn(at: 1_900)) == [Self.answer(1).encoded])
  }

  @Test(arguments: [(1_600, true), (11_501, true), (11_502, false)] as [(UInt64, Bool)])
  func `a node that comes back shows what it kept, if it is in time`(
    time: UInt64, isInTime: Bool
  ) throws {
    let (swarm, written) = try Self.answered()
    var again = try LonelySwarm(swarm.machine.tables, withheld: written.withheld)
    #expect(again.machine.answersKept == 1)
    let batch = again.endTurn(at: time)
    #expect(Self.operations(batch) == (isInTime ? [Self.answer(1).encoded] : []))
    #expect(batch?.released == written.withheld.map(\.digest))
    #expect(again.machine.answersLate == (isInTime ? 0 : 1) && again.machine.answersKept == 0)
  }

  @Test func `a thousand answers are shown at once`() throws {
    var (swarm, written) = try Self.answered(1_000)
    #expect(written.withheld.count == 1_000)
    let batch = Self.write(&swarm, at: Self.opens)
    #expect(Self.operations(batch) == (1...1_000).map { Self.answer($0).encoded })
    #expect(batch?.bundles.count == 1)
  }

  @Test func `more answers than fit are refused, and those that are shown make room`() throws {
    let (known, _) = try Self.answered()
    var swarm = try LonelySwarm(known.machine.tables, keptAnswersMax: 2)
    for number in UInt64(2)...3 { swarm.submit([Self.answer(number)], at: 10) }
    #expect(!swarm.machine.hasRoom(forAnswers: 1, of: AgentID(high: 1, low: 4)))
    swarm.submit([Self.answer(4)], at: 11)
    guard case .write(_, .overloaded)? = swarm.effects.notices.first else {
      Issue.record("a node keeps more than it can")
      return
    }
    let sealed = swarm.endTurn(at: 12)
    swarm.handle(.durable(through: try #require(sealed).sequence), at: 13)
    #expect(Self.operations(swarm.endTurn(at: Self.opens)).count == 2)
    #expect(swarm.machine.hasRoom(forAnswers: 1, of: AgentID(high: 1, low: 4)))
    // One agent leaves room to others.
    #expect(!swarm.machine.hasRoom(forAnswers: 2, of: AgentID(high: 1, low: 4)))
  }
}
