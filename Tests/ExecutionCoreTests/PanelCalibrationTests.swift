import ExecutionCore
import Operations
import PanelCore
import Primitives
import Records
import Testing
import Wire

/// Track records by the kind of request, and the settings by which a panel compares drafts.
struct PanelCalibrationTests {
  private var history: History
  private var count: UInt64 = 0

  init() throws { try self.init(version: ProtocolVersion.latest) }

  private init(version: UInt16) throws {
    history = try History(version: version)
    _ = try history.run(at: 2_000, [1, 2, 3, 9].map { Make.register($0) })
    try run([.define(Make.panel(members: 3))])
  }

  private var directory: PanelDirectory { history.ledger.summary.panels }
  private var panel: PanelDefinition { Make.panel(members: 3) }

  private mutating func run(_ operations: [PanelOperation]) throws {
    let codes = try history.run(at: history.ledger.timestamp + 1, operations.map { .panel($0) })
    try #require(codes.allSatisfy { $0 == .accepted })
  }

  /// Runs a consultation whose members give these values.
  private mutating func consult(
    _ kind: RequestKind?, _ values: [UInt64] = [7, 7, 7], as draftKind: Contribution.Kind = .answer
  ) throws -> Consultation {
    count += 1
    var request = Make.request(count)
    request.options = ConsultationOptions()
    request.fingerprint = kind?.marking(request.fingerprint) ?? request.fingerprint
    let drafts = values.enumerated().map { member, value in
      var draft = Make.draft(value, by: Make.agent(UInt64(member) + 1))
      draft.consultation = request.id
      draft.kind = draftKind
      return PanelOperation.contribute(draft)
    }
    try run([.consult(request)] + drafts)
    let row = history.rows(of: PanelTables.outcome).first { $0[0] == .bytes(request.id.bytes) }
    return try PanelTables.consultation(try #require(row))
  }

  private mutating func resolve(_ consultation: Consultation, aliases: [UInt64] = []) throws {
    var truth = ConsultationResolution()
    truth.resolver = Make.agent(9)
    truth.value = Make.draft(7, by: Make.agent(1)).value
    truth.aliases = aliases.map { Make.draft($0, by: Make.agent(1)).value }
    truth.witness = consultation.encoded
    try run([.resolve(truth)])
  }

  private mutating func calibrate(_ kind: RequestKind?) throws {
    for _ in 0..<Calibration.truthsMin { try resolve(try consult(kind)) }
    history.ledger = try history.reopened()
  }

  private mutating func kindsWithConfidence() throws -> [RequestKind] {
    try RequestKind.allCases.filter { try consult($0).confidence != nil }
  }

  private mutating func restartCalibration() throws {
    var settings = directory.comparison(of: panel.name)
    settings.calibration += 1
    var definition = panel
    definition.replace(settings)
    try run([.define(definition)])
    history.ledger = try history.reopened()
  }

  @Test mutating func `truths vouch only for their own kind of request`() throws {
    try calibrate(.typed)
    #expect(try kindsWithConfidence() == [.typed])
  }

  @Test mutating func `truths without a kind stop vouching for texts with version 10`() throws {
    self = try Self(version: 9)
    try calibrate(nil)
    #expect(try kindsWithConfidence() == [.typed, .chat, .structured])
    try history.upgrade(to: 10)
    #expect(try kindsWithConfidence() == [.typed])
    let chat = directory.trackRecord(of: panel, for: .chat).calibration(for: .vote, minimum: 2)
    #expect(chat.truthCount == 0)
  }

  @Test mutating func `truths without a kind vouch for typed questions until a restart`() throws {
    try calibrate(nil)
    #expect(try kindsWithConfidence() == [.typed])
    #expect(try consult(nil).confidence != nil && consult(nil, as: .toolCall).confidence == nil)
    let earlier = try consult(.chat)
    try restartCalibration()
    try resolve(earlier)
    #expect(try kindsWithConfidence().isEmpty && history.rows(of: PanelTables.trackRecord).isEmpty)
  }

  @Test mutating func `an alias is right, but does not agree`() throws {
    try resolve(try consult(.chat, [7, 7, 8]), aliases: [8])
    let calibration = directory.trackRecord(of: panel, for: .chat).calibration(
      for: .vote, minimum: 2)
    #expect(calibration.members.map(\.right) == [1, 1, 1])
    #expect(calibration.levels[Agreement.majority.rawValue].right == 1)
  }

  @Test mutating func `only the aliases of first drafts are stored`() throws {
    try resolve(try consult(.chat, [7, 7, 8]), aliases: [9])
    #expect(history.rows(of: PanelTables.alias).isEmpty)
    try resolve(try consult(.chat, [7, 7, 8]), aliases: [9, 8])
    let stored = try history.rows(of: PanelTables.alias).map(PanelTables.aliases)
    #expect(stored == [[Make.draft(8, by: Make.agent(1)).value]])
    #expect(try history.restored().summary.panels.trackRecords == directory.trackRecords)
  }

  @Test mutating func `settings stay out of the definition, and outlast one without them`() throws {
    #expect(directory.comparison(of: panel.name).derivesValues)
    let rows = history.rows(of: PanelTables.panel)
    var settings = PanelComparison()
    settings.derivesValues = false
    settings.pointers = ["/verdict", "/kind"]
    var definition = panel
    definition.replace(settings)
    try run([.define(definition)])
    #expect(history.rows(of: PanelTables.panel) == rows)
    try run([.define(panel)])
    #expect(try history.restored().summary.panels.comparison(of: panel.name) == settings)
  }

  @Test mutating func `a panel of an earlier version has the settings of a new one`() throws {
    history = try History(version: 8)
    _ = try history.run(at: 2_000, [Make.register(9)])
    try run([.define(panel)])
    #expect(history.rows(of: PanelTables.comparison).isEmpty)
    #expect(directory.comparison(of: panel.name) == PanelComparison())
    #expect(PanelComparison().derivesValues)
  }
}
