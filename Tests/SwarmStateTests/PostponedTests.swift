import AnswerCore
import Crypto
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Tables of a node that does not know from the start which rules are in force.
private struct WaitingNode {
  private(set) var tables: LiveTables
  private var stored = StoredTables()
  private var batch = StorageBatch(sequence: 1)
  private var rules = RulesInForce.released

  init() throws { tables = try LiveTables(restoring: stored, rowSet: []) }

  mutating func apply(_ placed: Placed) {
    tables.apply(placed.bytes, at: placed.stamp, into: &batch.rows)
  }

  mutating func follow(_ rules: RulesInForce) {
    self.rules = rules
    tables.follow(rules)
  }

  private mutating func store() {
    tables.complete(&batch)
    stored.store(batch.rows)
    batch = StorageBatch(sequence: batch.sequence + 1)
  }

  mutating func restart() throws {
    store()
    tables = try LiveTables(restoring: stored, rowSet: tables.rowSet.bytes)
    tables.follow(rules)
  }

  /// Goes through `parts` of what has waited, in short steps.
  mutating func takeUp(parts: Int = .max) throws {
    store()
    var count = 0
    while count < parts, tables.beginTakingUp(stored: tables.counts.operations) {
      var effort = 10
      while !tables.takeUp(within: &effort, into: &batch.rows) {
        if let wanted = tables.wanted { tables.load(try stored.find([wanted])) }
        effort = 10
      }
      store()
      count += 1
    }
  }
}

/// Operations that are there before their rules are known to be in force.
@Suite struct PostponedTests {
  private static let rises = [(AnswerFormat.protocolVersion, 40), (SessionRevocation.protocolVersion, 70)].map {
    rules, time in
    RulesInForce.Rise(
      rules: rules, time: HybridTime(milliseconds: Workload.start + time, counter: 0))
  }
  private static let rules = RulesInForce(number: SessionRevocation.protocolVersion, rises: rises)

  private static func counts(_ placed: Placed) -> Bool {
    let rise = rises.first { $0.rules == placed.operation?.protocolVersion }
    return rise.map { placed.stamp.time > $0.time } ?? true
  }

  @Test(arguments: Workload.seeds)
  func `count by their stamp, whenever a node hears of the rules`(seed: UInt64) throws {
    let workload = Workload(seed: seed)
    let expected = Run(workload.all.filter(Self.counts))
    var generator = Xoshiro256(seed: seed, purpose: "rules")
    var node = try WaitingNode()
    let operations = workload.interleaved(seed: 1)
    let rise = generator.next(below: operations.count + 1)
    for (place, placed) in operations.enumerated() {
      if place == rise { node.follow(Self.rules) }
      if generator.next(below: 20) == 0 { try node.restart() }
      if generator.next(below: 20) == 0 { try node.takeUp(parts: 1) }
      node.apply(placed)
    }
    node.follow(Self.rules)
    try node.takeUp()
    #expect(!node.tables.hasPostponed)
    #expect(node.tables.rowSet == expected.tables.rowSet)
    #expect(Reading(of: node.tables) == Reading(of: expected.tables))
  }

  @Test func `wait through rules that are not theirs`() throws {
    var node = try WaitingNode()
    for (place, operation) in Samples.all.enumerated() {
      node.apply(Placed(operation, at: Samples.stamp(UInt64(place) + 1)))
    }
    let before = node.tables.rowsDigest
    let earlier = RulesInForce.Rise(rules: AnswerFormat.protocolVersion - 1, time: .zero)
    node.follow(RulesInForce(number: earlier.rules, rises: [earlier]))
    try node.takeUp()
    #expect(node.tables.hasPostponed && node.tables.rowsDigest == before)
    let later = RulesInForce.Rise(rules: ProtocolVersion.latest, time: .zero)
    node.follow(RulesInForce(number: later.rules, rises: [earlier, later]))
    try node.takeUp()
    #expect(!node.tables.hasPostponed && node.tables.rowsDigest != before)
  }
}
