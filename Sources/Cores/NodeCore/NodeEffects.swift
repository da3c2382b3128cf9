/// The actions that a node's core requests from its driver.
///
/// No effect has to wait for another: the core holds back any that depends on a sync until the
/// driver reports it durable. So no driver can get the order wrong.
package struct NodeEffects: Sendable {
  package var control = ControlPlaneEffects()
  /// The effects of each swarm, by `SwarmIndex`; there may be fewer entries than swarms.
  package internal(set) var swarms = [SwarmEffects()]
  /// Whether the host's clock is persistently skewed from cluster time; set only on a change.
  package var isClockSkewed: Bool?

  package init() {}

  /// The effects of the `main` swarm.
  package var main: SwarmEffects { swarms[0] }

  mutating func grow(forSwarms count: Int) {
    while swarms.count < count { swarms.append(SwarmEffects()) }
  }

  /// Removes all effects, keeping capacity.
  package mutating func removeAll() { removeAll(inSwarms: swarms.indices.dropFirst()) }

  /// Removes all effects when only `main` and the given swarms have any.
  package mutating func removeAll(inSwarms indices: some Sequence<Int>) {
    control.removeAll()
    swarms[0].removeAll()
    for index in indices { swarms[index].removeAll() }
    isClockSkewed = nil
  }
}
