internal import Records
internal import Primitives

/// The lifecycle of swarms. Each step returns whether it changed the state, and throws only before
/// any change; `withRevision` then advances the revision.
extension ControlState {
  /// The swarms other than `main`, oldest first.
  package var swarms: [SwarmRecord] { swarmTable.map(\.value) }

  /// Returns the swarm with a number.
  package func swarm(_ number: SwarmNumber) -> SwarmRecord? { swarmTable[number] }

  /// Returns the swarm with a name.
  package func swarm(named name: String) -> SwarmRecord? {
    swarmTable.first(where: { $0.value.name == name })?.value
  }

  func hostsSwarms(_ node: NodeID) -> Bool {
    swarmTable.contains(where: { $0.value.host(node) != nil })
  }

  mutating func withRevision(_ step: (inout ControlState) throws(SwarmRefusal) -> Bool)
    -> ControlOutcome
  {
    do {
      guard try step(&self) else { return .unchanged }
    } catch {
      return .refused(.swarm(error))
    }
    advance()
    return .swarmsChanged
  }

  @discardableResult
  mutating func store(_ swarm: SwarmRecord) -> Bool {
    guard swarmTable[swarm.number] != swarm else { return false }
    (swarmTable[swarm.number], swarmsChanged) = (swarm, revision + 1)
    return true
  }

  mutating func createSwarm(_ plan: SwarmPlan) throws(SwarmRefusal) -> Bool {
    if let existing = swarm(named: plan.genesis.name) {
      guard existing.drainingMilliseconds == nil else { throw .terminating }
      // Only a retry has the same token.
      guard existing.adminDigest == plan.adminDigest, plan.genesis.base == nil else {
        throw .nameTaken
      }
      return false
    }
    guard plan.settings.isValid, UInt64(plan.genesis.protocolVersion) <= settings.protocolVersion
    else {
      throw .invalidSettings
    }
    guard swarmTable.count < settings[.swarmsMax],
      scopeQuota + plan.settings.controlBytes <= bounds.scopeBytes
    else { throw .tooManySwarms }
    let (number, nodes) = (revision + 1, plan.genesis.validators)
    guard nodes.allSatisfy({ mayHost($0) }) else { throw .ineligibleHost }
    var scope = newScope(for: plan)
    scope.settings.adoptEarlierDefaults(ofVersion: settings.protocolVersion)
    scopes[number] = scope
    return store(
      SwarmRecord(
        number: number, genesis: plan.genesis, settings: plan.settings,
        adminDigest: plan.adminDigest,
        hosts: nodes.map { SwarmReplica(node: $0, state: .active, since: number) }, version: number,
        scale: SwarmCapacity(memoryBytes: plan.settings[.memoryBytes], agents: 1), authors: nodes,
        replicas: supportsRecovery ? nodes.count : 0))
  }

  mutating func perform(
    _ command: SwarmCommand, on number: SwarmNumber, _ notices: inout [ControlNotice]
  ) throws(SwarmRefusal) -> Bool {
    guard var swarm = swarmTable[number] else { throw .unknownSwarm }
    switch command {
    case .update(let changes): try swarm.update(changes)
    case .changeHost(let node, let change):
      guard change != .add || mayHost(node) else { throw .ineligibleHost }
      try swarm.change(node, change, at: revision + 1, evictsSeveral: supportsRecovery)
    case .confirm(let node, let version):
      guard version == swarm.version else { return false }
      swarm.confirm(by: node, at: revision + 1)
      if swarm.isDrained { return removeSwarm(number, &notices) }
    case .terminate(let isForced, let now):
      if isForced { return removeSwarm(number, &notices) }
      guard swarm.drainingMilliseconds == nil else { return false }
      swarm.drainingMilliseconds = now
      swarm.beginVersion(revision + 1)
    case .cancelTermination(let version):
      guard version == swarm.version, swarm.drainingMilliseconds != nil else { return false }
      swarm.drainingMilliseconds = nil
      swarm.beginVersion(revision + 1)
    case .setReplicas(let count): swarm.replicas = Int(count)
    case .requeue(let id, let spec, let time):
      return try enqueue(spec, from: swarm, at: time, originalID: id)
    case .setAdminDigest(let digest): swarm.adminDigest = digest
    case .setPeering(let peering):
      guard let other = swarmTable[peering.other] else { throw .unknownSwarm }
      try swarm.set(peering, with: other)
      guard store(swarm) else { return false }
      releaseEndedPeerings()
      return true
    case .scale(let scale, let now):
      guard swarm.mayScale(at: now), swarm.clamped(scale) != swarm.scale else { return false }
      (swarm.scale, swarm.scaledMilliseconds) = (swarm.clamped(scale), now)
    case .enqueue(let spec, let now): return try enqueue(spec, from: swarm, at: now)
    case .claim(let kinds, let limit, let seconds, let now):
      return claim(kinds, for: number, limit: limit, seconds: seconds, at: now)
    case .settle(let id, let token, let verdict, let result, let now):
      return try settle(id, in: number, token: token, verdict, result: result, at: now)
    case .extend(let id, let token, let seconds, let now):
      return try extendClaim(id, in: number, token: token, until: now + UInt64(seconds) * 1_000)
    case .revive(let id, let seconds, let now):
      return try revive(id, in: number, until: now + UInt64(seconds) * 1_000)
    case .cancel(let id, let now): return try cancel(id, from: number, at: now)
    }
    return store(swarm)
  }

