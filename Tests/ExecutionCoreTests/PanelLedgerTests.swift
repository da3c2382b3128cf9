import ExecutionCore
import Operations
import PanelCore
import Primitives
import Records
import Testing
import Wire

struct PanelLedgerTests {
  private var history: History

  init() throws {
    history = try History(version: 7)
    _ = try history.run(at: 2_000, [1, 2, 3, 4, 9].map { Make.register($0) })
    _ = try run(.define(Make.panel(members: 3)), .consult(Make.request()))
  }

  /// Executes a block, and checks that a restart would continue from the same state.
  private mutating func run(_ operations: PanelOperation...) throws -> [ResultCode] {
    let codes = try history.run(at: history.ledger.timestamp + 1, operations.map { .panel($0) })
    #expect(try history.reopening().rowCount == history.ledger.restoreRowCount)
    for other in [try history.restored(), try history.reopened()] {
      #expect(other.root == history.ledger.root && other.nextDue == history.ledger.nextDue)
      #expect(other.summary.panels.open == history.ledger.summary.panels.open)
    }
    history.ledger = try history.reopened()
    return codes
  }

  private func draft(_ member: UInt64) -> PanelOperation {
    .contribute(Make.draft(7, by: Make.agent(member)))
  }

  private func outcome() throws -> Consultation? {
    try history.stored.entries.map(\.value).first { $0.table == PanelTables.outcome.number }.map(
      PanelTables.consultation)
  }

  @Test mutating func `the last contribution ends a consultation, and no retry reopens it`() throws
  {
    #expect(
      try run(draft(1), draft(1), draft(4), .consult(Make.request())) == [
        .accepted, .exists, .notAllowed, .exists,
      ])
    #expect(try run(draft(2)) == [.accepted] && outcome() == nil)
    #expect(
      try run(.contribute(Make.pass(by: Make.agent(3))), .consult(Make.request())) == [
        .accepted, .exists,
      ])
    #expect(try outcome()?.basis == .vote && history.ledger.nextDue == nil)
    #expect(try run(.consult(Make.request()), draft(3)) == [.exists, .closed])
  }

  @Test mutating func `the deadline ends a step, even in a restored cluster`() throws {
    _ = try run(draft(1), draft(2))
    history = try History(after: history)
    #expect(history.ledger.nextDue == 122_002)
    _ = try history.run(history.block(at: 122_001))
    #expect(try outcome() == nil)
    _ = try history.run(history.block(at: 122_002))
    #expect(try outcome()?.agreeingCount == 2)
  }

  @Test mutating func `only the owner changes a panel, and open consultations keep their members`()
    throws
  {
    #expect(
      try run(.define(Make.panel(members: 1, owner: 4)), .consult(Make.request(2, by: 4))) == [
        .notAllowed, .notAllowed,
      ])
    var changed = Make.panel(members: 1)
    changed.askers = [Make.agent(4)]
    #expect(
      try run(.define(changed), .consult(Make.request(2, by: 4)), draft(3)).allSatisfy {
        $0 == .accepted
      })
    changed.members = []
    #expect(try run(.define(changed), .consult(Make.request(3))) == [.accepted, .notAllowed])
  }

  @Test mutating func `a resolution needs the authentic record, and counts once`() throws {
    var forged = try #require(history.ledger.summary.panels.open.first?.value)
    for member in forged.step.members { forged.add(Make.draft(8, by: member)) }
    forged.advance(at: 2_002)
    func resolve(_ record: Consultation?, by agent: UInt64 = 9) -> PanelOperation {
      var truth = ConsultationResolution()
      (truth.resolver, truth.witness) = (Make.agent(agent), record?.encoded ?? [])
      return .resolve(truth)
    }
    #expect(try run(resolve(forged), draft(1), draft(2), draft(3))[0] == .unknownQuestion)
    let real = try outcome()
    #expect(
      try run(resolve(forged), resolve(real, by: 1), resolve(real), resolve(real)) == [
        .exists, .notAllowed, .accepted, .exists,
      ])
    let resolved = try outcome()
    #expect(try run(resolve(real), resolve(resolved)) == [.exists, .notAllowed])
    #expect(resolved?.resolution != nil && resolved?.winner == real?.winner)
  }

  @Test mutating func `a track record needs protocol version 8, and survives a restore`() throws {
    var request = Make.request(2)
    request.procedure.rule = .adaptive
    #expect(try run(.consult(request)) == [.invalid])
    history = try History(version: 8)
    _ = try history.run(at: 2_000, [1, 2, 3, 9].map { Make.register($0) })
    _ = try run(
      .define(Make.panel(members: 3)), .consult(Make.request()), draft(1), draft(2),
      .contribute(Make.draft(0, by: Make.agent(3))))
    var truth = ConsultationResolution()
    (truth.resolver, truth.witness) = (Make.agent(9), try #require(try outcome()).encoded)
    #expect(try run(.resolve(truth)) == [.accepted])
    history = try History(after: history)
    _ = try history.run(at: history.ledger.timestamp + 1, [.panel(.consult(request))])
    #expect(history.ledger.summary.panels.open[request.id]?.step.members == [3, 1].map(Make.agent))
  }

  @Test mutating func `open consultations and panels per owner are bounded`() throws {
    let requests = (1...PanelLimits.openMax).map {
      PanelOperation.consult(Make.request(UInt64($0) + 1))
    }
    let definitions = (1...PanelLimits.panelsPerOwnerMax).map { number in
      var panel = Make.panel(members: 1)
      panel.name = "p\(number)"
      return PanelOperation.define(panel)
    }
    for list in [requests, definitions] {
      #expect(
        try history.run(at: history.ledger.timestamp + 1, list.map { .panel($0) }).suffix(2) == [
          .accepted, .limitReached,
        ])
    }
  }

  @Test func `panels and transcripts are invalid before protocol version 7`() throws {
    var old = try History(version: 6)
    let card = MemoryMetadata(
      agent: Make.agent(9), space: SpaceID(high: 1, low: 1), memory: MemoryID(high: 1, low: 1),
      form: .transcript, digest: .zero, byteCount: 1)
    let operations = [
      Make.register(9), .panel(.define(Make.panel(members: 1))), .memory(.remember(card)),
    ]
    #expect(try old.run(at: 2_000, operations) == [.accepted, .invalid, .invalid])
  }
}
