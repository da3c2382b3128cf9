import Glibc
import Platform
import Testing

@Suite struct SweeperTests {
  /// Says on which thread it is freed.
  private final class Witness: Sendable {
    let freedOn: Monitor<pthread_t?>

    init(_ freedOn: Monitor<pthread_t?>) { self.freedOn = freedOn }

    deinit { freedOn.update { $0 = pthread_self() } }
  }

  @Test(arguments: [1, 0])
  func `a value is freed on another thread, unless too much waits`(weightMax: Int) {
    let sweeper = BackgroundDeallocator(weightMax: weightMax)
    let freedOn = Monitor<pthread_t?>(nil)
    var value: Witness? = Witness(freedOn)
    sweeper.take(&value, weight: 1)
    #expect(value == nil)
    let thread: pthread_t = freedOn.wait { $0 }
    #expect((thread == pthread_self()) == (weightMax == 0))
  }
}
