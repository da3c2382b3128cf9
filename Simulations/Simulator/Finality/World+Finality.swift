internal import BFTCore
internal import CoreKit
internal import Crypto
internal import ExecutionCore
internal import GossipCore
internal import NodeCore
internal import Primitives
internal import Records
internal import Wire

/// What all nodes' chains have in common.
struct FinalityBook {
  /// Signatures of agreement that any node has checked.
  var memo = SignatureCache()
  /// The block and the root of each height, from 1.
  var heights: [(block: Digest, root: Digest)] = []
  /// How far each lane was reported as final.
  var promised = SortedMap<LaneID, UInt64>()
  /// Bundles that nodes applied of lanes that they knew to have forked.
  var appliedInSpite: [(node: Int, lane: LaneID, number: UInt64)] = []
}

/// What drives a node's finality here, as `SwarmHost+Finality` does in a process.
extension World {
  /// The first byte of a message of agreement on the consensus stream.
  static let finalityTag: UInt8 = 7
  /// Blocks that are executed at once.
  private static let blocksPerCommit = 64

  /// The chain of the swarm.
  var chain: ChainID { ChainID(cluster: cluster, swarm: swarm) }

  /// The validators of the first epoch.
  var foundingValidators: ValidatorSet {
    guard let set = ValidatorSet(founders.prefix(scenario.validatorsMax).map(\.id)) else {
      preconditionFailure("\(founders.count) nodes are no set of validators")
    }
    return set
  }

  /// Begins every node's chain, when there is one.
  func makeChains() {
    guard scenario.epochLength != nil else { return }
    for node in nodes {
      node.chain = SimulatedChain(chain: chain, founders: foundingValidators, rules: scenario.rules)
    }
  }

  func finalityConfiguration(of index: Int) -> FinalityPlaneConfiguration? {
    guard let epochLength = scenario.epochLength else { return nil }
    var engine = BFTConfiguration(chain: chain, genesis: foundingValidators, key: nodes[index].key)
    engine.epochLength = epochLength
    var configuration = FinalityPlaneConfiguration(engine: engine)
    // Little enough that a node which was away has to let blocks go.
    configuration.backlogMax = 32
    return configuration
  }

  /// The state from which a node's BFT engine resumes; its verifier learns the stored epochs.
  func recoverFinality(_ index: Int) -> FinalityRecovery? {
    guard let stored = nodes[index].chain?.stored else { return nil }
    var epochs = EpochValidators(chain: chain)
    for epoch in stored.epochs { epochs.learn(epoch.validators, epoch: epoch.epoch) }
    if let end = stored.unconfirmed { epochs.pin(end.validators, epoch: end.epoch) }
    nodes[index].epochs = epochs
    nodes[index].surplus = SurplusVotes()
    return nodes[index].chain?.recovery
  }

  // MARK: What the machine asks for

  func carryOutFinality(_ effects: FinalityPlaneEffects, of index: Int) {
    if let step = effects.journal, nodes[index].chain?.submit(step) == true {
      startVoteCommit(index)
    }
    for (peer, message) in effects.sends { send(message, to: peer, from: index) }
    if !effects.execute.isEmpty, nodes[index].chain?.submit(effects.execute) == true {
      planExecution(index)
    }
    for wanted in effects.blocksWanted {
      guard let range = nodes[index].chain?.range(wanted) else { continue }
      reply(.blocksLoaded(range, to: wanted.peer), to: index)
    }
    for certificate in effects.comparisonsWanted {
      guard let block = nodes[index].chain?.block(covering: certificate.statement) else { continue }
      reply(.compared(certificate, with: block), to: index)
    }
    for wanted in effects.outlinesWanted {
      var outlines: [BundleOutline] = []
      while outlines.count < wanted.count,
        let bundle = nodes[index].disk.held(
          LanePosition(lane: wanted.lane, number: wanted.first + UInt64(outlines.count)))
      {
        outlines.append(BundleOutline(bundle.signedHeader))
      }
      reply(.outlines(wanted.lane, first: wanted.first, outlines), to: index)
    }
    for notice in effects.notices { hear(notice, at: index) }
    if let place = effects.withdrawal { withdraw(place, at: index) }
  }

