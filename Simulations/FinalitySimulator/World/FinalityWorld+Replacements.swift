internal import Primitives

/// Rolling disk replacement, which waits for each node to recover.
extension FinalityWorld {
  private static var downtime: TimeSpan { .milliseconds(5) }
  private static var checkInterval: TimeSpan { .milliseconds(10) }

  /// Schedules the next replacement, if any.
  mutating func scheduleReplacement() {
    guard let next = setup.replacements.first else { return }
    heap.push(.replacement(.withhold), at: now + next.startDelay)
  }

  /// Performs a stage of the current replacement.
  mutating func replaceDisk(_ stage: DiskReplacement.Stage) {
    guard let replacement = setup.replacements.first else { return }
    switch stage {
    case .withhold: withhold(for: replacement)
    case .wipe: wipe(for: replacement)
    case .check:
      guard hosts.allSatisfy({ $0.engines.first?.isRecovering == false }) else {
        return heap.push(.replacement(.check), at: now + Self.checkInterval)
      }
      setup.replacements.removeFirst()
      if setup.replacements.isEmpty { resumeWrites() }
      scheduleReplacement()
    }
  }

  private mutating func withhold(for replacement: DiskReplacement) {
    hosts[replacement.host].withheldMessages = []
    let others = hosts.filter { $0.isHonest && $0.index != replacement.host }
      .reduce(UInt64(0)) { $0 | 1 << UInt64($1.index) }
    setup.network.outages.append(
      FinalityNetwork.LinkOutage(
        from: now, until: now + replacement.leadTime + replacement.releaseDelay,
        unreachable: hosts.map { $0.isHonest ? 0 : others }))
    heap.push(.replacement(.wipe), at: now + replacement.leadTime)
  }

  private mutating func wipe(for replacement: DiskReplacement) {
    let host = replacement.host
    perform(.wipe(host))
    perform(.loseLedger(host))
    let restartTime = now + Self.downtime
    heap.push(.restart(host), at: restartTime)
    for (message, receiver) in hosts[host].withheldMessages ?? [] {
      let delay = TimeSpan(
        nanoseconds: random.next(below: 2 * replacement.releaseDelay.nanoseconds + 1))
      heap.push(.arrival(message, from: host, to: receiver), at: restartTime + delay)
    }
    hosts[host].withheldMessages = nil
    for restarted in replacement.restarts.hosts {
      let crash = restartTime + replacement.restarts.after
      heap.push(.action(.crash(restarted)), at: crash)
      heap.push(.restart(restarted), at: crash + Self.downtime)
    }
    if let (sides, duration) = replacement.partition {
      setup.network.outages.append(
        FinalityNetwork.LinkOutage(from: now, until: now + duration, sides: sides))
    }
    heap.push(.replacement(.check), at: restartTime + Self.checkInterval)
  }

  /// Heals the network, and resumes bundle creation if the chain was idle.
  private mutating func resumeWrites() {
    heal()
    guard let last = setup.bundlesUntil else { return }
    precondition(last + setup.bundleDelayMax < now, "the chain never was idle")
    setup.bundlesUntil = nil
    heap.push(.bundle((hosts.map(\.application.bundleCount).max() ?? 0) + 1), at: now)
  }
}
