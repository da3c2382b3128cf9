internal import BFTCore
internal import ControlCore
internal import NodeCore
internal import Primitives
internal import Records
internal import ScenarioLanguage

/// The driver of a swarm that the control plane places, the counterpart of `SwarmFleet`. The swarm
/// is created, moves between hosts while clients write, and is finally terminated.
final class SimulatedPlacement {
  private static let tickInterval = TimeSpan.milliseconds(50)

  private struct Host {
    let incarnation: UInt64
    var catchUp: CatchUpTracker
    var change = HostChangeTracker()
  }

  private unowned let world: World
  private unowned let main: World
  private var hosts: [Int: Host] = [:]
  /// The revision since which each node has hosted the swarm.
  private var hostingSince: [Int: UInt64] = [:]
  /// The swarm as of the highest revision that any node has applied.
  private var latest: (revision: UInt64, swarm: SwarmRecord?) = (0, nil)
  private var nextCommandAt = Instant.origin
  private(set) var number: SwarmNumber?
  private(set) var isTerminating = false
  private let genesis: SwarmGenesis
  /// The hosts that the operator has asked to evict, whose `local` writes may be lost.
  private var evicted: Set<NodeID> = []

  init(_ world: World, of main: World) {
    self.world = world
    self.main = main
    genesis = SwarmGenesis(
      cluster: world.cluster, name: "moving", nonce: Identifier(high: 0, low: 0),
      protocolVersion: world.scenario.protocolVersion, validators: world.initialMembers.map(\.id))
    for node in world.nodes { node.isPresent = false }
  }

  /// The swarm as a node knows it.
  func view(at index: Int) -> SwarmRecord? {
    main.nodes[index].withMachine { $0.control.state.swarms.first } ?? nil
  }

  func tick() {
    main.now = world.now
    world.queue.add(.placement, at: world.now + SimulatedPlacement.tickInterval)
    let running = main.nodes.filter { $0.isAlive && $0.pausedUntil <= world.now }.map(\.index)
    let version = latest.swarm?.version
    for index in running { reconcile(at: index) }
    if latest.swarm?.version != version { checkQuorumWrites() }
    guard world.now >= nextCommandAt, !running.isEmpty, let operation = nextOperation() else {
      return
    }
    nextCommandAt = world.now + .milliseconds(world.operationsRandom.next(in: 100...400))
    submit(operation, at: running[world.operationsRandom.next(below: running.count)])
  }

  private func submit(_ operation: ControlOperation, at index: Int) {
    main.submitCommand(operation, within: .seconds(1), at: index) { _ in }
  }

  // MARK: The operator

  private func nextOperation() -> ControlOperation? {
    guard let number else {
      return .createSwarm(SwarmPlan(genesis, SwarmSettings(.development), adminDigest: .zero))
    }
    guard let swarm = latest.swarm else { return nil }
    if isTerminating {
      return .swarm(
        number, .terminate(isForced: false, at: main.nodes[0].wallMilliseconds(at: world.now)))
    }
    guard !world.isHealing else { return nil }
    if let host = swarm.changingHost {
      // Up to half of the hosts are evicted together, which must lose no `quorum` write.
      if host.state == .evicting {
        return 2 * (swarm.activeHosts.count - 1) >= swarm.hosts.count ? evictFirst(of: swarm) : nil
      }
      // Occasionally the operator reverses the change.
      return world.operationsRandom.chance(Ratio(1, in: 12))
        ? .swarm(number, .changeHost(host.node, host.isLeaving ? .add : .remove)) : nil
    }
    let others = world.nodes.map(\.id).filter { swarm.host($0) == nil }
    guard swarm.hosts.count <= world.initialMembers.count, !others.isEmpty else {
      if world.operationsRandom.chance(Ratio(1, in: 3)) { return evictFirst(of: swarm) }
      return .swarm(number, .changeHost(swarm.hosts[0].node, .remove))
    }
    return .swarm(
      number, .changeHost(others[world.operationsRandom.next(below: others.count)], .add))
  }

  private func evictFirst(of swarm: SwarmRecord) -> ControlOperation {
    evicted.insert(swarm.activeHosts[0])
    return .swarm(swarm.number, .changeHost(swarm.activeHosts[0], .evict))
  }

  // MARK: The hosts