  /// Takes the end of a lane out of a node's log, as a repair does, and starts the node again.
  private func withdraw(_ place: LanePosition, at index: Int) {
    note { "node \(index + 1) takes out what follows \(self.place(place))" }
    if let author = ledger.authors[place.lane], liars[author] == nil {
      report(.lanesDoNotFork, index, "\(self.place(place)) is rolled back, but its node is honest")
    }
    queue.add(.withdrawal(node: index, life: nodes[index].life, place), at: now)
  }

  func endWithdrawal(_ index: Int, _ life: UInt64, _ place: LanePosition) {
    guard nodes[index].isAlive, nodes[index].life == life else { return }
    crashNode(index)
    nodes[index].disk.withdraw(after: place)
    queue.add(
      .fault(.start(index)), at: now + .milliseconds(chainRandom.next(in: 20...2_000)))
  }

  private func reply(_ event: FinalityPlaneEvent, to index: Int) {
    let delay = TimeSpan.microseconds(chainRandom.next(in: 50...2_000))
    queue.add(
      .own(node: index, life: nodes[index].life, .swarm(place, .finality(event))), at: now + delay)
  }

  private func send(_ message: FinalityMessage, to peer: PeerIndex, from index: Int) {
    let to = nodes[index].peersByIndex[Int(peer.value)]
    let connection = network.link(index, to).connection
    guard connection != 0 else { return }
    let room = network.isFull(index, to)
    if room.isNew {
      queue.add(
        .own(node: index, life: nodes[index].life, .swarm(place, .finality(.pathFull(peer)))),
        at: now)
    }
    guard !room.isFull else { return }
    if case .vote(let vote) = message { nodes[index].surplus.count(vote) }
    let bytes = [World.finalityTag] + message.encoded
    audit.mix(0xc9, UInt64(index), UInt64(to))
    reach?.countAgreement()
    let arrival = network.arrival(index, to, at: now)
    if network.enqueue(bytes, index, to, readyAt: arrival) {
      queue.add(.consensus(from: index, to: to, connection: connection), at: arrival)
    }
  }

  /// Decodes and validates a message of agreement.
  func takeFinality(_ bytes: [UInt8], _ from: Int, _ peer: PeerIndex, at index: Int) {
    do throws(WireError) {
      guard let epochs = nodes[index].epochs, bytes.count <= FinalityMessage.bytesMax else {
        throw .overLimit
      }
      let message = try FinalityMessage(decoding: bytes)
      checkKnown(message, at: index)
      for (message, peer) in nodes[index].surplus.screen(message, from: peer, in: epochs) {
        if let verified = Verified(checking: message, in: epochs, cache: &finality.memo) {
          if case .vote(let vote) = message { nodes[index].surplus.count(vote) }
          give(.finality(.received(verified, from: peer)), to: index)
        } else if let epoch = message.statedEpoch, epochs[epoch] != nil {
          report(.agreementGoesOn, from, "its BFT message fails validation")
        }
      }
    } catch {
      breakLink(index, from)
    }
  }

  // MARK: Disks

  private func startVoteCommit(_ index: Int) {
    guard nodes[index].chain?.startVotes() == true else { return }
    queue.add(
      .voteCommitEnd(node: index, life: nodes[index].life),
      at: now + pickCommitLatency(index, &chainRandom))
  }

  /// The latency of a commit of votes, executed blocks or memories.
  func pickCommitLatency(_ index: Int, _ random: inout Xoshiro256) -> TimeSpan {
    let latency = scenario.diskLatency.pick(&random)
    guard nodes[index].slowUntil > now else { return latency }
    return TimeSpan(nanoseconds: latency.nanoseconds + nodes[index].slowLatency.nanoseconds)
  }

