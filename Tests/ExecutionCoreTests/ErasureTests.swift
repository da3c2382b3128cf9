import AnswerCore
import ExecutionCore
import Operations
import PanelCore
import Primitives
import Records
import SwarmState
import Testing

extension History {
  /// Erases the profiles of agents, in one block.
  mutating func erase(agents: UInt64...) throws {
    let keys = agents.map { ColumnValue.bytes(Make.agent($0).bytes) }
    let redactions = try rows(of: AgentRow.schema).filter { keys.contains($0[0]) }.compactMap {
      try Redaction(of: $0)?.operation
    }
    try #require(try run(at: ledger.timestamp + 1, redactions) == agents.map { _ in .accepted })
  }
}

/// Tests of the notices of erasures, and of the roles that erased agents lose.
struct ErasureTests {
  private var history: History

  init() throws {
    history = try History(version: ProtocolVersion.latest)
    _ = try history.run(at: 2_000, [1, 2, 3, 4, 9].map { Make.register($0) })
  }

  /// Executes a block on a ledger that has just restarted.
  private mutating func run(_ operations: SwarmOperation...) throws -> [ResultCode] {
    #expect(try history.reopening().rowCount == history.ledger.restoreRowCount)
    history.ledger = try history.reopened()
    return try history.run(at: history.ledger.timestamp + 1, operations)
  }

  private var erasures: Erasures { history.ledger.summary.erasures }

  private func outcome() throws -> Consultation? {
    try history.rows(of: PanelTables.outcome).first.map(PanelTables.consultation)
  }

  @Test mutating func `a notice covers its subject's texts, also after a restart`() throws {
    try history.erase(agents: 2)
    #expect(try run(.retention(.erase(Make.question(1)))) == [.accepted])
    history.ledger = try history.reopened()
    let covered = [
      Make.register(2), Make.answer(5, by: 2, "a"), Make.ask(1, deadline: 9_000),
      Make.answer(1, by: 3, "a"), Make.resolve(1, by: 3, "a"),
    ]
    let spared = [
      Make.register(3), Make.answer(5, by: 3, "a"), Make.ask(5, by: 2, deadline: 9_000),
      Make.resolve(5, by: 2, "a"), .retention(.erase(Make.question(1))),
    ]
    #expect(covered.allSatisfy { erasures.covers(operation: $0.encoded) })
    #expect(!spared.contains { erasures.covers(operation: $0.encoded) })
    #expect([2_000, 2_001, 2_002, 9_000].map(erasures.latestTime) == [nil, 2_001, 2_002, 2_002])
  }

  @Test mutating func `a lost question is never asked again, and a late text renews its notice`()
    throws
  {
    #expect(try run(.retention(.erase(Make.question(1)))) == [.accepted])
    #expect(try run(Make.ask(1, deadline: 9_000)) == [.expired])
    #expect(erasures.latestTime(notAfter: 9_000) == history.ledger.timestamp)
    #expect(
      try history.ledger.brokenInvariant == nil && history.restored().root == history.ledger.root)
  }

  @Test func `protocol version 8 erases nothing that the ledger lacks`() throws {
    var history = try History(version: 8)
    let lost: [RetentionOperation] = [.erase(Make.question(1)), .eraseLostAgent(Make.agent(1))]
    #expect(try history.run(at: 2_000, lost.map { .retention($0) }) == [.notAllowed, .invalid])
  }

  @Test mutating func `only an agent that the ledger lacks is erased as lost`() throws {
    let lost = [1, 7].map { SwarmOperation.retention(.eraseLostAgent(Make.agent($0))) }
    #expect(try run(lost[0], lost[1]) == [.exists, .accepted])
    #expect([1, 7].map { history.ledger.summary.canAct(Make.agent($0)) } == [true, false])
  }

  @Test mutating func `a refused registration goes with its agent`() throws {
    #expect(try run(Make.register(2)) == [.exists])
    #expect(history.rows(of: Ledger.refusedSchema).count == 1)
    try history.erase(agents: 2)
    #expect(try run(Make.register(2)) == [.exists])
    let name = Array("Agent 2".utf8)
    #expect(!history.stored.entries.contains { $0.value.encoded.firstRange(of: name) != nil })
  }

  @Test(arguments: [true, false])
  mutating func `a consultation does not wait for an erased member`(isErasedFirst: Bool) throws {
    if isErasedFirst { try history.erase(agents: 1) }
    _ = try run(.panel(.define(Make.panel(members: 3))), .panel(.consult(Make.request())))
    for member: UInt64 in [2, 3] {
      #expect(try run(.panel(.contribute(Make.draft(7, by: Make.agent(member))))) == [.accepted])
    }
    if !isErasedFirst {
      #expect(try outcome() == nil)
      try history.erase(agents: 1)
    }
    #expect(try outcome()?.agreeingCount == 2 && outcome()?.panel.members.count == 3)
  }

  @Test mutating func `an adaptive panel asks past its erased members at once`() throws {
    try history.erase(agents: 1, 2, 3)
    var panel = Make.panel(members: 4)
    panel.procedure.rule = .adaptive
    panel.minimumAnswers = 1
    var request = Make.request()
    request.procedure = panel.procedure
    #expect(try run(.panel(.define(panel)), .panel(.consult(request))) == [.accepted, .accepted])
    #expect(try run(.panel(.contribute(Make.draft(7, by: Make.agent(4))))) == [.accepted])
    #expect(try outcome()?.winner?.member == Make.agent(4))
  }

  @Test mutating func `a panel is removed only once its owner is gone, and only that panel`() throws
  {
    let panel = Make.panel(members: 3)
    let removal = SwarmOperation.panel(.remove(PanelRemoval(of: panel)))
    let successor = SwarmOperation.panel(.define(Make.panel(members: 3, owner: 4)))
    #expect(try run(.panel(.define(panel)), removal) == [.accepted, .notAllowed])
    #expect(try run(.panel(.consult(Make.request()))) == [.accepted])
    try history.erase(agents: 9)
    #expect(try run(successor, removal) == [.notAllowed, .accepted])
    #expect(try run(successor, removal) == [.accepted, .notAllowed])
    #expect(try outcome()?.cancellation != nil)
  }

  @Test mutating func `a question that its block asks is not erased as lost`() throws {
    let erasure = SwarmOperation.retention(.erase(Make.question(1)))
    #expect(try run(Make.ask(1, deadline: 9_000), erasure) == [.accepted, .notAllowed])
  }

  @Test(arguments: [TextOwner.Author.nobody, .unknown, .agent(Make.agent(1))])
  func `a stored event keeps the author of its winner`(author: TextOwner.Author) throws {
    let outcome = ReachedOutcome(
      winner: "", shareMillionths: 1, marginMillionths: 1, answersCounted: 1,
      hasSupermajority: true)
    var event = FinalEvent(
      height: 1, index: 0, milliseconds: 1, kind: .reached(Make.question(1), outcome))
    event.setWinner("Oslo", by: author)
    #expect(try FinalEvent.decode(FinalEvent.encode([event]), at: 1) == [event])
  }
}
