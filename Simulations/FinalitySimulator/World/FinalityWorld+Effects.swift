internal import BFTCore
internal import CoreKit
internal import Crypto
internal import Primitives
internal import Records

extension FinalityWorld {
  /// Carries out what a node's engine asked for.
  mutating func carryOut(_ host: Int) {
    let asked = effects
    effects.removeAll()
    for (peer, message) in asked.sends { send(message, from: host, to: Int(peer.value)) }
    if let step = asked.journal { write(step, at: host) }
    guard hosts[host].isRunning else { return }
    take(asked.finalized, at: host)
    for notice in asked.notices where reports(notice, at: host) { hear(notice, at: host) }
    for wanted in asked.loadRequests {
      let (blocks, certificate) = hosts[host].application.blocks(wanted)
      handle(
        .blocksLoaded(first: wanted.first, blocks, certificate, handover: nil, to: wanted.peer),
        at: host)
    }
    for certificate in asked.comparisonRequests {
      let found = hosts[host].application.ledger.first {
        $0.block.header.reaches(certificate.statement)
      }
      if let found { handle(.compared(certificate, with: found.block), at: host) }
    }
    for wanted in asked.validationRequests {
      judge(wanted, at: host)
    }
    for wanted in asked.bodyRequests {
      let body = hosts[host].application.body(above: wanted.parentChain)
      handle(.body(body, parent: wanted.parent.hash, view: wanted.view), at: host)
    }
  }

  /// Says of a block what the node's application thinks; what is missing is judged again later.
  mutating func judge(_ wanted: ValidationRequest, at host: Int) {
    let verdict = hosts[host].application.verdict(on: wanted.block, above: wanted.parentChain)
    if verdict == .missing && hosts[host].missing.count < 64 {
      hosts[host].missing.append(wanted)
    }
    handle(.verdict(wanted.block.hash, verdict), at: host)
  }

  private mutating func take(_ finalized: [FinalizedBlock], at host: Int) {
    guard !finalized.isEmpty else { return }
    for final in finalized {
      note(final.block.hash.words.0)
      if hosts[host].isHonest { observer.finalized(final.block, at: host) }
    }
    if hosts[host].isHonest && finalized.last?.certificate == nil {
      observer.report(.certificateValidity, "node \(host) finalizes without a certificate")
    }
    for case let certificate? in finalized.map(\.certificate) where hosts[host].isHonest {
      observer.saw(certificate, isHonest: true)
    }
    if calmHeights != nil && hosts[host].isHonest && !setup.divergent.contains(host) {
      slowest = max(slowest, now.since(hosts[host].lastFinal).nanoseconds)
    }
    hosts[host].lastFinal = now
    hosts[host].application.take(finalized)
    let delay = draw(upTo: setup.executionJitter)
    heap.push(
      .executed(host, life: hosts[host].life), at: now + setup.executionDelay + delay)
  }

  private mutating func draw(upTo most: TimeSpan) -> TimeSpan {
    most > .zero ? TimeSpan(nanoseconds: random.next(below: most.nanoseconds)) : .zero
  }

  private mutating func write(_ step: VoteStep, at host: Int) {
    hosts[host].steps += 1
    hosts[host].stepRecords.append(step.isCheckpoint ? 0 : step.records.count)
    hosts[host].disk.write(step)
    if mutant(at: host) == .forgetJournal { handle(.journalled(through: step.sequence), at: host) }
    if plannedCrash(host, .beforeJournal) { return }
    let delay = draw(upTo: setup.diskJitter)
    heap.push(
      .journalled(host, life: hosts[host].life, through: step.sequence),
      at: now + setup.diskDelay + delay)
  }

