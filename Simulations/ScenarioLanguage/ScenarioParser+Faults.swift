internal import Primitives

extension Scenario {
  mutating func readStep(_ reader: inout WordReader) throws(ScenarioError) {
    let at = Instant.origin + (try reader.duration("the start time"))
    let fault = try readFault(&reader)
    steps.append(Step(at: at, fault: fault, swarm: try readSwarm(of: fault, &reader)))
  }

  /// Reads a repeating fault, and adds a step for each occurrence.
  mutating func readRepeatedStep(_ reader: inout WordReader) throws(ScenarioError) {
    let first = Instant.origin + (try reader.duration("the start time"))
    try reader.expect("every")
    let interval = try reader.duration("the interval")
    guard interval > .zero else { throw reader.error("the interval must be greater than zero") }
    try reader.expect("repeat")
    let count = try reader.number("the repeat count", 1...1_000)
    let fault = try readFault(&reader)
    let swarm = try readSwarm(of: fault, &reader)
    var at = first
    for _ in 0..<count {
      guard at.since(.origin) <= Scenario.durationMax else {
        throw reader.error("the last repetition is beyond the maximum duration of one hour")
      }
      steps.append(Step(at: at, fault: fault, swarm: swarm))
      at = at + interval
    }
  }

  /// Reads a fault's target swarm. The default, 0, means `main` or whole nodes.
  private func readSwarm(
    of fault: Fault, _ reader: inout WordReader
  ) throws(ScenarioError) -> Int {
    guard reader.accept("in") else { return 0 }
    try reader.expect("swarm")
    switch fault {
    case .equivocate, .forge, .wipe, .crash, .start, .slowDisk: break
    case .partition, .isolate, .isolateLeader, .isolateFollower, .crashLeader, .pauseLeader,
      .wipeLeader, .cutLeader, .clogLeader, .corrupt, .failSync, .setRole, .remove, .transfer,
      .changeValidators, .rejoin, .cut, .clog, .heal, .crashFor, .upgrade, .pause, .clockJump,
      .slowNetwork, .hardware, .lie:
      throw reader.error("'\(fault.label)' applies to whole nodes, not to one swarm")
    }
    let number = try reader.number("the swarm number", 1...UInt64(swarmCount))
    guard number > 1 else { throw reader.error("swarm 1 is the default: omit 'in swarm 1'") }
    return Int(number) - 1
  }

  private func readFault(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    let word = try reader.next("a fault")
    let fault: Fault
    switch word {
    case "partition": fault = try readPartition(&reader)
    case "isolate":
      if reader.accept("leader") {
        fault = .isolateLeader
      } else if reader.accept("follower") {
        fault = .isolateFollower
      } else {
        fault = .isolate(try reader.node(of: nodeCount))
      }
    case "cut": fault = try readCut(&reader)
    case "clog": fault = try readClog(&reader)
    case "heal": fault = .heal
    case "crash", "kill": fault = try readCrash(&reader)
    case "start": fault = .start(try reader.node(of: nodeCount))
    case "pause":
      if reader.accept("leader") {
        fault = .pauseLeader(try readDuration(&reader))
      } else {
        let node = try reader.node(of: nodeCount)
        fault = .pause(node, try readDuration(&reader))
      }
    case "wipe":
      if reader.accept("leader") {
        fault = .wipeLeader(try readDuration(&reader))
      } else {
        let node = try reader.node(of: nodeCount)
        fault = .wipe(node, try readDuration(&reader))
      }
    case "slow": fault = try readSlow(&reader)
    case "clock": fault = try readJump(&reader)
    case "equivocate":
      let node = try reader.node(of: nodeCount)
      fault = .equivocate(node, only: reader.accept("to") ? try reader.node(of: nodeCount) : nil)
    case "forge": fault = .forge(try reader.node(of: nodeCount))
    case "lie": fault = try readLie(&reader)
    case "power", "flip", "full", "hung": fault = try readHardwareFault(word, &reader)
    default: fault = try readControlFault(word, &reader)
    }
    return fault
  }

