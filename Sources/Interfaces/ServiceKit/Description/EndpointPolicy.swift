package import Operations

/// The conditions under which an endpoint runs. `RequestPipeline` enforces them for all protocols.
package struct EndpointPolicy: Sendable {
  /// The nodes that serve a request.
  package enum Scope: Sendable {
    /// Any host of the swarm; other nodes forward it.
    case swarm
    /// Only the receiving host, because the request is long-lived or describes that host.
    case host
    /// A host of the swarm if the caller belongs to the swarm; any node if the caller is that
    /// node's operator.
    case management
    /// Any node, but only for that node's operator, even if the path names a swarm.
    case lifecycle
    /// Any node, without a swarm in the path.
    case cluster
  }

  /// The condition under which an endpoint admits a limited credential: a session with a list of
  /// capabilities, or an agent that lacks `memory` or `state`.
  package enum Need: Equatable, Sendable {
    /// None: the data is public, or the request concerns the caller's own credentials.
    case nothing
    /// These capabilities. A write needs them of every agent, limited or not.
    case capabilities(Capabilities)
    /// A place in a panel, which the handler checks. A session must also list `answer`.
    case membership
    /// A credential that is not limited.
    case unlimited

    package static let ask = capabilities(.ask)
    package static let answer = capabilities(.answer)
    package static let resolve = capabilities(.resolve)
    package static let memory = capabilities(.memory)
    package static let state = capabilities(.state)
    /// A panel has a space for its texts.
    package static let panels = capabilities([.ask, .memory])
  }

  /// The right that an agent needs, beside its capabilities.
  package enum Right: Sendable {
    /// Every agent has it. It includes managing the agent's own credentials.
    case read
    /// Read-only agents lack it.
    case write
  }

  /// The sessions that may call an endpoint in place of the API key.
  package enum Sessions: Sendable {
    case all
    /// Only sessions without a list, because the effect reaches beyond the session's own work.
    case unrestricted
    case none
  }

  /// The limits of a swarm that reject a request. All but `exempt` include the disk limit.
  package enum Quota: Sendable {
    /// For requests that use no storage, or that free or protect data.
    case exempt
    case disk
    case memory
    /// The disk limit, only if the panel in the path is new: an update may revoke askers' access.
    case panel
    /// The memory limit, if the record in the path is new.
    case record
    /// The memory limit; the request is also rejected while the swarm drains.
    case consultation, question
    /// The checks of `question`, plus `maxAgents`.
    case agent
  }

  /// The state that a request needs.
  package enum Availability: Sendable {
    /// The swarm's stores, which a repair closes.
    case swarm
    /// Only the node and its control plane.
    case node
  }

  /// The contact with a majority that a read of a swarm's tables needs, unless it is `local`.
  private enum Freshness: Sendable {
    /// The node catches up before the handler runs.
    case round
    /// The node catches up if the handler asks for it, or before it refuses the request.
    case onDemand
    /// As `onDemand` for a request with `waitMilliseconds`, and otherwise as `round`.
    case roundUnlessWaiting
    /// None: the read describes this node, or its result proves itself.
    case none
  }

  /// The audit log's record of a request by the operator.
  package enum Audit: Sendable {
    case none
    /// The operation, its subject and its outcome: the body may hold a secret or a stored value.
    case subject
    /// The fields of `subject`, plus a prefix of the request body.
    case body
  }

  package let scope: Scope
  package let right: Right
  /// `nil` if it is not declared; see `Endpoint.need(under:)`.
  package var need: Need?
  package var sessions: Sessions
  package var quota: Quota
  package let availability: Availability
  package let audit: Audit
  /// The protocol version that must be active; `nil` for the default, which is the floor for
  /// writes and any version for other requests.
  package var minimumVersion: UInt16?
  /// Whether the endpoint is polled or waits long, and so would distort the node's latency history.
  package private(set) var isPolled = false
  private var freshness = Freshness.round
  /// Whether it reads the ledger's panels. Other reads of the ledger state their height instead.
  package private(set) var readsPanels = false
  /// Whether its result can fill a page although it has no `limit`.
  private(set) var isLarge = false
  /// Whether its result needs no reservation of memory, whatever its `limit`.
  private(set) var isSmall = false
  private(set) var adjust: (@Sendable (inout EndpointPolicy, FieldValues) -> Void)?

  /// A request that changes nothing.
  package static func read(
    of availability: Availability, scope: Scope = .swarm, sessions: Sessions = .all
  ) -> Self {
    Self(
      scope: scope, right: .read, sessions: sessions, quota: .exempt, availability: availability,
      audit: .none)
  }

  /// A write to the swarm's lanes.
  package static func write(
    quota: Quota, right: Right = .write, sessions: Sessions = .all, audit: Audit = .subject
  ) -> Self {
    Self(
      scope: .swarm, right: right, sessions: sessions, quota: quota, availability: .swarm,
      audit: audit)
  }

  /// A change of the control plane or of the node, which have limits of their own.
  package static func command(
    needing availability: Availability, scope: Scope = .swarm, sessions: Sessions = .all,
    audit: Audit = .subject
  ) -> Self {
    Self(
      scope: scope, right: .write, sessions: sessions, quota: .exempt, availability: availability,
      audit: audit)
  }

  /// A protocol that carries calls of other endpoints, whose own policies apply.
  package static let gateway = read(of: .node)

  package var polled: Self { with { $0.isPolled = true } }
  package var withoutRound: Self { with { $0.freshness = .onDemand } }
  package var ofThisNode: Self { with { $0.freshness = .none } }
  package var ofPanels: Self { with { $0.readsPanels = true } }
  package var large: Self { with { $0.isLarge = true } }
  package var small: Self { with { $0.isSmall = true } }

  /// The policy of a long poll, whose wait ends when the write that it waits for arrives.
  package var withoutRoundIfWaiting: Self { with { $0.freshness = .roundUnlessWaiting } }

  /// The policy of a command that every protocol version has, and that a cluster below the floor
  /// needs to regain the quorum that raises its version.
  package var underAnyVersion: Self { since(0) }

  /// Admits the limited credentials that meet a condition.
  package func needing(_ need: Need) -> Self { with { $0.need = need } }

  /// Rejects every request until a protocol version is active.
  package func since(_ version: UInt16) -> Self { with { $0.minimumVersion = version } }

  /// Makes the policy depend on a request's fields.
  package func adjusted(_ adjust: @escaping @Sendable (inout EndpointPolicy, FieldValues) -> Void)
    -> Self
  {
    with { $0.adjust = adjust }
  }

  /// Whether the requests of an endpoint need a majority of the voters unless they are `local`.
  func needsQuorum(as kind: EndpointKind) -> Bool {
    switch kind {
    case .lane, .nodeOrLedger: true
    case .node: availability == .swarm && freshness != .none
    case .ledger: readsPanels
    case .control, .command: false
    }
  }

  /// Whether the node catches up with a majority before it runs a read with these fields.
  package func beginsWithRound(_ values: FieldValues) -> Bool {
    switch freshness {
    case .round: true
    case .roundUnlessWaiting:
      if case .integer(1...)? = values["waitMilliseconds"] { false } else { true }
    case .onDemand, .none: false
    }
  }

  /// Returns the policy for one request.
  package func resolved(for values: FieldValues) -> Self { with { adjust?(&$0, values) } }

  private func with(_ change: (inout Self) -> Void) -> Self {
    var policy = self
    change(&policy)
    return policy
  }
}
