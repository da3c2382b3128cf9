internal import Operations
internal import AnswerCore
internal import Crypto
internal import Primitives
package import Records
package import SwarmState

/// Which rules are in force from which epoch on, see `ProtocolVersion`.
extension Ledger {
  /// From its epoch on a row's rules are in force; before the first one those of the release.
  package static let rulesSchema = TableSchema(
    number: 42, name: "rules", columns: [.init("epoch", .integer), .init("rules", .integer)],
    keyColumnCount: 1)

  /// The epoch of the next block.
  private var epoch: UInt64 { sets.entries.last?.key ?? 0 }

  /// Operations that came with some rules count if they are stamped later than this; from the
  /// fourth rules on, which were the first to bring any.
  package static let riseSchema = TableSchema(
    number: 46, name: "rules_since", columns: [.init("rules", .integer), .init("time", .integer)],
    keyColumnCount: 1)

  /// The number of the rules of the epoch of the next block: by them it is executed.
  var ruleNumber: UInt16 {
    rulesByEpoch.entries.last { $0.key <= epoch }?.value ?? ProtocolVersion.initial
  }

  /// The same rules, and since when they are in force.
  package var rules: RulesInForce {
    let number = ruleNumber
    guard number >= AnswerFormat.protocolVersion, rises.last.map({ $0.rules < number }) ?? true else {
      return RulesInForce(number: number, rises: rises)
    }
    return RulesInForce(number: number, rises: rises + [rise(to: number)])
  }

  /// The rise that ends with the last block. Its moment is not before anything that was executed,
  /// and after all that anybody can have passed over whose program did not know the rules.
  private func rise(to number: UInt16) -> RulesInForce.Rise {
    let time = HybridTime(milliseconds: timestamp, counter: 0)
    return RulesInForce.Rise(
      rules: number, time: heads.entries.reduce(time) { max($0, $1.value.lastTime) })
  }

  /// Writes down since when the rules of the next block are in force, if it is the first one.
  mutating func keepRise() {
    guard let rise = rules.rises.last, rises.last != rise else { return }
    if rise.rules >= RetentionOperation.rules, rises.last?.rules ?? 0 < RetentionOperation.rules {
      record(.legacy, [], [height, timestamp, 0])
    }
    put(rise)
  }

  mutating func put(_ rise: RulesInForce.Rise) {
    rises.append(rise)
    put(
      Row(
        Ledger.riseSchema,
        [.integer(Int64(rise.rules)), .integer(Int64(bitPattern: rise.time.raw))]))
  }

  mutating func restoreRise(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.riseSchema)
    let rise = RulesInForce.Rise(
      rules: UInt16(try columns.count(0, limit: Int64(UInt16.max))),
      time: HybridTime(raw: try columns.pattern(1)))
    rises.insert(rise, at: rises.firstIndex { $0.rules > rise.rules } ?? rises.count)
  }

  mutating func setRules(_ rules: UInt16, from epoch: UInt64) {
    rulesByEpoch[epoch] = rules
    put(Ledger.row(ofRules: rules, from: epoch))
  }

  static func row(ofRules rules: UInt16, from epoch: UInt64) -> Row {
    Row(rulesSchema, [.integer(Int64(bitPattern: epoch)), .integer(Int64(rules))])
  }

  /// Takes a quorum's consent to higher rules: they are in force from the next epoch on.
  mutating func raiseRules(_ consent: Certificate, epoch: UInt64) -> ResultCode {
    var memo = SignatureCache()
    guard let set = sets[epoch], let rules = consent.statement.protocolVersion,
      consent.statement.chain == chain, consent.statement.epoch == epoch,
      Verified(checking: consent, in: set, cache: &memo) != nil
    else { return .invalid }
    let highest = rulesByEpoch.entries.last?.value ?? ProtocolVersion.initial
    guard rules > highest else { return .exists }
    setRules(rules, from: epoch + 1)
    return .accepted
  }
}

extension RulesInForce {
  /// Whether these are later rules than those with a number.
  package static func > (rules: RulesInForce, number: UInt16) -> Bool { rules.number > number }
}