  private func readControlFault(
    _ word: Substring, _ reader: inout WordReader
  ) throws(ScenarioError) -> Fault {
    switch word {
    case "damage": return .corrupt(try reader.node(of: nodeCount))
    case "fail":
      try reader.expect("sync")
      let node = try reader.node(of: nodeCount)
      return .failSync(node, try readDuration(&reader))
    case "role":
      let node = try reader.node(of: nodeCount)
      let role = String(try reader.next("a role"))
      guard ["voter", "learner", "edge"].contains(role) else {
        throw reader.error("a role is voter, learner or edge, not '\(role)'")
      }
      return .setRole(node, role)
    case "upgrade":
      let node = try reader.node(of: nodeCount)
      return .upgrade(node, try readDuration(&reader))
    case "remove": return .remove(try reader.node(of: nodeCount))
    case "transfer": return .transfer
    case "validators":
      let added = reader.accept("add") ? try reader.nodes(of: nodeCount) : []
      let removed = reader.accept("remove") ? try reader.nodes(of: nodeCount) : []
      guard !(added + removed).isEmpty else {
        throw reader.error("'validators' requires 'add NODES', 'remove NODES' or both")
      }
      return .changeValidators(added: added, removed: removed)
    case "rejoin":
      let node = try reader.node(of: nodeCount)
      return .rejoin(node, try readDuration(&reader))
    default:
      throw reader.error(
        "unknown fault '\(word)'; use partition, isolate, cut, clog, heal, kill, start, "
          + "pause, wipe, damage, fail sync, slow disk, slow network, clock, role, remove, "
          + "transfer, validators, rejoin, upgrade, power loss, flip, full disk, hung disk, "
          + "lie, equivocate or forge")
    }
  }

  private func readCrash(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    if reader.accept("leader") {
      return .crashLeader(reader.isAtEnd ? Scenario.durationMax : try readDuration(&reader))
    }
    let node = try reader.node(of: nodeCount)
    return reader.accept("for")
      ? .crashFor(node, try reader.duration("the duration")) : .crash(node)
  }

  private func readSlow(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    if reader.accept("network") {
      return try .slowNetwork(delay: reader.duration("the added delay"), readDuration(&reader))
    }
    guard reader.accept("disk") else { throw reader.error("'slow' requires 'disk' or 'network'") }
    return try .slowDisk(
      reader.node(of: nodeCount), latency: reader.duration("the added latency"),
      readDuration(&reader))
  }

  private func readCut(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    if let isOutbound = try readLeaderDirection(&reader) {
      return .cutLeader(isOutbound: isOutbound)
    }
    let (from, to) = try readLink(&reader)
    return .cut(from: from, to: to)
  }

  private func readClog(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    if let isOutbound = try readLeaderDirection(&reader) {
      return .clogLeader(isOutbound: isOutbound, try readDuration(&reader))
    }
    let (from, to) = try readLink(&reader)
    return .clog(from: from, to: to, try readDuration(&reader))
  }

  /// Returns true for `leader -> others`, false for `others -> leader`, and `nil` if nodes are
  /// named.
  private func readLeaderDirection(_ reader: inout WordReader) throws(ScenarioError) -> Bool? {
    let isOutbound = reader.accept("leader")
    guard isOutbound || reader.accept("others") else { return nil }
    try reader.expect("->")
    try reader.expect(isOutbound ? "others" : "leader")
    return isOutbound
  }

  func readDuration(_ reader: inout WordReader) throws(ScenarioError) -> TimeSpan {
    if !reader.accept("--for") { try reader.expect("for") }
    return try reader.duration("the duration")
  }

  private func readPartition(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    reader.splitGroups()
    var groups = [try reader.nodes(of: nodeCount)]
    while reader.accept("|") { groups.append(try reader.nodes(of: nodeCount)) }
    guard groups.count > 1 else { throw reader.error("a partition requires at least two groups") }
    let all = groups.flatMap(\.self).sorted()
    for (left, right) in zip(all, all.dropFirst()) where left == right {
      throw reader.error("node \(left + 1) appears twice in the partition")
    }
    return .partition(groups)
  }

  private func readLink(_ reader: inout WordReader) throws(ScenarioError) -> (from: Int, to: Int) {
    let from = try reader.node(of: nodeCount)
    try reader.expect("->")
    let to = try reader.node(of: nodeCount)
    guard from != to else { throw reader.error("a link requires two different nodes") }
    return (from, to)
  }

  private func readJump(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    let node = try reader.node(of: nodeCount)
    try reader.expect("jump")
    let isBack = reader.accept("back")
    let span = try reader.duration("the size of the jump")
    let milliseconds = Int64(span.nanoseconds / 1_000_000)
    return .clockJump(node, milliseconds: isBack ? -milliseconds : milliseconds)
  }
}
