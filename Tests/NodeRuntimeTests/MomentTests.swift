import CoreKit
import Reactor
import SwarmRuntime
import Testing

@Suite struct MomentTests {
  @Test func `the monotonic and wall clocks stay consistent during a long iteration`() throws {
    let loop = try EventLoop()
    let before = Moment(of: loop)
    while loop.age < 200_000_000 {}
    let after = Moment(of: loop)
    #expect(after.instant == before.instant)
    #expect(after.wallMilliseconds < before.wallMilliseconds + 100)
  }
}
