package import CoreKit
internal import Platform
internal import Primitives
package import Reactor

extension Moment {
  /// Both clocks at the start of the loop iteration. With the current wall clock instead, cluster
  /// time would drift ahead by the length of each long iteration.
  package init(of loop: EventLoop) {
    let wallNow = SystemClock.wallMilliseconds
    self.init(
      instant: Instant(nanoseconds: loop.now()),
      wallMilliseconds: wallNow - min(wallNow, loop.age / 1_000_000))
  }
}
