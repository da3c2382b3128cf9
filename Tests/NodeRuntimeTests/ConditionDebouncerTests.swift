import NodeRuntime
import Primitives
import ServiceKit
import SwarmRuntime
import Testing

/// Debouncing of health condition reports.
@Suite struct ConditionDebouncerTests {
  private typealias Findings = [(condition: HealthCondition, reason: String?)]

  /// Returns the events that result from observing `findings` at `second`.
  private func observe(
    _ debouncer: inout ConditionDebouncer, _ findings: Findings, at second: UInt64
  )
    -> [ConditionDebouncer.Change]
  {
    debouncer.update(findings, at: .origin + .seconds(second), milliseconds: second * 1_000)
  }

  @Test func `a condition without a debounce delay is reported immediately, and only once`() {
    var debouncer = ConditionDebouncer()
    let report = ConditionReport(.clockWrong, "by an hour", sinceMilliseconds: 5_000)
    #expect(observe(&debouncer, [(.clockWrong, "by an hour")], at: 5) == [.began(report)])
    #expect(observe(&debouncer, [(.clockWrong, "by two hours")], at: 6).isEmpty)
    // The reason is updated, but the start time is not.
    let current = ConditionReport(.clockWrong, "by two hours", sinceMilliseconds: 5_000)
    #expect(debouncer.active == [current])
    #expect(observe(&debouncer, [], at: 7) == [.ended(.clockWrong)])
    #expect(debouncer.active.isEmpty)
  }

  @Test func `a transient condition is not reported`() {
    var debouncer = ConditionDebouncer()
    let delay = UInt64(HealthCondition.noQuorum.debounceSeconds)
    #expect(delay > 1)
    for round in 0..<10 as Range<UInt64> {
      let start = round * 2 * delay
      #expect(observe(&debouncer, [(.noQuorum, nil)], at: start).isEmpty)
      #expect(observe(&debouncer, [(.noQuorum, nil)], at: start + delay - 1).isEmpty)
      #expect(debouncer.active.isEmpty)
      #expect(observe(&debouncer, [], at: start + delay).isEmpty)
    }
  }

  @Test func `a flapping condition begins once, and ends when it stays clear`() {
    var debouncer = ConditionDebouncer()
    let delay = UInt64(HealthCondition.noQuorum.debounceSeconds)
    _ = observe(&debouncer, [(.noQuorum, nil)], at: 0)
    #expect(observe(&debouncer, [(.noQuorum, nil)], at: delay).count == 1)
    for round in 1..<5 as Range<UInt64> {
      #expect(observe(&debouncer, [], at: delay + 2 * round - 1).isEmpty)
      #expect(debouncer.active.isEmpty, "what is not there is not shown")
      #expect(observe(&debouncer, [(.noQuorum, nil)], at: delay + 2 * round).isEmpty)
      #expect(debouncer.active.map(\.sinceMilliseconds) == [0])
    }
    #expect(observe(&debouncer, [], at: 100).isEmpty)
    #expect(observe(&debouncer, [], at: 100 + delay) == [.ended(.noQuorum)])
  }

  @Test func `multiple conditions are listed in table order`() {
    var debouncer = ConditionDebouncer()
    _ = observe(&debouncer, [(.laneForked, nil)], at: 0)
    _ = observe(&debouncer, [(.laneForked, nil), (.diskFull, nil), (.clockWrong, nil)], at: 1)
    #expect(debouncer.active.map(\.condition) == [.diskFull, .clockWrong, .laneForked])
  }
}

/// Distinguishing a lagging node from a merely busy one.
@Suite struct LagWatchTests {
  private func check(
    _ watch: inout LagDetector<UInt64>, at second: UInt64, others: UInt64, own: UInt64
  ) -> UInt64 {
    watch.check(at: .origin + .seconds(second)) {
      others
    } remaining: { goal in
      goal - min(goal, own)
    }
  }

  @Test func `a node with a small constant delay is not lagging`() {
    var watch = LagDetector<UInt64>()
    for second in 0..<100 as Range<UInt64> {
      #expect(check(&watch, at: second, others: 10 * second + 30, own: 10 * second) == 0)
    }
  }

  @Test func `a stalled node is lagging until it reaches its peers' earlier progress`() {
    var watch = LagDetector<UInt64>()
    for second in 0..<10 as Range<UInt64> {
      #expect(check(&watch, at: second, others: 50 + second, own: 20) == 0)
    }
    #expect(check(&watch, at: 10, others: 60, own: 20) == 30)
    #expect(check(&watch, at: 11, others: 61, own: 49) == 1)
    #expect(check(&watch, at: 12, others: 62, own: 50) == 0)
  }
}