  func endVoteCommit(_ index: Int, _ life: UInt64) {
    guard nodes[index].isAlive, nodes[index].life == life,
      let sequence = nodes[index].chain?.finishVotes()
    else { return }
    audit.mix(0xca, UInt64(index), sequence)
    reach?.countCommit()
    give(.finality(.journalled(through: sequence)), to: index)
    startVoteCommit(index)
  }

  private func planExecution(_ index: Int) {
    queue.add(
      .executionEnd(node: index, life: nodes[index].life),
      at: now + pickCommitLatency(index, &chainRandom))
  }

  func endExecution(_ index: Int, _ life: UInt64) {
    guard nodes[index].isAlive, nodes[index].life == life else { return }
    let disk = nodes[index].disk
    do {
      let executed =
        try nodes[index].chain?.execute(World.blocksPerCommit) { disk.held($0) } ?? []
      reach?.countCommit(blocks: executed.count)
      for (final, report) in executed { check(final, report, at: index) }
      recordSettlements(at: index)
      tellSnapshots(index)
      give(.finality(.executed(executed.map(\.report))), to: index)
      tellCourses(index)
      if executed.contains(where: { $0.final.endsEpoch }) { tellUnconfirmed(index) }
    } catch ExecutionError.mismatch(let position) {
      probes[.versionLost] += 1
      let after = nodes[index].chain?.ledger.head(of: position.lane)?.number ?? 0
      give(.finality(.contradicted(position, after: after)), to: index)
      return
    } catch {
      report(.oneChain, index, "a final block cannot be executed: \(error)")
      return
    }
    if nodes[index].chain?.isExecuting == true { planExecution(index) }
  }

  // MARK: Faults

  /// Takes a crashed node's unflushed ledger rows, which its blocks and lanes must reproduce.
  func loseLedgerRows(of index: Int) {
    let disk = nodes[index].disk
    do {
      guard let root = try nodes[index].chain?.recoverRoot({ disk.held($0) }) else { return }
      probes[.ledgerRowsLost] += 1
      if root != nodes[index].chain?.ledger.root {
        report(.finalIsKept, index, "executing stored blocks again leads to root \(root.short)")
      }
    } catch {
      report(.finalIsKept, index, "stored blocks cannot be executed again: \(error)")
    }
  }

  /// Every operator consents; whoever is no validator is not heard.
  func changeValidators(_ added: [Int], _ removed: [Int]) {
    let change = FinalityPlaneEvent.proposeChange(
      added: added.map { nodes[$0].id }, removed: removed.map { nodes[$0].id })
    for node in nodes where node.isAlive { give(.finality(change), to: node.index) }
  }

  /// Ends a process, and plans its return with no more than a snapshot gives.
  func rejoin(_ node: Int, for span: TimeSpan) {
    crash(node, for: span)
    nodes[node].chain?.forgetPast()
    if nodes[node].chain?.hasUnseenChange == true { probes[.startedBeforeChange] += 1 }
  }

  // MARK: Checks

  private func check(_ final: FinalizedBlock, _ report: ExecutionReport, at index: Int) {
    probes[.blockExecuted] += 1
    if final.endsEpoch { probes[.epochEnded] += 1 }
    if let next = report.nextValidators, next.hash != final.block.header.validatorSetHash {
      probes[.validatorsChanged] += 1
    }
    for case .fork(let proof, _) in final.block.body.transactions {
      probes[.forkPunished] += 1
      checkBlame(proof, at: index)
    }
    let place = Int(report.height) - 1
    guard place < finality.heights.count else {
      finality.heights.append((final.block.hash, report.root))
      return
    }
    let known = finality.heights[place]
    if known.block != final.block.hash || known.root != report.root {
      self.report(
        .oneChain, index,
        "height \(report.height) is \(final.block.hash.short) with root \(report.root.short), "
          + "elsewhere \(known.block.short) with \(known.root.short)")
    }
  }

