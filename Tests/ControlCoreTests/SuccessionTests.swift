import ControlCore
import Primitives
import Records
import Testing

/// Tests of carrying the control state over to a successor cluster.
@Suite struct SuccessionTests {
  private static func old() throws -> StateHarness {
    var harness = WebhookTests.harness()
    let lease = try harness.lease()
    harness.apply(.put(key: try name("mortal"), value: [1], lease: lease))
    harness.apply(.put(key: try name("lasting"), value: [2]))
    harness.apply(.acquireLock(name: try name("door"), lease: lease, wait: true))
    harness.apply(.setMember(node(1), role: .voter))
    harness.apply(.removeMember(node(2)))
    harness.apply(.setSetting(.votersMax, value: 3))
    harness.apply(idempotentPut(try name("once")))
    return harness
  }

  /// Returns a command with an idempotency key, which a client retries after losing the response.
  private static func idempotentPut(_ key: ControlName) -> ControlCommand {
    ControlCommand(
      session: ControlSession(number: 9, openedAt: 3), sequence: 4, acknowledgedBelow: 2,
      idempotency: Identifier(high: 1, low: 2), operation: .put(key: key, value: [3]))
  }

  @Test func `keys, settings, idempotency and webhooks carry over; leases and members do not`()
    throws
  {
    let old = try Self.old()
    var next = StateHarness()
    next.state = old.state.successor(
      founders: [node(2), node(3)], indexGap: 1_000, webhookCursor: "0",
      protocolVersion: ProtocolVersion.floor)
    next.index = next.state.appliedIndex
    #expect(next.state.brokenInvariant == nil && next.index == old.index + 1_000)
    #expect(try next.entry(name("lasting")) == old.entry(name("lasting")))
    #expect(try next.entry(name("mortal")) == nil && next.lock(name("door")) == nil)
    #expect(next.state.leases.isEmpty && next.state.members.isEmpty)
    for setting in ControlSetting.clientVisible {
      #expect(next.state.settings[setting] == old.state.settings[setting])
    }
    #expect(next.state.counts.voters == 2 && next.state.counts.sessions == 0)
    #expect(next.state.webhooks.map(\.spec) == old.state.webhooks.map(\.spec))
    for webhook in next.state.webhooks {
      #expect(webhook.progress.cursor == "0" && webhook.progress.failure == nil)
      #expect(webhook.progress.dead.isEmpty)
    }
    // New revisions exceed any that the old cluster issued after this state.
    #expect(try next.lease().value > old.state.revision + 999)
    let before = next.state.revision
    let retried = next.apply(Self.idempotentPut(try name("once")))
    #expect(retried.revision == old.state.revision && next.state.revision == before)
  }

  @Test(
    arguments: [(1, 1, 9), (6, 10, 10), (9, 9, 9), (9, 10, 10), (10, 9, 10)]
      as [(UInt16, UInt16, UInt64)])
  func `a successor serves at once, under its genesis's version unless the old one is higher`(
    old: UInt16, genesis: UInt16, expected: UInt64
  ) throws {
    let next = ControlState(protocolVersion: old).successor(
      founders: [], indexGap: 1, webhookCursor: "0", protocolVersion: genesis)
    let loaded = try ControlState(snapshot: next.snapshotBytes, through: .max)
    #expect(loaded.settings.protocolVersion == expected)
  }

  @Test(arguments: FirstVersion.swarms...ProtocolVersion.latest)
  func `a restored swarm raises the version only as far as its genesis needs`(version: UInt16)
    throws
  {
    let genesis = ReloadTrial.genesis("a", version: version)
    let original = ArchivedSwarm(defaultsFor: genesis, hostMemoryBytes: 1 << 34)
    var next = ControlState(protocolVersion: ProtocolVersion.floor)
    try next.add(
      [(SwarmPlan(genesis, original.record.settings, adminDigest: .zero), original)], isCopy: false)
    #expect(next.swarm(genesis) != nil)
    for state in [next, original.state] {
      #expect(state.settings.protocolVersion == UInt64(max(version, ProtocolVersion.floor)))
    }
  }

  @Test func `a successor state round-trips through a snapshot`() throws {
    let initialMembers = [node(2), node(3)]
    let next = try Self.old().state.successor(
      founders: initialMembers, indexGap: 1_000, webhookCursor: "0",
      protocolVersion: ProtocolVersion.floor)
    let restored = try ControlState(
      snapshot: next.snapshotBytes, through: next.appliedIndex, founders: initialMembers)
    #expect(restored.digest == next.digest && restored.brokenInvariant == nil)
    #expect(restored.counts.voters == 2 && restored.historyFloor == next.revision)
  }
}
