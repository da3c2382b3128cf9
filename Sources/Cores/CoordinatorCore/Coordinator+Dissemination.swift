internal import Primitives
internal import Records

extension Coordinator {
  /// The mode that needs no relays.
  private var plainMode: DisseminationMode {
    DisseminationPlan.hasRegions(members) ? .gateways : .direct
  }

  /// Whether a mode's first hops need more than `quarters` quarters of the egress budget.
  private func exceeds(_ mode: DisseminationMode, quarters: UInt64) -> Bool {
    let plan = DisseminationPlan.make(origin: node, members: members, mode: mode)
    let bandwidth = demand.multipliedReportingOverflow(by: UInt64(plan.branches.count))
    let budget = settings.egressBytesPerSecond
    return bandwidth.overflow || bandwidth.partialValue > budget - budget / 4 * (4 - quarters)
  }

  /// Chooses the dissemination mode for local bundles, with hysteresis: switches to relays as soon
  /// as the budget is exceeded, and back once demand has stayed well below it.
  mutating func chooseMode(at now: Instant, into effects: inout CoordinatorEffects) {
    let plain = plainMode
    guard mode == .relays else {
      lowDemandSince = nil
      change(to: exceeds(plain, quarters: 4) ? .relays : plain, at: now, into: &effects)
      return
    }
    guard !exceeds(plain, quarters: 3) else {
      lowDemandSince = nil
      return
    }
    let since = lowDemandSince ?? now
    lowDemandSince = since
    if since + settings.relayCooldown <= now {
      lowDemandSince = nil
      change(to: plain, at: now, into: &effects)
    }
  }

  private mutating func change(
    to newMode: DisseminationMode, at now: Instant, into effects: inout CoordinatorEffects
  ) {
    guard mode != newMode else { return }
    mode = newMode
    counters.modeChanges += 1
    refreshAt = newMode == .direct ? nil : now + settings.refreshInterval
    effects.notices.append(.mode(newMode))
    announceMode(to: members.map(\.node), into: &effects)
    reroute(into: &effects)
  }

  func announceMode(to nodes: [NodeID], into effects: inout CoordinatorEffects) {
    for peer in nodes where peer != node {
      effects.sends.append(.init(to: peer, message: .dissemination(mode)))
    }
  }

  /// Records the dissemination mode that a member announced.
  mutating func recordMode(
    _ mode: DisseminationMode, of origin: NodeID, at now: Instant,
    into effects: inout CoordinatorEffects
  ) {
    guard origin != node, isAlive(origin) else { return }
    let previous = peerModes[origin]?.mode ?? .direct
    peerModes[origin] = mode == .direct ? nil : (mode, now + settings.modeLifetime)
    if previous != mode { reroute(into: &effects) }
  }

  /// Derives the routes from the members and their modes (K3).
  func makeRoutes() -> RelayRoutes {
    var routes = RelayRoutes.direct
    if mode != .direct {
      routes.firstHops = DisseminationPlan.make(origin: node, members: members, mode: mode).branches
    }
    for entry in peerModes.entries {
      let plan = DisseminationPlan.make(
        origin: entry.key, members: members, mode: entry.value.mode)
      routes.assignments[entry.key] = plan.duty(of: node)
    }
    return routes
  }

  /// Recomputes the routes, and emits them if they changed.
  mutating func reroute(into effects: inout CoordinatorEffects) {
    let newRoutes = makeRoutes()
    guard newRoutes != routes else { return }
    routes = newRoutes
    effects.routes = newRoutes
  }
}
