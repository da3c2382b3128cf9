internal import Primitives
package import Records

/// The parts of the state that outlive a swarm: its tombstone, and the copy in its backups.
extension ControlState {
  /// A host that misses more terminations than this keeps the files, as orphans.
  static let tombstonesMax = 1_024
  private static let lastStatesMax = 4

  /// Returns the swarm with a genesis.
  package func swarm(_ genesis: SwarmGenesis) -> SwarmRecord? {
    swarmTable.first(where: { $0.value.genesis == genesis })?.value
  }

  mutating func recordTermination(of number: SwarmNumber) {
    guard let id = swarmTable[number]?.genesis.id else { return }
    if supportsRecovery { tombstones = tombstones.suffix(Self.tombstonesMax - 1) + [id] }
    lastStates = lastStates.suffix(Self.lastStatesMax - 1) + [(id, archived(for: number))]
  }

  /// Whether a committed command has terminated a swarm, or removed a node that became its host at
  /// revision `since`. A swarm's absence proves nothing: the Raft log may have been reset.
  package func hasReleased(_ genesis: SwarmGenesis, from node: NodeID, since: UInt64) -> Bool {
    guard let swarm = swarm(genesis) else {
      return tombstones.contains(genesis.id) || lastState(of: genesis) != nil
    }
    return swarm.host(node) == nil && swarm.authors.contains(node) && swarm.version > since
  }

  /// Returns `archived(for:)` of a swarm that exists or has just been terminated.
  package func lastState(of genesis: SwarmGenesis) -> ControlState? {
    swarm(genesis).map { archived(for: $0.number) }
      ?? lastStates.last { $0.swarm == genesis.id }?.state
  }

  /// Returns a value that changes with a swarm's scope, its messages and its peers' consent.
  package func changeHint(for swarm: SwarmRecord) -> [UInt64] {
    [scopes[swarm.number]?.revision ?? 0]
      + (swarm.peerings.isEmpty ? [] : [queue.changeCount, swarmsChanged])
  }

  /// Returns the part of the state that belongs in a backup. That of a swarm has its scope, its
  /// open messages and stubs of its peers. That of `main`, for `nil`, has stubs of all swarms.
  package func archived(for number: SwarmNumber?) -> ControlState {
    var part = number == nil ? self : emptied(founders: founders)
    part.revision = revision
    part.appliedIndex = appliedIndex
    (part.swarmTable, part.scopes, part.queue) = (ChunkedMap(), ChunkedMap(), MessageQueue())
    let subject = number.flatMap(swarm)
    for var stub in swarms {
      stub.peerings.removeAll { $0.other != number }
      guard number == nil || !stub.peerings.isEmpty || subject?.peering(with: stub.number) != nil
      else { continue }
      stub.adminDigest = .zero
      stub.loans = []
      part.swarmTable[stub.number] = stub
      part.scopes[stub.number] = newScope(
        for: SwarmPlan(stub.genesis, stub.settings, adminDigest: .zero))
    }
    guard let number else { return part }
    part.swarmTable[number] = subject
    part.scopes[number] = scopes[number]
    for message in messages(of: number) where message.isOpen && permits(message) {
      part.queue[message.id] = message
    }
    return part
  }

  /// Returns the messages to and from a swarm.
  func messages(of swarm: SwarmNumber) -> [QueuedMessage] {
    queue.first(.max, of: .inbox(swarm)) + queue.first(.max, of: .outbox(swarm))
  }
}
