internal import SwarmBackend
internal import BFTCore
internal import Configuration
package import CoreKit
internal import ExecutionCore
internal import LaneStorage
internal import LedgerStorage
internal import NodeCore
internal import Platform
internal import Primitives
internal import Reactor
internal import Records
internal import ServiceKit
internal import Telemetry
internal import VoteStorage
internal import Wire

/// The loop's state of agreement and execution.
struct FinalityProgress {
  /// The last executed height that is durable, and its root.
  var executed: (height: UInt64, root: Digest) = (0, .zero)
  /// Steps that the vote journal had no room for, oldest first.
  var stepsHeld: [VoteStep] = []

  /// Receipts that are asked for in this turn.
  var receiptsWanted: [(wish: ReceiptWish, wait: WaitID<Result<[OperationReceipt?], ReadFault>>)] =
    []
  /// What readers ask for most of the final state.
  var summary = FinalSummary()
  /// How long after they were proposed blocks became final here.
  var delays = DurationBuckets(boundsMicroseconds: [
    50_000, 100_000, 200_000, 300_000, 500_000, 750_000, 1_000_000, 2_000_000, 5_000_000,
    15_000_000, 60_000_000,
  ])
}

/// Finality: its messages, its votes' disk, its ledger.
extension SwarmHost {
  // MARK: What the machine asks for

  func carryOut(_ effects: FinalityPlaneEffects) {
    if let step = effects.journal {
      finality.stepsHeld.append(step)
      handVotes()
    }
    guard isRunning else { return }
    for (peer, message) in effects.sends { send(message, to: peer) }
    if !effects.execute.isEmpty {
      let now = wallMilliseconds
      for block in effects.execute {
        let proposed = min(block.block.header.timestamp, now)
        finality.delays.count(microseconds: (now - proposed) * 1_000)
        history.countBlock(milliseconds: now - proposed, at: moment.instant)
      }
      _ = stores?.worker.submit(.execute(effects.execute))
    }
    for wanted in effects.blocksWanted { load(wanted) }
    for certificate in effects.comparisonsWanted { compare(certificate) }
    for wanted in effects.outlinesWanted { load(wanted) }
    for notice in effects.notices where isRunning { hear(notice) }
    if let place = effects.withdrawal { withdraw(after: place) }
  }

  private func send(_ message: FinalityMessage, to peer: PeerIndex) {
    // Like any message that is lost: what matters is said again. Until there is room the peer
    // counts as gone, so that nothing more is made for it.
    let bytes = [FinalityVerifierWorker.frameTag] + message.encoded
    stores?.gate.noteSent(message)
    if !links.agree(bytes, with: peer) { step(.finality(.pathFull(peer))) }
  }

  /// Hands over the votes that the journal has room for; a full queue ends in a durable step, which
  /// calls again.
  private func handVotes() {
    while let step = finality.stepsHeld.first, let journal = stores?.journal {
      switch journal.submit(step) {
      case .accepted: finality.stepsHeld.removeFirst()
      case .busy: return
      case .stopped: return storageFailed("the vote journal has stopped")
      }
    }
  }

  /// Takes note that every step of votes up to `sequence` is on the disk.
  func markVotesDurable(through sequence: UInt64) {
    handVotes()
    step(.finality(.journalled(through: sequence)))
  }

  /// Reads outlines of bundles from the log; what is refused is asked for again.
  private func load(_ wanted: FinalityPlaneEffects.OutlinesWanted) {
    guard let stores else { return }
    let result = stores.storage.read { reader in
      try reader.headers(of: wanted.lane, from: wanted.first, count: wanted.count)
    } completion: { [inbox = stores.inbox] outcome in
      inbox.call { $0.take(outcome, for: wanted) }
    }
    if result != .accepted { loadLater(wanted) }
  }

  /// Reads blocks for a peer, who asks again for what is not read.
  private func load(_ wanted: BlockLoadRequest) {
    readLedger { (reads) throws(LedgerError) in
      try StoredSegments.range(wanted, in: reads)
    } end: { host, result in
      switch result {
      case .success(let range): host.step(.finality(.blocksLoaded(range, to: wanted.peer)))
      case .failure: host.counters.finalityReadsDropped += 1
      }
    }
  }

