import ControlCore
import Primitives
import Records
import Testing
import Wire

extension StateHarness {
  mutating func create(
    _ name: String, _ environment: SwarmEnvironment = .development, hosts: [UInt64] = [1, 2, 3]
  ) -> SwarmNumber {
    let genesis = SwarmGenesis(
      cluster: ClusterID(digest: .zero), name: name, nonce: Identifier(high: index, low: 0),
      protocolVersion: FirstVersion.swarms, validators: hosts.map(node))
    apply(
      .createSwarm(SwarmPlan(genesis, SwarmSettings(environment), adminDigest: node(index).key)))
    return state.swarm(named: name)?.number ?? 0
  }

  /// Creates a development and a testing swarm, with all exchanges allowed from the first to the
  /// second.
  mutating func pair() -> (SwarmNumber, SwarmNumber) {
    let (source, target) = (create("a"), create("b", .testing))
    apply(.swarm(source, .setPeering(Peering(with: target, send: PeeringKind.allCases))))
    apply(.swarm(target, .setPeering(Peering(with: source, accept: PeeringKind.allCases))))
    return (source, target)
  }

  mutating func confirm(_ number: SwarmNumber, _ nodes: UInt64...) -> SwarmReplica
    .State?
  {
    let version = state.swarm(number)?.version ?? 0
    for host in nodes { apply(.swarm(number, .confirm(node(host), version: version))) }
    return state.swarm(number)?.changingHost?.state
  }

  mutating func claim(_ target: SwarmNumber, at time: UInt64) -> [QueuedMessage] {
    apply(.expireSwarmTimers(at: time))
    let outcome = apply(
      .swarm(target, .claim(PeeringKind.allCases, limit: 10, leaseSeconds: 1, at: time)))
    return outcome == .swarmsChanged ? state.queue.claimed(with: state.revision) : []
  }
}

