internal import BFTCore
internal import ControlCore
internal import Crypto
internal import NodeCore
internal import Operations
internal import Records
internal import Wire

/// Whether nodes that run different programs still understand each other.
extension World {
  /// What a node says that its program knows.
  func toldRules(of index: Int) -> UInt16 {
    options.mutant == .overstateRules ? ProtocolVersion.latest : nodes[index].rules
  }

  /// Checks that a node's program knows what it is given.
  private func check(_ rules: UInt16, _ what: String, at index: Int) {
    guard rules > nodes[index].rules else { return }
    report(
      .rulesAreKnown, index,
      "\(what) of protocol version \(rules) reaches a node that supports \(nodes[index].rules)")
  }

  /// Checks a message of agreement that has arrived.
  func checkKnown(_ message: FinalityMessage, at index: Int) {
    check(message.requiredVersion, "a BFT message", at: index)
  }

  /// Checks what a node's control log takes up.
  func checkKnown(_ entries: [RaftEntry], at index: Int) {
    guard nodes[index].rules < ProtocolVersion.latest else { return }
    for entry in entries where entry.kind == .command {
      // What is no command is passed over by every program.
      guard let command = try? ControlCommand(decoding: entry.payload) else { continue }
      check(command.operation.requiredVersion, "command \(entry.index)", at: index)
    }
  }

  /// Checks bundles that have arrived.
  func checkKnown(_ bundles: [Verified<SignedBundle>], at index: Int) {
    guard nodes[index].rules < ProtocolVersion.latest else { return }
    for operation in bundles.flatMap(\.value.operations) {
      // What is no operation is passed over by every program.
      guard let decoded = try? SwarmOperation(decoding: operation) else { continue }
      check(decoded.protocolVersion, "an operation", at: index)
    }
  }

  /// Remembers the protocol version in force at a node whose process is about to end.
  func noteRulesBeforeCrash(of index: Int) {
    guard place == .main, let rules = nodes[index].withSwarm({ $0.protocolVersion }) else { return }
    nodes[index].chain?.rulesBeforeCrash = rules
  }

  /// Checks that a node that has just started, and has heard nobody, is not at a lower version.
  func checkRulesAfterStart(of index: Int) {
    guard place == .main, let before = nodes[index].chain?.rulesBeforeCrash,
      let rules = nodes[index].withSwarm({ $0.protocolVersion }), rules < before
    else { return }
    report(.rulesAreKnown, index, "starts with protocol version \(rules) after \(before)")
  }

  /// A node that does not follow the highest rules, though every program knows them.
  func findRulesBehind() -> (node: Int?, text: String)? {
    guard scenario.epochLength != nil else { return nil }
    let common = members.map(\.rules).min() ?? ProtocolVersion.latest
    for node in members where !removed.contains(node.index) {
      let rules = node.withSwarm { $0.protocolVersion } ?? 0
      if rules < common { return (node.index, "it still uses protocol version \(rules)") }
    }
    return nil
  }
}
