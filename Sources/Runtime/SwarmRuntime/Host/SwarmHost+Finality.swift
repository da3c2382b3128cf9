internal import BFTCore
internal import Configuration
package import CoreKit
internal import ExecutionCore
internal import LaneStorage
internal import LedgerStorage
internal import NodeCore
internal import PanelCore
internal import Platform
internal import Primitives
internal import Reactor
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import Telemetry
internal import VoteStorage
internal import Wire

/// The event loop's state of consensus and execution.
struct FinalityProgress {
  /// The last executed height that is durable, and its root.
  var executed: (height: UInt64, root: Digest) = (0, .zero)
  /// The bundles that were executed up to that height.
  var cut = Frontier()
  /// Steps waiting for space in the vote journal's queue, oldest first.
  var pendingVoteSteps: [VoteStep] = []

  /// The receipts requested in this loop iteration.
  var receiptRequests:
    [(request: ReceiptRequest, wait: WaitID<Result<[OperationReceipt?], ReadFault>>)] =
      []
  /// The most frequently read part of the final state.
  var summary = FinalSummary()
  /// The latency from a block's proposal to its finalization on this node.
  var delays = DurationBuckets(boundsMicroseconds: [
    50_000, 100_000, 200_000, 300_000, 500_000, 750_000, 1_000_000, 2_000_000, 5_000_000,
    15_000_000, 60_000_000,
  ])
}

/// Finality: BFT messages, the vote journal and the ledger.
extension SwarmHost {
  // MARK: Effects

  func perform(_ effects: FinalityPlaneEffects) {
    if let step = effects.journal {
      finality.pendingVoteSteps.append(step)
      submitPendingVotes()
    }
    guard isRunning else { return }
    for (peer, message) in effects.sends { send(message, to: peer) }
    if !effects.execute.isEmpty {
      let now = wallMilliseconds
      for block in effects.execute {
        let proposalTime = min(block.block.header.timestamp, now)
        finality.delays.count(microseconds: (now - proposalTime) * 1_000)
        history.countBlock(milliseconds: now - proposalTime, at: moment.instant)
      }
      _ = stores?.worker.submit(.execute(effects.execute))
    }
    for request in effects.blockRequests { load(request) }
    for certificate in effects.comparisonRequests { compare(certificate) }
    for request in effects.outlineRequests { load(request) }
    for notice in effects.notices where isRunning { handleBFTNotice(notice) }
    if let position = effects.withdrawal { withdraw(after: position) }
  }

  private func send(_ message: FinalityMessage, to peer: PeerIndex) {
    // A dropped message is retransmitted if needed. Until its channel has capacity, the peer counts
    // as disconnected, so that no more messages are built for it.
    let bytes = [FinalityVerifierWorker.frameTag] + message.encoded
    stores?.finalityVerifier.recordSent(message)
    if !links.sendConsensus(bytes, to: peer) { step(.finality(.pathFull(peer))) }
  }

  /// Submits vote steps until the journal's queue is full. The next durable step calls this again.
  private func submitPendingVotes() {
    while let step = finality.pendingVoteSteps.first, let journal = stores?.journal {
      switch journal.submit(step) {
      case .accepted: finality.pendingVoteSteps.removeFirst()
      case .busy: return
      case .stopped: return storageFailed("the vote journal has stopped")
      }
    }
  }

  /// Records that all vote steps through `sequence` are durable.
  func markVotesDurable(through sequence: UInt64) {
    submitPendingVotes()
    step(.finality(.journalled(through: sequence)))
  }

  /// Reads bundle outlines from the log, and retries if the read is rejected.
  private func load(_ request: FinalityPlaneEffects.OutlineRequest) {
    guard let stores else { return }
    let result = stores.storage.read { reader in
      try reader.headers(of: request.lane, from: request.first, count: request.count)
    } completion: { [inbox = stores.inbox] outcome in
      inbox.call { $0.handleLoadedHeaders(outcome, for: request) }
    }
    if result != .accepted { loadLater(request) }
  }

  /// Reads blocks for a peer, which retries if the read fails.
  private func load(_ request: BlockLoadRequest) {
    readLedger { (reads) throws(LedgerError) in
      try StoredSegments.range(request, in: reads)
    } end: { host, result in
      switch result {
      case .success(let range): host.step(.finality(.blocksLoaded(range, to: request.peer)))
      case .failure: host.counters.finalityReadsDropped += 1
      }
    }
  }

  /// Reads the final block to compare an old certificate with. If that fails, the sender resends
  /// it.
  private func compare(_ certificate: Certificate) {
    let statement = certificate.statement
    readLedger { (reads) throws(LedgerError) in
      try reads.block(ofEpoch: statement.epoch, fromView: statement.view)
    } end: { host, result in
      switch result {
      case .success(let finalBlock):
        if let finalBlock { host.step(.finality(.compared(certificate, with: finalBlock.block))) }
      case .failure: host.counters.finalityReadsDropped += 1
      }
    }
  }

