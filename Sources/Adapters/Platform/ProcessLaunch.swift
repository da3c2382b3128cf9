/// The specification of a child process.
///
/// The child starts with default signal handling and an empty signal mask. It inherits the
/// descriptors that this process inherited, and none that this process opened.
package struct ProcessLaunch: Sendable {
  /// The target of one of the child's standard streams.
  package enum Stream: Sendable {
    /// `/dev/null`.
    case nothing
    /// The parent's stream.
    case inherited
    /// An open descriptor of the parent.
    case descriptor(Int32)
    /// A file opened for appending, and created if missing.
    case appending(String)
  }

  /// The child's session and process group.
  package enum Relation: Sendable {
    /// A new session, which survives a terminal hangup. The child gets only the standard
    /// descriptors, since our own parent may be waiting for the inherited ones to close.
    case session
    /// A new process group, so that the child and its descendants can be stopped together.
    case group
    /// The parent's process group, terminal and job control.
    case shared
  }

  /// The program: a path, or a name that is looked up in `PATH`.
  package var program: String
  /// The arguments after the program's name.
  package var arguments: [String]
  package var input: Stream
  package var output: Stream
  package var errorOutput: Stream
  package var relation: Relation
  /// The working directory; `nil` inherits the parent's.
  package var directory: String?
  /// Variables that extend or override the parent's.
  package var environment: [String: String] = [:]
  /// Whether the child ignores SIGHUP if the parent does, as under `nohup`.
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

  /// Starts the process and returns its PID.
  package func start() throws -> Int32 { try System.processes.start(self) }
}