  @discardableResult
  mutating func removeSwarm(_ number: SwarmNumber, _ notices: inout [ControlNotice]) -> Bool {
    notices += (scopes[number]?.leases ?? []).map { .leaseGone($0.id) }
    recordTermination(of: number)
    (swarmTable[number], scopes[number], swarmsChanged) = (nil, nil, revision + 1)
    dropMessages(to: number)
    for var other in swarms {
      other.peerings.removeAll { $0.other == number }
      other.loans.removeAll { $0.borrower == number }
      store(other)
    }
    releaseEndedPeerings()
    return true
  }

  private func mayHost(_ node: NodeID) -> Bool {
    member(node).map { $0.role == .voter || $0.role == .learner } ?? true
  }
}

extension SwarmRecord {
  /// Whether autoscaling is on and its cooldown is over.
  package func mayScale(at now: UInt64) -> Bool {
    settings[.autoscale] == 1
      && (scaledMilliseconds == 0
        || now >= scaledMilliseconds + settings[.scaleCooldownSeconds] * 1_000)
  }

  fileprivate var isDrained: Bool {
    drainingMilliseconds != nil && hosts.allSatisfy { $0.hasConfirmed || $0.state != .active }
  }

  fileprivate mutating func update(_ changes: [SwarmOptionValue]) throws(SwarmRefusal) {
    settings.apply(changes)
    guard settings.isValid else { throw .invalidSettings }
    if settings[.autoscale] == 0 || changes.contains(where: { $0.option == .memoryBytes }) {
      scale.memoryBytes = 0
    }
    scale = clamped(scale)
  }

  fileprivate mutating func set(_ peering: Peering, with other: SwarmRecord) throws(SwarmRefusal) {
    guard other.number != number,
      peering.send.allSatisfy({ $0.isAllowed(from: settings, to: other.settings) }),
      peering.accept.allSatisfy({ $0.isAllowed(from: other.settings, to: settings) })
    else { throw .isolation }
    peerings.removeAll { $0.other == peering.other }
    if !peering.send.isEmpty || !peering.accept.isEmpty { peerings.append(peering) }
    peerings.sort { $0.other < $1.other }
  }

  fileprivate mutating func beginVersion(_ revision: UInt64) {
    version = revision
    for index in hosts.indices { hosts[index].hasConfirmed = false }
  }

  /// Begins a host change, or reverses the one in progress; quorums then stay joint.
  fileprivate mutating func change(
    _ node: NodeID, _ change: SwarmCommand.HostChange, at revision: UInt64, evictsSeveral: Bool
  ) throws(SwarmRefusal) {
    guard drainingMilliseconds == nil else { throw .terminating }
    let old = host(node)
    let state: SwarmReplica.State? =
      switch (change, old?.state) {
      case (.add, nil): .joining
      case (.add, .leaving), (.add, .evicting): .promoting
      case (.add, let state): state
      case (_, nil), (_, .joining): nil
      case (.evict, _), (_, .evicting): .evicting
      case (.remove, _): .leaving
      }
    guard state != old?.state else { return }
    let isOnlyChange = hosts.allSatisfy { $0.state == .active || $0.node == node }
    let joinsEviction = evictsSeveral && state == .evicting && isOnlyEvicting
    guard isOnlyChange || joinsEviction else { throw .hostsChanging }
    guard activeHosts != [node] else { throw .lastHost }
    hosts.removeAll { $0.node == node }
    if let state {
      hosts.append(SwarmReplica(node: node, state: state, since: old?.since ?? revision))
    }
    if !authors.contains(node) { authors = (authors + [node]).sorted() }
    guard hosts.count <= SwarmGenesis.hostsMax, authors.count <= ControlLimits.membersMax else {
      throw .tooManyHosts
    }
    beginVersion(revision)
  }

  /// Records a host's confirmation. The change completes once the confirming hosts intersect every
  /// majority, old or new: no write can then reach a quorum under an earlier version, and every
  /// write that already did is stored on a new majority. If a majority is evicted, all
  /// remaining hosts must confirm, and only what they hold is kept.
  fileprivate mutating func confirm(by node: NodeID, at revision: UInt64) {
    guard let index = hosts.firstIndex(where: { $0.node == node }) else { return }
    hosts[index].hasConfirmed = true
    guard drainingMilliseconds == nil,
      let subject = hosts.firstIndex(where: { $0.state != .active }),
      hosts[subject].hasConfirmed || hosts[subject].state == .evicting
    else { return }
    let isCovered = voterSets.allSatisfy { voters in
      2 * voters.count { host($0)?.hasConfirmed == true } >= voters.count
    }
    switch hosts[subject].state {
    case .joining: hosts[subject].state = .promoting
    case .promoting where isCovered: hosts[subject].state = .active
    case .leaving where isCovered:
      hosts.remove(at: subject)
      replicas = min(replicas, hosts.count)
    case .evicting where isCovered || hosts.allSatisfy({ $0.hasConfirmed || $0.state != .active }):
      hosts.removeAll { $0.state == .evicting }
    case .promoting, .active, .leaving, .evicting: return
    }
    beginVersion(revision)
  }
}
