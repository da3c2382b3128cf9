/// A subcommand of the executable.
///
/// `ProgramKit` contains the code that subcommands share: argument parsing, output, processes and
/// local clusters.
package struct Subcommand: Sendable {
  /// The headings under which the help lists commands, in order.
  package enum Group: String, CaseIterable, Sendable {
    /// The demo.
    case start = "Getting started"
    /// Several nodes on this host.
    case cluster = "Local cluster"
    /// Nodes on any host.
    case node = "Nodes and membership"
    /// Asking and answering.
    case agent = "Questions and agents"
    /// Faults in simulated and in real clusters.
    case simulation = "Simulations and drills"
    /// Faults in a local cluster.
    case fault = "Fault injection (local cluster)"
    /// Models that answer together.
    case panel = "Panels of models"
    case memory = "Agent memory"
    /// The key-value store.
    case keys = "Keys and locks"
    /// Swarms besides `main`.
    case swarm = "Isolated swarms"
    /// Copies outside the cluster.
    case backup = "Backups"
    case encryption = "Encryption at rest"
    /// Checks of nodes, hosts and data.
    case check = "Diagnostics and verification"
    case benchmark = "Benchmarks"
    case development = "Tools for developers"
    /// The program itself.
    case program = "Reference"
  }

  /// A runnable example command line, with a description.
  package struct Example: Sendable {
    /// The arguments after the program's name.
    package let arguments: String
    /// A short description.
    package let note: String

    package init(_ arguments: String, _ note: String) {
      self.arguments = arguments
      self.note = note
    }
  }

  /// The name, of one or two words, such as `cluster up`.
  package let name: String
  /// The heading in the help.
  package private(set) var group: Group
  /// One line, without a full stop.
  package let summary: String
  /// The syntax of the positional arguments, such as `[N]`.
  package let usage: String
  /// The long description, in lines of up to 78 columns.
  package let details: String
  /// The command's own options, excluding `--help` and `--no-color`.
  package private(set) var options: [Option]
  /// The maximum number of positional arguments.
  package let positionalMax: Int
  /// The option that consumes all remaining arguments, if any.
  package let remainder: String?
  package let examples: [Example]
  /// Runs the command and returns the exit status.
  package let run: @Sendable (ArgumentList, Console) throws -> Int32

  package init(
    _ name: String, group: Group, summary: String, usage: String = "", details: String = "",
    options: [Option] = [], positionalMax: Int = 0, remainder: String? = nil,
    examples: [Example], run: @escaping @Sendable (ArgumentList, Console) throws -> Int32
  ) {
    self.name = name
    self.group = group
    self.summary = summary
    self.usage = usage
    self.details = details
    self.options = options
    self.positionalMax = positionalMax
    self.remainder = remainder
    self.examples = examples
    self.run = run
  }

  /// Returns a copy that is listed under another heading.
  package func listed(under group: Group) -> Subcommand {
    var command = self
    command.group = group
    return command
  }

  /// A copy that also accepts `--swarm`.
  package var withSwarmOption: Subcommand {
    var command = self
    command.options.append(
      .value("swarm", "NAME", "the swarm to address (default: $SWARMORACLE_SWARM, main)"))
    if options.contains(where: { $0.name == "token-file" }) {
      command.options.append(APIOptions.signingKey)
    }
    return command
  }

  /// A copy that accepts `--consistency`, if it calls nodes.
  package var withConsistencyOption: Subcommand {
    let hasOwn = options.contains { $0.name == APIOptions.consistency.name }
    guard options.contains(APIOptions.api), !hasOwn else { return self }
    var command = self
    command.options.append(APIOptions.consistency)
    return command
  }

  /// A copy that accepts every way to name a cluster, if it accepts `APIOptions.api`.
  package var withTargetOptions: Subcommand {
    guard let index = options.firstIndex(of: APIOptions.api) else { return self }
    var command = self
    let directory = options.contains { $0.name == "dir" } ? [] : [ClusterTarget.directoryOption]
    command.options.insert(contentsOf: [SavedContext.option] + directory, at: index + 1)
    return command
  }

  /// Every option that the command accepts.
  package var allOptions: [Option] { options + [.noColor, .help] }
}
