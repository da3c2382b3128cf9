internal import Primitives
internal import Records
package import ScenarioLanguage

/// The faults of a scenario that real processes support, and their labels.
package enum ScenarioPlan {
  /// Returns the scenario statements that real processes do not support; empty if the scenario can
  /// run.
  package static func refusals(of scenario: Scenario, isDeployed: Bool = false) -> [String] {
    var unsupported = scenario.simulatedStatements
    if isDeployed, scenario.statements.contains("signed") { unsupported.append("signed") }
    if scenario.clockSkew > .zero || scenario.clockDriftMillionths > 0 {
      unsupported.append("clock")
    }
    if scenario.usesRelays { unsupported.append("relays") }
    if scenario.swarmCount > 1 { unsupported.append("swarms") }
    if scenario.movingHosts != nil { unsupported.append("moving") }
    if scenario.network.duplicateMillionths > 0 { unsupported.append("network duplicate") }
    if scenario.network.datagramLossMillionths > 0 { unsupported.append("network datagram-loss") }
    if scenario.detection != nil { unsupported.append("expect detection") }
    if scenario.forbidsFalseDown { unsupported.append("expect no false downs") }
    if scenario.crashPointMillionths > 0 { unsupported.append("disk crash-points") }
    if scenario.chaos != Scenario.Chaos() { unsupported.append("chaos") }

    if !scenario.outdated.isEmpty { unsupported.append("outdated") }
    for step in scenario.steps {
      guard let name = refusal(of: step.fault, isDeployed: isDeployed), !unsupported.contains(name)
      else { continue }
      unsupported.append(name)
    }
    return unsupported
  }

  /// The statements that have no effect on real nodes.
  package static func skipped(of scenario: Scenario, isSimulated: Bool = false) -> [String] {
    let simulated = ["disk latency", "finality epochs", "history", "retention", "memories", "late"]
    let names = (isSimulated ? ["finality epochs", "late"] : simulated).filter(
      scenario.statements.contains)
    let isOlder =
      !isSimulated && scenario.outdated.isEmpty && scenario.protocolVersion < ProtocolVersion.latest
    return names.map { "\($0): only in the \(isSimulated ? "core " : "")simulator" }
      + (isOlder
        ? ["rules \(scenario.protocolVersion): the nodes run their own protocol version"] : [])
  }

  private static func refusal(of fault: Fault, isDeployed: Bool) -> String? {
    switch fault.kind {
    case .corrupt: "damage"
    case .failSync: "fail sync"
    case .slowDisk: "slow disk"
    case .clockJump: "clock jump"
    case .equivocate: "equivocate"
    case .forge: "forge"
    case .rejoin: "rejoin"
    case .upgrade: "upgrade"
    case .crash, .stop, .start, .pause, .wipe, .join, .setRole, .remove, .transfer,
      .changeValidators, .lie:
      isDeployed ? String(fault.label.prefix { $0 != " " }) : nil
    case .partition, .isolate, .cut, .clog, .slowNetwork, .heal, .hardware: nil
    }
  }

  /// Returns the label for timelines and phases of a fault, or of its part that affects one node.
  package static func label(of fault: Fault, at node: Int?) -> String {
    guard let node else { return fault.action }
    guard fault.kind == .crash else { return Fault(fault.kind, node: node).action }
    return "kill -9 of \(fault.targets == [.leader] ? "leader " : "")\(node + 1)"
  }

  /// Returns the label of the recovery that ends a fault.
  static func endLabel(of label: String) -> String { "end of \(label)" }
}
