package import AnswerCore
internal import Merkle
internal import Primitives
package import Records
package import SwarmState
internal import Wire

/// Restores the state from the newest row of every key, in any order; see `StateRestorer`.
extension Ledger {
  /// The tables whose rows a restore only checks.
  private static let diskOnlySchemas = ownSchemas.filter { $0.residency == .diskOnly }

  mutating func restore(
    _ row: Row, _ stakes: inout [RestoredStake]
  ) throws(RestoreError) {
    let columns = FinalColumns(row: row)
    switch row.table {
    case Ledger.accountSchema.number: try restoreAccount(columns)
    case Ledger.questionStateSchema.number: try restoreQuestion(columns)
    case Ledger.stakeSchema.number: stakes.append(try Ledger.stake(columns))
    case Ledger.validatorSchema.number: try restoreValidator(columns)
    case Ledger.epochSchema.number:
      try columns.expect(Ledger.epochSchema)
      guard let set = try? ValidatorSet(decoding: try columns.bytes(1)) else {
        throw columns.badValue(1)
      }
      validatorSets[UInt64(try columns.count(0))] = set
    case Ledger.supplySchema.number: try restoreSupply(columns)
    case Ledger.laneSchema.number: try restoreLane(columns)
    case Ledger.refusedSchema.number: _ = try Ledger.refused(columns)
    case Ledger.changeSchema.number: try restoreChange(columns)
    case Ledger.forkSchema.number:
      try columns.expect(Ledger.forkSchema)
      forkedLanes.append(LaneID(digest: try columns.digest(0)))
    case Ledger.versionSchema.number:
      try columns.expect(Ledger.versionSchema)
      versionsByEpoch[UInt64(try columns.count(0))] = UInt16(
        try columns.count(1, limit: Int64(UInt16.max)))
    case Ledger.activationSchema.number: try restoreActivation(columns)
    case Ledger.outcomeSchema.number: try restoreOutcome(columns)
    case Ledger.certaintySchema.number: try restoreCertainty(columns)
    case Ledger.rewardSchema.number: try restoreReward(columns)
    case Ledger.delegateSchema.number: try restoreDelegates(columns)
    case Ledger.decisionSchema.number: try restoreDecision(columns)
    case Ledger.refusedAnswerSchema.number: try restoreRefusal(columns)
    case Ledger.heldStakeSchema.number: try restoreHeldStake(columns)
    case Ledger.retentionSchema.number: try restoreRetention(columns)
    case Ledger.erasureSchema.number: try restoreNotice(columns)
    case Ledger.historySchema.number: try restoreHistory(columns)
    case Ledger.signerSchema.number: try restoreSigner(columns)
    case Ledger.serialSchema.number: try restoreSerial(columns)
    case Ledger.spellingSchema.number: try restoreSpelling(columns)
    case PanelTables.panel.number: try restorePanel(columns)
    case PanelTables.comparison.number: try restoreComparison(columns)
    case PanelTables.trackRecord.number: try restoreTrackRecord(columns)
    case PanelTables.open.number: try restoreConsultation(row)
    case PanelTables.index.number: _ = try PanelTables.indexEntry(row)
    case PanelTables.request.number: _ = try PanelTables.latestID(row)
    // open set: numbers of tables come from storage.
    default:
      guard let schema = Ledger.diskOnlySchemas.first(where: { $0.number == row.table }) else {
        throw RestoreError(row.table, .unknownTable)
      }
      try columns.expect(schema)
    }
  }