  /// Checks a report of `final` at the moment it is given.
  func checkFinal(_ operation: OperationID, at index: Int) {
    let lane = operation.bundle.lane
    let head = nodes[index].chain?.ledger.head(of: lane)?.number ?? 0
    if head < operation.bundle.number {
      report(
        .finalIsKept, index,
        "\(place(operation.bundle)) is reported as final, but only \(head) is executed")
    }
    finality.promised[lane] = max(finality.promised[lane] ?? 0, operation.bundle.number)
  }

  private func hear(_ notice: BFTNotice, at index: Int) {
    switch notice {
    case .epochBegan(let epoch, let set): nodes[index].epochs?.learn(set, epoch: epoch)
    case .halted(let breach):
      report(.agreementGoesOn, index, "agreement halts: \(breach.reason)")
    case .diverged(let height, let own, let theirs):
      report(
        .agreementGoesOn, index,
        "at height \(height) the root is \(own.short), but others certify \(theirs.short)")
    case .evidence(let evidence):
      report(.agreementGoesOn, index, "validator \(evidence.first.signer) equivocates")
    case .amnesiaOver(let view):
      probes[.amnesiaEnded] += 1
      note { "node \(index + 1) votes again above view \(view)" }
    case .handover(let certificate):
      probes[.epochHandedOver] += 1
      nodes[index].chain?.store(certificate)
      tellUnconfirmed(index)
    }
  }

  /// Tells a node which epoch's end no quorum has confirmed by what is on its disk.
  private func tellUnconfirmed(_ index: Int) {
    let end = nodes[index].chain?.stored.unconfirmed
    if let end { nodes[index].epochs?.pin(end.validators, epoch: end.epoch) }
    give(.finality(.unconfirmed(end)), to: index)
  }

  /// Whether something of a forked lane was applied that did not become final.
  private func findStray() -> (node: Int?, text: String)? {
    for (node, lane, number) in finality.appliedInSpite
    where nodes[node].chain?.ledger.head(of: lane)?.number ?? 0 < number {
      let name = place(LanePosition(lane: lane, number: number))
      return (node, "\(name) is applied although its lane is frozen, and not final")
    }
    return nil
  }

  /// Whether every lane is final as far as it goes, everywhere, and nothing that was final is not.
  func findFinalityDifference() -> (node: Int?, text: String)? {
    guard scenario.epochLength != nil else { return nil }
    if let stray = findStray() { return stray }
    for node in members {
      guard let ledger = node.chain?.ledger,
        let frontier = node.withSwarm({ $0.gossip.frontier })
      else { continue }
      for (lane, number) in finality.promised.entries
      where ledger.head(of: lane)?.number ?? 0 < number {
        return (node.index, "bundle \(number) was reported as final but is not executed")
      }
      for (lane, number) in frontier.entries where liars.isEmpty {
        let head = ledger.head(of: lane)?.number ?? 0
        if head < number {
          return (
            node.index, "\(place(LanePosition(lane: lane, number: number))) is not final: \(head)"
          )
        }
      }
      for liar in liars.keys.sorted() {
        let entry = ledger.validator(nodes[liar].id)
        if let entry, entry.status == .active || entry.bond > 0 {
          return (node.index, "node \(liar + 1) forked its lane but keeps its bond")
        }
      }
      if let end = node.chain?.stored.unconfirmed {
        return (node.index, "it has not learned how epoch \(end.epoch) ended")
      }
      let reached = node.withSwarm { $0.finality?.engine.finalizedExecutedHeight } ?? nil
      let last = node.chain?.stored.recent.last { !$0.block.body.isEmpty }?.block.header.height
      if let reached, let last, reached < last {
        // As a client would, by asking for a proof.
        give(.finality(.wanted(.root(height: last))), to: node.index)
        return (node.index, "no final block certifies height \(last) yet")
      }
    }
    return nil
  }
}
