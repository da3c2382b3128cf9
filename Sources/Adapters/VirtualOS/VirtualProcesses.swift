internal import Glibc
internal import ModelDisk
internal import Platform

/// The system calls for processes. A process that is given a working directory runs on that
/// directory's machine, and any other on its parent's.
struct VirtualProcesses: Processes {
  let kernel: VirtualKernel
  let executable = "/usr/bin/swarmoracle"
  let cpuCount = 4
  let memoryBytes: UInt64 = 16 << 30

  var currentID: Int32 { kernel.process.id }

  func variable(_ name: String) -> String? { kernel.process.environment[name] }
  func workingDirectory() -> [UInt8] { Array(kernel.process.directory.utf8) }
  func block(signals: [Int32]) { kernel.process.blockedSignals += signals }

  func file(descriptor: Int32) -> any OpenFile {
    PseudoFile { [kernel] bytes in
      kernel.onOutput?(kernel.process.machine.directory, String(decoding: bytes, as: UTF8.self))
      guard let file = kernel.process.streams[descriptor] else { return }
      // The model disk itself never fails a write.
      _ = try? file.write(bytes, at: file.status().byteCount)
    }
  }

  func start(_ launch: ProcessLaunch) throws -> Int32 {
    guard let program = kernel.programs[launch.program] else {
      throw IOError("start", launch.program, code: ENOENT)
    }
    let parent = kernel.process
    let child = VirtualProcess(
      id: Int32(kernel.processes.count + 1),
      on: launch.directory.map(kernel.machine) ?? parent.machine)
    child.machine.isPowered = true
    child.command = [launch.program] + launch.arguments
    child.directory = launch.directory ?? parent.directory
    child.environment = child.machine.environment.merging(launch.environment) { $1 }
    for (descriptor, stream) in [
      (STDOUT_FILENO, launch.output), (STDERR_FILENO, launch.errorOutput),
    ] {
      child.streams[descriptor] =
        switch stream {
        case .nothing: nil
        case .inherited: parent.streams[descriptor]
        case .descriptor(let source): parent.streams[source]
        case .appending(let path):
          try kernel.disk.fileSystem.open(path, flags: O_WRONLY | O_CREAT, mode: 0o644)
        }
    }
    kernel.processes.append(child)
    kernel.scheduler.start(in: child) { [kernel] in
      kernel.terminate(child, status: program(launch.arguments) << 8)
      kernel.scheduler.exitIfKilled()
    }
    return child.id
  }

  /// A process group is just its leader.
  func send(signal: Int32, to id: Int32) -> Int32 {
    guard let process = kernel.process(abs(id)), process.status == nil else { return ESRCH }
    switch signal {
    case 0: break
    case SIGSTOP: process.stopped = process.stopped ?? WaitQueue()
    case SIGCONT: process.stopped.take().map(kernel.scheduler.wake)
    case _ where process.blockedSignals.contains(signal):
      process.signals.pending.append(signal)
      process.signals.notify(kernel)
    default:
      kernel.terminate(process, status: signal)
      kernel.scheduler.exitIfKilled()
    }
    return 0
  }

  func reap(_ id: Int32, waiting: Bool) -> Int32? {
    guard let process = kernel.process(id), !process.isReaped else { return nil }
    if waiting { kernel.scheduler.wait(on: process.reapers) { process.status != nil } }
    process.isReaped = process.status != nil
    return process.status
  }

  func nextSignal(of signals: [Int32], milliseconds: Int) -> (signal: Int32, isFromKernel: Bool)? {
    let queue = kernel.process.signals
    // Even without a timeout some time passes, because callers poll.
    let deadline = kernel.scheduler.now + max(100_000, UInt64(milliseconds) * 1_000_000)
    let hasSignal = kernel.scheduler.wait(on: queue.waiters, until: deadline) {
      !queue.pending.isEmpty
    }
    return hasSignal ? (queue.pending.removeFirst(), false) : nil
  }
}
