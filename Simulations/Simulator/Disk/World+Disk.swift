internal import GossipCore
internal import NodeCore
internal import Primitives
internal import Records
internal import ScenarioLanguage
internal import Wire

extension World {
  /// Submits a batch to a node's disk.
  func persist(_ batch: StorageBatch, of index: Int) {
    audit.mix(0xd0, UInt64(index), batch.sequence)
    for bundle in batch.bundles { audit.mix(bundle.digest) }
    audit.mix(UInt64(batch.rows.count))
    checkApplied(batch, at: index)
    if options.mutant == .publishBeforeDurable { publish(batch.bundles, at: index) }
    checkEqualFrontiers(index)
    let sequence = batch.sequence
    let isIdle = nodes[index].disk.submit(batch)
    if isIdle { startCommit(index) }
    applyDurabilityMutant(batch, sequence, at: index)
  }

  /// Applies the run's mutant if it acts before a batch is durable.
  private func applyDurabilityMutant(_ batch: StorageBatch, _ sequence: UInt64, at index: Int) {
    switch options.mutant {
    case .skipFsync:
      enqueue(.durable(through: sequence), to: index)
    case .pushBeforeDurable:
      pushEarly(batch, from: index)
    case .acknowledgeBeforeDurable:
      acknowledgeEarly(batch, at: index)
    case .acceptUnsigned, .dropGaps, .loseControlSync, .forgetVote, .forgetTail, .preVoteBumpsTerm,
      .leaseReads, .commitUncounted, .commitOldTerms, .skipConfigurations, .doubleVote,
      .voteBeforePersist, .pruneAbsent, .overstateVersion, .publishBeforeDurable,
      .confirmUnsyncedContent,
      .skipErasure, .denyContent, .readyAtOnce, .ignoreWatermark, .ignoreBrokenLinks,
      .refuseJoiners, .trustControlState, .confirmAtOnce, nil:
      break
    }
  }

  private func pushEarly(_ batch: StorageBatch, from index: Int) {
    guard let peers = nodes[index].withSwarm({ $0.gossip.eagerPeers }) else { return }
    for bundle in batch.bundles where bundle.header.node == nodes[index].id {
      _ = push(SwarmEffects.Push(peers: peers, bytes: bundle.encoded), from: index)
    }
  }

  private func startCommit(_ index: Int) {
    guard nodes[index].disk.startGroup() else { return }
    var latency = scenario.diskLatency.pick(&diskRandom)
    // One commit in 200 hits a disk latency spike.
    if diskRandom.chance(Ratio(1, in: 200)) { latency = latency * 10 }
    latency = TimeSpan(
      nanoseconds: latency.nanoseconds + nodes[index].diskSlowdowns.delay(at: now).nanoseconds)
    queue.add(.commitEnd(node: index, incarnation: nodes[index].incarnation), at: now + latency)
  }

  func endCommit(_ index: Int, _ incarnation: UInt64) {
    guard nodes[index].isAlive, nodes[index].incarnation == incarnation else { return }
    let bundles = nodes[index].disk.inFlight.flatMap(\.bundles)
    applyFacts(nodes[index].disk.inFlight.lazy.flatMap(\.rows), at: index)
    let sequence = nodes[index].disk.finishGroup()
    propagation?.record(bundles, of: nodes.count, at: now)
    propagation?.countCommit()
    if nodes[index].disk.questions?.hitCount ?? 0 > 0 { probes[.questionReloaded] += 1 }
    if options.mutant != .publishBeforeDurable { publish(bundles, at: index) }
    audit.mix(0xd1, UInt64(index), sequence)
    addToTrace { "node \(index + 1) has step \(sequence) on its disk" }
    if options.mutant != .skipFsync { enqueue(.durable(through: sequence), to: index) }
    startCommit(index)
  }
}
