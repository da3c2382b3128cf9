import CoreKit
import MembershipCore
import Primitives
import Records
import Testing
import Wire

/// A single core and the effects that it emits.
struct Harness {
  static let local = NodeID(key: Digest(words: 100, 0, 0, 100))
  var core: Membership
  var effects = MembershipEffects()
  var now = Instant(nanoseconds: 5_000_000_000)
  /// The wall-clock time passed to the core.
  var clockMilliseconds: UInt64 = 0

  /// Creates a node connected to `peers` peers. Incarnations up to `durable` are persisted; with 0
  /// the node cannot send.
  init(peers: Int, persisted: UInt64 = 0, durable: UInt64 = 64, announced: Bool = true) {
    core = Membership(
      node: Harness.local, attributes: TestNodes.attributes(Harness.local),
      persistedIncarnation: persisted,
      seed: 1)
    let nodes = (0..<peers).map(Harness.peer)
    step(
      .setMembers(nodes.map { KnownMember(node: $0, attributes: TestNodes.attributes($0)) }))
    for node in nodes { step(.connected(node)) }
    if durable > 0 { step(.incarnationPersisted(durable)) }
    if announced { for index in 0..<peers { receiveAlive(index) } }
    effects.removeAll()
  }

  static func peer(_ index: Int) -> NodeID {
    NodeID(key: Digest(words: UInt64(index) * 50 + 10, 0, 0, UInt64(index)))
  }

  mutating func step(_ event: MembershipEvent) {
    core.handle(
      event, at: Moment(instant: now, wallMilliseconds: clockMilliseconds), into: &effects)
    #expect(core.brokenInvariant == nil)
  }

  /// Advances the clock, handling deadlines as they expire.
  mutating func wait(_ duration: TimeSpan) {
    let end = now + duration
    while let due = core.nextDeadline, due <= end {
      now = max(now, due)
      step(.deadline)
    }
    now = end
  }

  /// Advances the clock while the peers ack every ping, so that each period starts a new probe.
  mutating func waitAnsweringPings(milliseconds: Int) {
    for _ in 0..<milliseconds {
      let answered = effects.sends.count
      wait(.milliseconds(1))
      for send in effects.sends.dropFirst(answered) {
        guard case .ping(let sequence, let target, _) = send.message.body else { continue }
        let ack = MembershipMessage(
          incarnation: 1, load: 0, body: .ack(sequence: sequence, target: target), updates: [])
        step(.received(ack, from: send.node, over: .datagram))
      }
    }
  }

  mutating func receiveAlive(_ index: Int, incarnation: UInt64 = 1) {
    let node = Harness.peer(index)
    receive(
      .gossip, from: index, incarnation: incarnation,
      [
        MembershipUpdate(
          node: node, incarnation: incarnation, claim: .alive(TestNodes.attributes(node)))
      ])
  }

  mutating func receive(
    _ body: MembershipMessage.Body, from index: Int, incarnation: UInt64 = 1,
    _ updates: [MembershipUpdate] = [], over channel: MembershipChannel = .datagram
  ) {
    let message = MembershipMessage(
      incarnation: incarnation, load: 0, body: body, updates: updates)
    step(.received(message, from: Harness.peer(index), over: channel))
  }

  func state(_ index: Int) -> MemberState? { core.member(Harness.peer(index))?.state }

  func sent(to index: Int) -> [MembershipMessage] {
    effects.sends.filter { $0.node == Harness.peer(index) }.map(\.message)
  }

  static func claim(
    _ index: Int, _ incarnation: UInt64, _ claim: MembershipUpdate.Claim
  ) -> MembershipUpdate {
    MembershipUpdate(node: peer(index), incarnation: incarnation, claim: claim)
  }

  static func localClaim(_ incarnation: UInt64, _ claim: MembershipUpdate.Claim) -> MembershipUpdate
  {
    MembershipUpdate(node: local, incarnation: incarnation, claim: claim)
  }
}

@Suite struct RuleTests {
  @Test func `nothing is sent before the first incarnation is durable`() {
    var harness = Harness(peers: 3, persisted: 40, durable: 0, announced: false)
    harness.receive(.ping(sequence: 3, target: Harness.local, incarnation: 0), from: 0)
    harness.wait(.seconds(5))
    #expect(harness.effects.sends.isEmpty)
    #expect(harness.core.localMember.state == .down && harness.core.nextDeadline == nil)
    #expect(harness.core.liveNodes == [Harness.peer(0)])
    harness.step(.incarnationPersisted(40))
    #expect(harness.effects.sends.isEmpty)
    harness.step(.incarnationPersisted(57))
    #expect(harness.core.localMember.incarnation == 41)
    #expect(harness.effects.sends.count == 3)
    #expect(harness.effects.sends.allSatisfy { $0.message.incarnation == 41 })
  }

