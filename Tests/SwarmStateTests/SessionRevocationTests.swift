import Operations
import Primitives
import Records
import SwarmState
import Testing

@Suite struct SessionRevocationTests {
  private static func revocation(_ milliseconds: UInt64) -> SwarmOperation {
    .revokeSessions(SessionRevocation(agent: Samples.alice, beforeMilliseconds: milliseconds))
  }

  @Test func `the latest of concurrent revocations wins in either order`() {
    let revocations = [
      StampedOperation(SessionRevocationTests.revocation(5_000), at: Samples.stamp(4_000, lane: 1)),
      StampedOperation(SessionRevocationTests.revocation(7_000), at: Samples.stamp(6_000, lane: 2)),
    ]
    let (one, other) = (Run(revocations), Run(revocations.reversed()))
    for run in [one, other] {
      #expect(run.tables.sessionCutoff(of: Samples.alice) == 7_000)
      #expect(run.tables.sessionCutoff(of: Samples.bob) == 0)
    }
    #expect(one.stored == other.stored && one.tables.rowsHash == other.tables.rowsHash)
  }

  @Test func `a revocation far in the future is clamped`() {
    let run = Run([
      StampedOperation(SessionRevocationTests.revocation(1 << 47), at: Samples.stamp(4_000))
    ])
    #expect(run.tables.sessionCutoff(of: Samples.alice) == 6_000)
  }
}
