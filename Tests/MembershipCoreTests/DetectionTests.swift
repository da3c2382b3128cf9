import MembershipCore
import Primitives
import Records
import Testing

/// The seeds for whole-cluster tests. The simulator runs more.
enum Seeds {
  static let few: ClosedRange<UInt64> = 1...3
  static let many: ClosedRange<UInt64> = 1...5
}

@Suite struct DetectionTests {
  @Test(arguments: Seeds.many) func `twenty nodes all detect one crash within 2.5 seconds`(
    seed: UInt64
  ) throws {
    var cluster = TestCluster(20, seed: seed)
    cluster.isChecking = seed == 1
    cluster.boot()
    #expect(cluster.isConverged)
    let start = cluster.now
    cluster.kill(7)
    let detected = try #require(
      cluster.run(until: start + .seconds(10)) { $0.allSee(.down, of: 7) })
    #expect(detected.since(start) < .milliseconds(2_500))
    #expect(cluster.downReports(since: start, except: [7]) == [])
    #expect(cluster.violations == [])
    #expect(cluster.largestDatagram <= MembershipMessage.datagramBytesMax)
  }

  @Test(arguments: [3, 5, 10]) func `small clusters detect a crash within 2.5 seconds`(
    size: Int
  ) throws {
    for seed in Seeds.few {
      var cluster = TestCluster(size, seed: seed)
      cluster.isChecking = seed == 1
      cluster.boot()
      let start = cluster.now
      cluster.kill(1)
      let detected = try #require(
        cluster.run(until: start + .seconds(10)) { $0.allSee(.down, of: 1) })
      #expect(detected.since(start) < .milliseconds(2_500))
      #expect(cluster.downReports(since: start, except: [1]) == [])
      #expect(cluster.violations == [])
    }
  }

  @Test(arguments: Seeds.few.prefix(1))
  func `30 seconds of 50% loss cause no false positive, and a crash is still detected`(
    seed: UInt64
  ) throws {
    var cluster = TestCluster(20, seed: seed)
    cluster.isChecking = seed == 1
    cluster.boot()
    let start = cluster.now
    cluster.network.loss = Ratio(1, in: 2)
    cluster.network.retransmission = 2_000
    cluster.run(for: .seconds(30))
    #expect(cluster.downReports(since: start) == [])
    // The packet loss did cause suspicions.
    #expect(cluster.nodes.allSatisfy { $0.core.counters.suspicionsRefuted > 0 })
    let killed = cluster.now
    cluster.kill(7)
    let detected = try #require(
      cluster.run(until: killed + .seconds(60)) { $0.allSee(.down, of: 7) })
    #expect(detected.since(killed) < .seconds(40))
    #expect(cluster.downReports(since: start, except: [7]) == [])
    #expect(cluster.violations == [])
  }

  @Test(arguments: [3, 5, 10]) func `50% loss causes no false positive in small clusters either`(
    size: Int
  ) {
    for seed in Seeds.few {
      var cluster = TestCluster(size, seed: seed)
      cluster.isChecking = seed == 1
      cluster.boot()
      let start = cluster.now
      cluster.network.loss = Ratio(1, in: 2)
      cluster.network.retransmission = 2_000
      cluster.run(for: .seconds(30))
      #expect(cluster.downReports(since: start) == [])
    }
  }

  @Test(arguments: Seeds.few) func `crash hints from the host speed up detection`(seed: UInt64)
    throws
  {
    var cluster = TestCluster(5, seed: seed)
    cluster.isChecking = seed == 1
    cluster.boot()
    let start = cluster.now
    cluster.kill(2)
    for index in [0, 1, 3, 4] { cluster.step(index, .crashHint(cluster.nodes[2].id)) }
    #expect(cluster.allSee(.suspect, of: 2))
    let detected = try #require(
      cluster.run(until: start + .seconds(10)) { $0.allSee(.down, of: 2) })
    #expect(detected.since(start) < .milliseconds(1_000))
  }

  @Test func `a false hint is refuted`() {
    var cluster = TestCluster(5, seed: 3)
    cluster.isChecking = true
    cluster.boot()
    let start = cluster.now
    cluster.step(0, .crashHint(cluster.nodes[2].id))
    #expect(cluster.state(of: 2, at: 0) == .suspect)
    cluster.run(for: .seconds(2))
    #expect(cluster.downReports(since: start) == [])
    #expect(cluster.isConverged)
  }

  @Test(arguments: Seeds.few) func `indirect probes compensate for a lost connection`(
    seed: UInt64
  ) {
    var cluster = TestCluster(5, seed: seed)
    cluster.isChecking = seed == 1
    cluster.boot()
    let start = cluster.now
    cluster.disconnect(0, 1)
    cluster.run(for: .seconds(20))
    #expect(cluster.downReports(since: start) == [])
    #expect(cluster.isConverged)
    #expect(cluster.nodes[0].core.counters.probesRescued > 0)
  }

  @Test(arguments: Seeds.few) func `a graceful leave reaches all nodes within a second`(
    seed: UInt64
  ) throws {
    var cluster = TestCluster(20, seed: seed)
    cluster.isChecking = seed == 1
    cluster.boot()
    let start = cluster.now
    cluster.step(3, .leave)
    cluster.kill(3)
    let known = try #require(
      cluster.run(until: start + .seconds(10)) { $0.allSee(.left, of: 3) })
    #expect(known.since(start) < .seconds(1))
    cluster.run(for: .seconds(5))
    #expect(cluster.allSee(.left, of: 3))
    #expect(cluster.downReports(since: start) == [])
    for node in cluster.nodes where node.isRunning {
      #expect(!node.changes.contains { $0.at >= start && $0.change.new == .suspect })
    }
    cluster.restart(3)
    cluster.run(for: .seconds(2))
    #expect(cluster.isConverged)
    #expect(cluster.violations == [])
  }

  @Test(arguments: Seeds.few) func `a paused node declares no peer down when it resumes`(
    seed: UInt64
  ) {
    var cluster = TestCluster(10, seed: seed)
    cluster.isChecking = seed == 1
    cluster.boot()
    let start = cluster.now
    cluster.pause(4, for: .seconds(20))
    cluster.run(for: .seconds(20))
    #expect(cluster.allSee(.down, of: 4))
    cluster.run(for: .seconds(10))
    #expect(cluster.downReports(since: start, except: [4]) == [])
    #expect(cluster.isConverged)
    #expect(cluster.nodes[4].core.counters.stalls > 0)
    #expect(cluster.violations == [])
  }

  @Test func `a round probes each member once, and idle nodes send two datagrams per period`() {
    var cluster = TestCluster(20, seed: 11)
    cluster.isChecking = true
    cluster.boot(for: .seconds(20))
    let sent = cluster.datagrams
    let wakeups = cluster.nodes.map(\.wakeups)
    cluster.run(for: .seconds(20))
    // 100 periods of 20 nodes.
    let perPeriod = (cluster.datagrams - sent) * 100 / (100 * 20)
    #expect((190...205).contains(perPeriod))
    for (index, node) in cluster.nodes.enumerated() {
      #expect(node.wakeups - wakeups[index] <= 250, "node \(index)")
      #expect(node.core.health == 1)
      #expect(node.core.queuedUpdates == 0)
    }
  }

  @Test func `runs are identical for one seed and differ between seeds`() {
    func run(_ seed: UInt64) -> [UInt64] {
      var cluster = TestCluster(8, seed: seed)
      cluster.isChecking = seed == 1
      cluster.network.loss = Ratio(1, in: 3)
      cluster.boot(for: .seconds(10))
      return [UInt64(cluster.datagrams)] + cluster.nodes.map(\.core.counters.suspicions)
        + cluster.nodes.map { UInt64($0.wakeups) }
    }
    #expect(run(1) == run(1))
    #expect(run(1) != run(2))
  }
}
