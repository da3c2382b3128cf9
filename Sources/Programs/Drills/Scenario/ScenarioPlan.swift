internal import Primitives
internal import Records
package import ScenarioLanguage

/// The faults of a scenario that real processes support, and their labels.
package enum ScenarioPlan {
  /// Returns the scenario statements that real processes do not support; empty if the scenario can
  /// run.
  package static func refusals(of scenario: Scenario, isDeployed: Bool = false) -> [String] {
    var unsupported = scenario.fullStatements.filter { $0 != "lie" }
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
    let simulated = [
      "disk latency", "finality epochs", "history", "retention", "memories", "followers", "late",
    ]
    var names = (isSimulated ? ["finality epochs", "followers", "late"] : simulated).filter(
      scenario.statements.contains)
    if scenario.commands.lockers > 0 { names.append("lockers") }
    if scenario.commands.watchers > 0 { names.append("watchers") }
    let isOlder =
      scenario.outdated.isEmpty && scenario.statements.contains("rules")
      && scenario.protocolVersion < ProtocolVersion.latest
    return names.map { "\($0): only in the \(isSimulated ? "core " : "")simulator" }
      + (isOlder
        ? ["rules \(scenario.protocolVersion): the nodes run their own protocol version"] : [])
  }

  private static func refusal(of fault: Fault, isDeployed: Bool) -> String? {
    switch fault {
    case .corrupt: "damage"
    case .failSync: "fail sync"
    case .slowDisk: "slow disk"
    case .clockJump: "clock jump"
    case .equivocate: "equivocate"
    case .forge: "forge"
    case .rejoin: "rejoin"
    case .upgrade: "upgrade"
    case .crashLeader, .pauseLeader, .wipeLeader, .wipe, .setRole, .remove, .transfer, .crash,
      .crashFor, .start, .pause, .changeValidators, .lie:
      isDeployed ? String(fault.label.prefix { $0 != " " }) : nil
    case .partition, .isolate, .isolateLeader, .isolateFollower, .cutLeader, .clogLeader, .cut,
      .clog, .slowNetwork, .heal, .hardware:
      nil
    }
  }

  /// Returns a fault's label for the timeline.
  static func label(of fault: Fault, at node: Int?) -> String {
    let suffix = node.map { " \($0 + 1)" } ?? ""
    switch fault {
    case .partition(let groups):
      return "partition "
        + groups.map { $0.map { "\($0 + 1)" }.joined(separator: ",") }.joined(separator: " | ")
    case .isolate, .isolateLeader, .isolateFollower: return "isolate\(suffix)"
    case .crashLeader: return "kill -9 of leader\(suffix)"
    case .crash, .crashFor: return "kill -9 of\(suffix)"
    case .pauseLeader, .pause: return "pause\(suffix)"
    case .wipe, .wipeLeader: return "wipe\(suffix)"
    case .cutLeader(let isOutbound): return "cut \(isOutbound ? "from" : "to") leader\(suffix)"
    case .clogLeader(let isOutbound, _): return "clog \(isOutbound ? "from" : "to") leader\(suffix)"
    case .corrupt: return "damage\(suffix)"
    case .failSync: return "fail sync\(suffix)"
    case .setRole(_, let role): return "role\(suffix) \(role)"
    case .remove: return "remove\(suffix)"
    case .transfer: return "transfer"
    case .changeValidators: return "change validators"
    case .upgrade: return "upgrade\(suffix)"
    case .rejoin: return "rejoin\(suffix)"
    case .cut(let from, let to): return "cut \(from + 1) -> \(to + 1)"
    case .clog(let from, let to, _): return "clog \(from + 1) -> \(to + 1)"
    case .hardware, .lie: return fault.label
    case .heal: return "heal"
    case .start: return "start\(suffix)"
    case .slowDisk: return "slow disk\(suffix)"
    case .slowNetwork: return "slow network"
    case .clockJump: return "clock jump\(suffix)"
    case .equivocate: return "equivocate\(suffix)"
    case .forge: return "forge\(suffix)"
    }
  }
}