struct SwarmTests {
  @Test func `a scope's keys and leases are isolated, and deleted with its swarm`() throws {
    var harness = StateHarness(protocolVersion: 7)
    let ((first, second), key) = (harness.pair(), try name("k"))
    harness.apply(.inSwarm(first, .grantLease(ttlMilliseconds: 1_000)))
    let lease = try #require(LeaseID(harness.state.revision))
    harness.apply(.inSwarm(first, .put(key: key, value: Array("canary".utf8))))
    #expect(harness.entry(key) == nil && harness.state.scope(second).counts.keys == 0)
    #expect(harness.apply(.inSwarm(second, .revokeLease(lease))) == .refused(.leaseUnknown))
    #expect(harness.apply(.revokeLease(lease)) == .refused(.leaseUnknown))
    #expect(harness.state.leases.map(\.id) == [lease])
    #expect(
      [nil, first, second].map {
        harness.state.archived(for: $0).snapshotBytes.contains("canary".utf8)
      } == [false, true, false])
    harness.apply(.swarm(first, .terminate(isForced: true, at: 1)))
    #expect(harness.notices == [.leaseGone(lease)])
    let recreated = harness.create("a")
    #expect(recreated > first && harness.state.scope(recreated).counts.keys == 0)
    #expect(harness.state.swarm(second)?.peerings == [])
  }

  @Test func `nested scopes and commands of the cluster do not decode in a scope`() {
    for inner in [
      ControlOperation.removeMember(node(1)), .setSetting(.votersMax, value: 1),
      .inSwarm(1, .grantLease(ttlMilliseconds: 500)), .swarm(1, .update([])),
    ] {
      #expect(throws: WireError.self) {
        try ControlOperation(decoding: ControlOperation.inSwarm(1, inner).encoded)
      }
    }
  }

  @Test func `a change of hosts needs confirmations from every majority`() {
    var harness = StateHarness(protocolVersion: 7)
    let swarm = harness.create("a")
    harness.apply(.swarm(swarm, .changeHost(node(4), .add)))
    #expect(
      harness.apply(.swarm(swarm, .changeHost(node(1), .remove)))
        == .refused(.swarm(.hostsChanging)))
    #expect(harness.confirm(swarm, 1, 2, 3) == .joining)
    #expect(harness.confirm(swarm, 4, 1, 2) == .promoting)
    #expect(harness.confirm(swarm, 4, 1) == .promoting)
    #expect(harness.confirm(swarm, 2) == nil)
    harness.apply(.swarm(swarm, .changeHost(node(1), .remove)))
    #expect(harness.confirm(swarm, 2, 3, 4) == .leaving)
    #expect(harness.apply(.removeMember(node(1))) == .refused(.swarm(.hostsSwarms)))
    harness.apply(.swarm(swarm, .changeHost(node(1), .evict)))
    #expect(harness.confirm(swarm, 2) == .evicting)
    #expect(harness.confirm(swarm, 3) == nil)
    #expect(harness.state.swarm(swarm)?.activeHosts == [2, 3, 4].map(node))
  }

  @Test func `draining ends with the last confirmation, or after five minutes`() {
    var harness = StateHarness(protocolVersion: 7)
    let (first, second) = harness.pair()
    for swarm in [first, second] {
      harness.apply(.swarm(swarm, .terminate(isForced: false, at: 1)))
    }
    _ = (harness.confirm(first, 1, 2, 3), harness.confirm(second, 1, 2))
    harness.apply(.expireSwarmTimers(at: 300_000))
    #expect(harness.state.swarms.map(\.name) == ["b"])
    harness.apply(.expireSwarmTimers(at: 300_001))
    #expect(harness.state.swarms.isEmpty)
  }

  @Test func `the presets allow the documented exchanges`() {
    let pairs = { (kind: PeeringKind) in
      SwarmEnvironment.allCases.flatMap { source in
        SwarmEnvironment.allCases.filter {
          $0 != source && kind.isAllowed(from: SwarmSettings(source), to: SwarmSettings($0))
        }.map { "\(source)".prefix(1) + "\($0)".prefix(1) }
      }.joined(separator: " ")
    }
    #expect(
      PeeringKind.allCases.map(pairs) == [
        "td dt rt rd", "sp ts dt", "td tr dt dr", "td tr dt dr", "ps sp st ts td tr dt dr rt rd",
      ])
  }

  @Test func `messages are claimed by priority, back off, and are dead-lettered or expire`() throws
  {
    var harness = StateHarness(protocolVersion: 7)
    let (source, target) = harness.pair()
    var terms = MessageSpec(to: target, .notify, body: [])
    for (priority, attempts, seconds): (UInt8, UInt32, UInt32) in [(1, 2, 60), (9, 8, 4)] {
      (terms.priority, terms.attemptsMax, terms.expiresSeconds) = (priority, attempts, seconds)
      harness.apply(.swarm(source, .enqueue(terms, at: 0)))
    }
    let first = harness.claim(target, at: 0)
    try #require(first.map(\.spec.priority) == [9, 1])
    #expect(
      [999, 1_000, 1_999, 2_000].map { harness.claim(target, at: $0).count } == [0, 0, 0, 2])
    #expect(
      harness.apply(
        .swarm(target, .settle(first[0].id, token: first[0].token, .ack, result: [], at: 2_000)))
        == .refused(.swarm(.claimLost)))
    #expect([3_000, 4_000].map { harness.claim(target, at: $0).count } == [0, 0])
    #expect(first.map { harness.state.queue[$0.id]?.state } == [.expired, .dead])
    harness.apply(.expireSwarmTimers(at: 86_404_000))
    #expect(harness.state.queue[first[0].id] == nil && harness.state.nextSwarmTimeout == nil)
  }

  @Test func `the autoscaler steps at its triggers, and a successor keeps the cooldown`() throws {
    for (memory, backlog, busy, isHigh): (UInt64, UInt64, UInt64, Bool) in [
      (75, 50, 90, false), (76, 0, 0, true), (0, 51, 0, true), (0, 0, 91, true),
    ] {
      var (harness, scaler) = (StateHarness(protocolVersion: 7), Autoscaler())
      let number = harness.create("a")
      harness.apply(.swarm(number, .update([SwarmOptionValue(.autoscale, 1)])))
      var swarm = try #require(harness.state.swarm(number))
      let high = Autoscaler.Sample(
        memoryPercent: memory, backlog: backlog, utilizationPercent: busy, freeBytes: .max)
      let (base, up) = (swarm.scale, SwarmCapacity(memoryBytes: 25 << 19, agents: 2))
      #expect((1...3).map { scaler.step(swarm, high, at: $0) } == [nil, nil, isHigh ? up : nil])
      harness.apply(.swarm(number, .scale(up, at: 3)))
      #expect(harness.apply(.swarm(number, .scale(base, at: 300_002))) == .unchanged)
      (swarm, scaler) = (try #require(harness.state.swarm(number)), Autoscaler())
      #expect(
        (300_000...300_003).map { scaler.step(swarm, high, at: $0)?.agents } == [
          nil, nil, nil, isHigh ? 3 : nil,
        ])
      for (memory, backlog, busy): (UInt64, UInt64, UInt64) in [
        (40, 4, 29), (39, 5, 29), (39, 4, 30), (39, 4, 29),
      ] {
        let low = Autoscaler.Sample(
          memoryPercent: memory, backlog: backlog, utilizationPercent: busy, freeBytes: 0)
        #expect(
          [400_000, 699_999, 700_000].map { scaler.step(swarm, low, at: $0) } == [
            nil, nil, memory + backlog + busy == 72 ? base : nil,
          ])
      }
    }
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `random commands keep the invariants, and a restored snapshot behaves the same`(seed: UInt64)
    throws
  {
    var (bounds, random) = (ControlBounds(), Xoshiro256(seed: seed, purpose: "swarms"))
    (bounds.messagesPerSwarm, bounds.queueBytes) = (6, 4_000)
    var harness = StateHarness(bounds: bounds, protocolVersion: seed.isMultiple(of: 2) ? 7 : 8)
    for time in stride(from: UInt64(1), to: 200_000, by: 250) {
      if harness.state.swarms.count < 2 { _ = harness.pair() }
      var copy = harness
      copy.state = try ControlState(
        snapshot: harness.state.snapshotBytes, through: harness.index, bounds: bounds)
      let operation = try operation(harness.state, at: time, &random)
      try #require(ControlOperation(decoding: operation.encoded) == operation)
      guard harness.state.allows(operation) else { continue }
      let (own, copied) = (harness.apply(operation), copy.apply(operation))
      try #require(own == copied && harness.state.digest == copy.state.digest)
      try #require(harness.state.brokenInvariant == nil)
      try #require(
        harness.state.swarms.reduce(0) { $0 + harness.state.limits(of: $1).agents }
          == harness.state.swarms.reduce(0) { $0 + $1.settings[.maxAgents] })
    }
  }

  private func operation(_ state: ControlState, at time: UInt64, _ random: inout Xoshiro256) throws
    -> ControlOperation
  {
    func pick<Value>(_ values: [Value]) -> Value { values[random.next(below: values.count)] }
    let (swarm, host) = (pick(state.swarms), node(pick([1, 2, 3, 4])))
    var terms = MessageSpec(
      to: pick(state.swarms).number, pick(PeeringKind.allCases), body: [0x31])
    (terms.expiresSeconds, terms.periodSeconds, terms.amount.agents) = (
      pick([5, 60]), pick([0, 20]), 7
    )
    let claimed = state.queue.page(of: swarm.number, isInbox: true, after: 0, limit: 1) {
      $0.state == .claimed
    }.first
    terms.attemptsMax = pick([1, 8])
    let recent = state.revision - min(state.revision, UInt64(random.next(below: 20)))
    let commands: [SwarmCommand] = [
      .extend(claimed?.id ?? 1, token: claimed?.token ?? 1, leaseSeconds: 9, at: time),
      .revive(recent, expiresSeconds: 9, at: time), .cancel(recent, at: time),
      .changeHost(host, pick([.add, .remove, .evict])), .confirm(host, version: swarm.version),
      .confirm(pick(swarm.hosts).node, version: swarm.version),
      .enqueue(terms, at: time), .enqueue(terms, at: time),
      .claim(PeeringKind.allCases, limit: 2, leaseSeconds: 9, at: time),
      .settle(
        claimed?.id ?? 1, token: claimed?.token ?? 1, pick([.ack, .retry, .reject]), result: [0x41],
        at: time),
      pick(Array(0..<20)) == 0
        ? .terminate(isForced: pick([true, false]), at: time)
        : .update([SwarmOptionValue(.priority, pick([0, 3]))]),
    ]
    return pick(
      commands.map { .swarm(swarm.number, $0) } + [
        .expireSwarmTimers(at: time),
        .inSwarm(swarm.number, .put(key: try name("k\(time % 7)"), value: [1])),
      ])
  }
}
