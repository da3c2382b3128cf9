import CausalClocks
import CoreKit
import Primitives
import Records
import Testing

/// Simulated nodes that exchange clock readings twice a second, as membership probes do.
private struct Hosts {
  static let start: Int64 = 1_700_000_000_000
  static let hour: Int64 = 3_600_000

  let ids: [NodeID]
  var clocks: [ClusterClock]
  /// The skew of each host's clock, in milliseconds.
  var skews: [Int64]
  /// The nodes that are partitioned from all others.
  var isolated: Set<Int> = []
  /// The voters, unless all nodes vote.
  var voters: [NodeID]?
  var milliseconds: UInt64 = 0

  init(_ skews: [Int64], latestStored: [Int64?] = []) {
    ids = skews.indices.map { NodeID(key: Digest(words: 1, 0, 0, UInt64($0))) }
    self.skews = skews
    clocks = []
    for index in skews.indices {
      let stored = latestStored.isEmpty ? nil : latestStored[index]
      clocks.append(
        ClusterClock(latestStored: UInt64(stored.map { Hosts.start + $0 } ?? 0), at: host(index)))
    }
  }

  private func host(_ index: Int) -> Moment {
    Moment(
      instant: .origin + .milliseconds(milliseconds),
      wallMilliseconds: UInt64(Hosts.start + Int64(milliseconds) + skews[index]))
  }

  /// Returns how far a node's time is ahead of true time, in milliseconds.
  func error(_ index: Int) -> Int64 {
    Int64(clocks[index].time(at: host(index))) - Hosts.start - Int64(milliseconds)
  }

  /// Delivers a peer's reading from `delay` milliseconds ago to a node, which then updates its
  /// estimate.
  mutating func receive(_ index: Int, from other: Int, delayedBy delay: Int64) {
    let reported = UInt64(Hosts.start + Int64(milliseconds) - delay)
    clocks[index].record(reported, from: ids[other], at: host(index))
    clocks[index].review([ids], alive: ids, node: ids[index], at: host(index))
  }

  /// Advances time. Each message takes up to 30 ms.
  mutating func run(seconds: UInt64, _ check: (Hosts) -> Void = { _ in }) {
    for _ in 0..<seconds * 20 {
      milliseconds += 50
      for index in clocks.indices {
        let isIsolated = isolated.contains(index)
        let alive = ids.indices.filter { $0 == index || !isIsolated && !isolated.contains($0) }
        clocks[index].review(
          [voters ?? ids], alive: alive.map { ids[$0] }, node: ids[index], at: host(index))
        guard !isIsolated, milliseconds % 500 == 50 * UInt64(index) else { continue }
        let reported = clocks[index].read(host(index)).reportedMilliseconds
        for other in alive where other != index {
          clocks[other].record(reported - UInt64(other * 7 % 30), from: ids[index], at: host(other))
        }
      }
      check(self)
    }
  }
}

