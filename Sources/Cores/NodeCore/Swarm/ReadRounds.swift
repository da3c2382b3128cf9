package import GossipCore
package import Primitives
package import Records

/// The proof that a node holds every `quorum` write that was acknowledged before some instant.
///
/// It follows Raft's ReadIndex, without a leader. The node asks the voters for their durable
/// positions. A majority intersects the one that acknowledged a write, so once the node has caught
/// up with the reports of any majority, it is current as of the time at which it asked. A peer has
/// one request in flight, which serves all reads that began before it was sent.
///
/// A voter with a new disk, or one that was just promoted, may lack what a majority acknowledged.
/// So after a start or a change of voters, a node is *incomplete* until it has been current itself.
///
/// Invariants, checked by `ReadRoundsTests`:
/// - **Q1** `currentAsOf` never decreases, and needs a majority of every set of voters.
/// - **Q2** An incomplete voter counts only once no other voter has anything to add: each has been
///   caught up with, or has not responded for `peerTimeout`.
/// - **Q3** A voter whose report cannot be reached delays no majority of complete voters.
package struct ReadRounds: Sendable {
  /// The time after which a peer that does not respond is left out.
  package static let peerTimeout = TimeSpan.seconds(1)
  /// The time after which a failed request is repeated.
  package static let retryDelay = TimeSpan.milliseconds(50)

  /// A peer's response.
  package struct Report: Equatable, Sendable {
    /// The peer's durable lanes, and the height of its ledger.
    package let position: SwarmPosition
    /// Whether the peer is complete.
    package let isComplete: Bool

    package init(_ position: SwarmPosition, isComplete: Bool) {
      self.position = position
      self.isComplete = isComplete
    }
  }

  private struct Peer: Sendable {
    var askedAt = Instant.origin
    var isInFlight = false
    /// The time of the first request since the peer last responded.
    var unansweredSince: Instant?
    var retryAt = Instant.origin
    /// The report that this node has not caught up with, and the time at which it asked.
    var ahead: (report: Report, asOf: Instant)?
    /// The time of the last request whose report this node has caught up with.
    var coveredAsOf = Instant.origin
    /// The same, of the reports that the peer gave while it was complete.
    var vouchedAsOf = Instant.origin

    func isSilent(at now: Instant) -> Bool {
      unansweredSince.map { now >= $0 + ReadRounds.peerTimeout } ?? false
    }

    func mayBeAsked(at now: Instant) -> Bool {
      guard !isInFlight, now >= retryAt else { return false }
      // A newer report would move the target away from the reads that wait.
      return ahead.map { now >= $0.asOf + ReadRounds.peerTimeout } ?? true
    }
  }

  /// The start of the latest waiting read, and the latest deadline.
  private struct Demand: Sendable {
    var since = Instant.origin
    var until = Instant.origin

    mutating func extend(since: Instant, until: Instant) {
      self.since = max(self.since, since)
      self.until = max(self.until, until)
    }
  }

  private let node: NodeID
  private var voterSets: [[NodeID]] = []
  /// The other voters of all sets.
  private var voters: [NodeID] = []
  package private(set) var version: VotersVersion?
  private var changedAt = Instant.origin
  private var peers = SortedMap<NodeID, Peer>()
  private var currentAsOf = Instant.origin
  private var isSoleVoter = false
  private var demand = Demand()
  /// The hosts that are asked although no majority needs them.
  private var hosts: [NodeID] = []
  private var hostDemand = Demand()

  package init(at node: NodeID) { self.node = node }

  /// Adopts the voters. Reports that were requested earlier no longer count.
  package mutating func setVoters(_ sets: [[NodeID]], _ version: VotersVersion, at now: Instant) {
    voterSets = sets
    voters = Set(sets.joined()).sorted().filter { $0 != node }
    self.version = version
    changedAt = now
    isSoleVoter = voters.isEmpty && !sets.isEmpty
  }

  /// Whether this node holds every `quorum` write that was acknowledged by `start`.
  package func isCurrent(since start: Instant) -> Bool { isSoleVoter || currentAsOf > start }

  /// Whether this node has caught up with each of `hosts` that responds, as it was at `start`.
  package func hasCaughtUp(with hosts: [NodeID], since start: Instant, at now: Instant) -> Bool {
    hosts.allSatisfy { host in
      guard let peer = peers[host] else { return false }
      return peer.coveredAsOf > start || peer.isSilent(at: now)
    }
  }

  /// Records a read that began at `start`. It also needs the reports of `hosts`.
  package mutating func request(since start: Instant, until deadline: Instant, of hosts: [NodeID]) {
    demand.extend(since: start, until: deadline)
    guard !hosts.isEmpty else { return }
    let isContinued = hostDemand.until > start
    self.hosts = Set(isContinued ? self.hosts + hosts : hosts).sorted()
    hostDemand.extend(since: start, until: deadline)
  }

  /// Whether `takeRequests` or `advance` may still have something to do.
  package func isWanted(at now: Instant) -> Bool { !wantedPeers(at: now).isEmpty }

  /// Returns the peers to ask now. Each request must end with a call of `receive`.
  package mutating func takeRequests(at now: Instant) -> [NodeID] {
    var asked: [NodeID] = []
    for member in wantedPeers(at: now) {
      var peer = peers[member] ?? Peer()
      guard peer.mayBeAsked(at: now) else { continue }
      // A peer that failed before a pause may be back.
      let wasPaused = now >= peer.retryAt + Self.peerTimeout
      if peer.unansweredSince == nil || wasPaused { peer.unansweredSince = now }
      peer.askedAt = now
      peer.isInFlight = true
      peers[member] = peer
      asked.append(member)
    }
    return asked
  }

  /// Ends a request; `report` is `nil` if it failed.
  package mutating func receive(_ report: Report?, from member: NodeID, at now: Instant) {
    guard var peer = peers[member], peer.isInFlight else { return }
    peer.isInFlight = false
    peer.ahead = report.map { ($0, peer.askedAt) }
    if report == nil { peer.retryAt = now + Self.retryDelay } else { peer.unansweredSince = nil }
    peers[member] = peer
  }

  /// Counts the reports that this node has caught up with. Returns whether any is still ahead.
  package mutating func advance(at now: Instant, covers: (SwarmPosition) -> Bool) -> Bool {
    var isBehind = false
    for (member, peer) in peers.entries {
      guard let (report, asOf) = peer.ahead else { continue }
      // Only `final` may depend on the ledger, so reads wait for it just briefly.
      var position = report.position
      if now >= asOf + Self.peerTimeout { position.height = 0 }
      guard covers(position) else {
        isBehind = true
        continue
      }
      peers[member]?.ahead = nil
      peers[member]?.coveredAsOf = asOf
      if report.isComplete { peers[member]?.vouchedAsOf = asOf }
    }
    guard !isSoleVoter else { return isBehind }
    let asOf = max(majorityTime(countsSelf: isComplete) { $0.vouchedAsOf }, unanimousTime(at: now))
    if asOf > changedAt { currentAsOf = max(currentAsOf, asOf) }
    return isBehind
  }

  /// Returns the response to a peer that knows the voters `known`; `nil` if those are outdated. As
  /// with acknowledgements, former voters then cannot form a majority.
  ///
  /// An incomplete node starts a round of its own, so that its next report counts.
  package mutating func report(
    _ position: SwarmPosition, toPeerKnowing known: VotersVersion?, at now: Instant
  ) -> Report? {
    if !isComplete {
      demand.extend(since: changedAt, until: now + Self.peerTimeout + Self.peerTimeout)
    }
    guard let version else { return nil }
    guard let known, known.contentHash != version.contentHash else {
      return Report(position, isComplete: isComplete)
    }
    return known.index > version.index ? Report(position, isComplete: false) : nil
  }

  private var isComplete: Bool { isCurrent(since: changedAt) }

  private func wantedPeers(at now: Instant) -> [NodeID] {
    let needsMajority = now < demand.until && !isCurrent(since: demand.since)
    let start = max(demand.since, changedAt)
    var wanted = needsMajority ? voters.filter { coveredAsOf($0) <= start } : []
    guard now < hostDemand.until else { return wanted }
    wanted += hosts.filter { coveredAsOf($0) <= hostDemand.since && !wanted.contains($0) }
    return wanted
  }

  private func coveredAsOf(_ member: NodeID) -> Instant { peers[member]?.coveredAsOf ?? .origin }

  /// Returns the latest time that a majority of every set of voters has reached.
  private func majorityTime(countsSelf: Bool, _ time: (Peer) -> Instant) -> Instant {
    let ownTime = countsSelf ? Instant(nanoseconds: .max) : .origin
    return voterSets.map { set in
      let times = set.map { $0 == node ? ownTime : peers[$0].map(time) ?? .origin }
      return times.sorted(by: >)[times.count / 2]
    }.min() ?? .origin
  }

  /// Returns the latest time as of which this node has caught up with a majority, and with every
  /// other voter that responds (Q2).
  private func unanimousTime(at now: Instant) -> Instant {
    var time = majorityTime(countsSelf: true) { $0.coveredAsOf }
    // order: the voters are sorted.
    for voter in voters {
      if let peer = peers[voter], peer.isSilent(at: now) { continue }
      time = min(time, coveredAsOf(voter))
    }
    return time
  }
}
