internal import CoreKit
internal import Crypto
internal import Primitives
internal import Records

/// Handover votes: each validator signs how an epoch ended, and later readers rely on a quorum's
/// certificate. A node without it can prove nothing of what came after.
///
/// A validator that has not heard a quorum repeats its own vote, and whoever has the certificate
/// answers with it. A node that was away asks for the first blocks of the next epoch: the
/// certificate comes with them.
extension BFT {
  /// An epoch's end with the votes that confirm it.
  struct Ending: Sendable {
    let end: EpochEnd
    var votes = ViewState.Tally()
    var certificate: Certificate?

    var epoch: UInt64 { end.epoch }
  }

  /// Ends that are collected at once: of older epochs the verifier knows no validators.
  static let endingsMax = EpochValidators.epochsKept

  /// The certificate for the end of the epoch before, once it is here.
  var lastEnding: Certificate? {
    endings.last.flatMap { $0.epoch + 1 == epoch ? $0.certificate : nil }
  }

  /// Begins to collect the handover votes on the end of an epoch, and has this node give its own.
  mutating func begin(_ end: EpochEnd, confirmedBy certificate: Certificate? = nil) {
    var ending = Ending(end: end)
    if certificate?.statement == end.statement {
      ending.certificate = certificate
    } else {
      ending.votes = earlyHandovers.votes
      unsignedEnd = end
    }
    endings.append(ending)
    trimEndings()
  }

  /// Takes note of the earliest epoch whose end no quorum has confirmed, by what is on the disk.
  mutating func note(unconfirmed end: EpochEnd?) {
    unconfirmed = end
    if let end, end.epoch < epoch, end.epoch + UInt64(BFT.endingsMax) > epoch,
      !endings.contains(where: { $0.epoch == end.epoch })
    {
      // Others may not have heard a quorum either: their votes are collected, too.
      endings.insert(Ending(end: end), at: 0)
    }
  }

  /// Tells of the certificate that the disk lacks, or asks for it.
  mutating func lookForEnding(at now: Moment, into effects: inout BFTEffects) {
    guard let end = unconfirmed else { return }
    let known = endings.first { $0.end.statement == end.statement }?.certificate
    if let known {
      unconfirmed = nil
      effects.notices.append(.handover(known))
    } else if end.epoch + 1 < epoch {
      askForEnding(at: now, into: &effects)
    } else {
      // The validators' votes on the end of the last epoch are on their way.
      endingAskedAt = now.instant
    }
  }

  /// Asks one peer after another for the blocks that follow an end without a certificate.
  mutating func askForEnding(at now: Moment, into effects: inout BFTEffects) {
    let order = peers.indices.map { (endingAskedOf + 1 + $0) % peers.count }
    guard let end = unconfirmed, let index = order.first(where: { peers[$0].isConnected }) else {
      return
    }
    endingAskedAt = now.instant
    endingAskedOf = index
    effects.sends.append((peers[index].index, .heightRequest(first: end.height + 1, count: 1)))
  }

  /// Whether it is time to ask for an epoch's end again.
  func isEndingDue(at now: Moment) -> Bool {
    unconfirmed != nil && now.instant >= endingAskedAt + configuration.statusInterval
  }

  // MARK: Votes

  /// Takes a validator's handover vote.
  mutating func takeHandover(
    _ vote: Vote, from peer: PeerIndex? = nil, into effects: inout BFTEffects
  ) {
    guard vote.statement.kind == .handover else { return }
    if let place = endings.firstIndex(where: { $0.epoch == vote.statement.epoch }) {
      if let certificate = endings[place].certificate {
        // Who still says it has not heard the others.
        if let peer { effects.sends.append((peer, .ending(certificate))) }
      } else if endings[place].votes.vote(of: vote.signer) == nil {
        endings[place].votes.insert(vote)
      }
    } else if vote.statement.epoch == epoch, earlyHandovers.votes.vote(of: vote.signer) == nil {
      // It counts once this node is there itself.
      earlyHandovers.votes.insert(vote)
    }
  }

  /// Takes note when a quorum has said how an epoch ended.
  mutating func settleEndings(into effects: inout BFTEffects) {
    // By index: this runs after every event, and an ending is large to copy.
    guard endings.indices.contains(where: { endings[$0].isDue }) else { return }
    for ending in endings where ending.isDue {
      let certificate = ending.votes.certificate(
        for: ending.end.statement.hash, quorum: ending.end.validators.quorum)
      if let certificate { takeEnding(certificate, into: &effects) }
    }
  }

  /// Takes a quorum's handover certificate.
  mutating func takeEnding(_ certificate: Certificate, into effects: inout BFTEffects) {
    let statement = certificate.statement
    if statement.epoch == epoch { earlyHandovers.certificate = certificate }
    let place = endings.firstIndex { $0.epoch == statement.epoch }
    guard let expected = place.map({ endings[$0].end }) ?? unconfirmed,
      expected.epoch == statement.epoch
    else { return }
    guard expected.statement == statement else {
      if let place, let known = endings[place].certificate { halt(by: [known, certificate]) }
      return
    }
    if let place {
      guard endings[place].certificate == nil else { return }
      endings[place].certificate = certificate
      trimEndings()
    }
    if unconfirmed?.epoch == statement.epoch { unconfirmed = nil }
    effects.notices.append(.handover(certificate))
  }

  /// Keeps the last end, which others may ask for, and of earlier ones those without certificate.
  private mutating func trimEndings() {
    let last = endings.last?.epoch
    endings.removeAll { $0.certificate != nil && $0.epoch != last }
    if endings.count > BFT.endingsMax { endings.removeFirst() }
    ownHandovers.removeAll { vote in
      endings.contains { $0.epoch == vote.statement.epoch && $0.certificate != nil }
    }
  }

  /// Keeps an own handover vote.
  mutating func keepOwnHandover(_ vote: Vote) {
    ownHandovers.removeAll { $0.statement.epoch == vote.statement.epoch }
    if ownHandovers.count == BFT.endingsMax { ownHandovers.removeFirst() }
    ownHandovers.append(vote)
  }

  /// Gives the handover vote that is due, or repeats the one that was given before a restart.
  mutating func signHandover(into effects: inout BFTEffects) {
    guard let end = unsignedEnd, standstill == nil, !isAmnesiac else { return }
    unsignedEnd = nil
    guard lastEnding == nil else { return }
    let node = NodeID(key: configuration.key.publicKey)
    guard let place = end.validators.index(of: node) else { return }
    if let vote = guardian.sign(end.statement, as: UInt16(place), with: configuration.key) {
      keepOwnHandover(vote)
      hold(vote, of: end.validators, into: &effects)
    } else if let said = ownHandovers.first(where: { $0.statement == end.statement }) {
      broadcast(.handover(said), into: &effects)
      takeHandover(said, into: &effects)
    }
  }

  /// Own handover votes on ends that no quorum has confirmed yet, as far as they are durable.
  var unconfirmedHandovers: [FinalityMessage] {
    ownHandovers.filter { vote in
      isReleased(vote)
        && endings.contains { $0.end.statement == vote.statement && $0.certificate == nil }
    }.map { .handover($0) }
  }
}

extension BFT.Ending {
  /// Whether its votes may make the certificate that it lacks.
  fileprivate var isDue: Bool { certificate == nil && votes.votes.count >= end.validators.quorum }
}