  private func loadLater(_ request: FinalityPlaneEffects.OutlineRequest) {
    loop.schedule(at: loop.now() + 50_000_000) { [inbox = stores?.inbox] in
      inbox?.call { $0.load(request) }
    }
  }

  private func handleLoadedHeaders(
    _ outcome: Result<[SignedHeader], any Error>, for request: FinalityPlaneEffects.OutlineRequest
  ) {
    switch outcome {
    case .success(let headers):
      let outlines = headers.map { BundleOutline($0) }
      step(.finality(.outlines(request.lane, first: request.first, outlines)))
    case .failure(let error):
      storageFailed("the log cannot be read: \(error)")
    }
  }

  // MARK: Results from worker threads

  /// The first byte of a BFT message on the consensus channel.
  package static let finalityTag = FinalityVerifierWorker.frameTag

  /// Handles a BFT frame without its tag.
  package func receiveFinality(_ bytes: [UInt8], from index: PeerIndex) {
    guard let verifier = stores?.finalityVerifier else { return }
    if verifier.isIdle, admitInline(bytes) {
      for verdict in verifier.verify(bytes, from: index) { handle(verdict) }
    } else if !verifier.submit(bytes, from: index) {
      counters.finalityFramesDropped += 1
    }
  }

  func handle(_ finding: FinalityVerifierWorker.Verdict) {
    switch finding {
    case .message(let message, let peer):
      step(.finality(.received(message, from: peer)))
    case .unknownEpoch:
      counters.finalityUnknownEpoch += 1
    case .rejected(let peer, let reason):
      links.rejectMessage("rejected a BFT message", from: peer, reason, isProof: true)
    }
  }

  func handle(_ report: ExecutionWorker.Report) {
    switch report {
    case .corrupt, .failed: perform(report)
    case .executed, .summary, .unconfirmed, .certificationNeeded, .snapshotRetained, .contradicted:
      retention.rulings.receive(report)
    }
  }

  /// Acts on a report whose rulings the live tables have.
  func perform(_ report: ExecutionWorker.Report) {
    switch report {
    case .executed(let blocks):
      // First, so that a client that learns of a final write can read its effects.
      if blocks.summary.version != finality.summary.version { perform(.summary(blocks.summary)) }
      let last = blocks.reports.last
      if let last { finality.executed = (last.height, last.root) }
      finality.cut = blocks.cut
      waits.wake(.executedHeight)
      step(.finality(.executed(blocks.reports)))
      barrier.recordProgress()
      if let last { feedObserver?.becameFinal(blocks.events, through: last.height) }
    case .summary(var summary):
      summary.attach(stores?.settlements)
      if summary.panels.version != finality.summary.panels.version { waits.wake(.panels) }
      finality.summary = summary
      step(.phases(summary.questions))
    case .unconfirmed(let end):
      if let end { stores?.finalityVerifier.pin(end.validators, epoch: end.epoch) }
      step(.finality(.unconfirmed(end)))
    case .certificationNeeded(let height): step(.finality(.wanted(.root(height: height))))
    case .snapshotRetained(let cut): step(.snapshotRetained(cut))
    case .contradicted(let conflict):
      step(.finality(.contradicted(conflict.position, after: conflict.after)))
    case .corrupt(let finding): repairLedger(finding)
    case .failed(let reason): fail("execution failed: \(reason)")
    }
  }

  private func handleBFTNotice(_ notice: BFTNotice) {
    switch notice {
    case .epochBegan(let epoch, let set):
      stores?.finalityVerifier.learn(set, epoch: epoch)
      if setup.isMain, let checkpoint = configuration.joinToken?.checkpoint,
        !checkpoint.allows(set, in: epoch)
      {
        fail(
          "the blocks from peers lead to a different validator set for epoch \(epoch) than "
            + "the join token specifies: get a new join token and start with an empty directory")
      }
      logger.log(
        .info, "a new validator epoch began", ["epoch": "\(epoch)", "validators": "\(set.count)"])
    case .handover(let certificate):
      _ = stores?.worker.submit(.handover(certificate))
    case .halted(let breach):
      logger.log(
        .error, "found conflicting certificates",
        breach.certificates.map { LogField("proof", Hexadecimal.text($0.encoded)) })
      node.swarm(self, did: .raiseCondition)
    case .diverged(let height, let localRoot, let certifiedRoot):
      logger.log(
        .error, "this node's state root differs from the certified one",
        ["height": "\(height)", "own": localRoot.hexadecimal, "theirs": certifiedRoot.hexadecimal])
      node.swarm(self, did: .raiseCondition)
    case .evidence(let evidence):
      counters.finalityEvidence += 1
      logger.log(
        .error, "a validator signed two conflicting votes",
        ["validator": "\(evidence.first.signer)"])
    case .abstaining(let view):
      logger.log(.info, "resumed voting", ["above": "\(view)"])
    }
  }

}
