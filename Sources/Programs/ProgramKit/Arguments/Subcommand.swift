/// A subcommand of the executable.
///
/// `ProgramKit` is what subcommands share: argument parsing, output, processes and local clusters.
package struct Subcommand: Sendable {
  /// The headings under which the help lists verbs, in that order.
  package enum Group: String, CaseIterable, Sendable {
    /// The demo.
    case start = "Getting started"
    /// Models that answer together.
    case panel = "Panels of models"
    /// Several nodes on this host.
    case cluster = "Local cluster"
    /// Swarms besides `main`.
    case swarm = "Isolated swarms"
    /// Asking and answering.
    case agent = "Questions and agents"
    /// What agents remember.
    case memory = "Agent memory"
    /// The key-value store.
    case keys = "Keys and locks"
    /// Nodes on any host.
    case node = "Nodes and membership"
    /// Copies outside the cluster.
    case backup = "Backups"
    case encryption = "Encryption at rest"
    /// Checks of nodes, hosts and data.
    case check = "Diagnostics and verification"
    /// The program itself.
    case program = "Reference"
    /// Faults in a local cluster.
    case fault = "Fault injection (local cluster)"
    /// Tools for developers.
    case development = "Drills, simulations and benchmarks"
  }

  /// A command line that works as it stands, and what it does.
  package struct Example: Sendable {
    /// The arguments behind the program's name.
    package let arguments: String
    /// What it does, in a few words.
    package let note: String

    package init(_ arguments: String, _ note: String) {
      self.arguments = arguments
      self.note = note
    }
  }

  /// The one or two words that call it, such as `cluster up`.
  package let name: String
  /// Where the help lists it.
  package private(set) var group: Group
  /// One line, without a full stop.
  package let summary: String
  /// What may follow the name besides options, such as `[N]`.
  package let usage: String
  /// More to know, in lines of up to 78 columns.
  package let details: String
  /// Its own options; `--help` and `--no-color` come in addition.
  package private(set) var options: [Option]
  /// How many arguments it takes besides options.
  package let positionalMax: Int
  /// The option that takes all that follows it, if there is one.
  package let remainder: String?
  /// Command lines that work.
  package let examples: [Example]
  /// Does it, and returns the exit status.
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

  /// The same verb under another heading.
  package func listed(under group: Group) -> Subcommand {
    var verb = self
    verb.group = group
    return verb
  }

  /// The same verb with `--swarm`.
  package var takingSwarm: Subcommand {
    var verb = self
    verb.options.append(
      .value("swarm", "NAME", "the swarm to address (default: $SWARMORACLE_SWARM, main)"))
    return verb
  }

  /// Every option the verb understands.
  package var allOptions: [Option] { options + [.noColor, .help] }
}
