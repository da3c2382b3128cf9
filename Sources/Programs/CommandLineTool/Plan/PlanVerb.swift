internal import Configuration
internal import ProgramKit

/// `cluster plan`: makes what the founders of a cluster on several hosts need.
enum PlanVerb {
  static let defaultDirectory = "plan"

  static let verb = Verb(
    "cluster plan", group: .cluster, summary: "Make the directories of founders on several hosts",
    usage: "HOST…",
    details: """
      Makes a directory for each HOST, node-1 and so on, with a key of its own, one
      genesis document and one operator's token, and says how to bring it there; starts
      nothing. Whichever founder starts first, all agree as soon as most of them run.
      HOST is an address or a name, with the port for peers or without. A name is looked
      up now, and again whenever addresses have changed. The directory has cluster.json
      and operator.token for whoever operates the cluster from here.

      --secure is for any network that others can reach. The API then speaks TLS, with
      certificates of a new private CA unless --certificate gives one. Registration takes
      the operator's token and reads take a token, from the first boot. Nodes store only
      the hash of the operator's token.
      """,
    options: [
      .value("dir", letter: "d", "DIR", "where to make all (default: ./\(defaultDirectory))"),
      .value("cluster", "NAME", "the new cluster's name for people (default: swarm)"),
      .value("port", "P", "the port for peers, UDP (default: 4001)"),
      .value("api-port", "P", "the port for agents, TCP (default: 8001)"),
      .value(
        "listen", "ANY", choices: ["0.0.0.0", "::"],
        "listen on every interface, as behind NAT (default: on HOST)"),
      .flag("by-name", "look no name up: hosts have their addresses when they start"),
      .flag("archives", "make node-1.tar and so on in the place of directories"),
      .flag("secure", "TLS, closed registration and reads, a hashed operator token"),
      .value("tls-name", "HOST", "a further name in every certificate; may be repeated"),
      .value("certificate", "FILE", "let agents use TLS: the certificate for all hosts"),
      .value("private-key", "FILE", "its key"),
    ] + ArchivedState.options, positionalMax: .max,
    examples: [
      Verb.Example(
        "cluster plan 192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4", "four founders, in ./plan"),
      Verb.Example(
        "cluster plan --secure 192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4", "the same, locked down"),
      Verb.Example(
        "cluster plan --by-name --archives swarm-0.peers swarm-1.peers swarm-2.peers",
        "for containers"),
      Verb.Example(
        "cluster plan 192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4 --from backups",
        "in the place of a cluster that is lost"),
    ]
  ) { arguments, console in
    let plan = try ClusterPlan(arguments)
    let directory = try Files.absolute(arguments.value("dir") ?? defaultDirectory)
    let state = try ArchivedState(arguments)?.beginning(console)
    try make(plan, in: directory, archives: arguments.has("archives"), with: state)
    if let warning = Founders.warning(count: plan.hosts.count) { console.error(warning) }
    if let warning = plan.warning { console.error(warning) }
    console.write(try PlanInstructions(plan, directory: directory).text(console))
    return ExitStatus.success
  }

  /// Makes the founders, or goes on with an interrupted command that wanted the same.
  private static func make(
    _ plan: ClusterPlan, in directory: String, archives: Bool, with state: Founders.Beginning?
  ) throws {
    let isHere = ConfigurationError(
      source: directory, reason: "a cluster is here already; choose another --dir")
    guard !ClusterFile.exists(in: directory) else { throw isHere }
    try Files.makeDirectory(directory, mode: 0o700)
    let files = try StagedFiles(in: directory, last: ClusterFile.fileName)
    if files.wentOn {
      guard try plan.made(in: directory) else { throw isHere }
    } else {
      try files.make { try plan.write(in: $0, for: directory, archives: archives, with: state) }
    }
  }
}
