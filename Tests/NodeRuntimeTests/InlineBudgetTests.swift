import SwarmRuntime
import Testing

struct InlineBudgetTests {
  private func admitted(bytes: Int = 200, turnAge: UInt64 = 0, every interval: UInt64) -> Int {
    var budget = InlineBudget()
    return stride(from: 0, to: 1_000_000_000 as UInt64, by: Int(interval)).count {
      budget.admit(bytes: bytes, turnStart: $0, turnAge: turnAge)
    }
  }

  @Test func `a trickle is verified inline, and a flood only up to the limit`() {
    #expect(admitted(every: 10_000_000) == 100)
    #expect(admitted(every: 100_000) == 320)
  }

  @Test func `large frames and frames late in an iteration go to a worker thread`() {
    #expect(admitted(bytes: 1_025, every: 10_000_000) == 0)
    #expect(admitted(turnAge: 3_000_000, every: 10_000_000) == 0)
  }
}
