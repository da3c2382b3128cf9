internal import Primitives
internal import Records

extension Scenario {
  mutating func readStep(_ reader: inout WordReader) throws(ScenarioError) {
    let at = Instant.origin + (try reader.duration("the start time"))
    steps.append(try readStep(at: at, &reader))
  }

  /// Reads a repeating fault, and adds a step for each occurrence.
  mutating func readRepeatedStep(_ reader: inout WordReader) throws(ScenarioError) {
    let first = Instant.origin + (try reader.duration("the start time"))
    try reader.expect("every")
    let interval = try reader.duration("the interval")
    guard interval > .zero else { throw reader.error("the interval must be greater than zero") }
    try reader.expect("repeat")
    let count = try reader.number("the repeat count", 1...1_000)
    var step = try readStep(at: first, &reader)
    for _ in 0..<count {
      guard step.at.since(.origin) <= Scenario.durationMax else {
        throw reader.error("the last repetition is beyond the maximum duration of one hour")
      }
      steps.append(step)
      step.at = step.at + interval
    }
  }

  /// Checks the joins, and that no step needs a node before its join. `lines` has each step's line.
  func checkJoins(lines: [Int]) throws(ScenarioError) {
    let founderCount = nodeCount - joiners.count
    var joinedAt: [Int: Instant] = [:]
    for (step, line) in zip(steps, lines) where step.fault.kind == .join {
      for node in step.fault.targets[0].namedNodes {
        guard node > 0 else {
          throw ScenarioError(line, "node 1 founds the cluster, and cannot join")
        }
        guard node >= founderCount else {
          throw ScenarioError(
            line, "the nodes that join must have the highest numbers, unlike node \(node + 1)")
        }
        guard joinedAt.updateValue(step.at, forKey: node) == nil else {
          throw ScenarioError(line, "node \(node + 1) joins twice")
        }
      }
    }
    for (step, line) in zip(steps, lines) {
      for node in step.fault.targets.flatMap(\.namedNodes) {
        guard let joinTime = joinedAt[node] else { continue }
        if case .lie = step.fault.kind {
          throw ScenarioError(line, "node \(node + 1) joins later, so it hosts no signed swarm")
        }
        // A link can be broken before it is used.
        guard step.at < joinTime, !step.isOptional, !step.fault.affectsLinks else { continue }
        throw ScenarioError(
          line,
          "node \(node + 1) does not exist until it joins at \(joinTime.nanoseconds / 1_000_000)ms")
      }
    }
  }

  /// Throws unless the founders can host the signed swarm, if there is one.
  func checkSignedSwarm(line: Int) throws(ScenarioError) {
    let hostCount = nodeCount - joiners.count
    let isTolerable = (4...SwarmGenesis.hostsMax).contains(hostCount) && 3 * liars.count < hostCount
    guard hasSignedSwarm, !isTolerable else { return }
    let size = "4 to \(SwarmGenesis.hostsMax) nodes" + (joiners.isEmpty ? "" : " from the start")
    throw ScenarioError(
      line,
      liars.isEmpty
        ? "'signed' needs \(size)" : "'lie' needs \(size), of which fewer than a third lie")
  }

  private func readStep(at: Instant, _ reader: inout WordReader) throws(ScenarioError) -> Step {
    var fault = try readFault(&reader)
    fault.duration = try readDuration(of: fault, &reader)
    var step = Step(at: at, fault: fault, swarm: try readSwarm(of: fault, &reader))
    step.isOptional = reader.accept("if")
    if step.isOptional { try reader.expect("safe") }
    return step
  }

  private func readDuration(
    of fault: Fault, _ reader: inout WordReader
  ) throws(ScenarioError) -> TimeSpan? {
    let isGiven = reader.accept("for") || reader.accept("--for")
    switch fault.kind {
    // An endless clog is a cut, and the other two are restarts.
    case .clog, .rejoin, .upgrade: if !isGiven { try reader.expect("for") }
    case .partition, .isolate, .cut, .slowNetwork, .crash, .stop, .pause, .wipe, .failSync,
      .slowDisk, .clockJump, .hardware(.powerLoss), .hardware(.fullDisk), .hardware(.hungDisk),
      .lie(.silent):
      guard isGiven else { return nil }
    case .heal, .start, .corrupt, .join, .setRole, .remove, .transfer, .changeValidators,
      .equivocate, .forge, .hardware(.flip), .lie:
      guard isGiven else { return nil }
      throw reader.error("'\(fault.label)' happens once, and takes no 'for'")
    }
    return try reader.duration("the duration")
  }

  /// Reads a fault's target swarm. The default, 0, means `main` or whole nodes.
  private func readSwarm(
    of fault: Fault, _ reader: inout WordReader
  ) throws(ScenarioError) -> Int {
    guard reader.accept("in") else { return 0 }
    try reader.expect("swarm")
    let appliesToSwarm =
      switch fault.kind {
      case .equivocate, .forge, .wipe, .crash, .start, .slowDisk: !fault.targetsRole
      case .partition, .isolate, .cut, .clog, .slowNetwork, .heal, .stop, .pause, .corrupt,
        .failSync, .rejoin, .upgrade, .clockJump, .join, .setRole, .remove, .transfer,
        .changeValidators, .hardware, .lie:
        false
      }
    guard appliesToSwarm else {
      throw reader.error("'\(fault.label)' applies to whole nodes, not to one swarm")
    }
    let number = try reader.number("the swarm number", 1...UInt64(swarmCount))
    guard number > 1 else { throw reader.error("swarm 1 is the default: omit 'in swarm 1'") }
    return Int(number) - 1
  }

