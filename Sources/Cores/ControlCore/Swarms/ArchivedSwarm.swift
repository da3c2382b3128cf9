internal import Primitives
package import Records

/// A swarm's control state from a backup or a surviving directory, and the commands that restore
/// it.
package struct ArchivedSwarm: Sendable {
  package let record: SwarmRecord
  package let state: ControlState

  /// The peers whose peerings and messages come from their own, newer backups.
  package var newerPeers: [String] = []

  /// Returns `nil` unless the state has the swarm.
  package init?(_ genesis: SwarmGenesis, in state: ControlState) {
    guard let record = state.swarm(genesis) else { return nil }
    self.record = record
    self.state = state
  }

  /// Stands in for a state that is lost: closed access, default settings and no admin token.
  package init(defaultsFor genesis: SwarmGenesis, hostMemoryBytes: UInt64) {
    var settings = SwarmSettings(.development, hostMemoryBytes: hostMemoryBytes)
    settings[.maxAgents] = 0
    var state = ControlState(protocolVersion: max(genesis.protocolVersion, ProtocolVersion.floor))
    _ = state.bootstrap(.createSwarm(SwarmPlan(genesis, settings, adminDigest: .zero)))
    record = state.swarms[0]
    self.state = state
  }

  /// The swarms that it had peerings with.
  package var peers: [SwarmRecord] { state.swarms.filter { $0.number != record.number } }
  /// The open messages to and from it.
  package var messages: [QueuedMessage] { state.messages(of: record.number) }
  package var scope: ControlState { state.scope(record.number) }

  /// Returns the operations that fill a restored swarm's scope. Leases end. A copy's webhooks are
  /// paused.
  package func scopeOperations(for number: SwarmNumber, isCopy: Bool) -> [ControlOperation] {
    let scope = scope
    var operations: [ControlOperation] = []
    for (key, record) in scope.keyTable where record.lease == nil {
      let put = ControlOperation.put(key: key, value: record.value)
      operations.append(record.owner.map { .asAgent($0, put) } ?? put)
    }
    for webhook in scope.webhooks {
      let isPaused = isCopy || !webhook.isOpen
      operations.append(
        .setWebhook(webhook.spec, after: isPaused ? Webhook.pausedCursor : Webhook.originCursor))
    }
    operations += scope.suspendedAgents.map { .setSuspension($0, isSuspended: true) }
    let settings = scope.settings.restored
    // A cluster that does not have a setting yet has its default.
    operations += ControlSetting.perSwarm
      .filter { settings.isOn($0) || $0.requiredVersion <= ProtocolVersion.floor }
      .map { .setSetting($0, value: settings[$0]) }
    let size = ControlOperation.swarm(number, .setReplicas(UInt64(record.intendedHosts)))
    return operations.map { .inSwarm(number, $0) } + (isCopy ? [] : [size])
  }

  /// Returns the peers that `target` lacks. An unrelated swarm of the same name is no peer.
  package func missingPeers(in target: ControlState) -> [String] {
    peers.filter { counterpart(of: $0.number, in: target) == nil }.map(\.name)
  }

  /// Returns the operations that restore both sides of the peerings that `swarm` lacks.
  package func peeringOperations(for swarm: SwarmRecord, in target: ControlState)
    -> [ControlOperation]
  {
    var operations: [ControlOperation] = []
    for oldPeer in peers {
      // With one side present, an earlier run restored both, and the other has been revoked since.
      guard let peer = counterpart(of: oldPeer.number, in: target),
        swarm.peering(with: peer.number) == nil, peer.peering(with: swarm.number) == nil
      else { continue }
      for (old, owner, other) in [
        (record.peering(with: oldPeer.number), swarm, peer),
        (oldPeer.peering(with: record.number), peer, swarm),
      ] {
        guard let old else { continue }
        operations.append(
          .swarm(
            owner.number,
            .setPeering(
              Peering(with: other.number, send: old.send, accept: old.accept, agent: old.agent))))
      }
    }
    return operations
  }

  /// Returns the operations that restore the messages that `target` neither has nor has delivered.
  package func messageOperations(for swarm: SwarmRecord, in target: ControlState)
    -> [ControlOperation]
  {
    // A restored message may have a new ID. Never iterated.
    var present: [UInt64: [MessageSpec]] = [:]
    for message in target.messages(of: swarm.number) {
      present[message.sentMilliseconds, default: []].append(message.spec)
    }
    let renumber = { $0 == record.number ? swarm.number : counterpart(of: $0, in: target)?.number }
    return messages.compactMap { message in
      var spec = message.spec
      let time = message.sentMilliseconds
      guard let source = renumber(message.source), let receiver = renumber(spec.target) else {
        return nil
      }
      spec.target = receiver
      if let index = present[time]?.firstIndex(of: spec) {
        present[time]?.remove(at: index)
        return nil
      }
      if let live = target.queue[message.id], live.sentMilliseconds == time, !live.isOpen,
        live.result != QueuedMessage.peeringEnded
      {
        return nil
      }
      return .swarm(source, .requeue(message.id, spec, sentAt: time))
    }
  }

  private func counterpart(of number: SwarmNumber, in target: ControlState) -> SwarmRecord? {
    guard let old = state.swarm(number), let new = target.swarm(named: old.name) else { return nil }
    return new.continues(old) && !newerPeers.contains(old.name) ? new : nil
  }
}
