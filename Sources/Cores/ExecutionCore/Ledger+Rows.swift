package import Primitives
internal import AnswerCore
internal import Merkle
package import Records
internal import SwarmState
internal import Wire

/// The ledger's own tables, numbered from 32, in addition to those of `LiveTables`.
extension Ledger {
  /// Accounts of agents; `right` and `wrong` in 65,536ths, `peaks` of the stream in order.
  package static let accountSchema = TableSchema(
    number: 32, name: "account",
    columns: [
      .init("agent", .bytes), .init("available", .integer), .init("locked", .integer),
      .init("right", .integer), .init("wrong", .integer), .init("stream_count", .integer),
      .init("stream_root", .bytes), .init("stream_peaks", .bytes),
    ], keyColumnCount: 1, residency: .resident, lifetime: .state)

  /// The lifecycle of each question.
  package static let questionStateSchema = TableSchema(
    number: 33, name: "question_state",
    columns: [
      .init("question", .bytes), .init("phase", .integer), .init("round", .integer),
      .init("ends", .integer), .init("window", .integer), .init("winner", .bytes),
      .init("margin", .integer), .init("settled", .integer),
    ], keyColumnCount: 1, residency: .unloadable, lifetime: .question)

  /// Accepted answers and their stakes. The column "place" is the execution order. A question with
  /// a policy has rows only for positive stakes, with 0 in that column.
  package static let stakeSchema = TableSchema(
    number: 34, name: "stake",
    columns: [
      .init("question", .bytes), .init("agent", .bytes), .init("place", .integer),
      .init("answer_key", .bytes), .init("amount", .integer), .init("locked", .integer),
    ], keyColumnCount: 2, residency: .evictable, lifetime: .question)

  /// Validators and their bonds.
  package static let validatorSchema = TableSchema(
    number: 35, name: "validator",
    columns: [.init("node", .bytes), .init("status", .integer), .init("bond", .integer)],
    keyColumnCount: 1, residency: .resident, lifetime: .state)

  /// The validators of each epoch, in the form of `ValidatorSet`.
  package static let epochSchema = TableSchema(
    number: 36, name: "epoch_validators",
    columns: [.init("epoch", .integer), .init("validators", .bytes)], keyColumnCount: 1,
    residency: .resident, lifetime: .epoch)

  /// A single row with key 0: the last block, the minted supply and the treasury.
  package static let supplySchema = TableSchema(
    number: 37, name: "supply",
    columns: [
      .init("id", .integer), .init("height", .integer), .init("timestamp", .integer),
      .init("minted", .integer), .init("treasury", .integer),
    ], keyColumnCount: 1, residency: .resident, lifetime: .state)

  /// The head of each lane at the cut.
  package static let laneSchema = TableSchema(
    number: 38, name: "final_lane",
    columns: [
      .init("lane", .bytes), .init("node", .bytes), .init("epoch", .bytes),
      .init("number", .integer), .init("last_sequence", .integer), .init("last_time", .integer),
      .init("digest", .bytes), .init("peaks", .bytes),
    ], keyColumnCount: 1, residency: .resident, lifetime: .state)

  /// The height of an epoch's first change of validators or protocol version. The epoch ends soon
  /// after.
  package static let changeSchema = TableSchema(
    number: 40, name: "validator_change",
    columns: [.init("epoch", .integer), .init("height", .integer)], keyColumnCount: 1,
    residency: .resident, lifetime: .epoch)

  /// Forked validator lanes, with the bundle number of the fork.
  package static let forkSchema = TableSchema(
    number: 41, name: "lane_fork",
    columns: [.init("lane", .bytes), .init("node", .bytes), .init("number", .integer)],
    keyColumnCount: 1, residency: .resident, lifetime: .state)

  /// Whether a table also belongs to the live state.
  package static func isLive(_ table: UInt16) -> Bool {
    liveNumbers.contains(table)
  }

  private static let liveNumbers = Set(LiveTables.schemas.map(\.number))

  /// Returns a row's key in the trie.
  package static func trieKey(of row: Row) -> Digest {
    row.trieKey(columnCount: keyColumnCount(of: row.table))
  }

  static func keyColumnCount(of table: UInt16) -> Int {
    let counts = keyColumnCounts
    precondition(
      Int(table) < counts.count && counts[Int(table)] > 0, "no table \(table) in the final state")
    return counts[Int(table)]
  }

  /// The number of key columns by table number, 0 for unused numbers. Cached because every row
  /// needs it.
  private static let keyColumnCounts: [Int] = {
    var counts = Array(repeating: 0, count: 1 + Int(schemas.map(\.number).max() ?? 0))
    for schema in schemas { counts[Int(schema.number)] = schema.keyColumnCount }
    return counts
  }()

  static func row(of account: Account) -> Row {
    Row(
      accountSchema,
      [
        .bytes(account.agent.bytes), .integer(account.available), .integer(account.locked),
        .integer(account.right), .integer(account.wrong),
        .integer(Int64(account.stream.count)), .bytes(account.stream.root.bytes),
        .bytes(account.stream.peaks.flatMap(\.bytes)),
      ])
  }