  /// Reads the final block by which an old finalization is judged; who sent that says it again.
  private func compare(_ certificate: Certificate) {
    let statement = certificate.statement
    readLedger { (reads) throws(LedgerError) in
      try reads.block(ofEpoch: statement.epoch, fromView: statement.view)
    } end: { host, result in
      switch result {
      case .success(let found):
        if let found { host.step(.finality(.compared(certificate, with: found.block))) }
      case .failure: host.counters.finalityReadsDropped += 1
      }
    }
  }

  private func loadLater(_ wanted: FinalityPlaneEffects.OutlinesWanted) {
    loop.schedule(at: loop.now() + 50_000_000) { [inbox = stores?.inbox] in
      inbox?.call { $0.load(wanted) }
    }
  }

  private func take(
    _ outcome: Result<[SignedHeader], any Error>, for wanted: FinalityPlaneEffects.OutlinesWanted
  ) {
    switch outcome {
    case .success(let headers):
      let outlines = headers.map { BundleOutline($0) }
      step(.finality(.outlines(wanted.lane, first: wanted.first, outlines)))
    case .failure(let error):
      storageFailed("the log cannot be read: \(error)")
    }
  }

  // MARK: What threads find

  /// The first byte of a BFT message on the consensus channel.
  package static let finalityTag = FinalityVerifierWorker.frameTag

  /// Takes a frame of agreement without its tag.
  package func receiveFinality(_ bytes: [UInt8], from index: PeerIndex) {
    guard let gate = stores?.gate else { return }
    if gate.isIdle, admitInline(bytes) {
      for finding in gate.judge(bytes, from: index) { handle(finding) }
    } else if !gate.submit(bytes, from: index) {
      counters.finalityFramesDropped += 1
    }
  }

  func handle(_ finding: FinalityVerifierWorker.Finding) {
    switch finding {
    case .message(let message, let peer):
      step(.finality(.received(message, from: peer)))
    case .unknownEpoch:
      counters.finalityUnknownEpoch += 1
    case .refused(let peer, let reason):
      links.refuseMessage("rejected a BFT message", from: peer, reason, isProof: true)
    }
  }

  func handle(_ report: ExecutionWorker.Report) {
    switch report {
    case .executed(let executed, let events):
      if let last = executed.last { finality.executed = (last.height, last.root) }
      step(.finality(.executed(executed)))
      if let last = executed.last { feedObserver?.becameFinal(events, through: last.height) }
    case .summary(var summary):
      summary.attach(stores?.settlements)
      finality.summary = summary
      step(.phases(summary.questions))
    case .unconfirmed(let end):
      if let end { stores?.gate.lack(end.validators, epoch: end.epoch) }
      step(.finality(.unconfirmed(end)))
    case .rootWanted(let height): step(.finality(.wanted(.root(height: height))))
    case .snapshotKept(let cut): step(.snapshotRetained(cut))
    case .contradicted(let found):
      step(.finality(.contradicted(found.position, after: found.after)))
    case .damaged(let finding): repairLedger(finding)
    case .failed(let reason): fail("execution failed: \(reason)")
    }
  }

  private func hear(_ notice: BFTNotice) {
    switch notice {
    case .epochBegan(let epoch, let set):
      stores?.gate.learn(set, epoch: epoch)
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
      node.swarm(self, did: .findTrouble)
    case .diverged(let height, let own, let theirs):
      logger.log(
        .error, "this node's state root differs from the certified one",
        ["height": "\(height)", "own": own.hexadecimal, "theirs": theirs.hexadecimal])
      node.swarm(self, did: .findTrouble)
    case .evidence(let evidence):
      counters.finalityEvidence += 1
      logger.log(
        .error, "a validator signed two conflicting votes",
        ["validator": "\(evidence.first.signer)"])
    case .amnesiaOver(let view):
      logger.log(.info, "resumed voting", ["above": "\(view)"])
    }
  }

}
