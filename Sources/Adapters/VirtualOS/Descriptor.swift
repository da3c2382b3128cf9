internal import CPlatform
internal import Reactor

/// An object that a process has open and can wait for.
class Descriptor {
  let waiters = WaitQueue()
  /// The waiters of the poll that watches it.
  var pollWaiters: WaitQueue?
  private(set) var isClosed = false

  var readiness: UInt32 { 0 }

  func close(_ kernel: VirtualKernel) { isClosed = true }

  /// Reports a change of `readiness`.
  final func notify(_ kernel: VirtualKernel) {
    kernel.scheduler.wake(waiters)
    if let pollWaiters { kernel.scheduler.wake(pollWaiters) }
  }
}

final class Poll: Descriptor {
  var watches: [(number: Int32, descriptor: Descriptor, interest: UInt32, tag: UInt64)] = []
}

final class EventFlag: Descriptor {
  var isSet = false

  override var readiness: UInt32 { isSet ? CPLATFORM_READABLE : 0 }
}

final class SignalQueue: Descriptor {
  var pending: [Int32] = []

  override var readiness: UInt32 { pending.isEmpty ? 0 : CPLATFORM_READABLE }
}

final class UnixListener: Descriptor {
  var backlog: [UnixStream] = []

  override var readiness: UInt32 { backlog.isEmpty ? 0 : CPLATFORM_READABLE }

  override func close(_ kernel: VirtualKernel) {
    super.close(kernel)
    for stream in backlog { stream.close(kernel) }
  }
}

/// One end of a connection, with an unbounded buffer.
final class UnixStream: Descriptor {
  var peer: UnixStream?
  var peerProcess: Int32 = 0
  var input: [UInt8] = []

  override var readiness: UInt32 {
    guard peer != nil else { return CPLATFORM_WRITABLE | CPLATFORM_HANGUP | CPLATFORM_READABLE }
    return input.isEmpty ? CPLATFORM_WRITABLE : CPLATFORM_WRITABLE | CPLATFORM_READABLE
  }

  override func close(_ kernel: VirtualKernel) {
    super.close(kernel)
    peer?.peer = nil
    peer.take()?.notify(kernel)
  }
}
