import Histories
import JSONText
import Testing

@Suite struct ControlVerdictTests {
  private func verdict() -> ControlVerdict {
    ControlVerdict(scenario: "name", command: "swarmoracle drill name", seed: 7)
  }

  @Test func `every violated guarantee fails the run`() {
    var verdict = verdict()
    #expect(verdict.outcome == .pass)
    verdict.hadFaults = true
    #expect(verdict.outcome == .fail)
    verdict.healNanoseconds = 5
    #expect(verdict.outcome == .pass)
    var lost = verdict
    lost.addLost("write 1")
    #expect(lost.outcome == .fail)
    var missed = verdict
    missed.expectations = [ControlVerdict.Expectation("fast", actual: "slow", isMet: false)]
    #expect(missed.outcome == .fail)
    var conflicted = verdict
    conflicted.addConflict(ControlVerdict.Conflict(key: "k", policy: "p", detail: "d"))
    #expect(conflicted.outcome == .pass && conflicted.conflictCount == 1)
  }

  @Test func `every checker runs on a history`() {
    func put(_ key: String, _ version: UInt64, _ call: UInt64) -> HistoryRecord {
      HistoryRecord(
        client: 1, key: key, operation: .put(value: "v"), result: .written(version: version),
        call: call, returned: call + 1)
    }
    var broken = verdict()
    broken.check(.of([put("a", 2, 1), put("b", 1, 5)]))
    #expect(broken.linearizability?.outcome == .linearizable)
    #expect(broken.violations.count == 1 && broken.outcome == .fail)
    var violated = verdict()
    violated.check(.of([put("a", 2, 1), put("a", 1, 5)]))
    #expect(violated.linearizability?.outcome == .violated && violated.outcome == .fail)
    #expect(violated.text.contains("not linearizable (1 keys; 2 operations on 1 keys)  ✗"))
    var limits = Linearizability.Limits()
    limits.stepsMax = 0
    var undecided = verdict()
    undecided.check(.of([put("a", 1, 1)]), limits: limits)
    #expect(undecided.outcome == .undecided)
  }

  @Test func `the JSON form parses as one object with the expected fields`() throws {
    var verdict = try #require(SampleRun.crashes().verdict)
    for number in 0..<150 { verdict.addLost("write \(number)") }
    let value = try JSONValue.parse(verdict.json)
    #expect(value["outcome"]?.string == "FAIL" && value["seed"]?.integer == 5)
    #expect(value["lost"]?.integer == 151 && value["lostWrites"]?.array?.count == 100)
    let tiers = try #require(value["tiers"]?.array)
    #expect(tiers.map { $0["tier"]?.string } == ["local", "ordered"])
    #expect(tiers[1]["outageList"]?.array?.count == 20)
    #expect(tiers[1]["outageMaxNanoseconds"]?.integer == Int64(verdict.tiers[1].outageMax))
    #expect(value["linearizability"]?["outcome"]?.string == "linearizable")
    #expect(value["conflictList"]?.array?.first?["key"]?.string == "note/<b>&\"7\"")
    #expect(
      value.object?.map(\.key) == [
        "scenario", "outcome", "command", "seed", "durationNanoseconds", "acknowledged", "lost",
        "lostWrites", "leaderChanges", "healNanoseconds", "tiers", "linearizability", "faults",
        "faultLines", "expectations", "conflicts", "conflictList",
      ])
  }

  @Test func `a 64-bit seed is written exactly`() {
    let verdict = ControlVerdict(scenario: "name", command: "again", seed: .max)
    #expect(String(decoding: verdict.json, as: UTF8.self).contains("\"seed\":\(UInt64.max),"))
  }

  @Test func `the text form is a table`() {
    var verdict = verdict()
    verdict.nanoseconds = 1_240_000_000
    let attempts = [
      WriteAttempt(tier: .local, call: 0, returned: 82_000_000, outcome: .acknowledged, node: 0),
      WriteAttempt(tier: .local, call: 240_000_000, returned: nil, outcome: .unknown, node: 0),
    ]
    let phases = [FaultPhase("no fault", from: 0), FaultPhase("kill 1", from: 200_000_000)]
    let levels = LevelProbes.all(in: attempts, phases: phases, nodeCount: 1, end: 1_240_000_000)
    verdict.tiers = WriteGaps.all(levels, calls: attempts, faults: [200_000_000])
    let put = HistoryRecord(
      client: 1, key: "a", operation: .put(value: "v"), result: .written(version: 1), call: 1,
      returned: 2)
    verdict.check(.of([put]))
    let expected = """
      PASS  name  seed 7

        duration             1.24 s
        acknowledged writes  1
        lost                 0
        leader changes       0
        control state        linearizable (1 operations on 1 keys)
        revisions            no faults
        conflicts            0

        the writes of agents
        level  acknowledged  unknown  refused    p50    p99  slowest
        local             1        1        0  82 ms  82 ms    82 ms

        the longest wait for any node, overall and after a fault
        level  longest pause  outage median  outage max
        local            1 s            1 s         1 s


      again: swarmoracle drill name
      """
    #expect(verdict.text == expected)
  }
}
