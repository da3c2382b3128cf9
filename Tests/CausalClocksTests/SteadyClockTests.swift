import CausalClocks
import Primitives
import Testing

@Suite struct SteadyClockTests {
  private func instant(_ milliseconds: UInt64) -> Instant { .origin + .milliseconds(milliseconds) }

  @Test func `it tracks its source while the source moves forward`() {
    var clock = SteadyClock(milliseconds: 1_000, at: instant(0))
    #expect(clock.follow(1_700, at: instant(700)) == 1_700)
    #expect(clock.follow(5_000, at: instant(701)) == 5_000)
    #expect(!clock.isAhead)
  }

  @Test func `it slews off a lead at 10 percent and never runs backward`() {
    var clock = SteadyClock(milliseconds: 61_000, at: instant(0))
    var last: UInt64 = 0
    for step in 0...610 as ClosedRange<UInt64> {
      let source = 1_000 + 1_000 * step
      let reading = clock.follow(source, at: instant(1_000 * step))
      #expect(reading >= last && reading == max(source, 61_000 + 900 * step))
      last = reading
    }
    #expect(last == 611_000 && !clock.isAhead)
  }

  @Test func `it advances however often it is read`() {
    var clock = SteadyClock(milliseconds: 10_000, at: instant(0))
    for microseconds in 1...20_000 as ClosedRange<UInt64> {
      _ = clock.follow(0, at: .origin + .microseconds(microseconds * 50))
    }
    #expect((10_899...10_900).contains(clock.reading(at: instant(1_000))))
  }
}
