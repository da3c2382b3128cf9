internal import Primitives
internal import Records
package import Simulator

/// The faults of a scenario that real processes support, and their labels.
package enum ScenarioPlan {
  /// What real processes cannot be made to do, as the scenario's language calls it; empty when the
  /// scenario can be carried out.
  package static func refusals(of scenario: Scenario, isDeployed: Bool = false) -> [String] {
    var refused: [String] = []
    if scenario.clockSkew > .zero || scenario.clockDriftMillionths > 0 { refused.append("clock") }
    if scenario.usesRelays { refused.append("relays") }
    if scenario.swarmCount > 1 { refused.append("swarms") }
    if scenario.movingHosts != nil { refused.append("moving") }
    if scenario.network.duplicateMillionths > 0 { refused.append("network duplicate") }
    if scenario.network.datagramLossMillionths > 0 { refused.append("network datagram-loss") }
    if scenario.detection != nil { refused.append("expect detection") }
    if scenario.forbidsFalseDown { refused.append("expect no false downs") }
    if scenario.crashPointMillionths > 0 { refused.append("disk crash-points") }
    if scenario.chaos != Scenario.Chaos() { refused.append("chaos") }

    if !scenario.outdated.isEmpty { refused.append("outdated") }
    for step in scenario.steps {
      guard let name = refusal(of: step.fault, isDeployed: isDeployed), !refused.contains(name)
      else { continue }
      refused.append(name)
    }
    return refused
  }

  /// The statements that have no effect on real nodes.
  package static func skipped(of scenario: Scenario) -> [String] {
    let simulated = [
      "disk latency", "finality epochs", "history", "retention", "memories", "followers", "late",
    ]
    var names = simulated.filter(scenario.stated.contains)
    if scenario.commands.lockers > 0 { names.append("lockers") }
    if scenario.commands.watchers > 0 { names.append("watchers") }
    let isOlder = scenario.stated.contains("rules") && scenario.rules < ProtocolVersion.latest
    return names.map { "\($0): only in the simulator" }
      + (isOlder ? ["rules \(scenario.rules): the nodes run their own protocol version"] : [])
  }

  private static func refusal(of fault: Fault, isDeployed: Bool) -> String? {
    switch fault {
    case .damage: "damage"
    case .failSync: "fail sync"
    case .slowDisk: "slow disk"
    case .clockJump: "clock jump"
    case .equivocate: "equivocate"
    case .forge: "forge"
    case .rejoin: "rejoin"
    case .upgrade: "upgrade"
    case .crashLeader, .pauseLeader, .wipeLeader, .wipe, .setRole, .remove, .transfer, .crash,
      .crashFor, .start, .pause, .changeValidators:
      isDeployed ? String(fault.label.prefix { $0 != " " }) : nil
    case .partition, .isolate, .isolateLeader, .isolateFollower, .cutLeader, .clogLeader, .cut,
      .clog, .slowNetwork, .heal:
      nil
    }
  }

  /// A fault in the words of a picture's mark.
  static func label(of fault: Fault, at node: Int?) -> String {
    let place = node.map { " \($0 + 1)" } ?? ""
    switch fault {
    case .partition(let groups):
      return "partition "
        + groups.map { $0.map { "\($0 + 1)" }.joined(separator: ",") }.joined(separator: " | ")
    case .isolate, .isolateLeader, .isolateFollower: return "isolate\(place)"
    case .crashLeader: return "kill -9 of leader\(place)"
    case .crash, .crashFor: return "kill -9 of\(place)"
    case .pauseLeader, .pause: return "pause\(place)"
    case .wipe, .wipeLeader: return "wipe\(place)"
    case .cutLeader(let isFromIt): return "cut \(isFromIt ? "from" : "to") leader\(place)"
    case .clogLeader(let isFromIt, _): return "clog \(isFromIt ? "from" : "to") leader\(place)"
    case .damage: return "damage\(place)"
    case .failSync: return "fail sync\(place)"
    case .setRole(_, let role): return "role\(place) \(role)"
    case .remove: return "remove\(place)"
    case .transfer: return "transfer"
    case .changeValidators: return "change validators"
    case .upgrade: return "upgrade\(place)"
    case .rejoin: return "rejoin\(place)"
    case .cut(let from, let to): return "cut \(from + 1) -> \(to + 1)"
    case .clog(let from, let to, _): return "clog \(from + 1) -> \(to + 1)"
    case .heal: return "heal"
    case .start: return "start\(place)"
    case .slowDisk: return "slow disk\(place)"
    case .slowNetwork: return "slow network"
    case .clockJump: return "clock jump\(place)"
    case .equivocate: return "equivocate\(place)"
    case .forge: return "forge\(place)"
    }
  }
}
