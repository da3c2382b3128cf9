package import Primitives
package import Records

/// The number of a swarm in its cluster: the revision that created it, which is never reused.
package typealias SwarmNumber = UInt64

/// A node that hosts a swarm.
///
/// ```
/// joining ── caught up ─► promoting ── confirmed ─► active ─► leaving ── confirmed ─► gone
///                                                      └────► evicting ─ confirmed ─► gone
/// ```
package struct SwarmReplica: Hashable, Sendable {
  /// A host's membership state. Quorums are joint in every state except `joining` and `active`.
  package enum State: UInt8, Sendable {
    case joining, promoting, active, leaving, evicting
  }

  package let node: NodeID
  package internal(set) var state: State
  /// The revision at which it became a host.
  package let since: UInt64
  /// Whether it has confirmed the swarm's current `version`.
  package internal(set) var hasConfirmed = false

  /// Whether it is being removed.
  package var isLeaving: Bool { state == .leaving || state == .evicting }
}

/// One swarm's consent to exchanges with another.
package struct Peering: Hashable, Sendable {
  package let other: SwarmNumber
  /// The kinds that this swarm may send to `other`, ascending.
  package let send: [PeeringKind]
  /// The kinds that this swarm accepts from `other`, ascending.
  package let accept: [PeeringKind]
  /// The agent that writes the records that `sync` copies.
  package let agent: AgentID?

  package init(
    with other: SwarmNumber, send: [PeeringKind] = [], accept: [PeeringKind] = [],
    agent: AgentID? = nil
  ) {
    self.other = other
    self.send = PeeringKind.allCases.filter(send.contains)
    self.accept = PeeringKind.allCases.filter(accept.contains)
    self.agent = agent
  }
}

/// An amount of memory and of agents.
package struct SwarmCapacity: Hashable, Sendable {
  package var memoryBytes: UInt64
  package var agents: UInt64

  package init(memoryBytes: UInt64 = 0, agents: UInt64 = 0) {
    self.memoryBytes = memoryBytes
    self.agents = agents
  }
}

/// Budget that a swarm has lent to another.
struct BudgetLoan: Hashable, Sendable {
  let borrower: SwarmNumber
  let amount: SwarmCapacity
  let endMilliseconds: UInt64
}

/// The control plane's record of a swarm other than `main`.
package struct SwarmRecord: Hashable, Sendable {
  /// The grace period for open questions when a swarm is terminated.
  package static let questionGraceMilliseconds: UInt64 = 60_000
  /// The time after which a draining swarm is removed even if a host has not confirmed.
  package static let drainMillisecondsMax: UInt64 = 300_000
  /// The maximum number of a swarm's loans.
  static let loansMax = 64

  package let number: SwarmNumber
  package let genesis: SwarmGenesis
  package internal(set) var settings: SwarmSettings
  /// The digest of its admin token.
  package internal(set) var adminDigest: Digest
  /// Its hosts, oldest first. Several are not `active` only if all of those are `evicting`.
  package internal(set) var hosts: [SwarmReplica]
  /// The revision at which the hosts last changed, or draining began.
  package internal(set) var version: UInt64
  /// The memory budget and the desired number of agents, as the autoscaler has set them.
  package internal(set) var scale: SwarmCapacity
  /// The time of the autoscaler's last step; 0 before the first.
  package internal(set) var scaledMilliseconds: UInt64 = 0
  /// The time at which termination began.
  package internal(set) var drainingMilliseconds: UInt64?
  /// Its peerings, by the other swarm's number.
  package internal(set) var peerings: [Peering] = []
  var loans: [BudgetLoan] = []
  /// The nodes that have ever hosted it, ascending: their lanes are accepted.
  package internal(set) var authors: [NodeID]
  /// The number of hosts at its creation or before its restore; 0 if unknown. A graceful removal
  /// lowers it, and an eviction does not.
  var replicas = 0

  package var name: String { genesis.name }
  package var chain: ChainID { genesis.chain }
  /// The number of hosts that the swarm should have.
  package var intendedHosts: Int { max(replicas, activeHosts.count) }
  /// The first host that is being added or removed.
  package var changingHost: SwarmReplica? { hosts.first { $0.state != .active } }
  /// The hosts that serve clients.
  package var activeHosts: [NodeID] { hosts.filter { $0.state == .active }.map(\.node) }
  /// The hosts that vote once the current change is complete.
  package var nextVoters: [NodeID] {
    hosts.filter { $0.state == .active || $0.state == .promoting }.map(\.node)
  }

  /// The voter sets. A `quorum` write needs a majority of each.
  package var voterSets: [[NodeID]] {
    guard let host = changingHost, host.state != .joining else { return [activeHosts] }
    return [activeHosts, activeHosts + hosts.filter { $0.state != .active }.map(\.node)]
  }

  /// Returns a node's entry among the hosts.
  package func host(_ node: NodeID) -> SwarmReplica? { hosts.first { $0.node == node } }

  /// Returns the peering with another swarm.
  package func peering(with other: SwarmNumber) -> Peering? { peerings.first { $0.other == other } }

  /// Whether both swarms have agreed to an exchange that their isolation levels allow.
  package func maySend(_ kind: PeeringKind, to target: SwarmRecord) -> Bool {
    kind.isAllowed(from: settings, to: target.settings)
      && peering(with: target.number)?.send.contains(kind) == true
      && target.peering(with: number)?.accept.contains(kind) == true
  }

  /// Returns the nearest scale that the settings allow.
  package func clamped(_ scale: SwarmCapacity) -> SwarmCapacity {
    let agentsMax =
      settings[.maxAgents] == 0 ? SwarmOption.maxAgents.range.upperBound : settings[.maxAgents]
    return SwarmCapacity(
      memoryBytes: min(max(scale.memoryBytes, settings[.memoryBytes]), settings[.maxMemoryBytes]),
      agents: min(max(scale.agents, 1), agentsMax))
  }

  /// Whether every host that is changing is being evicted.
  var isOnlyEvicting: Bool { hosts.allSatisfy { $0.state == .active || $0.state == .evicting } }

  /// Whether this is another record's swarm, or was restored under its name from the same data.
  /// A restore keeps the first half of the nonce, which links all generations.
  package func continues(_ old: SwarmRecord) -> Bool {
    guard name == old.name, let base = genesis.base?.chain else { return genesis == old.genesis }
    return base == old.chain || base == old.genesis.base?.chain
      || genesis.nonce.high == old.genesis.nonce.high
  }

  /// Whether the record satisfies its invariants at `revision`.
  func isValid(at revision: UInt64) -> Bool {
    number <= version && version <= revision && settings.isValid && scale == clamped(scale)
      && !activeHosts.isEmpty && (hosts.count - activeHosts.count <= 1 || isOnlyEvicting)
      && Set(hosts.map(\.node)).count == hosts.count
      && hosts.allSatisfy { authors.contains($0.node) && $0.since <= version }
  }
}
