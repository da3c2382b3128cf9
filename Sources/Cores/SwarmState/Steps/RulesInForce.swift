package import Records

/// The rules that are in force, and since when: by this all nodes agree which operations count.
///
/// A program passes over operations that came with rules that it does not know. So what is written
/// before such rules are in force, which no honest node does, would count at some nodes and not at
/// others. It counts nowhere: with each rise of the rules the final state keeps a moment, and only
/// later operations count.
package struct RulesInForce: Hashable, Sendable {
  /// When rules came into force.
  package struct Rise: Hashable, Sendable {
    /// The rules.
    package let rules: UInt16
    /// What counts of the operations that they brought is stamped later.
    package let time: HybridTime

    package init(rules: UInt16, time: HybridTime) {
      self.rules = rules
      self.time = time
    }
  }

  /// The number of the rules, see `ProtocolVersion`.
  package let number: UInt16
  /// The rises since rules have brought operations, ascending.
  package let rises: [Rise]

  package init(number: UInt16, rises: [Rise]) {
    self.number = number
    self.rises = rises
  }

  /// The rules with which every cluster begins.
  package static let released = RulesInForce(number: ProtocolVersion.initial, rises: [])
  /// Whatever the program knows, since ever: for tables that no final state stands beside.
  package static let all = RulesInForce(
    number: ProtocolVersion.latest, rises: [Rise(rules: .max, time: .zero)])

  /// Whether an operation counts that came with some rules; `nil` while these are not in force.
  package func counts(_ rules: UInt16, at time: HybridTime) -> Bool? {
    if rules <= ProtocolVersion.initial { return true }
    return rises.first { $0.rules >= rules }.map { time > $0.time }
  }
}