  static func row(of state: QuestionState) -> Row {
    let lifecycle = state.lifecycle
    return Row(
      questionStateSchema,
      [
        .bytes(state.question.bytes), .integer(Int64(lifecycle.phase.rawValue)),
        .integer(Int64(lifecycle.round)), .integer(Int64(lifecycle.ends)),
        .integer(Int64(lifecycle.window)),
        lifecycle.winner.map { .bytes($0.bytes) } ?? .null,
        .integer(Int64(lifecycle.marginMillionths)),
        .integer(lifecycle.isOver ? 1 : 0),
      ])
  }

  static func row(of answer: AcceptedAnswer, _ state: QuestionState, at ordinal: Int) -> Row {
    Row(
      stakeSchema,
      [
        .bytes(state.question.bytes), .bytes(answer.agent.bytes), .integer(Int64(ordinal)),
        .bytes(answer.key.bytes), .integer(answer.stake), .integer(state.lifecycle.isOver ? 0 : 1),
      ])
  }

  static func row(of entry: ValidatorEntry, _ node: NodeID) -> Row {
    Row(
      validatorSchema,
      [
        .bytes(node.key.bytes), .integer(Int64(entry.status.rawValue)), .integer(entry.bond),
      ])
  }

  static func row(of proof: EquivocationProof) -> Row {
    Row(
      forkSchema,
      [
        .bytes(proof.lane.digest.bytes), .bytes(proof.node.key.bytes),
        .integer(Int64(proof.number)),
      ])
  }

  static func row(of set: ValidatorSet, epoch: UInt64) -> Row {
    Row(epochSchema, [.integer(Int64(bitPattern: epoch)), .bytes(set.encoded)])
  }

  static func row(of change: ChangeHeight) -> Row {
    Row(
      changeSchema,
      [.integer(Int64(bitPattern: change.epoch)), .integer(Int64(bitPattern: change.height))])
  }

  static func row(of head: LaneHead) -> Row {
    Row(
      laneSchema,
      [
        .bytes(head.lane.digest.bytes), .bytes(head.node.key.bytes), .bytes(head.epoch.bytes),
        .integer(Int64(bitPattern: head.number)), .integer(Int64(bitPattern: head.lastSequence)),
        .integer(Int64(bitPattern: head.lastTime.raw)), .bytes(head.digest.bytes),
        .bytes(head.range.peaks.flatMap(\.bytes)),
      ])
  }

  mutating func writeChain() {
    put(
      Ledger.supplyRow(height: height, timestamp: timestamp, minted: minted, treasury: treasury))
  }

  static func supplyRow(
    height: UInt64, timestamp: UInt64, minted: Int64, treasury: Int64
  ) -> Row {
    Row(
      supplySchema,
      [
        .integer(0), .integer(Int64(bitPattern: height)),
        .integer(Int64(bitPattern: timestamp)), .integer(minted), .integer(treasury),
      ])
  }

  /// The broken invariant E1, E2, E4 or E5, if any. O(accounts + questions).
  package var brokenInvariant: String? {
    let available = accounts.reduce(Int64(0)) { $0 + $1.available }
    let locked = accounts.reduce(Int64(0)) { $0 + $1.locked }
    let bonded = validators.entries.reduce(Int64(0)) { $0 + $1.value.bond }
    guard minted == available + locked + bonded + treasury else {
      return "E1: minted \(minted), held \(available) + \(locked) + \(bonded) + \(treasury)"
    }
    let staked = questions.filter { !$0.lifecycle.isOver }.flatMap(\.answers)
      .reduce(Int64(0)) { $0 + $1.stake }
    let held = heldStakes.flatMap(\.value).reduce(Int64(0)) { $0 + $1.amount }
    let rewarded = rewards.reduce(held) { $0 + $1.value.amount }
    guard staked + rewarded == locked else {
      return "E2: \(locked) locked, \(staked) at stake and \(rewarded) until truths"
    }
    let unsettled = questions.filter { !$0.lifecycle.isOver }
    guard unsettled.count == deadlines.count,
      unsettled.allSatisfy({
        deadlines.contains(QuestionDeadline(time: $0.lifecycle.ends, question: $0.question))
      })
    else { return "E4: \(unsettled.count) questions wait, \(deadlines.count) are due" }
    let judged = questions.filter {
      $0.lifecycle.phase == .verified && summary.outcomes.contains($0.question)
    }
    // Only prose can be ungraded, which cannot be checked once its answers are evicted.
    let graded = judged.count { state in
      tables.question(state.question)?.form.map { !$0.readsWholeAnswer || $0.kind.isNumber } ?? true
    }
    let count = summary.calibration.count
    guard graded <= count, count <= judged.count || summary.questions.hasUnloaded else {
      return "E5: \(judged.count) outcomes were judged, \(count) are counted"
    }
    return nil
  }
}
