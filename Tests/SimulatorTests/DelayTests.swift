import ScenarioLanguage
import Simulator
import TestTier
import Testing

/// Progress and failover while the network, the disks or both are slow.
struct DelayTests {
  @Test(
    arguments: [["network delay"], ["disk latency"], ["network delay", "disk latency"]],
    Tier.isFull ? [25, 50, 100, 150, 200, 300, 400, 500] : [150, 500])
  func `every level progresses, also after the leader dies`(slow: [String], milliseconds: Int)
    throws
  {
    let bound = 3_000 + 30 * milliseconds * slow.count
    // Each half of the run exceeds the bound, so that a stall in either fails.
    let lines = [
      "protocol current", "nodes 4", "duration \(4 * bound)ms",
      "clients 4 rate 6/s quorum 50% final 30% patient", "commands 3 rate 6/s keys 3",
      "at \(2 * bound)ms kill leader",
    ]
    let delays = slow.map { "\($0) \(milliseconds)ms" }
    let bounds = ["commands", "quorum", "final", "converged"].map {
      "expect \($0) within \(bound)ms"
    }
    let scenario = try Scenario(
      name: "delays", parsing: (lines + delays + bounds).joined(separator: "\n"))
    let verdict = Simulation.run(scenario, seed: UInt64(milliseconds))
    #expect(verdict.violation == nil, "\(describe(verdict))")
  }
}
