internal import Archives
internal import Configuration
internal import Platform
internal import ProgramKit

/// The `cluster plan` command, which creates the node directories of a multi-host cluster.
enum PlanCommand {
  static let defaultDirectory = ClusterTarget.planDirectory
  static let memberOptions: [Option] = [
    .value("cluster", "NAME", "display name of the new cluster (default: swarm)"),
    .value("port", "P", "UDP port for peers (default: 4001)"),
    .value("api-port", "P", "TCP port of the API (default: 8001)"),
    .value(
      "listen", "ANY", choices: ["0.0.0.0", "::"],
      "listen on all interfaces, for example behind NAT (default: HOST)"),
    .flag("by-name", "do not resolve names now; hosts get their addresses at startup"),
    .flag("archives", "create node-1.tar and so on instead of directories"),
    .flag("secure", "TLS, tokens and encryption on loopback too"),
    .flag("insecure", "no TLS or encryption; anyone on the network can register and read"),
    .flag("encrypt", "encrypt each node at rest, even on loopback or with --insecure"),
    .value("tls-name", "HOST", "additional name for every certificate; may be repeated"),
    .value("certificate", "FILE", "serve the API over TLS with this certificate on all hosts"),
    .value("private-key", "FILE", "private key of that certificate"),
  ]

  static let command = Subcommand(
    "cluster plan", group: .cluster, summary: "Create the node directories of a multi-host cluster",
    usage: "HOST…",
    details: """
      Creates one directory per HOST (node-1, node-2, ...), each with its own key and the
      same genesis document and operator token, and prints how to deploy them. It starts
      nothing. Start the nodes in any order. The cluster accepts writes once a majority is
      running, and finalizes them with more than two thirds of its validators.
      HOST is an address or a name, optionally with the peer port. Names are resolved now,
      and again whenever addresses change. The plan directory also contains cluster.json
      and operator.token, for operating the cluster from this host.

      A plan with any address other than loopback is secure, unless you pass --insecure.
      The API uses TLS, with certificates from a new private CA unless you pass
      --certificate. From the first boot, registration requires the operator token and
      reads require a token. Nodes store only the hash of the operator token, and encrypt
      their data, each with its own key from the directory master-keys.
      With --from, it restores all swarms of a lost cluster, as protected as they were, and
      exits 1 if a swarm or a memory is missing.
      With --helm, the plan also has values.json for the chart in configs/helm.
      """,
    options: [
      .value("dir", letter: "d", "DIR", "output directory (default: ./\(defaultDirectory))")
    ] + memberOptions + [HelmRelease.option] + ArchivedState.options, positionalMax: .max,
    examples: [
      Subcommand.Example(
        "cluster plan 192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4", "four initial members, in ./plan"),
      Subcommand.Example(
        "cluster plan --insecure 192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4",
        "the same, open to everyone on the network"),
      Subcommand.Example(
        "cluster plan --by-name --archives swarm-0.peers swarm-1.peers swarm-2.peers",
        "for containers"),
      Subcommand.Example("cluster plan --helm swarmoracle", "for the Helm chart"),
      Subcommand.Example(
        "cluster plan 192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4 --from backups",
        "restore a lost cluster from backups"),
    ]
  ) { arguments, console in
    let helm = try HelmRelease(arguments)
    let state = try ArchivedState(arguments)
    let plan = try ClusterPlan(
      arguments, hosts: helm?.hosts ?? arguments.positional, helm: helm,
      keeping: state?.security ?? [])
    return try run(plan, from: state, arguments, console)
  }

  static func run(
    _ plan: ClusterPlan, from state: ArchivedState?, _ arguments: ArgumentList, _ console: Console
  ) throws -> Int32 {
    let directory = try Files.absolute(arguments.value("dir") ?? defaultDirectory)
    // Nodes on loopback share one host, however many they are.
    if plan.isOnNetwork { try state?.requireEnoughHosts(plan.hosts.count) }
    let builder = state?.initialState(console)
    try make(plan, in: directory, archives: arguments.has("archives"), with: builder)
    if let warning = ClusterBootstrap.warning(count: plan.hosts.count) { console.error(warning) }
    let instructions = try PlanInstructions(plan, directory: directory, isRestored: state != nil)
    console.write(instructions.text(console))
    if let state { console.write(try state.instructions(in: directory)) }
    return state?.exitStatus ?? ExitStatus.success
  }

  /// Creates the node directories, or completes an interrupted run of the same plan.
  private static func make(
    _ plan: ClusterPlan, in directory: String, archives: Bool,
    with state: ClusterBootstrap.StateBuilder?
  ) throws {
    let alreadyExists = ConfigurationError(
      source: directory, reason: "this directory already holds a cluster; choose another --dir")
    guard !ClusterFile.exists(in: directory) else { throw alreadyExists }
    try Files.makeDirectory(directory, mode: 0o700)
    let files = try StagedFiles(in: directory, marker: ClusterFile.fileName)
    if files.didResume {
      guard try plan.matches(in: directory) else { throw alreadyExists }
    } else {
      try files.make { try plan.write(in: $0, for: directory, archives: archives, with: state) }
    }
  }
}