  private mutating func hear(_ notice: BFTNotice, at host: Int) {
    switch notice {
    case .epochBegan(let epoch, let set):
      hosts[host].knownEpoch = max(hosts[host].knownEpoch, epoch)
      if hosts[host].isHonest {
        observer.began(epoch: epoch, with: set)
        verifier.learn(set, epoch: epoch)
      }
    case .halted(let breach):
      hosts[host].hasHalted = true
      if hosts[host].isHonest {
        observer.report(.exclusiveCertificates, "node \(host) halts: \(breach.reason)")
        for certificate in breach.certificates { observer.saw(certificate, isHonest: true) }
      }
    case .diverged(let height, _, _):
      hosts[host].hasDiverged = true
      if hosts[host].isHonest && setup.divergent.isEmpty {
        observer.report(.execution, "node \(host) diverges at height \(height)")
      }
    case .evidence(let evidence):
      if hosts[host].isHonest { observer.found(evidence) }
    case .handover, .amnesiaOver: break
    }
  }

  /// Lets a message go, as the node's nature will have it.
  mutating func send(_ message: FinalityMessage, from host: Int, to receiver: Int) {
    guard receiver != host, hosts.indices.contains(receiver) else { return }
    guard hosts[host].liar != nil else {
      return transmit(message, from: host, to: receiver)
    }
    for said in hosts[host].liar?.outgoing(message, to: receiver) ?? [] {
      transmit(said, from: host, to: receiver)
    }
  }

  mutating func transmit(_ message: FinalityMessage, from host: Int, to receiver: Int) {
    if lastChecked?.message != message {
      watch(message, from: host)
      lastChecked = (message, check(message))
    }
    if case .status = message {} else { loudest = now }
    guard let verified = lastChecked?.verified else {
      if hosts[host].isHonest, !isOfUnknownEpoch(message) {
        observer.report(.certificateValidity, "a message of node \(host) fails validation")
      }
      return misvote(on: message, from: host, at: receiver)
    }
    if !setup.network.scripted.isEmpty {
      let view = message.statedView ?? hosts[host].view ?? 0
      guard setup.network.isScripted(from: host, to: receiver, about: view) else { return }
    }
    if hosts[host].withheld != nil, hosts[receiver].isHonest {
      hosts[host].withheld?.append((verified, receiver))
      return
    }
    for arrival in setup.network.arrivals(from: host, to: receiver, at: now, &random) {
      note(UInt64(receiver) << 8 | 4)
      note(arrival.nanoseconds)
      heap.push(.arrival(verified, from: host, to: receiver), at: arrival)
    }
  }

  /// What a receiver's verifier says: one that is epochs behind knows the validators of its own.
  private mutating func check(_ message: FinalityMessage) -> Verified<FinalityMessage>? {
    guard let epoch = message.statedEpoch, !verifier.knows(epoch: epoch),
      let set = observer.validators(ofEpoch: epoch)
    else { return verifier.check(message) }
    var earlier = FinalityVerifier(chain: chain)
    earlier.learn(set, epoch: epoch)
    return earlier.check(message)
  }

  private func isOfUnknownEpoch(_ message: FinalityMessage) -> Bool {
    message.statedEpoch.map { !verifier.knows(epoch: $0) } ?? false
  }

  private mutating func watch(_ message: FinalityMessage, from host: Int) {
    let isHonest = hosts[host].isHonest
    switch message {
    case .proposal(let proposal):
      observer.saw(proposal.block)
      for certificate in proposal.nullifications { observer.saw(certificate, isHonest: isHonest) }
      if let parent = proposal.parentCertificate { observer.saw(parent, isHonest: isHonest) }
      observer.saw(proposal.leaderVote, from: hosts[host].node)
    case .vote(let vote): observer.saw(vote, from: hosts[host].node)
    case .certificate(let certificate), .segment(_, let certificate):
      observer.saw(certificate, isHonest: isHonest)
    case .recoveryReply(_, _, let highest):
      if let highest { observer.saw(highest, isHonest: isHonest) }
    case .block(let block): observer.saw(block)
    case .status, .certificateRequest, .blockRequest, .heightRequest, .recoveryQuery, .consent,
      .handover, .handoverCertificate, .upgradeConsent, .wanted:
      break
    }
  }
}