  private mutating func restoreChange(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.changeSchema)
    let stored = ChangeHeight(
      epoch: UInt64(try columns.count(0)), height: UInt64(try columns.count(1)))
    if change.map({ $0.epoch < stored.epoch }) ?? true { change = stored }
  }

  private mutating func restoreSupply(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.supplySchema)
    height = UInt64(try columns.count(1))
    timestamp = UInt64(try columns.count(2))
    minted = try columns.count(3)
    treasury = try columns.count(4)
  }

  private mutating func restoreValidator(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.validatorSchema)
    guard let raw = UInt8(exactly: try columns.count(1)),
      let status = ValidatorStatus(rawValue: raw)
    else { throw columns.badValue(1) }
    validators[NodeID(key: try columns.digest(0))] = ValidatorEntry(
      status: status, bond: try columns.count(2))
  }

  private mutating func restoreAccount(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.accountSchema)
    var account = Account(agent: try columns.identifier(0))
    guard accountIndexes[account.agent] == nil else { throw columns.duplicateKey }
    account.available = try columns.count(1)
    account.locked = try columns.count(2)
    account.right = try columns.count(3, limit: 1 << 40)
    account.wrong = try columns.count(4, limit: 1 << 40)
    account.stream = try columns.range(count: try columns.count(5), peaks: 7)
    accountIndexes[account.agent] = accounts.count
    accounts.append(account)
  }

  private mutating func restoreQuestion(_ columns: FinalColumns) throws(RestoreError) {
    let state = QuestionState(
      question: try columns.identifier(0), lifecycle: try Ledger.lifecycle(columns.row))
    guard questionIndexes[state.question] == nil else { throw columns.duplicateKey }
    questionIndexes[state.question] = questions.count
    questions.append(state)
    if state.lifecycle.isOver {
      endedIndexes.append(questions.count - 1)
    } else {
      deadlines[QuestionDeadline(time: state.lifecycle.ends, question: state.question)] = ()
    }
  }

  /// Decodes a question's lifecycle from its row of `questionStateSchema`.
  package static func lifecycle(_ row: Row) throws(RestoreError) -> QuestionLifecycle {
    let columns = FinalColumns(row: row)
    try columns.expect(Ledger.questionStateSchema)
    guard let raw = UInt8(exactly: try columns.count(1)), let phase = QuestionPhase(rawValue: raw)
    else { throw columns.badValue(1) }
    let lifecycle = QuestionLifecycle(
      phase: phase, round: UInt8(try columns.count(2, limit: 255)),
      ends: UInt64(try columns.count(3, limit: 1 << 60)),
      window: UInt64(try columns.count(4, limit: 1 << 48)),
      winner: try columns.optionalIdentifier(5),
      marginMillionths: UInt32(try columns.count(6, limit: 1_000_000)))
    // Stakes are released if and only if the question has ended.
    guard try columns.count(7, limit: 1) == (lifecycle.isOver ? 1 : 0) else {
      throw columns.badValue(7)
    }
    return lifecycle
  }

  private mutating func restoreLane(_ columns: FinalColumns) throws(RestoreError) {
    let head = try Ledger.head(columns)
    heads[head.lane] = head
    tables.recordOwner(head.node, of: head.lane)
  }

  /// The head of a lane that a row of the final state holds; `nil` for rows of other tables.
  package static func laneHead(_ row: Row) throws(RestoreError) -> LaneHead? {
    row.table == laneSchema.number ? try head(FinalColumns(row: row)) : nil
  }

  private static func head(_ columns: FinalColumns) throws(RestoreError) -> LaneHead {
    try columns.expect(Ledger.laneSchema)
    let number = try columns.count(3)
    return LaneHead(
      lane: LaneID(digest: try columns.digest(0)), node: NodeID(key: try columns.digest(1)),
      epoch: try columns.identifier(2), number: UInt64(number),
      lastSequence: UInt64(try columns.count(4)),
      lastTime: HybridTime(raw: UInt64(try columns.count(5))), digest: try columns.digest(6),
      range: try columns.range(count: number, peaks: 7))
  }

  static func stake(_ columns: FinalColumns) throws(RestoreError) -> RestoredStake {
    try columns.expect(stakeSchema)
    return RestoredStake(
      question: try columns.identifier(0), ordinal: Int(try columns.count(2)),
      answer: AcceptedAnswer(
        agent: try columns.identifier(1), key: try columns.identifier(3),
        stake: try columns.count(4)))
  }

  /// Attaches stakes to their questions in execution order.
  mutating func attach(_ stakes: [RestoredStake]) throws(RestoreError) {
    for stake in stakes.sorted(by: { $0.ordinal < $1.ordinal }) {
      guard let index = questionIndexes[stake.question],
        stake.ordinal == (questions[index].hasPolicy ? 0 : questions[index].answers.count)
      else { throw RestoreError(Ledger.stakeSchema.number, .badValue(column: 2)) }
      questions[index].answers.append(stake.answer)
    }
  }

  /// Adds the answers of the tables that have no stake row.
  mutating func attachUnstaked(to index: Int) {
    guard questions[index].hasPolicy else { return }
    let stakers = Set(questions[index].answers.map(\.agent))
    for (agent, key) in orderedAnswers(to: index) where !stakers.contains(agent) {
      questions[index].answers.append(AcceptedAnswer(agent: agent, key: key, stake: 0))
    }
  }
}

struct RestoredStake {
  let question: QuestionID
  let ordinal: Int
  let answer: AcceptedAnswer
}

/// The columns of a stored row.
struct FinalColumns {
  let row: Row

  var duplicateKey: RestoreError { RestoreError(row.table, .repeatedKey) }

  func badValue(_ column: Int) -> RestoreError {
    RestoreError(row.table, .badValue(column: column))
  }

  func expect(_ schema: TableSchema) throws(RestoreError) {
    let count = row.columnCount
    guard count == schema.columns.count else { throw badValue(count) }
  }

  func count(_ column: Int, limit: Int64 = .max) throws(RestoreError) -> Int64 {
    guard case .integer(let number) = row[column], (0...limit).contains(number) else {
      throw badValue(column)
    }
    return number
  }

  /// Decodes an unsigned 64-bit integer that is stored as its bit pattern.
  func bitPattern(_ column: Int) throws(RestoreError) -> UInt64 {
    guard case .integer(let number) = row[column] else { throw badValue(column) }
    return UInt64(bitPattern: number)
  }

  func bytes(_ column: Int) throws(RestoreError) -> [UInt8] {
    guard case .bytes(let bytes) = row[column] else { throw badValue(column) }
    return bytes
  }

  func identifier<Kind>(_ column: Int) throws(RestoreError) -> Identifier<Kind> {
    guard let value = Identifier<Kind>(try bytes(column)) else { throw badValue(column) }
    return value
  }

  func optionalIdentifier<Kind>(_ column: Int) throws(RestoreError) -> Identifier<Kind>? {
    row[column] == .null ? nil : try identifier(column)
  }

  func digest(_ column: Int) throws(RestoreError) -> Digest {
    guard let value = Digest(try bytes(column)) else { throw badValue(column) }
    return value
  }

  func range(count: Int64, peaks column: Int) throws(RestoreError) -> MountainRange {
    let bytes = try bytes(column)
    guard bytes.count.isMultiple(of: 32) else { throw badValue(column) }
    let peaks = stride(from: 0, to: bytes.count, by: 32).compactMap {
      Digest(bytes[$0..<($0 + 32)])
    }
    guard let range = MountainRange(count: UInt64(count), peaks: peaks) else {
      throw badValue(column)
    }
    return range
  }
}
