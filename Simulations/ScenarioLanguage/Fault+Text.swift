internal import Primitives

extension Fault {
  /// The fault in scenario file syntax.
  package var label: String {
    switch self {
    case .partition(let groups): "partition " + groups.map(Fault.list).joined(separator: " | ")
    case .isolate(let node): "isolate \(node + 1)"
    case .isolateLeader: "isolate leader"
    case .isolateFollower: "isolate follower"
    case .crashLeader(let duration): "crash leader for \(Fault.text(duration))"
    case .pauseLeader(let duration): "pause leader for \(Fault.text(duration))"
    case .wipeLeader(let duration): "wipe leader for \(Fault.text(duration))"
    case .cutLeader(let isOutbound): "cut \(Fault.direction(isOutbound))"
    case .clogLeader(let isOutbound, let duration):
      "clog \(Fault.direction(isOutbound)) for \(Fault.text(duration))"
    case .wipe(let node, let duration): "wipe \(node + 1) for \(Fault.text(duration))"
    case .corrupt(let node): "damage \(node + 1)"
    case .failSync(let node, let duration): "fail sync \(node + 1) for \(Fault.text(duration))"
    case .setRole(let node, let role): "role \(node + 1) \(role)"
    case .remove(let node): "remove \(node + 1)"
    case .transfer: "transfer"
    case .changeValidators(let added, let removed):
      "validators" + (added.isEmpty ? "" : " add \(Fault.list(added))")
        + (removed.isEmpty ? "" : " remove \(Fault.list(removed))")
    case .rejoin(let node, let duration): "rejoin \(node + 1) for \(Fault.text(duration))"
    case .cut(let from, let to): "cut \(from + 1) -> \(to + 1)"
    case .clog(let from, let to, let duration):
      "clog \(from + 1) -> \(to + 1) for \(Fault.text(duration))"
    case .heal: "heal"
    case .crash(let node): "crash \(node + 1)"
    case .crashFor(let node, let duration): "crash \(node + 1) for \(Fault.text(duration))"
    case .upgrade(let node, let duration): "upgrade \(node + 1) for \(Fault.text(duration))"
    case .start(let node): "start \(node + 1)"
    case .pause(let node, let duration): "pause \(node + 1) for \(Fault.text(duration))"
    case .slowDisk(let node, let latency, let duration):
      "slow disk \(node + 1) \(Fault.text(latency)) for \(Fault.text(duration))"
    case .slowNetwork(let delay, let duration):
      "slow network \(Fault.text(delay)) for \(Fault.text(duration))"
    case .clockJump(let node, let milliseconds): "clock \(node + 1) jump \(milliseconds)ms"
    case .equivocate(let node, let only):
      "equivocate \(node + 1)" + (only.map { " to \($0 + 1)" } ?? "")
    case .forge(let node): "forge \(node + 1)"
    case .lie(let node, let lie): "lie \(node + 1) \(lie.rawValue)"
    case .hardware(let fault, let nodes): Fault.text(fault, Fault.list(nodes))
    }
  }

  private static func text(_ fault: HardwareFault, _ nodes: String) -> String {
    switch fault {
    case .powerLoss(let duration): "power loss \(nodes) for \(text(duration))"
    case .flip(let file): "flip \(nodes)" + (file.map { " newest \($0)" } ?? "")
    case .fullDisk(let duration): "full disk \(nodes) for \(text(duration))"
    case .hungDisk(let duration): "hung disk \(nodes) for \(text(duration))"
    }
  }

  private static func list(_ nodes: [Int]) -> String {
    nodes.map { "\($0 + 1)" }.joined(separator: ",")
  }

  private static func direction(_ isFromLeader: Bool) -> String {
    isFromLeader ? "leader -> others" : "others -> leader"
  }

  private static func text(_ duration: TimeSpan) -> String {
    "\(duration.nanoseconds / 1_000_000)ms"
  }
}
