import AnswerCore
import Crypto
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Answers to a question for texts.
@Suite struct TextAnswerTests {
  private static let form = AnswerFormat(.free)
  private static let said = [
    "The sky is blue because of Rayleigh scattering.", "It is the dust.",
    "Because of Rayleigh scattering, the sky is blue.", "It's not the dust.", "That is the dust.",
    "The sky is blue because of Rayleigh scattering!",
  ]
  private static let agents = said.indices.map { AgentID(high: 0x7e, low: UInt64($0)) }

  /// The question with its answers, and its true answer in other words if it is `resolved`.
  private static func operations(resolved: Bool) -> [Placed] {
    let registrations = agents.enumerated().map { place, agent in
      SwarmOperation.register(Samples.registration(agent, token: UInt64(place) + 10))
    }
    let answers = zip(agents, said).map { agent, text in
      SwarmOperation.answer(Samples.answer(agent, value: text, form: form))
    }
    let truth = Samples.resolution(
      value: "The sky is blue, because of the Rayleigh scattering", form: form)
    return
      ([
        .register(Samples.registration()),
        .register(Samples.registration(Samples.judge, capabilities: [.resolve], token: 8)),
        .ask(Samples.posting(form: form)),
      ] + registrations + answers + (resolved ? [.resolve(truth)] : [])).enumerated().map {
        Placed($1, at: Samples.stamp(UInt64($0) + 1, lane: UInt64($0)))
      }
  }

  @Test func `answers in slightly other words count as one, whatever comes first`() throws {
    var operations = Self.operations(resolved: false)
    let first = try #require(Run(operations).tables.reading(of: Samples.question)?.explain())
    let groups = first.outcome.outcome.groups
    #expect(groups.map(\.count) == [3, 2, 1])
    #expect(first.outcome.outcome.winner == Self.form.key(of: Self.said[0]))
    #expect(first.keys[2] == first.keys[0] && first.keys[4] == first.keys[1])
    #expect(first.keys[3] != first.keys[1])
    #expect(first.nearnessMillionths[0] == 1_000_000 && first.nearnessMillionths[2] < 1_000_000)
    var generator = Xoshiro256(seed: 1)
    for _ in 0..<50 {
      generator.shuffle(&operations)
      #expect(Run(operations).tables.reading(of: Samples.question)?.explain() == first)
    }
  }

  @Test func `what is right is the same awake, at rest and after a restart`() throws {
    let right = [true, false, true, false, false, true]
    var run = RestingRun()
    for placed in Self.operations(resolved: true) { try run.apply(placed, effort: 1) }
    func judged(_ tables: LiveTables) -> [Bool?] {
      Self.agents.map { tables.answer(Samples.question, $0)?.isCorrect }
    }
    func expectSame(_ tables: LiveTables, _ explained: ExplainedOutcome) throws {
      #expect(Self.agents.map { tables.score($0)?.correct == 1 } == right)
      var read: [CountedAnswers] = []
      let reading = try #require(tables.reading(of: Samples.question))
      #expect(try reading.explain(reading: run.stored, into: &read) == explained)
      #expect(
        try reading.knowing(read.first).explain(reading: run.stored, into: &read) == explained)
    }
    let explained = try #require(run.tables.reading(of: Samples.question)?.explain())
    #expect(judged(run.tables) == right)
    run.store()
    let awake = try LiveTables(restoring: run.stored, rowSet: run.tables.rowSet.bytes)
    #expect(judged(awake) == right)
    try expectSame(awake, explained)

    run.rest(endedBefore: 1_000_000)
    #expect(!run.tables.isAwake(Samples.question))
    try expectSame(run.tables, explained)
    let answers = try run.stored.answers(to: Samples.question)
    for answer in answers.list {
      let place = try #require(Self.agents.firstIndex(of: answer.agent))
      #expect(run.tables.summary(of: answer).isCorrect == right[place])
    }
    var woken = try LiveTables(restoring: run.stored, rowSet: run.tables.rowSet.bytes)
    try expectSame(woken, explained)
    let isTaken = woken.wake(Samples.question, with: answers)
    #expect(isTaken)
    #expect(judged(woken) == right)
    try expectSame(woken, explained)
  }
}
