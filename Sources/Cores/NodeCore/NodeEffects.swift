/// What a node's core asks its driver to do.
///
/// Nothing here has to wait for something else here: what may leave only after a sync is held by
/// the core until the driver says that it is durable. So no driver can get the order wrong.
package struct NodeEffects: Sendable {
  /// What the control plane asks for.
  package var control = ControlPlaneEffects()
  /// What each swarm asks for, by `SwarmIndex`; there may be fewer than swarms.
  package internal(set) var swarms = [SwarmEffects()]
  /// Whether the host's clock has been wrong for a while, compared to the cluster's time, when that
  /// has changed.
  package var isClockOff: Bool?

  package init() {}

  /// What `main` asks for.
  package var main: SwarmEffects { swarms[0] }

  mutating func makeRoom(forSwarms count: Int) {
    while swarms.count < count { swarms.append(SwarmEffects()) }
  }

  /// Forgets everything and keeps the room.
  package mutating func removeAll() { removeAll(inSwarms: swarms.indices.dropFirst()) }

  /// The same when only some of the swarms besides `main` have asked for anything.
  package mutating func removeAll(inSwarms places: some Sequence<Int>) {
    control.removeAll()
    swarms[0].removeAll()
    for place in places { swarms[place].removeAll() }
    isClockOff = nil
  }
}
