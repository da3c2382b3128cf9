import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing
import Wire

/// Tests of the events that the ledger emits to subscribers.
@Suite struct EventTests {
  private static let question = Make.question(1)

  /// Returns a history with four agents, one per node, and a resolver.
  private func makeHistory() throws -> History {
    var history = try History(version: ProtocolVersion.latest)
    _ = try run(&history, at: 2_000, (1...4).map { Make.register($0) })
    _ = try run(&history, at: 2_100, [Make.register(9, [.resolve])])
    return history
  }

  private func answers(_ values: [String], form: AnswerFormat? = nil) -> [SwarmOperation] {
    values.enumerated().map { Make.answer(1, by: UInt64($0) + 1, $1, form: form) }
  }

  /// Executes operations as one block, assigning them to lanes round-robin.
  private func run(
    _ history: inout History, at time: UInt64,
    _ operations: [SwarmOperation] = Array(repeating: .tick(Tick()), count: 3)
  ) throws -> ExecutedBlock {
    let bundles = operations.enumerated().map { index, operation in
      history.bundle(lane: index % 4, at: time - 50 + UInt64(index), [operation])
    }
    let block = try history.run(history.block(at: time, bundles))
    #expect(block.results.allSatisfy { $0.code == .accepted })
    #expect(block.events.map(\.index) == Array(0..<UInt32(block.events.count)))
    #expect(block.events.allSatisfy { $0.height == block.height && $0.milliseconds == time })
    #expect(
      block.events.first?.kind
        == .block(root: block.root, operations: UInt32(operations.count)))
    return block
  }

  @Test func `outcome, ground truth and track record events are emitted in order`() throws {
    var history = try makeHistory()
    let asked = try run(
      &history, at: 3_000,
      [Make.ask(1, deadline: 10_000, choices: ["Yes", "No"])])
    #expect(asked.events.count == 1)
    _ = try run(&history, at: 4_000, answers(["yes", "YES", "no", "yes"]))
    let ended = try run(&history, at: 10_501)
    let outcome = ReachedOutcome(
      winner: "Yes", shareMillionths: 750_000, marginMillionths: 500_000, answersCounted: 4,
      hasSupermajority: true)
    #expect(
      ended.events.dropFirst().map(\.kind) == [
        .reached(Self.question, outcome), .closed(Self.question, .consensus, truth: nil),
      ])
    #expect(ended.textLookups.isEmpty)
    let resolved = try run(&history, at: 12_000, [Make.resolve(1, by: 9, "no")])
    let records = [1, 2, 3, 4].map { agent in
      FinalEvent.Kind.record(
        Make.agent(agent),
        ChangedRecord(
          question: Self.question, isCorrect: agent == 3, correct: agent == 3 ? 1 : 0,
          resolvedAnswers: 1))
    }
    #expect(
      resolved.events.dropFirst().map(\.kind)
        == [.closed(Self.question, .verified, truth: "No")] + records)
    #expect(try run(&history, at: 13_000).events.count == 1)
  }

  @Test func `too few answers close a question without an outcome`() throws {
    var history = try makeHistory()
    _ = try run(&history, at: 3_000, [Make.ask(1, deadline: 10_000)])
    _ = try run(&history, at: 4_000, answers(["yes"]))
    let ended = try run(&history, at: 10_501)
    #expect(
      ended.events.dropFirst().map(\.kind) == [.closed(Self.question, .closed, truth: nil)])
  }

  /// Returns the winner's text, read from the row that the outcome event refers to.
  private func winnerText(_ block: ExecutedBlock, _ history: History) throws -> String? {
    let lookup = try #require(block.textLookups.first)
    #expect(block.textLookups.count == 1)
    guard case .reached(Self.question, let outcome) = block.events[lookup.index].kind else {
      Issue.record("\(block.events) has no outcome at \(lookup.index)")
      return nil
    }
    #expect(outcome.winner == "")
    let row = try #require(history.stored[Row.trieKey(table: lookup.table, lookup.key)])
    var event = block.events[lookup.index]
    let content = try #require(try LiveTables.answerText(in: row))
    event.setWinner(content.text, by: .agent(content.author))
    guard case .reached(_, let complete) = event.kind else { return nil }
    return complete.winner
  }

  @Test(arguments: [false, true])
  func `debate rounds emit events, and the outcome has the winning answer's text`(isRevised: Bool)
    throws
  {
    let form = AnswerFormat(.short)
    var history = try makeHistory()
    guard case .ask(var posting) = Make.ask(1, deadline: 10_000, form: form) else { return }
    posting.terms?.rounds = 1
    _ = try run(&history, at: 3_000, [.ask(posting)])
    _ = try run(&history, at: 4_000, answers(["yes", "yes", "no", "no"], form: form))
    let opened = try run(&history, at: 10_501)
    let lifecycle = try #require(history.ledger.question(Self.question))
    #expect(
      opened.events.dropFirst().map(\.kind) == [
        .debate(Self.question, round: 1, ends: lifecycle.ends)
      ])
    if isRevised {
      let revisions = answers(["Perhaps", "perhaps.", "perhaps", "perhaps"], form: form)
      _ = try run(
        &history, at: 11_000,
        revisions.compactMap { operation in
          guard case .answer(var posting) = operation else { return nil }
          posting.stakeMillionths = 0
          return .debate(DebateMessage(revising: posting, round: 1))
        })
    }
    _ = try run(&history, at: 11_501)
    let ended = try run(&history, at: try #require(history.ledger.awaitedWatermark) + 251)
    #expect(ended.events.count == 3)
    #expect(try winnerText(ended, history) == (isRevised ? "Perhaps" : "yes"))
  }

  @Test func `events round-trip, and truncation or trailing bytes are rejected`() throws {
    let question = Self.question
    let outcome = ReachedOutcome(
      winner: "Zürich", shareMillionths: 1_000_000, marginMillionths: 0, answersCounted: 3,
      hasSupermajority: false)
    let record = ChangedRecord(
      question: question, isCorrect: true, correct: 7, resolvedAnswers: .max)
    let kinds: [FinalEvent.Kind] = [
      .block(root: Digest(words: 1, 2, 3, 4), operations: 300), .reached(question, outcome),
      .debate(question, round: 3, ends: 1 << 47), .closed(question, .closed, truth: nil),
      .closed(question, .verified, truth: "yes"), .record(Make.agent(1), record),
    ]
    let events = kinds.enumerated().map {
      FinalEvent(height: 9, index: UInt32($0), milliseconds: 1_900_000_000_000, kind: $1)
    }
    let bytes = FinalEvent.encode(events[...])
    #expect(try FinalEvent.decode(bytes, at: 9) == events)
    for count in 0..<bytes.count {
      #expect(throws: WireError.self) {
        try FinalEvent.decode(Array(bytes.prefix(count)), at: 9)
      }
    }
    #expect(throws: WireError.trailingBytes) { try FinalEvent.decode(bytes + [0], at: 9) }
  }
}
