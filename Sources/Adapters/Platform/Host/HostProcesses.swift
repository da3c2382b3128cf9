internal import CPlatform
internal import Glibc

/// The operating system's processes.
struct HostProcesses: Processes {
  let currentID = getpid()

  var executable: String {
    let link = "/proc/self/exe"
    guard let path = realpath(link, nil) else { return link }
    defer { free(path) }
    return access(path, X_OK) == 0 ? String(validatingCString: path) ?? link : link
  }

  var cpuCount: Int { max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))) }
  var memoryBytes: UInt64 { UInt64(max(0, sysconf(Int32(_SC_PHYS_PAGES)) * Environment.pageBytes)) }

  func variable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }

  func workingDirectory() throws(Errno) -> [UInt8] {
    guard let path = getcwd(nil, 0) else { throw Errno(errno) }
    defer { free(path) }
    return Array(UnsafeRawBufferPointer(start: path, count: strlen(path)))
  }

  func file(descriptor: Int32) -> any OpenFile { HostFile(descriptor, isOwned: false) }
  func start(_ launch: ProcessLaunch) throws -> Int32 { try launch.spawn() }
  func send(signal: Int32, to process: Int32) -> Int32 { kill(process, signal) == 0 ? 0 : errno }

  func reap(_ process: Int32, waiting: Bool) -> Int32? {
    var status: Int32 = 0
    while true {
      let result = waitpid(process, &status, waiting ? 0 : WNOHANG)
      if result >= 0 || errno != EINTR { return result > 0 ? status : nil }
    }
  }

  func block(signals: [Int32]) {
    let result = cplatform_signals_block(signals, signals.count)
    precondition(result == 0, "pthread_sigmask failed with \(result)")
  }

  func nextSignal(of signals: [Int32], milliseconds: Int) -> (signal: Int32, isFromKernel: Bool)? {
    var set = sigset_t()
    var details = siginfo_t()
    for signal in signals { sigaddset(&set, signal) }
    var time = timespec(tv_sec: milliseconds / 1_000, tv_nsec: milliseconds % 1_000 * 1_000_000)
    let signal = sigtimedwait(&set, &details, &time)
    // Processes send signals with a code of 0 or less.
    return signal > 0 ? (signal, details.si_code > 0) : nil
  }
}
