package import CoreKit
internal import Crypto
package import Primitives
package import Records

/// Byzantine fault-tolerant consensus on a chain of blocks among n validators, of which f = (n - 1)
/// / 3 may be faulty.
///
/// Simplex (Chan and Pass, "Simplex Consensus: A Simple and Fast Consensus Protocol", TCC 2023).
/// Every view has one leader; a view ends with a notarized block, or nullified, and nothing is
/// locked: what makes a proposal safe to vote for is the evidence that it carries.
///
/// Deviations from the paper, each needed in practice: a proposal carries its parent's
/// certificate and a nullification of every skipped view, so that no voter fetches before it
/// votes; a vote is journalled before it is sent, and own votes are counted again after a restart;
/// a validator that lost its journal abstains in the views in which it may have voted; and no view
/// times out while there is nothing to agree on.
///
/// ```
///            proposal of the leader, held and justified
///   view v ─────────────────────────────► notarize ──► q: N(v) ──► view v + 1
///      │                                                 │
///      │ time is up                                      └► finalize, unless nullified ─► q: F(v)
///      └──────────────────► nullify ──► q: U(v) ──► view v + 1
/// ```
///
/// Invariants:
/// - B1: a vote, and a proposal, leaves only after its journal record is durable.
/// - B2: per view at most one notarize and one finalize are signed, and never nullify and finalize.
/// - B3: no view is both finalized and nullified, and all final blocks are on one chain; when
///   something else is seen, the engine halts for good.
/// - B4: blocks are handed out in order of height, each linked to the one before.
/// - B5: the view never goes back, and the final height never does.
/// - B6: what peers send cannot make any collection outgrow its bound.
/// - B7: nothing is signed in an epoch before one in which this key has signed.
/// - B8: after the journal was lost, nothing is signed that could contradict a lost vote.
///
/// The finality simulator checks B2 (`voteExclusivity`), B3 (`exclusiveCertificates`, `agreement`),
/// B4 (`hashChain`) and B8 (`abstention`). `BFTTests` checks B1.
package struct BFT: ProtocolCore {
  let configuration: BFTConfiguration
  /// The epoch.
  package internal(set) var epoch: UInt64
  /// The validators of the epoch.
  package internal(set) var validators: ValidatorSet
  /// The block that the epoch follows.
  package internal(set) var genesis: BlockReference
  /// This node's place among the validators.
  var own: UInt16?
  var leaderOffset: UInt64

  /// The view.
  package internal(set) var view: UInt64 = 1
  var views = SortedMap<UInt64, ViewState>()
  /// Views above the final one that are notarized or finalized, ascending.
  var openViews: [UInt64] = []
  /// Views between which every one is known to be nullified.
  var nullifiedRun: (numerator: UInt64, below: UInt64) = (0, 0)
  /// The view up to which votes are neither kept nor taken.
  var compacted: UInt64 = 0
  var guardian = SigningGuard()
  /// The blocks above the final one.
  var blocks: BlockTree
  /// Views of which a certificate, the block or a verdict on it has come since they were looked at.
  var changedViews: [UInt64] = []

  /// The last final block; the epoch's beginning before the first.
  package internal(set) var finalized: BlockReference
  /// The certificate that finalizes it.
  package internal(set) var finalizedCertificate: Certificate?
  /// Its time in milliseconds since 1970.
  package internal(set) var finalizedTimestamp: UInt64
  /// The height up to which the last final block vouches for execution.
  package internal(set) var finalizedExecutedHeight: UInt64
  /// The execution root that it vouches for, when the block itself is known.
  var finalizedExecutedRoot: Digest?
  /// The highest finalization whose block, or an ancestor, is missing.
  var pendingFinalization: Certificate?
  /// The latest final blocks, ascending, for peers.
  var recent: [FinalizedBlock] = []
  /// The height that ends the epoch.
  var lastHeight: UInt64
  /// Whether a final block changes the validators: the epoch ends soon.
  package internal(set) var isEnding = false

  /// Heights that were executed, ascending, with their roots.
  var executed: [(height: UInt64, root: Digest)]
  var nextValidators: (height: UInt64, set: ValidatorSet)?
  /// The reason why the node votes no more.
  package internal(set) var standstill: String?
  /// The proof that more validators lie than can be tolerated, once it was seen.
  package internal(set) var breach: SafetyBreach?
  var isBreachTold = false

  // Peers.
  var peers: [PeerState] = []

  // Journal.
  var records: [[UInt8]] = []
  var held: [HeldVote] = []
  /// A new notarization for the next leader. It waits for the step of this turn, if there is one,
  /// to share a packet with the finalize vote.
  var unpassed: Certificate?
  var nextStep: UInt64 = 1
  var stepsInFlight:
    [(sequence: UInt64, votes: [HeldVote], notarization: Certificate?, start: Instant)] = []
  var recordsSinceCheckpoint = 0
  /// The latest epoch in which this key may have signed: none is signed in below it. Above `epoch`
  /// when the ledger was lost and is made again, and the votes were not.
  package internal(set) var signedEpoch: UInt64 = 1
  /// Records of the journal on epochs above: they count once those begin.
  var laterRecords: [JournalRecord] = []

  // Time.
  var ownerHasWork = false
  var armedAt: Instant?
  var retryAt: Instant?
  var statusAt: Instant
  /// The last final view that it said, and how often in a row.
  var statusSaid: (view: UInt64, times: Int) = (0, 0)
  /// The place in `peers` of who was the last to hear it in its turn.
  var statusToldTo = 0
  /// The exponent of the backoff.
  var timeouts = 0
  /// The smoothed time from a proposal of this node to its notarization.
  var quorumTime: TimeSpan?
  /// The recent latency of the journal.
  var syncTime = TimeSpan.zero
  /// The round-trip time of the network, if the owner measures it.
  package var networkRoundTrip = TimeSpan.zero
  /// The latest view of this epoch in which each validator was heard.
  var lastHeard = SortedMap<UInt16, UInt64>()
  /// When this view's leader, this node, last found that it lacks what a parent takes.
  var parentLackedAt: Instant?
  /// When certificates were last asked for.
  var certificatesAskedAt: Instant?
  /// Blocks that were asked for, and when.
  var askedBlocks: [(hash: Digest, at: Instant)] = []
  /// When blocks that are missing are to be asked for; `nil` while none is known to be.
  var fetchAt: Instant?
  /// When a peer was last asked for final blocks that have not come, and its place in `peers`.
  var finalAskedAt: Instant?
  var finalAskedOf = 0
  /// The block to which the way was last looked for, and when.
  var soughtAt: (hash: Digest, at: Instant)?
  /// Own votes of the run before, to be counted with the first event.
  var uncounted: [Vote] = []
  /// When this node's last proposal left, to measure delays.
  var proposedAt: (view: UInt64, instant: Instant)?

  // Evidence, ends of epochs, consent.
  var evidence: [VoteEvidence] = []
  /// Validators convicted in final blocks of late, and for which epoch: once is enough.
  var convicted: [(signer: UInt16, epoch: UInt64)] = []
  var consents: [Consent] = []
  /// Ends of epochs, ascending: the last one, and earlier ones that no quorum has confirmed here.
  var endings: [Ending] = []
  /// Handover votes on the end of the current epoch, by those who are past it.
  var earlyHandovers: (votes: ViewState.Tally, certificate: Certificate?) = (ViewState.Tally(), nil)
  /// This node's own handover votes on ends that are not confirmed, ascending.
  var ownHandovers: [Vote] = []
  /// An end on which this node has yet to give its handover vote.
  var unsignedEnd: EpochEnd?
  /// The earliest end that is not confirmed, by what is on the disk; when it was last asked for,
  /// and of which place in `peers`.
  var unconfirmed: EpochEnd?
  var endingAskedAt = Instant.origin
  var endingAskedOf = 0
  /// The change of validators that this node's operator consents to.
  package internal(set) var ownChange: (added: [NodeID], removed: [NodeID])?
  /// Validators' consent to higher rules; emptied when the end of the epoch is near.
  var rulesConsents = ViewState.Tally()

  // Lost journals.
  /// This node's recovery from the loss of its journal.
  var amnesia: Amnesia?
  /// The last view of the epoch that may be doubtful for a peer that lost its journal.
  var peersRecoveryView: UInt64 = 0
  let nonce: UInt64

  /// A peer, and how far it is.
  struct PeerState: Sendable {
    let index: PeerIndex
    let node: NodeID
    var isConnected = true
    /// The view it was last seen in.
    var view: UInt64 = 0
    var helpedAt: Instant?
    /// Where it stands, as it said last.
    var status: FinalityStatus?
    /// Whether it was asked for final blocks since, and gave none.
    var isAskedForFinal = false
    /// Wishes that may still be answered, and since when: answers are large, and wishes are not.
    var answers = BFT.answersMax
    var answersAt = Instant.origin

  }

  /// A vote that waits for its record to be durable.
  struct HeldVote: Sendable {
    let vote: Verified<Vote>
    var proposal: Proposal?
    /// The change that a consent is given to.
    var change: (added: [NodeID], removed: [NodeID]) = ([], [])
  }

  /// A change of validators with the votes that consent to it.
  struct Consent: Sendable {
    let added: [NodeID]
    let removed: [NodeID]
    var votes = ViewState.Tally()
  }

  package mutating func handle(
    _ event: consuming BFTEvent, at now: Moment, into effects: inout BFTEffects
  ) {
    switch event {
    case .connected(let peer, let node): connect(peer, node, at: now, into: &effects)
    case .disconnected(let peer):
      if let index = peers.firstIndex(where: { $0.index == peer }) {
        peers[index].isConnected = false
      }
    case .received(let message, let peer): receive(message, from: peer, at: now, into: &effects)
    case .journalled(let sequence): release(through: sequence, at: now, into: &effects)
    case .work(let work): ownerHasWork = work
    case .body(let body, let parent, let view):
      propose(body, after: parent, in: view, at: now, into: &effects)
    case .verdict(let hash, let verdict): take(verdict, of: hash)
    case .executed(let height, let root, let validators):
      take(root, of: height, next: validators, at: now, into: &effects)
    case .blocksLoaded(_, let blocks, let certificate, let ending, let peer):
      if let certificate, !blocks.isEmpty {
        if let ending { effects.sends.append((peer, .ending(ending))) }
        effects.sends.append((peer, .segment(blocks, certificate)))
      } else if let block = blocks.first {
        effects.sends.append((peer, .block(block)))
      }
    case .compared(let certificate, let block): compare(certificate, with: block)
    case .unconfirmed(let end):
      note(unconfirmed: end)
      lookForEnding(at: now, into: &effects)
    case .proposeChange(let added, let removed):
      consent(added: added.sorted(), removed: removed.sorted(), into: &effects)
    case .consentToRules(let rules): consent(toRules: rules, into: &effects)
    case .resumeVoting: resumeVoting(into: &effects)
    case .deadline: tick(at: now, into: &effects)
    case .turnEnded: break
    }
    settle(at: now, into: &effects)
    if case .turnEnded = event { endTurn(at: now, into: &effects) }
  }

  /// The next instant at which time must be told.
  package var nextDeadline: Instant? {
    var next = fetchAt.map { min($0, statusAt) } ?? statusAt
    if let armedAt {
      if guardian[view].nullify == nil && guardian[view].finalize == nil && canVoteNow
        && mayGiveUp
      {
        next = min(next, armedAt + patience)
      }
      if let retryAt { next = min(next, retryAt) }
      if let due = descendantDueAt {
        // What was tried in vain waits for others, and not for time.
        let again = parentLackedAt.map { $0 + BFT.helpInterval } ?? due
        next = min(next, max(due, again))
      }
    }
    return next
  }

  // MARK: Reading

  /// Whether this node is a validator of the epoch.
  package var isValidator: Bool { own != nil }
  /// Whether a quorum takes every validator: then none may be Byzantine, and none can abstain.
  var needsEveryValidator: Bool { validators.faultsTolerated == 0 }
  /// Whether there is something to agree on.
  var hasWork: Bool { ownerHasWork || finalized.view < recoveryView }
  /// Whether this node may vote now.
  var canVote: Bool {
    own != nil && standstill == nil && !isAmnesiac && !isEpochOver && epoch >= signedEpoch
  }
  /// Whether it may vote in the current view.
  var canVoteNow: Bool { canVote && view > guardian.abstainThrough }
  /// Whether the last block of the epoch is final.
  var isEpochOver: Bool { finalized.height >= lastHeight }

  /// The place of the leader of a view.
  package func leader(of view: UInt64) -> UInt16 {
    UInt16((view % UInt64(validators.count) + leaderOffset) % UInt64(validators.count))
  }

  /// A view's state, made when it is wanted.
  mutating func withView<Result>(
    _ view: UInt64, _ body: (inout ViewState) -> Result
  ) -> Result {
    // In place: what is taken out and put back is copied.
    body(&views[view, default: ViewState()])
  }

  /// The collection that holds more than it may.
  private var overflow: String? {
    let behind = Int(BFTConfiguration.viewsBehind)
    let validatorsMax = ValidatorSet.countMax
    let bounds: [(name: String, count: Int, bound: Int)] = [
      ("views", views.count, Int(BFT.skippedMax) + 2 * behind + BFT.blocksMax),
      ("open views", openViews.count, BFT.blocksMax),
      ("blocks", blocks.count, BFT.blocksMax + 1),
      ("final blocks", recent.count, 2 * BFT.recentMax),
      ("roots", executed.count, 256),
      ("asked blocks", askedBlocks.count, BFT.askedMax),
      ("evidence", evidence.count, BlockLimits.transactionsMax),
      ("convicted", convicted.count, 3 * validatorsMax),
      ("consents", consents.count, validatorsMax),
      ("ends of epochs", max(endings.count, ownHandovers.count), BFT.endingsMax + 1),
      ("consents to rules", rulesConsents.votes.count, validatorsMax),
      ("replies from memory", memoryReplies.count, validatorsMax),
      ("early handovers", earlyHandovers.votes.votes.count, validatorsMax),
      ("held votes", held.count + stepsInFlight.count, BFT.blocksMax),
    ]
    for (name, count, bound) in bounds where count > bound {
      return "\(count) \(name), at most \(bound)"
    }
    for (place, state) in views.entries.suffix(Int(BFT.votedViewsMax)) {
      let most = max(
        state.notarizes.votes.count, state.nullifies.votes.count, state.finalizes.votes.count)
      if most > validators.count {
        return "\(most) votes of a kind in view \(place)"
      }
    }
    return nil
  }

  /// The first numbered invariant that does not hold.
  package var brokenInvariant: String? {
    if view <= finalized.view { return "B5: view \(view) with \(finalized.view) final" }
    for number in openViews + [finalized.view] where standstill == nil {
      if let state = views[number], state.finalization != nil, state.nullification != nil {
        return "B3: view \(number) is finalized and nullified"
      }
    }
    if let overflow { return "B6: \(overflow)" }
    for number in [view, finalized.view] {
      let votes = guardian[number]
      if votes.nullify != nil && votes.finalize != nil {
        return "B2: view \(number) was nullified and finalized by this node"
      }
    }
    return nil
  }
}
