import CoreKit
import Reactor
import SwarmRuntime
import Testing

@Suite struct `The clocks of a turn` {
  @Test func `stay together however long the turn takes`() throws {
    let loop = try EventLoop()
    let before = Moment(of: loop)
    while loop.age < 200_000_000 {}
    let after = Moment(of: loop)
    #expect(after.instant == before.instant)
    #expect(after.wallMilliseconds < before.wallMilliseconds + 100)
  }
}
