internal import CPlatform
package import Glibc

/// What a new process runs and what it is connected to.
///
/// The new process starts with default signal handling and nothing blocked. It has the descriptors
/// that we were given by who started us, and none that we opened ourselves.
package struct ProcessLaunch: Sendable {
  /// Where a standard stream of the new process leads.
  package enum Stream: Sendable {
    /// Nowhere: reads end at once, writes vanish.
    case nothing
    /// To where ours leads.
    case inherited
    /// To an open descriptor of ours.
    case descriptor(Int32)
    /// To the end of a file, which is made when it is missing.
    case appending(String)
  }

  /// How the new process relates to ours.
  package enum Relation: Sendable {
    /// A session of its own: it survives the end of our terminal. It has none but the standard
    /// descriptors, since who started us may wait until nobody has those that we were given.
    case session
    /// A process group of its own: it and its children can be stopped together.
    case group
    /// Our process group: it shares our terminal and job control.
    case shared
  }

  /// The program: a path, or a name that is looked up in `PATH`.
  package var program: String
  /// The arguments behind the program's name.
  package var arguments: [String]
  /// The standard input.
  package var input: Stream
  /// The standard output.
  package var output: Stream
  /// The standard error.
  package var errorOutput: Stream
  /// The relation to our process.
  package var relation: Relation
  /// The directory in which it works; ours when there is none.
  package var directory: String?
  /// Variables that it gets in addition to ours, or in their place.
  package var environment: [String: String] = [:]
  /// Whether it ignores SIGHUP if we do, as under `nohup`.
  package var inheritsHangUp = false

  package init(
    program: String, arguments: [String], input: Stream, output: Stream, errorOutput: Stream,
    relation: Relation, directory: String? = nil
  ) {
    self.program = program
    self.arguments = arguments
    self.input = input
    self.output = output
    self.errorOutput = errorOutput
    self.relation = relation
    self.directory = directory
  }

  /// Starts the process and returns its number.
  package func start() throws -> pid_t {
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
      precondition(status == 0, "no room to spawn a process: \(status)")
    }
    if relation == .session {
      let open = try Directory("/proc/self/fd").names().compactMap { Int32($0) }
      for other in open where other > STDERR_FILENO {
        posix_spawn_file_actions_addclose(&actions, other)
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
    var words = ([program] + arguments).map { strdup($0) } + [nil]
    var variables = copyEnvironment()
    defer { for word in words + variables { free(word) } }
    var process = pid_t()
    let code = posix_spawnp(&process, program, &actions, &attributes, &words, &variables)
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
    case .descriptor(let open):
      posix_spawn_file_actions_adddup2(&actions, open, descriptor)
    case .appending(let path):
      posix_spawn_file_actions_addopen(
        &actions, descriptor, path, O_WRONLY | O_CREAT | O_APPEND, 0o644)
    }
  }
}
