package import CoreKit
internal import Platform
internal import Primitives
package import Reactor

extension Moment {
  /// Both clocks at the beginning of a loop's turn. Were the wall clock read as it is now, the
  /// cluster's time would gain on it by the length of each long turn.
  package init(of loop: EventLoop) {
    let present = SystemClock.wallMilliseconds
    self.init(
      instant: Instant(nanoseconds: loop.now()),
      wallMilliseconds: present - min(present, loop.age / 1_000_000))
  }
}
