import ServiceNotices
import Testing

/// The content and timing of notifications to the service manager.
@Suite struct NotifyStateTests {
  private static let extendTimeout = "EXTEND_TIMEOUT_USEC=300000000"

  @Test func `startup progress extends the timeout, at a limited rate`() {
    var state = NotifyState()
    let interval = NotifyState.extensionIntervalNanoseconds
    #expect(state.begin("reads", at: 100) == "STATUS=reads\n\(Self.extendTimeout)")
    #expect(state.advance(at: 100 + interval - 1) == nil)
    #expect(state.advance(at: 100 + interval) == Self.extendTimeout)
    #expect(state.advance(at: 101 + interval) == nil)
    // Each extension lasts much longer than the interval between extensions.
    #expect(NotifyState.stepTimeoutMicroseconds * 1_000 > 10 * interval)
  }

  @Test func `readiness is reported once, and the status whenever it changes`() {
    var state = NotifyState()
    #expect(state.update(isReady: true, status: "serves") == nil, "nobody has looked yet")
    state.enter(.running)
    #expect(state.update(isReady: false, status: "waits") == "STATUS=waits")
    #expect(state.update(isReady: false, status: "waits") == nil)
    #expect(state.update(isReady: true, status: "serves") == "READY=1\nSTATUS=serves")
    #expect(state.update(isReady: false, status: "waits") == "STATUS=waits")
    #expect(state.update(isReady: true, status: "serves") == "STATUS=serves")
  }

  @Test func `timeout extensions stop while the loop runs and resume afterwards`() {
    var state = NotifyState()
    _ = state.begin("reads", at: 0)
    state.enter(.running)
    for second in 0..<1_000 as Range<UInt64> {
      #expect(state.advance(at: second * 1_000_000_000) == nil)
    }
    #expect(state.begin("repairs", at: 0) == nil)
    // The process re-executes itself: closing may take longer than the watchdog timeout.
    state.enter(.starting)
    #expect(state.advance(at: 1) == Self.extendTimeout)
  }

  @Test func `a stopping process sends no further notifications`() {
    var state = NotifyState()
    state.enter(.running)
    state.enter(.stopping)
    state.enter(.starting)
    #expect(state.phase == .stopping)
    #expect(state.advance(at: 1) == nil)
    #expect(state.update(isReady: true, status: "serves") == nil)
  }
}