  @Test func `incarnations are reserved in blocks; refuting beyond one waits for the disk`() {
    var harness = Harness(peers: 3, persisted: 0, durable: 0, announced: false)
    harness.step(.setLoad(1))
    var fresh = Membership(
      node: Harness.local, attributes: TestNodes.attributes(Harness.local), persistedIncarnation: 0,
      seed: 1)
    var effects = MembershipEffects()
    fresh.handle(.setLoad(1), at: Moment(instant: .origin, wallMilliseconds: 0), into: &effects)
    #expect(effects.persistIncarnation == 17)
    harness.step(.incarnationPersisted(17))
    harness.receiveAlive(0)
    harness.effects.removeAll()
    harness.receive(.gossip, from: 0, [Harness.localClaim(1, .suspect(by: Harness.peer(1)))])
    #expect(harness.core.localMember.incarnation == 2)
    // A claim far ahead is refuted only once the new incarnation is durable.
    harness.receive(.gossip, from: 0, [Harness.localClaim(1_000, .down)])
    #expect(harness.core.localMember.incarnation == 2)
    #expect(harness.effects.persistIncarnation == 1_017)
    harness.wait(.seconds(1))
    #expect(harness.effects.sends.allSatisfy { $0.message.incarnation <= 17 })
    harness.step(.incarnationPersisted(1_017))
    #expect(harness.core.localMember.incarnation == 1_001)
    #expect(harness.core.counters.refutations == 2)
  }

  @Test func `a ping is acked, with the target's record if the sender's is stale`() {
    var harness = Harness(peers: 2)
    harness.receive(.ping(sequence: 9, target: Harness.local, incarnation: 1), from: 0)
    #expect(harness.sent(to: 0).map(\.body) == [.ack(sequence: 9, target: Harness.local)])
    harness.effects.removeAll()
    harness.receive(.ping(sequence: 10, target: Harness.local, incarnation: 0), from: 0)
    let own = Harness.localClaim(1, .alive(TestNodes.attributes(Harness.local)))
    #expect(harness.sent(to: 0).first?.updates.contains(own) == true)
  }

  @Test func `a ping carries the sender's wall-clock time`() {
    var harness = Harness(peers: 3)
    let start: UInt64 = 1_700_000_000_000
    for clock in [start, start - 1_000, start - 30_000, start - 3_600_000] {
      harness.clockMilliseconds = clock
      harness.effects.removeAll()
      harness.waitAnsweringPings(milliseconds: 2_000)
      let reported = harness.effects.sends.compactMap {
        $0.message.clockMilliseconds(over: $0.channel)
      }
      #expect(!reported.isEmpty && reported.allSatisfy { (clock...clock + 100).contains($0) })
    }
    let counted = MembershipMessage(
      incarnation: 1, load: 0, body: .ping(sequence: 7, target: Harness.local, incarnation: 0),
      updates: [])
    #expect(counted.clockMilliseconds(over: .datagram) == nil)
  }

  @Test func `an overdue probe does not report the time of its start`() {
    let started: UInt64 = 1_700_000_000_000
    let ping = MembershipMessage.Body.ping(sequence: started, target: Harness.local, incarnation: 0)
    let request = MembershipMessage.Body.pingRequest(
      sequence: started, target: Harness.local, incarnation: 0, waitMilliseconds: 100)
    func clock(_ body: MembershipMessage.Body, _ channel: MembershipChannel) -> UInt64? {
      MembershipMessage(incarnation: 1, load: 0, body: body, updates: [])
        .clockMilliseconds(over: channel)
    }
    #expect(clock(ping, .datagram) == started)
    #expect(clock(ping, .reliable) == nil)
    #expect(clock(request, .datagram) == nil)
  }

