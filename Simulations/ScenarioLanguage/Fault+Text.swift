internal import Primitives

extension Fault {
  /// The fault in scenario file syntax.
  package var label: String { action + (duration.map { " for \(Fault.text($0))" } ?? "") }

  /// The label without the duration.
  package var action: String {
    let names = targets.map(\.label)
    let target = names.first ?? ""
    return switch kind {
    case .partition: "partition " + names.joined(separator: " | ")
    case .isolate: "isolate \(target)"
    case .cut: "cut \(target) -> \(names[1])"
    case .clog: "clog \(target) -> \(names[1])"
    case .slowNetwork(let delay):
      "slow network " + (targets == [.all] ? "" : "\(target) ") + Fault.text(delay)
    case .heal: "heal"
    case .crash: "crash \(target)"
    case .stop: "stop \(target)"
    case .start: "start \(target)"
    case .pause: "pause \(target)"
    case .wipe: "wipe \(target)"
    case .corrupt: "damage \(target)"
    case .failSync: "fail sync \(target)"
    case .rejoin: "rejoin \(target)"
    case .upgrade: "upgrade \(target)"
    case .slowDisk(let latency): "slow disk \(target) \(Fault.text(latency))"
    case .clockJump(let milliseconds):
      "clock \(target) jump \(milliseconds < 0 ? "back " : "")\(milliseconds.magnitude)ms"
    case .join: "join \(target)"
    case .setRole(let role): "role \(target) \(role)"
    case .remove: "remove \(target)"
    case .transfer: "transfer"
    case .changeValidators:
      "validators" + (target.isEmpty ? "" : " add \(target)")
        + (names[1].isEmpty ? "" : " remove \(names[1])")
    case .equivocate: "equivocate " + names.joined(separator: " to ")
    case .forge: "forge \(target)"
    case .lie(let lie): "lie \(target) \(lie.rawValue)"
    case .hardware(.powerLoss): "power loss \(target)"
    case .hardware(.flip(let file)): "flip \(target)" + (file.map { " newest \($0)" } ?? "")
    case .hardware(.fullDisk): "full disk \(target)"
    case .hardware(.hungDisk): "hung disk \(target)"
    }
  }

  /// Returns a time exactly if it is in whole microseconds, and otherwise in whole milliseconds.
  private static func text(_ time: TimeSpan) -> String {
    let needsMicroseconds =
      time.nanoseconds.isMultiple(of: 1_000) && !time.nanoseconds.isMultiple(of: 1_000_000)
    return needsMicroseconds ? "\(time.nanoseconds / 1_000)us" : "\(time.nanoseconds / 1_000_000)ms"
  }
}

extension Fault.Target {
  /// The targets that are written as a word.
  static let keywords: [Fault.Target] = [.leader, .follower, .all, .others]

  var label: String {
    switch self {
    case .nodes(let nodes): nodes.map { "\($0 + 1)" }.joined(separator: ",")
    case .leader: "leader"
    case .follower: "follower"
    case .all: "all"
    case .others: "others"
    }
  }
}

extension Scenario.Step {
  /// The step in scenario file syntax, with its time in whole milliseconds.
  package var statement: String {
    "at \(at.nanoseconds / 1_000_000)ms \(fault.label)"
      + (swarm > 0 ? " in swarm \(swarm + 1)" : "") + (isOptional ? " if safe" : "")
  }
}
