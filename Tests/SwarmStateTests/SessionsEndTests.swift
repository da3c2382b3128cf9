import Operations
import Primitives
import Records
import SwarmState
import Testing

@Suite struct SessionsEndTests {
  private static func end(_ milliseconds: UInt64) -> SwarmOperation {
    .revokeSessions(SessionRevocation(agent: Samples.alice, beforeMilliseconds: milliseconds))
  }

  @Test func `of the ends on both sides of a cut the latest counts on both`() {
    let ends = [
      Placed(SessionsEndTests.end(5_000), at: Samples.stamp(4_000, lane: 1)),
      Placed(SessionsEndTests.end(7_000), at: Samples.stamp(6_000, lane: 2)),
    ]
    let (one, other) = (Run(ends), Run(ends.reversed()))
    for run in [one, other] {
      #expect(run.tables.sessionsEnd(of: Samples.alice) == 7_000)
      #expect(run.tables.sessionsEnd(of: Samples.bob) == 0)
    }
    #expect(one.stored == other.stored && one.tables.rowSet == other.tables.rowSet)
  }

  @Test func `nobody can end the sessions to come`() {
    let run = Run([Placed(SessionsEndTests.end(1 << 47), at: Samples.stamp(4_000))])
    #expect(run.tables.sessionsEnd(of: Samples.alice) == 6_000)
  }
}