  @Test func `a ping for another node is nacked as misdirected`() {
    var harness = Harness(peers: 2)
    harness.receive(.ping(sequence: 9, target: Harness.peer(1), incarnation: 1), from: 0)
    #expect(
      harness.sent(to: 0).map(\.body) == [.nack(sequence: 9, reason: .wrongDestination)])
    #expect(harness.core.counters.misdirected == 1)
  }

  @Test func `an indirect probe relays the ack, or nacks if none arrives`() {
    var harness = Harness(peers: 3)
    func request(_ sequence: UInt64) -> MembershipMessage.Body {
      .pingRequest(
        sequence: sequence, target: Harness.peer(1), incarnation: 1, waitMilliseconds: 60)
    }
    harness.receive(request(70), from: 0)
    guard case .ping(let own, _, _) = harness.sent(to: 1).first?.body else {
      Issue.record("nobody was asked")
      return
    }
    harness.receive(.ack(sequence: own, target: Harness.peer(1)), from: 1)
    #expect(harness.sent(to: 0).map(\.body) == [.ack(sequence: 70, target: Harness.peer(1))])
    harness.effects.removeAll()
    harness.receive(request(71), from: 0)
    harness.wait(.milliseconds(61))
    #expect(harness.sent(to: 0).map(\.body).contains(.nack(sequence: 71, reason: .noAnswer)))
    harness.step(.disconnected(Harness.peer(1)))
    harness.receive(request(72), from: 0)
    #expect(harness.sent(to: 0).map(\.body).contains(.nack(sequence: 72, reason: .unreachable)))
  }

  @Test func `pending indirect probes are bounded`() {
    var harness = Harness(peers: 3)
    for sequence in 1...(UInt64(harness.core.limits.relaysMax) + 5) {
      harness.receive(
        .pingRequest(
          sequence: sequence, target: Harness.peer(1), incarnation: 1, waitMilliseconds: .max),
        from: 0)
    }
    #expect(harness.core.counters.overflows == 5)
  }

  @Test func `member records are monotonic in any order of updates`() {
    let claims: [MembershipUpdate.Claim] = [
      .alive(TestNodes.attributes(Harness.peer(1))), .suspect(by: Harness.peer(2)), .down, .left,
    ]
    var random = Xoshiro256(seed: 8, purpose: "orders")
    var updates: [MembershipUpdate] = []
    for incarnation in UInt64(1)...3 {
      for claim in claims { updates.append(Harness.claim(1, incarnation, claim)) }
    }
    var finalStates: Set<MemberState> = []
    for _ in 0..<50 {
      random.shuffle(&updates)
      var harness = Harness(peers: 3)
      var last = (UInt64(0), UInt8(0))
      for update in updates {
        harness.receive(.gossip, from: 0, [update])
        guard let member = harness.core.member(Harness.peer(1)) else { continue }
        let current = (member.incarnation, member.state.rawValue)
        #expect(current >= last)
        last = current
      }
      finalStates.insert(harness.state(1) ?? .removed)
      #expect(last.0 == 3)
    }
    #expect(finalStates == [.left])
  }

  @Test func `messages from and updates about unlisted nodes are ignored`() {
    var harness = Harness(peers: 2)
    harness.receive(.ping(sequence: 1, target: Harness.local, incarnation: 0), from: 7)
    harness.receive(
      .gossip, from: 0,
      [Harness.claim(8, 1, .down), Harness.claim(1, 1, .suspect(by: Harness.peer(9)))])
    #expect(harness.core.counters.nonMembers == 3)
    #expect(harness.effects.sends.isEmpty)
    #expect(harness.state(1) == .alive && harness.core.members.count == 3)
    // Unlisted members are forgotten, and a listed one starts as down.
    let known = [Harness.peer(0), Harness.peer(8)].map {
      KnownMember(node: $0, attributes: TestNodes.attributes($0))
    }
    harness.step(.setMembers(known))
    #expect(harness.state(1) == nil && harness.state(8) == .down && harness.state(0) == .alive)
    #expect(harness.core.liveNodes == [Harness.peer(0), Harness.local].sorted())
  }

  @Test func `removal is permanent`() {
    var harness = Harness(peers: 3)
    harness.step(.removed(Harness.peer(1)))
    #expect(harness.state(1) == .removed)
    harness.effects.removeAll()
    harness.receiveAlive(1, incarnation: 9)
    harness.receive(.ping(sequence: 1, target: Harness.local, incarnation: 0), from: 1)
    harness.receive(.gossip, from: 0, [Harness.claim(1, 50, .down)])
    harness.step(
      .setMembers(
        (0..<3).map {
          KnownMember(node: Harness.peer($0), attributes: TestNodes.attributes(Harness.peer($0)))
        }))
    harness.step(.crashHint(Harness.peer(1)))
    harness.step(.disconnected(Harness.peer(1)))
    harness.step(.connected(Harness.peer(1)))
    harness.wait(.seconds(30))
    #expect(harness.state(1) == .removed)
    #expect(harness.sent(to: 1).isEmpty)
    for send in harness.effects.sends {
      #expect(!send.message.updates.contains { $0.node == Harness.peer(1) })
    }
  }

  @Test func `a down claim starts a suspicion, and is accepted once that is old enough`() {
    for body in [MembershipMessage.Body.exchange(wantsReply: false), .gossip] {
      var harness = Harness(peers: 4)
      harness.receive(body, from: 0, [Harness.claim(1, 1, .down)])
      #expect(harness.state(1) == .suspect)
      harness.wait(.milliseconds(399))
      harness.receive(body, from: 0, [Harness.claim(1, 1, .down)])
      #expect(harness.state(1) == .suspect)
      harness.wait(.milliseconds(1))
      // A later incarnation has had no time to refute it.
      harness.receive(body, from: 0, [Harness.claim(1, 2, .down)])
      #expect(harness.state(1) == .suspect)
      harness.wait(.milliseconds(400))
      harness.receive(body, from: 3, [Harness.claim(1, 2, .down)])
      #expect(harness.state(1) == .down)
      // A member that is already down needs no grace period.
      harness.receive(body, from: 3, [Harness.claim(1, 4, .down)])
      #expect(harness.state(1) == .down && harness.core.member(Harness.peer(1))?.incarnation == 4)
    }
  }

  @Test func `undeliverable updates cause no extra wakeups`() {
    var harness = Harness(peers: 2)
    harness.step(.crashHint(Harness.peer(0)))
    harness.step(.crashHint(Harness.peer(1)))
    for index in 0..<2 { harness.step(.disconnected(Harness.peer(index))) }
    harness.wait(.seconds(5))
    #expect(harness.state(0) == .down && harness.state(1) == .down)
    var wakeups = 0
    let end = harness.now + .seconds(60)
    while let due = harness.core.nextDeadline, due <= end {
      harness.now = due
      harness.step(.deadline)
      wakeups += 1
    }
    #expect(wakeups <= 7)
  }

  @Test func `a suspicion lasts longest without confirmations and shortest with two`() {
    func suspicionMilliseconds(_ accusers: Int) -> UInt64 {
      var harness = Harness(peers: 6)
      let start = harness.now
      for accuser in 0..<accusers {
        harness.receive(
          .gossip, from: 0, [Harness.claim(5, 1, .suspect(by: Harness.peer(accuser)))])
      }
      // Keep the other members alive, so that only this suspicion can expire.
      while harness.state(5) == .suspect, harness.now.since(start) < .seconds(20) {
        harness.now = harness.now + .milliseconds(20)
        for index in 0..<5 {
          harness.receive(.gossip, from: index)
        }
        respond(&harness)
        harness.step(.deadline)
      }
      return harness.now.since(start).nanoseconds / 1_000_000
    }
    func respond(_ harness: inout Harness) {
      let sends = harness.effects.sends
      harness.effects.removeAll()
      for send in sends where send.node != Harness.peer(5) {
        guard let index = TestNodes.number(of: send.node) else { continue }
        switch send.message.body {
        case .ping(let sequence, let target, _):
          harness.receive(.ack(sequence: sequence, target: target), from: index)
        case .pingRequest(let sequence, _, _, _):
          harness.receive(.nack(sequence: sequence, reason: .noAnswer), from: index)
        case .ack, .nack, .gossip, .exchange: break
        }
      }
    }
    // 4 * log10(10) * 200 ms with two confirmations. With one accuser, this node's own failed probe
    // counts as one confirmation.
    #expect((800...860).contains(suspicionMilliseconds(3)))
    let alone = suspicionMilliseconds(1)
    #expect(alone > 2_000 && alone < 3_000)
  }

  @Test func `hostile numbers do not trap`() {
    var harness = Harness(peers: 3)
    let maximum = MembershipUpdate.incarnationMax
    harness.receive(.gossip, from: 0, incarnation: maximum, [Harness.claim(0, maximum, .down)])
    harness.receive(
      .gossip, from: 1, incarnation: 1,
      [
        Harness.localClaim(maximum, .down),
        Harness.localClaim(maximum, .alive(TestNodes.attributes(Harness.local))),
        Harness.claim(2, maximum, .left), Harness.claim(2, 1 << 32, .left),
      ])
    #expect(harness.core.localMember.incarnation == 1)
    #expect(harness.core.counters.implausible == 3)
    for sequence in [0, 1, UInt64.max] {
      harness.receive(.ack(sequence: sequence, target: Harness.peer(2)), from: 0)
      harness.receive(.nack(sequence: sequence, reason: .wrongDestination), from: 0)
      harness.receive(
        .ping(sequence: sequence, target: Harness.local, incarnation: maximum), from: 1)
      harness.receive(
        .pingRequest(
          sequence: sequence, target: Harness.local, incarnation: maximum, waitMilliseconds: 0),
        from: 1)
      harness.receive(
        .pingRequest(
          sequence: sequence, target: Harness.peer(2), incarnation: maximum,
          waitMilliseconds: .max),
        from: 1)
    }
    harness.wait(.seconds(60))
    harness.now = Instant(nanoseconds: .max - 5)
    harness.step(.deadline)
    harness.step(.deadline)
  }

  @Test func `every message fits in a datagram with maximum-length attributes`() throws {
    let long = try #require(
      MemberAttributes(
        address: String(repeating: "a", count: 128), apiAddress: String(repeating: "b", count: 256),
        region: String(repeating: "c", count: 32), zone: String(repeating: "d", count: 32),
        role: .edge, protocolVersion: 1))
    var harness = Harness(peers: 12)
    harness.step(.setAttributes(long))
    for index in 0..<12 {
      let incarnation = (UInt64(1) << 61) + UInt64(index)
      harness.receive(
        .gossip, from: index, incarnation: incarnation,
        [Harness.claim(index, incarnation, .alive(long))])
      // The peer appears rolled back, so the response carries both its record and this node's.
      harness.receive(
        .ping(sequence: .max, target: Harness.local, incarnation: 0), from: index, incarnation: 1)
    }
    harness.wait(.seconds(5))
    let sizes = harness.effects.sends.filter { $0.channel == .datagram }.map(
      \.message.encoded.count)
    #expect(sizes.max() ?? 0 <= MembershipMessage.datagramBytesMax)
    #expect(sizes.max() ?? 0 > 1_000)
  }

  @Test func `512 peers are supported, and their state fits in a frame`() throws {
    var harness = Harness(peers: 513)
    #expect(harness.core.members.count == 513)
    #expect(harness.core.counters.overflows > 0)
    #expect(harness.core.probePeriod == .seconds(1))
    harness.receive(.exchange(wantsReply: true), from: 0)
    let reply = try #require(
      harness.sent(to: 0).first { $0.body == .exchange(wantsReply: false) })
    #expect(reply.updates.count == 513)
    #expect(reply.encoded.count <= MembershipMessage.bytesMax)
    // An immediate second request does not get the full state again.
    harness.effects.removeAll()
    harness.receive(.exchange(wantsReply: true), from: 0)
    #expect(harness.effects.sends.isEmpty)
  }

  @Test func `down members are contacted indefinitely, with increasing backoff`() {
    var harness = Harness(peers: 1)
    harness.step(.crashHint(Harness.peer(0)))
    while harness.state(0) == .suspect, let due = harness.core.nextDeadline {
      harness.now = due
      harness.step(.deadline)
    }
    #expect(harness.state(0) == .down)
    harness.effects.removeAll()
    var gaps: [UInt64] = []
    var last = harness.now
    while gaps.count < 40, let due = harness.core.nextDeadline {
      harness.now = due
      harness.step(.deadline)
      if harness.effects.sends.contains(where: { $0.node == Harness.peer(0) }) {
        gaps.append(due.since(last).nanoseconds / 1_000_000)
        last = due
      }
      harness.effects.removeAll()
    }
    #expect(gaps[0] <= 1_000 && gaps[2] > gaps[0] && gaps[4] > gaps[2])
    // Only the announcements and the state exchange, which has no live peer, remain.
    #expect(gaps.suffix(20).allSatisfy { (6_000...8_000).contains($0) })
  }

  @Test func `nothing is sent after the leave message`() {
    var harness = Harness(peers: 3)
    harness.step(.leave)
    #expect(harness.effects.sends.count == 3)
    #expect(harness.effects.sends.allSatisfy { $0.channel == .reliable })
    #expect(
      harness.effects.sends.allSatisfy { $0.message.updates == [Harness.localClaim(1, .left)] })
    harness.effects.removeAll()
    harness.receive(.ping(sequence: 1, target: Harness.local, incarnation: 1), from: 0)
    harness.receive(.gossip, from: 0, [Harness.localClaim(1, .down)])
    #expect(harness.effects.sends.isEmpty && harness.core.nextDeadline == nil)
    #expect(harness.core.localMember.state == .left)
  }
}