  /// The faults that are one or two words and a target.
  private static let plainFaults: [Substring: (second: String?, kind: Fault.Kind)] = [
    "isolate": (nil, .isolate), "crash": (nil, .crash), "kill": (nil, .crash),
    "stop": (nil, .stop), "pause": (nil, .pause), "wipe": (nil, .wipe), "damage": (nil, .corrupt),
    "rejoin": (nil, .rejoin), "upgrade": (nil, .upgrade), "forge": (nil, .forge),
    "fail": ("sync", .failSync), "power": ("loss", .hardware(.powerLoss)),
    "full": ("disk", .hardware(.fullDisk)), "hung": ("disk", .hardware(.hungDisk)),
  ]

  /// Whether a word starts one of the common faults.
  static func isFault(_ word: Substring) -> Bool {
    plainFaults[word] != nil || ["heal", "partition", "cut", "start", "slow"].contains(word)
  }

  private func readFault(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    let word = try reader.next("a fault")
    if let (second, kind) = Self.plainFaults[word] {
      if let second { try reader.expect(second) }
      return Fault(kind, [try readTarget(&reader)])
    }
    switch word {
    case "heal": return .heal
    case "transfer": return .transfer
    case "partition": return try readPartition(&reader)
    case "cut": return Fault(.cut, try readDirection(&reader))
    case "clog": return Fault(.clog, try readDirection(&reader))
    case "start": return Fault(.start, [try readTarget(&reader, allowing: [.all])])
    case "join": return Fault(.join, [try readTarget(&reader, allowing: [])])
    case "remove": return Fault(.remove, [try readTarget(&reader, allowing: [.leader, .follower])])
    case "slow": return try readSlow(&reader)
    case "clock": return try readJump(&reader)
    case "role": return try readRole(&reader)
    case "validators": return try readValidators(&reader)
    case "lie": return try readLie(&reader)
    case "equivocate":
      let author = try readTarget(&reader)
      guard reader.accept("to") else { return Fault(.equivocate, [author]) }
      return Fault(.equivocate, [author, try readTarget(&reader, allowing: [.leader, .follower])])
    case "flip":
      let target = try readTarget(&reader)
      let file = reader.accept("newest") ? String(try reader.next("a file name")) : nil
      return Fault(.hardware(.flip(newest: file)), [target])
    default:
      throw reader.error(
        "unknown fault '\(word)'; use partition, isolate, cut, clog, heal, kill, stop, start, "
          + "pause, wipe, damage, fail sync, slow disk, slow network, clock, join, role, remove, "
          + "transfer, validators, rejoin, upgrade, power loss, flip, full disk, hung disk, "
          + "lie, equivocate or forge")
    }
  }

  private func readRole(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    let target = try readTarget(&reader)
    let role = String(try reader.next("a role"))
    guard ["voter", "learner", "edge"].contains(role) else {
      throw reader.error("a role is voter, learner or edge, not '\(role)'")
    }
    return Fault(.setRole(role), [target])
  }

  private func readValidators(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    let nobody = Fault.Target.nodes([])
    let added = reader.accept("add") ? try readTarget(&reader) : nobody
    let removed =
      reader.accept("remove") ? try readTarget(&reader, allowing: [.leader, .follower]) : nobody
    guard added != nobody || removed != nobody else {
      throw reader.error("'validators' requires 'add NODES', 'remove NODES' or both")
    }
    return Fault(.changeValidators, [added, removed])
  }

  /// The liars must be known from the start, because honest agents avoid them.
  private func readLie(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    let target = try readTarget(&reader, allowing: [])
    let name = try reader.next("a behaviour")
    guard let lie = Lie(rawValue: String(name)) else {
      throw reader.error(
        "unknown behaviour '\(name)'; use " + Lie.allCases.map(\.rawValue).joined(separator: ", "))
    }
    return Fault(.lie(lie), [target])
  }

  private func readSlow(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    if reader.accept("network") {
      let target = reader.isAtTime ? .all : try readTarget(&reader)
      return Fault(.slowNetwork(delay: try reader.duration("the added delay")), [target])
    }
    guard reader.accept("disk") else { throw reader.error("'slow' requires 'disk' or 'network'") }
    let target = try readTarget(&reader)
    return Fault(.slowDisk(latency: try reader.duration("the added latency")), [target])
  }

  private func readPartition(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    reader.splitGroups()
    var sides: [Fault.Target] = []
    repeat {
      sides.append(try readTarget(&reader, allowing: [.leader, .follower, .others]))
    } while reader.accept("|")
    guard sides.count > 1 else { throw reader.error("a partition requires at least two groups") }
    let named = sides.flatMap(\.namedNodes).sorted()
    for (left, right) in zip(named, named.dropFirst()) where left == right {
      throw reader.error("node \(left + 1) appears twice in the partition")
    }
    for word in Fault.Target.keywords where sides.count(where: { $0 == word }) > 1 {
      throw reader.error("'\(word.label)' appears twice in the partition")
    }
    return Fault(.partition, sides)
  }

  private func readDirection(_ reader: inout WordReader) throws(ScenarioError) -> [Fault.Target] {
    reader.split(at: "->")
    let from = try readTarget(&reader, allowing: Fault.Target.keywords)
    try reader.expect("->")
    let to = try readTarget(&reader, allowing: Fault.Target.keywords)
    let isGroup = from == .all || from.namedNodes.count > 1
    guard from != to || isGroup else { throw reader.error("a link requires two different nodes") }
    return [from, to]
  }

  private func readJump(_ reader: inout WordReader) throws(ScenarioError) -> Fault {
    let target = try readTarget(&reader)
    try reader.expect("jump")
    let isBack = reader.accept("back")
    let span = try reader.duration("the size of the jump")
    let milliseconds = Int64(span.nanoseconds / 1_000_000)
    return Fault(.clockJump(milliseconds: isBack ? -milliseconds : milliseconds), [target])
  }
}