  private func reconcile(at index: Int) {
    let (node, swarm) = (world.nodes[index], view(at: index))
    guard
      let (revision, isCurrent) = main.nodes[index].withMachine({
        ($0.control.state.revision, $0.control.hasBeenCurrent)
      })
    else { return }
    if revision > latest.revision { latest = (revision, swarm) }
    number = number ?? swarm?.number
    guard let swarm, let replica = swarm.host(node.id) else {
      guard isCurrent, let since = hostingSince[index] else { return }
      let isReleased =
        main.nodes[index].withMachine { [genesis] in
          $0.control.state.hasReleased(genesis, from: node.id, since: since)
        } ?? false
      if isReleased { discard(at: index) }
      return
    }
    if isCurrent, !node.isPresent {
      hostingSince[index] = replica.since
      node.isPresent = true
      world.startNode(index)
    }
    guard node.isAlive else { return }
    for other in world.nodes where swarm.host(other.id) == nil {
      world.breakLink(index, other.index)
    }
    if let event = node.withSwarm({ HostChangeTracker.consent(for: swarm, in: $0) }) ?? nil {
      world.enqueue(.finality(event), to: index)
    }
    var host =
      hosts[index].flatMap { $0.incarnation == node.incarnation ? $0 : nil }
      ?? Host(incarnation: node.incarnation, catchUp: CatchUpTracker(of: world.swarmIndex))
    _ = node.withMachine { host.catchUp.check(at: $0, now: world.now) }
    let blocker =
      node.withSwarm {
        host.change.blocker(
          for: swarm, in: $0, isCaughtUp: host.catchUp.isCaughtUp, areMemoriesPlaced: true,
          isReachable: { _ in true })
      } ?? nil
    hosts[index] = host
    let needsConfirmation = swarm.changingHost != nil || swarm.drainingMilliseconds != nil
    if needsConfirmation, !replica.hasConfirmed, node.inbox.isEmpty,
      blocker == nil || world.options.mutant == .confirmAtOnce
    {
      submit(.swarm(swarm.number, .confirm(node.id, version: swarm.version)), at: index)
    }
  }

  private func discard(at index: Int) {
    let node = world.nodes[index]
    let acknowledged = world.ledger.acknowledged
    _ = node.withMachine { $0.close(world.swarmIndex, at: node.moment(at: world.now)) }
    world.loseHost(of: index)
    // A host that leaves gracefully loses nothing, not even its `local` writes.
    if evicted.remove(node.id) == nil { world.ledger.acknowledged = acknowledged }
    hostingSince[index] = nil
    if !isTerminating { main.probes[.hostLeft] += 1 }
  }

  // MARK: Checks

  /// Whether `replicas` are a majority of the hosts; during a host change, of either the old or the
  /// new set.
  func isQuorum(_ replicas: [NodeID]) -> Bool {
    latest.swarm?.voterSets.contains { 2 * $0.count(where: replicas.contains) > $0.count } ?? true
  }

  private func checkQuorumWrites() {
    for write in world.ledger.acknowledged where write.level == .quorum && !isTerminating {
      let bundle = write.operation.bundle
      if !isQuorum(world.nodes.filter { $0.disk.bundle(bundle) != nil }.map(\.id)) {
        return world.report(
          .acknowledgedIsDurable, nil,
          "\(world.describe(bundle)) is on no majority of the new hosts")
      }
    }
  }

  /// Returns the reason that the run cannot end yet. Once the hosts converge, it terminates the
  /// swarm.
  func findBlocker() -> (node: Int?, text: String)? {
    if isTerminating {
      return world.members.first.map { ($0.index, "it still has the terminated swarm") }
    }
    guard let swarm = latest.swarm else { return (nil, "the swarm does not exist") }
    guard swarm.changingHost == nil, Set(swarm.activeHosts) == Set(world.members.map(\.id)) else {
      return (nil, "the hosts are \(swarm.hosts.map { "\($0.state) \($0.hasConfirmed)" })")
    }
    if let mismatched = world.members.first(where: {
      $0.withSwarm { $0.finality?.engine.validators.members } != swarm.activeHosts.sorted()
    }) {
      return (mismatched.index, "the validators are not the hosts")
    }
    if let difference = world.findDifference() { return difference }
    world.checkNoLostWrites()
    isTerminating = true
    return findBlocker()
  }
}
