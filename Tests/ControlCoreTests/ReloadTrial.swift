import ControlCore
import Primitives
import Records
import Testing
import Wire

/// A cluster that is reloaded in every way after each command that it accepts.
struct ReloadTrial {
  /// The origin of the swarm in which keys, locks and settings are written.
  enum Kind: Hashable {
    case main
    /// Created under a version: a new swarm, or an upgraded one if the cluster's is higher.
    case created(UInt16)
    case restored
    case signed
  }

  struct Home: Hashable {
    let kind: Kind
    /// The cluster's protocol version.
    let version: UInt16

    init(_ kind: Kind, version: UInt16) {
      self.kind = kind
      self.version = version
    }
  }

  /// What a restore must keep of a cluster's or a swarm's state.
  private struct Content: Equatable {
    let settings: [UInt64]
    let keys: [[UInt8]]
    let suspended: [AgentID]
    let webhooks: [WebhookSpec]

    init(_ state: ControlState, settings names: [ControlSetting]) {
      settings = names.filter { $0 != .retentionSeconds }.map { state.settings[$0] }
      suspended = state.suspendedAgents
      webhooks = state.webhooks.map(\.spec)
      guard case .entries(let entries, _) = state.evaluate(.list(prefix: [])).content else {
        preconditionFailure("a list has entries")
      }
      keys = entries.filter { $0.lease == nil }.map { $0.key.bytes + $0.value }
    }
  }

  private(set) var state: ControlState
  /// The swarm that commands are about, and its peer; 0 before swarms exist.
  private(set) var subject: SwarmNumber = 0
  private(set) var peer: SwarmNumber = 0
  private(set) var acceptedKinds: Set<[UInt8]> = []
  private let home: Home
  private var sampler: OperationSampler

  init(_ home: Home) throws {
    self.home = home
    sampler = OperationSampler(seed: UInt64(home.version))
    var first = home.version
    if case .created(let version) = home.kind { first = version }
    state = ControlState(founders: [node(1), node(2)], protocolVersion: first)
    guard first >= FirstVersion.swarms else { return }
    var genesis = Self.genesis("subject", version: first)
    if home.kind == .signed {
      genesis.protocolVersion = FirstVersion.signedSwarms
      genesis.nonce = SwarmGenesis.nonce(admin: AgentID(high: 1, low: 1))
      genesis.followsHosts = false
    }
    if home.kind == .restored { genesis = Self.successor(of: genesis) }
    #expect(genesis.isSigned == (home.kind == .signed))
    subject = try create(genesis, .development)
    peer = try create(Self.genesis("peer", version: first), .testing)
    try take(.setSetting(.rules, value: UInt64(home.version)))
  }

  static func genesis(_ name: String, version: UInt16) -> SwarmGenesis {
    SwarmGenesis(
      cluster: ClusterID(digest: .zero), name: name, nonce: Identifier(high: 1, low: 1),
      protocolVersion: version, validators: (11...14).map(node))
  }

  /// A restored swarm has the oldest genesis that can express it.
  private static func successor(of old: SwarmGenesis) -> SwarmGenesis {
    var genesis = old
    if !old.isSigned { genesis.protocolVersion = FirstVersion.swarms }
    genesis.validators = (21...24).map(node)
    genesis.base = GenesisBase(chain: old.chain, height: 1, root: .zero)
    return genesis
  }

  mutating func create(_ genesis: SwarmGenesis, _ environment: SwarmEnvironment) throws
    -> SwarmNumber
  {
    try take(.createSwarm(SwarmPlan(genesis, SwarmSettings(environment), adminDigest: .zero)))
  }

  /// Applies an operation in the home swarm, if the version has it, and tries variations of it.
  /// Returns the revision afterwards.
  @discardableResult
  mutating func take(_ operation: ControlOperation) throws -> UInt64 {
    for mutation in sampler.mutations(of: operation) { try attempt(mutation) }
    try apply(operation)
    return state.revision
  }

  /// Applies an operation, and then undoes it.
  mutating func attempt(_ operation: ControlOperation) throws {
    // A node stops at a version that it lacks.
    if case .setSetting(.rules, _) = operation { return }
    let before = state
    defer { state = before }
    try apply(operation)
  }

