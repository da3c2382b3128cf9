package import Primitives

extension Scenario {
  /// Draws the faults of the `chaos` statement, in no order of time. All are optional.
  package func chaosSteps(_ random: inout Xoshiro256) -> [Step] {
    let planner = ChaosPlanner(self, random)
    planner.scheduleChaos()
    random = planner.random
    return planner.steps.map { Step(at: $0.at, fault: $0.fault, isOptional: true) }
  }
}

private final class ChaosPlanner {
  private let scenario: Scenario
  private(set) var random: Xoshiro256
  private(set) var steps: [Scenario.Step] = []

  init(_ scenario: Scenario, _ random: Xoshiro256) {
    self.scenario = scenario
    self.random = random
  }

  /// Schedules the scenario's random faults, all in the middle of the run.
  func scheduleChaos() {
    let chaos = scenario.chaos
    for _ in 0..<chaos.crashes {
      let node = random.next(below: scenario.nodeCount)
      let (start, end) = pickTimes()
      steps.append(.init(at: start, fault: Fault(.crash, node: node)))
      steps.append(.init(at: end, fault: Fault(.start, node: node)))
    }
    for _ in 0..<chaos.partitions {
      let (start, end) = pickTimes()
      var order = Array(0..<scenario.nodeCount)
      random.shuffle(&order)
      let split = 1 + random.next(below: max(1, scenario.nodeCount - 1))
      steps.append(
        .init(
          at: start, fault: .partition([Array(order.prefix(split)), Array(order.dropFirst(split))]))
      )
      steps.append(.init(at: end, fault: .heal))
    }
    for _ in 0..<chaos.cuts where scenario.nodeCount > 1 {
      let (start, end) = pickTimes()
      let from = random.next(below: scenario.nodeCount)
      let to = (from + 1 + random.next(below: scenario.nodeCount - 1)) % scenario.nodeCount
      steps.append(.init(at: start, fault: Fault(.cut, [.nodes([from]), .nodes([to])])))
      steps.append(.init(at: end, fault: .heal))
    }
    for _ in 0..<chaos.pauses {
      let (start, end) = pickTimes()
      let node = random.next(below: scenario.nodeCount)
      steps.append(.init(at: start, fault: Fault(.pause, node: node, for: end.since(start))))
    }
    for _ in 0..<chaos.slowDisks {
      let (start, end) = pickTimes()
      let latency = TimeSpan.milliseconds(random.next(in: 20...500))
      let node = random.next(below: scenario.nodeCount)
      let fault = Fault(.slowDisk(latency: latency), node: node, for: end.since(start))
      steps.append(.init(at: start, fault: fault))
    }
    scheduleControlChaos()
  }

  /// Returns random start and end times for a fault, at most a quarter of the run apart.
  private func pickTimes() -> (start: Instant, end: Instant) {
    let length = scenario.duration.nanoseconds
    let start = random.next(in: length / 20...length * 3 / 4)
    let duration = random.next(in: min(50_000_000, length / 10)...length / 4)
    return (Instant(nanoseconds: start), Instant(nanoseconds: min(start + duration, length)))
  }

  /// Schedules the scenario's random control plane faults.
  private func scheduleControlChaos() {
    let chaos = scenario.chaos
    func schedule(_ count: Int, _ make: (_ duration: TimeSpan) -> Fault, isHealed: Bool = false) {
      for _ in 0..<count {
        let (start, end) = pickTimes()
        steps.append(.init(at: start, fault: make(end.since(start))))
        if isHealed { steps.append(.init(at: end, fault: .heal)) }
      }
    }
    func pick() -> Int { random.next(below: scenario.nodeCount) }
    schedule(chaos.leaderCrashes) { Fault(.crash, [.leader], for: $0) }
    schedule(chaos.leaderIsolations, { _ in Fault(.isolate, [.leader]) }, isHealed: true)
    schedule(chaos.leaderPauses) { Fault(.pause, [.leader], for: $0) }
    schedule(chaos.transfers) { _ in .transfer }
    schedule(chaos.wipes) { Fault(.wipe, node: pick(), for: $0) }
    schedule(chaos.syncFailures) { Fault(.failSync, node: pick(), for: $0) }
    for _ in 0..<chaos.corruptions {
      let (start, end) = pickTimes()
      let node = pick()
      steps.append(.init(at: start, fault: Fault(.corrupt, node: node)))
      steps.append(.init(at: start, fault: Fault(.crash, node: node)))
      steps.append(.init(at: end, fault: Fault(.start, node: node)))
    }
    for _ in 0..<chaos.roleChanges {
      let (start, end) = pickTimes()
      let node = pick()
      steps.append(.init(at: start, fault: Fault(.setRole("learner"), node: node)))
      steps.append(.init(at: end, fault: Fault(.setRole("voter"), node: node)))
    }
  }
}
