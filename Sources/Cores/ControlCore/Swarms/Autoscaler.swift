/// The policy that scales a swarm's memory budget and its pool of agents.
///
/// It tracks only runs of consecutive high or low samples. The time of the last step is in the
/// control state, so another host that takes over keeps the cooldown.
package struct Autoscaler: Sendable {
  /// One measurement of a swarm's load.
  package struct Sample: Sendable {
    let memoryPercent: UInt64
    let backlog: UInt64
    let utilizationPercent: UInt64
    /// The least free memory of any host.
    let freeBytes: UInt64

    package init(
      memoryPercent: UInt64, backlog: UInt64, utilizationPercent: UInt64, freeBytes: UInt64
    ) {
      self.memoryPercent = memoryPercent
      self.backlog = backlog
      self.utilizationPercent = utilizationPercent
      self.freeBytes = freeBytes
    }
  }

  private var highCount = 0
  private var lowSince: UInt64?

  package init() {}

  /// Records a sample, and returns the scale to propose if a step is due.
  package mutating func step(_ swarm: SwarmRecord, _ sample: Sample, at now: UInt64)
    -> SwarmCapacity?
  {
    let isHigh = sample.memoryPercent > 75 || sample.backlog > 50 || sample.utilizationPercent > 90
    let isLow = sample.memoryPercent < 40 && sample.backlog < 5 && sample.utilizationPercent < 30
    highCount = isHigh ? highCount + 1 : 0
    lowSince = isLow ? lowSince ?? now : nil
    guard swarm.mayScale(at: now) else { return nil }
    var next = swarm.scale
    if highCount >= 3 {
      next = swarm.clamped(
        SwarmCapacity(
          memoryBytes: next.memoryBytes + next.memoryBytes / 4,
          agents: next.agents + max(next.agents / 4, 1)))
      if next.memoryBytes - swarm.scale.memoryBytes > sample.freeBytes {
        next.memoryBytes = swarm.scale.memoryBytes
      }
    } else if let lowSince, now >= lowSince + swarm.settings[.scaleCooldownSeconds] * 1_000 {
      next = swarm.clamped(
        SwarmCapacity(
          memoryBytes: next.memoryBytes - next.memoryBytes / 4,
          agents: next.agents - max(next.agents / 4, 1)))
    }
    return next == swarm.scale ? nil : next
  }
}
