import Histories
import JSONText
import Testing

struct AvailabilityTests {
  private static let millisecond: UInt64 = 1_000_000

  private func ms(_ count: UInt64) -> UInt64 { count * Self.millisecond }

  private func phase(
    _ label: String, _ start: UInt64, isDisruptive: Bool = true, stopped: Set<Int> = [],
    blocked: [(Int, Int)] = []
  ) -> FaultPhase {
    var phase = FaultPhase(label, from: ms(start))
    phase.isDisruptive = isDisruptive
    phase.stopped = stopped
    phase.blocked = Set(blocked.map { FaultPhase.Link(from: $0, to: $1) })
    return phase
  }

  private var quiet: FaultPhase { phase("no fault", 0, isDisruptive: false) }

  /// Probes four nodes every 250 ms for 10 s. `answer` returns the time of the acknowledgement.
  private func level(
    _ phases: [FaultPhase], tier: WriteTier = .final, answer: (Int, UInt64) -> UInt64?
  ) -> LevelProbes {
    let probes = stride(from: 0 as UInt64, to: 10_000, by: 250).flatMap { call in
      (0..<4).map { node in
        let returned = answer(node, call)
        return WriteAttempt(
          tier: tier, call: ms(call), returned: returned.map(ms),
          outcome: returned == nil ? .unknown : .acknowledged, node: node)
      }
    }
    return LevelProbes(tier, in: probes, phases: phases, nodeCount: 4, end: ms(10_000))
  }

  private func quorums(_ phases: [FaultPhase]) -> [Quorums] {
    let all = Set(0..<4)
    let roles = Roles(voters: all, replicas: all, validators: all)
    return phases.map { Quorums($0, nodeCount: 4, roles: [roles]) }
  }

