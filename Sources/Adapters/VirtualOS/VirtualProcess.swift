internal import Glibc
internal import ModelDisk
internal import Platform

/// The kernel's record of a process.
///
/// Safe: one thread runs at a time (V1).
final class VirtualProcess: @unchecked Sendable {
  let id: Int32
  let machine: VirtualMachine
  var command: [String] = []
  var directory = "/"
  var environment: [String: String] = [:]
  var threads: [VirtualThread] = []
  /// The files of standard output and standard error, by descriptor.
  var streams: [Int32: any OpenFile] = [:]
  var descriptors: [Int32: Descriptor] = [:]
  /// The files on which it has taken locks. Each is removed when it is closed.
  var lockedFiles: [any OpenFile] = []
  var blockedSignals: [Int32] = []
  let signals = SignalQueue()
  /// The threads that are due, while SIGSTOP holds them.
  var stopped: WaitQueue?
  /// The wait status, once it has exited.
  var status: Int32?
  var isReaped = false
  let reapers = WaitQueue()
  /// Far above the real descriptors, so that a real system call on one fails.
  private var lastDescriptor: Int32 = 1 << 24

  init(id: Int32, on machine: VirtualMachine) {
    self.id = id
    self.machine = machine
  }

  func add(_ descriptor: Descriptor) -> Int32 {
    lastDescriptor += 1
    descriptors[lastDescriptor] = descriptor
    return lastDescriptor
  }
}

extension VirtualKernel {
  func process(_ id: Int32) -> VirtualProcess? {
    processes.indices.contains(Int(id) - 1) ? processes[Int(id) - 1] : nil
  }

  /// Ends a process and frees its ports and locks. It keeps its descriptors' objects (V3).
  func terminate(_ process: VirtualProcess, status: Int32) {
    guard process.status == nil else { return }
    scheduler.kill(process)
    for (_, descriptor) in process.descriptors.sorted(by: { $0.key < $1.key }) {
      descriptor.close(self)
    }
    for file in process.lockedFiles { disk.abandon(file) }
    process.status = status
    scheduler.wake(process.reapers)
  }
}
