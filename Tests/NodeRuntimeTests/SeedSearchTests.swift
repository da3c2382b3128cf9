import NodeRuntime
import Primitives
import Testing

/// The schedule on which a node searches for members whose addresses have changed.
@Suite struct SeedSearchTests {
  /// Returns the times of the lookups from `start` to `end`, in milliseconds since the origin.
  private func lookupTimes(
    _ search: inout SeedSearch, _ reachability: SeedSearch.Connectivity, from start: UInt64 = 0,
    until end: UInt64
  ) -> [UInt64] {
    var lookups: [UInt64] = []
    var now = Instant.origin + .milliseconds(start)
    while now <= Instant.origin + .milliseconds(end) {
      if search.shouldDial(reachability, at: now) {
        lookups.append(now.since(.origin).nanoseconds / 1_000_000)
      }
      guard let next = search.deadline else { break }
      now = next
    }
    return lookups
  }

  @Test func `members get a grace period to respond at their known addresses`() {
    var search = SeedSearch()
    #expect(search.deadline == nil)
    #expect(search.shouldDial(.isolated, at: .origin) == false)
    #expect(search.deadline == .origin + .milliseconds(500))
    #expect(search.shouldDial(.quorum, at: .origin + .milliseconds(400)) == false)
    #expect(search.deadline == nil)
  }

  @Test func `an isolated node searches every few seconds`() {
    var search = SeedSearch()
    let lookups = lookupTimes(&search, .isolated, until: 20_000)
    #expect(lookups == [500, 1_500, 3_500, 7_500, 12_500, 17_500])
  }

  @Test func `a node that reaches only some members keeps searching`() {
    var search = SeedSearch()
    let lookups = lookupTimes(&search, .minority, until: 120_000)
    #expect(lookups.prefix(4) == [500, 1_500, 3_500, 7_500])
    #expect(lookups.count == 8)
  }

  @Test func `losing all peers after a healthy period resets the backoff`() {
    var search = SeedSearch()
    _ = lookupTimes(&search, .isolated, until: 60_000)
    _ = search.shouldDial(.quorum, at: .origin + .seconds(61))
    _ = search.shouldDial(.isolated, at: .origin + .seconds(70))
    #expect(search.deadline == .origin + .milliseconds(70_500))
  }
}
