internal import CPlatform
internal import Glibc

extension ProcessLaunch {
  /// Starts the process on the host and returns its PID.
  func spawn() throws -> pid_t {
    var actions = posix_spawn_file_actions_t()
    var attributes = posix_spawnattr_t()
    posix_spawn_file_actions_init(&actions)
    posix_spawnattr_init(&attributes)
    defer {
      posix_spawn_file_actions_destroy(&actions)
      posix_spawnattr_destroy(&attributes)
    }
    connect(input, to: STDIN_FILENO, &actions)
    connect(output, to: STDOUT_FILENO, &actions)
    connect(errorOutput, to: STDERR_FILENO, &actions)
    if let directory {
      let status = cplatform_spawn_in(&actions, directory)
      precondition(status == 0, "no memory to spawn a process: \(status)")
    }
    if relation == .session {
      let descriptors = try Directory("/proc/self/fd").names().compactMap { Int32($0) }
      for descriptor in descriptors where descriptor > STDERR_FILENO {
        posix_spawn_file_actions_addclose(&actions, descriptor)
      }
    }
    var signals = sigset_t()
    sigemptyset(&signals)
    posix_spawnattr_setsigmask(&attributes, &signals)
    sigfillset(&signals)
    if inheritsHangUp { sigdelset(&signals, SIGHUP) }
    posix_spawnattr_setsigdefault(&attributes, &signals)
    var flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF
    switch relation {
    case .session: flags |= ProcessLaunch.setSession
    case .group: flags |= POSIX_SPAWN_SETPGROUP
    case .shared: break
    }
    posix_spawnattr_setflags(&attributes, Int16(flags))
    var argv = ([program] + arguments).map { strdup($0) } + [nil]
    var variables = copyEnvironment()
    defer { for string in argv + variables { free(string) } }
    var process = pid_t()
    let code = posix_spawnp(&process, program, &actions, &attributes, &argv, &variables)
    guard code == 0 else { throw IOError("start", program, code: code) }
    return process
  }

  /// The environment of the new process, as C strings that the caller frees.
  private func copyEnvironment() -> [UnsafeMutablePointer<CChar>?] {
    var result: [UnsafeMutablePointer<CChar>?] = environment.map { strdup("\($0)=\($1)") }
    var cursor = environ
    while let entry = cursor.pointee {
      let name = String(String(cString: entry).prefix { $0 != "=" })
      if environment[name] == nil { result.append(strdup(entry)) }
      cursor += 1
    }
    return result + [nil]
  }

  /// `POSIX_SPAWN_SETSID` of glibc, which its header defines for C alone.
  private static let setSession: Int32 = 0x80

  private func connect(
    _ stream: Stream, to descriptor: Int32, _ actions: inout posix_spawn_file_actions_t
  ) {
    switch stream {
    case .inherited: break
    case .nothing:
      posix_spawn_file_actions_addopen(&actions, descriptor, "/dev/null", O_RDWR, 0)
    case .descriptor(let source):
      posix_spawn_file_actions_adddup2(&actions, source, descriptor)
    case .appending(let path):
      posix_spawn_file_actions_addopen(
        &actions, descriptor, path, O_WRONLY | O_CREAT | O_APPEND, 0o644)
    }
  }
}