@Suite struct ClusterClockTests {
  @Test(arguments: [-Hosts.hour, Hosts.hour, 24 * 365 * Hosts.hour])
  func `one host's skewed clock affects no node, and that host detects it`(error: Int64) {
    var hosts = Hosts([0, error, 0])
    hosts.run(seconds: 1)
    hosts.run(seconds: 10) { hosts in
      for index in 0..<3 { #expect(abs(hosts.error(index)) <= 60) }
    }
    #expect(hosts.clocks.map(\.isHostSkewed) == [false, true, false])
    #expect(abs(hosts.clocks[1].hostOffset - error) <= 60)
    hosts.skews[1] = 0
    hosts.run(seconds: 5) { hosts in #expect(abs(hosts.error(1)) <= 60) }
    #expect(!hosts.clocks[1].isHostSkewed)
  }

  @Test(arguments: [-Hosts.hour, 30_000, 24 * 365 * Hosts.hour], [false, true])
  func `a sole voter moves an anchored clock by at most a minute`(lie: Int64, isAnchored: Bool) {
    var hosts = Hosts([0, lie])
    (hosts.voters, hosts.clocks[0].isAnchored) = ([hosts.ids[1]], isAnchored)
    for skew in [lie, 2 * lie, -lie] {
      hosts.skews[1] = skew
      hosts.run(seconds: 90) { #expect(!isAnchored || abs($0.error(0)) <= 60_000) }
      if skew == lie, lie > 0 {
        #expect(abs(hosts.error(0) - (isAnchored ? min(lie, 60_000) : lie)) <= 60)
      }
    }
  }

  @Test func `an anchored clock does not follow its host into the future`() {
    var hosts = Hosts([0, 0, 0, 0])
    hosts.clocks[2].isAnchored = true
    for skew in [0, Hosts.hour, 0] {
      hosts.skews[2] = skew
      hosts.run(seconds: 10) {
        #expect(abs($0.error(2)) <= 60 && $0.clocks[2].untrustedUntil == nil)
      }
    }
  }

  @Test func `an anchored clock that starts ahead is untrusted until its host is corrected`() {
    var hosts = Hosts([0, 0, Hosts.hour, 0])
    hosts.clocks[2].isAnchored = true
    hosts.run(seconds: 1)
    hosts.run(seconds: 10) { #expect($0.clocks[2].untrustedUntil != nil) }
    #expect(hosts.clocks[2].isHostSkewed)
    hosts.skews[2] = 0
    hosts.run(seconds: 5) { #expect($0.clocks[2].untrustedUntil != nil || abs($0.error(2)) <= 60) }
    #expect(hosts.clocks[2].untrustedUntil == nil)
  }

  @Test func `a jump of one host's clock affects no node`() {
    var hosts = Hosts([0, 0, 0, 0])
    hosts.run(seconds: 2)
    for error in [Hosts.hour, 0, -Hosts.hour, 0] {
      hosts.skews[2] = error
      hosts.run(seconds: 3) { hosts in
        for index in 0..<4 { #expect(abs(hosts.error(index)) <= 200) }
      }
    }
  }

  @Test func `time keeps advancing when all clocks were an hour ahead and are corrected`() {
    var hosts = Hosts([Hosts.hour, Hosts.hour, Hosts.hour])
    hosts.run(seconds: 2)
    hosts.skews = [0, 0, 0]
    var last = hosts
    hosts.run(seconds: 100) { hosts in
      for index in 0..<3 {
        // Time stays monotonic and runs at 90 % speed.
        let step = 50 + hosts.error(index) - last.error(index)
        #expect((0...60).contains(step))
        #expect(abs(hosts.error(index) - hosts.error(0)) <= 60)
      }
      last = hosts
    }
    #expect(abs(hosts.error(0) - (Hosts.hour - 10_000)) <= 100)
  }

  @Test func `time starts at the stored timestamp, even an hour ahead of correct clocks`() {
    var hosts = Hosts([0, 0, 0], latestStored: [Hosts.hour, Hosts.hour - 20, Hosts.hour])
    hosts.run(seconds: 5) { hosts in
      for index in 0..<3 { #expect(abs(hosts.error(index) - Hosts.hour) <= 600) }
    }
  }

  @Test func `a node that reaches no majority keeps its last known offset`() {
    var hosts = Hosts([0, 0, Hosts.hour])
    hosts.run(seconds: 2)
    hosts.isolated = [2]
    hosts.run(seconds: 60) { hosts in #expect(abs(hosts.error(2)) <= 60) }
    #expect(!hosts.clocks[2].hasMajority && hosts.clocks[0].hasMajority)
  }

  @Test(arguments: [900, 3_000, 9_000, 60_000] as [Int64])
  func `readings delayed by a partition do not shift the time`(outage: Int64) {
    var hosts = Hosts([0, 0, 0, 0])
    hosts.run(seconds: 4)
    hosts.isolated = [0, 1, 2, 3]
    hosts.run(seconds: UInt64(outage / 1_000 + 1))
    hosts.isolated = []
    // The partition heals briefly, and only stale readings arrive.
    for other in 1..<4 { hosts.receive(0, from: other, delayedBy: outage) }
    hosts.isolated = [0, 1, 2, 3]
    hosts.run(seconds: 2)
    hosts.isolated = []
    for delay in stride(from: outage, to: 0, by: -Int(outage / 6)) {
      for other in 1..<4 {
        hosts.receive(0, from: other, delayedBy: delay)
        #expect(abs(hosts.error(0)) <= 60, "\(delay) ms late")
      }
    }
    hosts.run(seconds: 6) { hosts in #expect(abs(hosts.error(0)) <= 60) }
  }

  @Test func `an isolated node with a skewed clock converges soon after it rejoins`() {
    var hosts = Hosts([0, 0, 0])
    hosts.run(seconds: 2)
    hosts.isolated = [0]
    hosts.run(seconds: 1)
    hosts.skews[0] = Hosts.hour
    hosts.run(seconds: 5)
    #expect(abs(hosts.error(0) - Hosts.hour) <= 60)
    hosts.isolated = []
    hosts.run(seconds: 2)
    hosts.run(seconds: 5) { hosts in
      for index in 0..<3 { #expect(abs(hosts.error(index)) <= 60) }
    }
  }

  @Test func `the time is stable when voters become unreachable, even if skewed ones remain`() {
    var hosts = Hosts([0, 0, -Hosts.hour, Hosts.hour, 0])
    hosts.run(seconds: 3)
    hosts.isolated = [0, 1]
    hosts.run(seconds: 5) { hosts in
      for index in 2..<5 { #expect(abs(hosts.error(index)) <= 1_100) }
    }
  }

  @Test func `after downtime, a node issues no timestamp until peers report or it times out`() {
    var alone = Hosts([Hosts.hour, 0, 0], latestStored: [0, 0, 0])
    #expect(alone.clocks.map { $0.untrustedUntil == nil } == [false, true, true])
    var together = alone
    together.run(seconds: 1)
    #expect(together.clocks[0].untrustedUntil == nil && abs(together.error(0)) <= 60)
    alone.isolated = [0]
    alone.run(seconds: 1)
    #expect(alone.clocks[0].untrustedUntil != nil)
    alone.run(seconds: 2)
    #expect(alone.clocks[0].untrustedUntil == nil)
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func `all nodes agree on the time while a majority of clocks is correct`(seed: UInt64) {
    var random = Xoshiro256(seed: seed, purpose: "clocks")
    var hosts = Hosts([0, 0, 0, 0, 0])
    hosts.run(seconds: 2)
    for _ in 0..<10 {
      // Up to two of the five clocks, chosen at random, are wrong at a time.
      for _ in 0..<2 {
        let error = Int64(random.next(in: 60_000...3_600_000))
        hosts.skews[random.next(below: 5)] = random.next(below: 2) == 0 ? error : -error
      }
      hosts.run(seconds: random.next(in: 1...4))
      for index in 0..<5 { #expect(abs(hosts.error(index)) <= 600) }
      hosts.skews = [0, 0, 0, 0, 0]
      hosts.run(seconds: random.next(in: 1...4))
      for index in 0..<5 { #expect(abs(hosts.error(index)) <= 600) }
    }
  }
}
