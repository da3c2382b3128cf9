import Glibc
import Platform
import Testing

@Suite struct BackgroundDeallocatorTests {
  /// An object that records the thread on which it is freed.
  private final class DeinitProbe: Sendable {
    let freedOn: Monitor<pthread_t?>

    init(_ freedOn: Monitor<pthread_t?>) { self.freedOn = freedOn }

    deinit { freedOn.update { $0 = pthread_self() } }
  }

  @Test(arguments: [1, 0])
  func `a value is freed on another thread unless the queue is full`(weightMax: Int) {
    let deallocator = BackgroundDeallocator(weightMax: weightMax)
    let freedOn = Monitor<pthread_t?>(nil)
    var value: DeinitProbe? = DeinitProbe(freedOn)
    deallocator.take(&value, weight: 1)
    #expect(value == nil)
    let thread: pthread_t = freedOn.wait { $0 }
    #expect((thread == pthread_self()) == (weightMax == 0))
  }
}
