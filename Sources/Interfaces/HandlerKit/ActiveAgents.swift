package import Primitives
package import Records

/// How many agents have shown their token lately.
package struct ActiveAgents {
  private static let period = TimeSpan.seconds(60)
  /// Agents that are told apart; there is no room for more within a period.
  private static let agentsMax = 65_536

  private var start = Instant.origin
  private var present: Set<AgentID> = []
  private var lastCount = 0

  /// Takes note of an agent.
  package mutating func note(_ agent: AgentID, at now: Instant) {
    advance(to: now)
    if present.count < ActiveAgents.agentsMax { present.insert(agent) }
  }

  /// Those of the last whole minute, or those since then when they are more already.
  mutating func count(at now: Instant) -> Int {
    advance(to: now)
    return max(lastCount, present.count)
  }

  private mutating func advance(to now: Instant) {
    let elapsed = now.since(start).nanoseconds
    let period = ActiveAgents.period.nanoseconds
    guard elapsed >= period else { return }
    lastCount = elapsed < 2 * period ? present.count : 0
    present.removeAll(keepingCapacity: true)
    start = now
  }
}
