import ExecutionCore
import Primitives
import Testing

struct ExpiryGuardTests {
  private func time(_ seconds: UInt64) -> Instant { .origin + .seconds(seconds) }

  @Test func `a start and a forward jump pause expiry, and a later jump does not shorten that`() {
    var state = ExpiryGuard()
    let steps: [(seconds: UInt64, offset: UInt64)] = [
      (0, 5), (99, 5), (100, 0), (200, 500), (300, 600), (699, 600), (700, 600), (800, 9_000_000),
      (1_799, 9_000_000), (1_800, 9_000_000),
    ]
    let paused = steps.filter { seconds, offset in
      _ = state.observe(time(seconds), milliseconds: 1_000 * (seconds + offset))
      return state.isPaused(at: time(seconds), periodSeconds: 1_600, grace: .seconds(1_000))
    }
    #expect(paused.map(\.seconds) == [0, 99, 200, 300, 699, 800, 1_799])
  }

  @Test func `an exporter lapses only after it has been overdue without a break`() {
    var state = ExpiryGuard()
    let lapsed = (0..<18 as Range<UInt64>).filter { second in
      state.observe(time(second), overdue: second == 5 ? [] : ["history"])
      return !state.isHolding("history", at: time(second), grace: .seconds(10))
    }
    #expect(lapsed == [16, 17])
  }
}
