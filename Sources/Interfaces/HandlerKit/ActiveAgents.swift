package import Primitives
package import Records

/// A counter of recently authenticated agents.
package struct ActiveAgents {
  private static let period = TimeSpan.seconds(60)
  /// The limit on distinct agents tracked per period.
  private static let agentsMax = 65_536

  private var start = Instant.origin
  private var current: Set<AgentID> = []
  private var lastCount = 0

  /// Records that an agent authenticated.
  package mutating func record(_ agent: AgentID, at now: Instant) {
    advance(to: now)
    if current.count < ActiveAgents.agentsMax { current.insert(agent) }
  }

  /// Returns the count of the last full minute, or of the current one if it is already greater.
  mutating func count(at now: Instant) -> Int {
    advance(to: now)
    return max(lastCount, current.count)
  }

  private mutating func advance(to now: Instant) {
    let elapsed = now.since(start).nanoseconds
    let period = ActiveAgents.period.nanoseconds
    guard elapsed >= period else { return }
    lastCount = elapsed < 2 * period ? current.count : 0
    current.removeAll(keepingCapacity: true)
    start = now
  }
}