  private mutating func apply(_ inner: ControlOperation) throws {
    let isScoped = home.kind != .main && inner.isScopable
    let operation = isScoped ? ControlOperation.inSwarm(subject, inner) : inner
    guard state.allows(operation) else { return }
    let before = state
    let index = state.appliedIndex + 1
    let command = ControlCommand(
      session: ControlSession(number: 1, openedAt: 0), sequence: index, acknowledgedBelow: index,
      idempotency: index.isMultiple(of: 8) ? Identifier(high: 0, low: index) : nil,
      operation: operation)
    var notices: [ControlNotice] = []
    _ = state.apply(command, index: index, into: &notices)
    let hasPruned = state.counts.idempotencyKeys < before.counts.idempotencyKeys
    guard state.revision > before.revision || hasPruned else { return }
    acceptedKinds.formUnion(OperationSampler.kinds(of: operation))
    do {
      var restarted = try reloaded(before)
      _ = restarted.apply(
        try ControlCommand(decoding: command.encoded), index: index, into: &notices)
      #expect(try reloaded(state).digest == restarted.digest, "\(operation)")
      try restoreCluster()
      try restoreSubject()
    } catch {
      Issue.record(error, "after \(operation)")
      throw error
    }
  }

  /// Loads a snapshot, as a node does at its start and a restore does from a backup.
  private func reloaded(_ state: ControlState) throws -> ControlState {
    let bytes = state.snapshotBytes
    let loaded = try ControlState(
      snapshot: bytes, through: state.appliedIndex, founders: [node(1), node(2)])
    #expect(loaded.snapshotBytes == bytes && loaded.brokenInvariant == nil)
    return loaded
  }

  private func backup(of swarm: SwarmRecord) throws -> (plan: SwarmPlan, original: ArchivedSwarm) {
    let archived = try reloaded(state.archived(for: swarm.number))
    let original = try #require(ArchivedSwarm(swarm.genesis, in: archived))
    let plan = SwarmPlan(
      Self.successor(of: swarm.genesis), original.record.settings, adminDigest: swarm.adminDigest)
    return (plan, original)
  }

  /// Founds a new cluster with all unsigned swarms.
  private func restoreCluster() throws {
    let swarms = state.swarms.filter { !$0.genesis.isSigned }
    var next = try reloaded(state.archived(for: nil))
      .successor(
        founders: [node(1), node(2)], indexGap: 1_000, webhookCursor: "0",
        protocolVersion: ProtocolVersion.floor)
    try next.add(swarms.map(backup), isCopy: false)
    let started = try reloaded(next)
    let names = ControlSetting.clientVisible.filter { $0 != .swarmsMax }
    #expect(Content(started, settings: names) == Content(state, settings: names))
    #expect(started.settings.backupRecipients == state.settings.backupRecipients)
    for swarm in swarms { try expectContent(of: swarm, in: started) }
  }

  /// Restores one swarm in the running cluster.
  private func restoreSubject() throws {
    guard let swarm = state.swarm(subject) else { return }
    let (plan, original) = try backup(of: swarm)
    var next = state
    // A cluster restores a swarm only once it serves.
    _ = next.bootstrap(.setSetting(.rules, value: UInt64(max(home.version, ProtocolVersion.floor))))
    _ = next.bootstrap(.swarm(subject, .terminate(isForced: true, at: 1)))
    _ = next.bootstrap(.setSetting(.swarmsMax, value: ControlSetting.swarmsMax.range.upperBound))
    _ = next.bootstrap(.createSwarm(plan))
    for operation in original.scopeOperations(for: next.revision, isCopy: false) {
      _ = next.bootstrap(operation)
    }
    try expectContent(of: swarm, in: reloaded(next))
  }

  private func expectContent(of swarm: SwarmRecord, in next: ControlState) throws {
    let restored = try #require(next.swarm(named: swarm.name))
    #expect(restored.settings == swarm.settings)
    let original = Content(state.scope(swarm.number), settings: ControlSetting.perSwarm)
    #expect(Content(next.scope(restored.number), settings: ControlSetting.perSwarm) == original)
  }
}