  @Test func `a write from before a fault does not end its outage`() {
    let phases = [quiet, phase("kill 1,2", 2_010, stopped: [0, 1])]
    let level = level(phases) { _, call in call <= 2_000 ? call + 50 : nil }
    let gaps = WriteGaps(level, calls: [], faults: [ms(2_010)])
    #expect(gaps.outageMax == ms(7_750) && gaps.outages.map(\.isClosed) == [false])
    #expect(gaps.unavailable.map(\.start) == [ms(2_250)])
    #expect(
      PhaseReport([level], quorums: quorums(phases)).notes == [
        "final was unavailable from 2.3 s for 7.75 s, until the end of the run (kill 1,2): 2 of 4 "
          + "validators are healthy and connected, and it takes 3"
      ])
  }

  @Test func `a level that some node serves has no outage, although another node waits`() {
    let phases = [quiet, phase("isolate 1", 2_000), phase("heal", 6_000, isDisruptive: false)]
    let level = level(phases) { node, call in
      node == 0 && (2_000..<6_300).contains(call) ? 6_300 : call + 5
    }
    #expect(level.longestWait() == ms(5) && level.longestWait(at: 0) == ms(4_300))
    #expect(WriteGaps(level, calls: [], faults: []).unavailable.isEmpty)
    let report = PhaseReport([level], quorums: [])
    #expect(report.notes.isEmpty)
    #expect(report.phases.map { $0.levels[0].nodes[0].isAvailable } == [true, false, true])
    #expect(report.phases[2].levels[0].nodes[0].outageWait == ms(300))
  }

  @Test func `writes that wait for the healing are unavailable, and time the recovery`() {
    let phases = [quiet, phase("partition", 2_000), phase("heal", 3_000, isDisruptive: false)]
    let level = level(phases) { _, call in (2_000..<3_400).contains(call) ? 3_400 : call + 5 }
    let figures = PhaseReport([level], quorums: []).phases.map(\.levels[0].cluster)
    #expect(figures.map(\.served) == [8, 0, 26] && figures.map(\.probes) == [8, 4, 28])
    #expect(figures.map(\.outageWait) == [ms(5), ms(1_400), ms(400)])
    var partitions = [PartitionInterval([[0, 1], [2]], from: ms(2_000))]
    partitions.heal(at: ms(3_000))
    let availability = Availability([level], partitions)
    #expect(availability.recoveryNanoseconds == ms(400))
    #expect(
      Set(availability.cells.map { "\($0.side) \($0.acknowledged)/\($0.attempted)" }) == [
        "[] 136/144", "[0, 1, 3] 0/8", "[2, 3] 0/4", "[0, 1, 2, 3] 0/4",
      ])
  }

  @Test func `a slower network raises the latency and is no outage`() {
    let phases = [quiet, phase("slow network", 2_000)]
    let level = level(phases) { _, call in call + (call < 2_000 ? 5 : 800 + call % 500) }
    let figures = PhaseReport([level], quorums: []).phases[1].levels[0].cluster
    #expect(figures.probes > 20 && figures.served == figures.probes)
    #expect(WriteGaps(level, calls: [], faults: []).unavailable.isEmpty)
  }

  @Test func `a probe that the next fault overtakes is not held against its phase`() {
    let phases = [quiet, phase("kill", 2_002)]
    let level = level(phases) { _, call in call < 2_000 ? call + 5 : nil }
    let figures = PhaseReport([level], quorums: []).phases[0].levels[0].cluster
    #expect(figures.served == 8 && figures.probes == 8 && figures.outageWait == ms(5))
  }

  @Test func `clients that all wait at one node do not make the others unavailable`() {
    let attempts = [(1, 1_100, 1_105), (0, 1_200, nil), (1, 4_300, 4_305)].map {
      (node: Int, call: UInt64, returned: UInt64?) in
      WriteAttempt(
        tier: .ordered, call: ms(call), returned: returned.map(ms),
        outcome: returned == nil ? .unknown : .acknowledged, node: node)
    }
    func longestWait(faultAt instant: UInt64) -> UInt64? {
      let phases = [quiet, phase("fault", instant)]
      return LevelProbes(.ordered, in: attempts, phases: phases, nodeCount: 2, end: ms(5_000))
        .longestWait()
    }
    #expect(longestWait(faultAt: 1_000) == ms(5))
    // Node 2 has served nothing since this fault.
    #expect(longestWait(faultAt: 1_150) == ms(3_105))
  }

  @Test func `a stopped node is unavailable without probes`() {
    let attempts = [500, 4_500].map { (call: UInt64) in
      WriteAttempt(
        tier: .local, call: ms(call), returned: ms(call + 1), outcome: .acknowledged, node: 0)
    }
    let phases = [quiet, phase("kill", 1_000, stopped: [0]), phase("start", 4_000)]
    let level = LevelProbes(.local, in: attempts, phases: phases, nodeCount: 1, end: ms(5_000))
    #expect(level.longestWait(at: 0) == ms(3_501))
  }

  @Test func `only connected, healthy nodes with a quorum owe a level`() {
    let deaf = phase("cut others -> 1", 0, blocked: [(1, 0), (2, 0), (3, 0)])
    let halves = phase("partition", 0, blocked: [(0, 2), (0, 3), (1, 2), (1, 3)])
    let brokenLink = phase("cut 1 -> 2", 0, blocked: [(0, 1)])
    let all = quorums([deaf, halves, brokenLink])
    #expect(all.map { $0.nodes(owing: .ordered) } == [[1, 2, 3], [], [0, 1, 2, 3]])
    #expect(all.allSatisfy { $0.nodes(owing: .local).count == 4 })
    #expect(all.map { $0.shortfall(of: .quorum) != nil } == [false, true, false])
  }

  @Test(arguments: [(0, true), (1, false)])
  func `progress is demanded from the quorum only`(stalled: Int, isMet: Bool) {
    let phases = [quiet, phase("cut others -> 1", 2_000, blocked: [(1, 0), (2, 0), (3, 0)])]
    let level = level(phases) { node, call in
      node == stalled && (2_000..<5_200).contains(call) ? nil : call + 5
    }
    #expect(ProgressCheck.evaluate([level], quorums: quorums(phases), syncTime: 0).isMet == isMet)
  }

  @Test func `phases that change nothing do not hide a stall`() {
    let phases = [quiet] + (1...9).map { phase("heal", $0 * 1_000, isDisruptive: false) }
    let level = level(phases) { _, call in (2_000..<5_200).contains(call) ? nil : call + 5 }
    #expect(!ProgressCheck.evaluate([level], quorums: quorums(phases), syncTime: 0).isMet)
  }

  @Test func `a node that restarts at once gets another failover`() {
    var log = PhaseLog(first: quiet)
    for time: UInt64 in [2_000, 4_000] {
      log.add(phase("kill 1", time, stopped: [0]))
      log.add(phase("start 1", time + 1, isDisruptive: false))
    }
    let level = level(log.phases) { node, call in
      node == 0 && (2_000..<5_200).contains(call) ? nil : call + 5
    }
    #expect(ProgressCheck.evaluate([level], quorums: quorums(log.phases), syncTime: 0).isMet)
  }

  @Test func `the time between two probes is not held against a node`() {
    let attempts = [(0, 1, false), (2_000, 2_001, false), (4_000, 4_005, true)].map {
      (call: UInt64, returned: UInt64, isServed: Bool) in
      WriteAttempt(
        tier: .final, call: ms(call), returned: ms(returned),
        outcome: isServed ? .acknowledged : .refused, node: 0)
    }
    let level = LevelProbes(.final, in: attempts, phases: [quiet], nodeCount: 4, end: ms(5_000))
    let result = ProgressCheck.evaluate([level], quorums: quorums([quiet]), syncTime: 0)
    #expect(result.isMet && result.actual == "within 2 s")
  }

  @Test func `one slow acknowledgement does not make a stall usual`() {
    let level = level([quiet, phase("slow disk", 5_000)]) { _, call in
      if call > 5_000 { return nil }
      return call < 5_000 ? call + 5 : 7_000
    }
    let report = PhaseReport([level], quorums: [])
    #expect(report.phases[1].levels[0].cluster.served == 0)
    #expect(report.endsUnavailable(.final, at: nil))
  }

  @Test(arguments: [(500, 1_500, false), (1_000, 3_000, true)] as [(UInt64, UInt64, Bool)])
  func `only an outage excuses a failed call`(start: UInt64, end: UInt64, isMet: Bool) {
    let level = level([quiet, phase("kill", 2_000)]) { _, call in call < 2_000 ? call + 5 : nil }
    let call = WriteAttempt(
      tier: .final, call: ms(start), returned: ms(end), outcome: .refused, node: 0)
    #expect(ProgressCheck.evaluate(calls: [call], [level]).isMet == isMet)
  }

  @Test(arguments: [true, false])
  func `faults in quick succession excuse a failed call only in an outage`(isOutage: Bool) {
    let faults = stride(from: 2_000 as UInt64, to: 3_000, by: 50).map { phase("isolate", $0) }
    let level = level([quiet] + faults) { _, call in isOutage && call >= 2_000 ? nil : call + 60 }
    let call = WriteAttempt(
      tier: .final, call: ms(2_200), returned: ms(2_700), outcome: .refused, node: 0)
    #expect(ProgressCheck.evaluate(calls: [call], [level]).isMet == isOutage)
  }

  @Test func `the verdict has each phase as text and as JSON`() throws {
    let phases = [quiet, phase("kill 1,2", 2_000, stopped: [0, 1])]
    let level = level(phases) { _, call in call < 2_000 ? call + 20 : nil }
    var verdict = ControlVerdict(scenario: "name", command: "again")
    verdict.phases = PhaseReport([level], quorums: quorums(phases))
    for part in ["PASS", "! final was unavailable", "2 s: kill 1,2  0%, 8 s", "20 ms / 20 ms"] {
      #expect(verdict.text.contains(part), "\(verdict.text)")
    }
    let final = try JSONValue.parse(verdict.json)["phases"]?.array?.last?["levels"]?.array?.first
    #expect(final?["available"] == .bool(false) && final?["reason"]?.string != nil)
    #expect(final?["nodes"]?.array?.last?["outageNanoseconds"]?.integer == Int64(ms(8_000)))
  }

  @Test func `control plane writes count as attempts of the ordered tier`() {
    let put = HistoryRecord(
      client: 1, key: "k", operation: .put(value: "v"), result: .written(version: 1), call: 5,
      returned: 9)
    #expect(WriteAttempt(put)?.latency == 4 && WriteAttempt(put)?.tier == .ordered)
    let lost = HistoryRecord(client: 1, key: "k", operation: .delete(expected: nil), call: 5)
    #expect(WriteAttempt(lost)?.outcome == .unknown)
    #expect(WriteAttempt(HistoryRecord(client: 1, key: "k", operation: .get, call: 5)) == nil)
  }
}
