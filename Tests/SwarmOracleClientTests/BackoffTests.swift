import SwarmOracleClient
import Testing

@Suite struct BackoffTests {
  @Test func `a cancelled wait returns before its delay, and leaves time for the caller`() {
    let day = 86_400_000
    var backoff = Backoff(milliseconds: 2 * day, delayMin: day, delayMax: day)
    let hasTimeLeft = backoff.wait { true }
    #expect(hasTimeLeft)
  }
}
