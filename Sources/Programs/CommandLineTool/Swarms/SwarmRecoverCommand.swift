internal import Archives
internal import Configuration
internal import ControlCore
internal import Platform
internal import ProgramKit
internal import Records
internal import SwarmRuntime

/// The `swarm recover` command, which founds a swarm again from surviving directories.
struct SwarmRecoverCommand {
  static let command = Subcommand(
    "swarm recover", group: .swarm, summary: "Found a swarm again from surviving directories",
    usage: "NAME [HOST…]",
    details: """
      Use this when a swarm has lost its validator quorum for good, is orphaned, or is in the
      trash. It merges everything that the survivors hold, final or not, on a new chain.
      Without --apply it only shows what it would keep, and exits 1. It never changes the
      survivors, and can be repeated after an interruption.

      A swarm is founded on the running node in --dir, and gets back its hosts, validators,
      peerings and messages. Terminate the original first, with --force.

      For main, --dir becomes a new cluster with the survivors' unsigned swarms: on the
      HOSTs as with cluster plan, or else on this host. Stop the old nodes first.

      The result is as protected as the original, or the command refuses. It exits 1 if a
      swarm, host, peering or memory is missing afterwards.
      """,
    options: [
      .value("from", "DIR", "a surviving node's directory, or a local cluster's; may be repeated"),
      .value("dir", letter: "d", "DIR", "a running node; for main, the new cluster's directory"),
      .flag("apply", "found the swarm"), .value("as", "NAME", "the new name (default: NAME)"),
      .flag("allow-copy", "recover beside the original, with paused webhooks"),
      ArchivedState.allowIncomplete, SwarmInstaller.timeout,
      .value("genesis", "FILE", "refuse a swarm with another genesis"),
      .value("nodes", "N", "for main on this host: the number of nodes (default: 4 or more)"),
      .value("base-port", "P", "for main on this host: node i uses port P+i"),
    ] + SwarmInstaller.signedOptions + PlanCommand.memberOptions, positionalMax: .max,
    examples: [
      .init("swarm recover testing --from swarm", "show what a local cluster has of it"),
      .init("swarm recover testing --from n1 --from n2 --dir n1 --apply", "merge two survivors"),
      .init("swarm recover main --from n1 --from n2 --dir new --apply", "a new cluster in ./new"),
    ]
  ) { try Self(arguments: $0, console: $1).run() }

  let arguments: ArgumentList
  let console: Console

  private var isApplied: Bool { arguments.has("apply") }
  private var isCopy: Bool { arguments.has("allow-copy") }
  private var hosts: [String] { Array(arguments.positional.dropFirst()) }

  private func run() throws -> Int32 {
    let name = try arguments.swarmName()
    try checkOptions(isMain: name == Genesis.swarmName)
    let search = try SurvivorSearch(arguments.values("from"))
    let swarm = try search.swarm(
      named: name, isRerun: isApplied && !isCopy && !arguments.has("as"), console)
    if let reason = try arguments.value("genesis").flatMap({
      swarm.genesis.mismatch(with: try Genesis(contentsOf: $0))
    }) {
      throw WorkFailure("\(name) does not have that genesis: \(reason)")
    }
    let others =
      name == Genesis.swarmName ? search.swarms(besides: swarm) : (found: [], missing: [])
    if !isCopy, let location = swarm.runningAt {
      let remedy =
        name == Genesis.swarmName
        ? "stop all its nodes" : "run 'swarmoracle swarm terminate \(name) --force'"
      let text = "\(name) is still running at \(location); \(remedy) first, or pass --allow-copy"
      if isApplied { throw WorkFailure(text) }
      console.error(text)
    }
    guard isApplied else {
      let scratch = try TemporaryDirectory.make("swarmoracle-recover")
      defer { TemporaryDirectory.remove(scratch, console) }
      _ = try merge([swarm] + others.found, missing: others.missing, in: scratch)
      console.line("nothing was changed; repeat the command with --dir and --apply")
      return ExitStatus.failure
    }
    if name == Genesis.swarmName {
      return try foundCluster([swarm] + others.found, missing: others.missing)
    }
    let installer = try SwarmInstaller(arguments.value("as") ?? name, arguments, console)
    let status = try TemporaryDirectory.withExclusive("recovering", in: installer.node.directory) {
      try installer.install(
        merge(swarm, in: $0), trust: swarm.genesis, sources: swarm.copies.map(\.directory))
    }
    // A recovered orphan is no longer a health condition, so nothing else mentions its files.
    let hasOrphans = swarm.copies.contains { $0.state == .orphaned }
    if status == ExitStatus.success, hasOrphans, !isCopy {
      console.error(
        "the orphaned files stay, and erasures do not reach them; check the swarm, then run "
          + "'\(ThisProgram.name) swarm purge \(name) --orphaned --dir DIR' "
          + "for each node that has them")
    }
    return status
  }

  private func checkOptions(isMain: Bool) throws {
    guard arguments.has("from") else { throw UsageError("--from is missing") }
    if let name = arguments.value("as"),
      !SwarmGenesis.isValidName(name) || name == Genesis.swarmName
    {
      throw UsageError("--as is '\(name)', which is not a valid name for a swarm")
    }
    guard isMain || hosts.isEmpty else {
      throw UsageError("only main takes hosts; move a swarm with swarm hosts")
    }
    let planned = PlanCommand.memberOptions.map(\.name).filter { $0 != "insecure" }
    let local = ["nodes", "base-port"]
    let unused: [String]
    if !isMain {
      unused = planned + local
    } else if hosts.isEmpty {
      unused = ["as", "timeout"] + planned.filter { $0 != "encrypt" }
    } else {
      unused = ["as", "timeout"] + local
    }
    if let name = unused.first(where: arguments.has) {
      throw UsageError(
        "--\(name) does not apply to "
          + (isMain ? "main \(hosts.isEmpty ? "without" : "with") hosts" : "this swarm"))
    }
  }

  private func foundCluster(_ swarms: [Survivors], missing: [String]) throws -> Int32 {
    let directory = try Files.absolute(arguments.required("dir"))
    guard !LocalCluster.exists(in: directory),
      !Files.exists("\(directory)/\(NodeSettings.fileName)")
    else {
      throw ConfigurationError(
        source: directory,
        reason: "this directory already holds a cluster or a node; choose another --dir")
    }
    // Rejects wrong hosts before the merge, which may take long, and which shows whether the old
    // nodes had TLS.
    if !hosts.isEmpty { _ = try ClusterPlan(arguments, hosts: hosts, keeping: .tls) }
    let count = try arguments.value("nodes").map {
      try ArgumentList.integer($0, "--nodes", in: 1...ClusterFile.nodesMax)
    }
    let port = try arguments.value("base-port").map {
      try ArgumentList.integer($0, "--base-port", in: 1_023...65_000)
    }
    return try TemporaryDirectory.withExclusive(
      "\(Files.name(of: directory)).recovering", in: Files.parent(of: directory)
    ) { scratch in
      let (sets, missing) = try merge(swarms, missing: missing, in: scratch)
      let state = try ArchivedState(
        main: sets[0], swarms: Array(sets.dropFirst()), missing: missing, trust: swarms[0].genesis,
        arguments)
      guard hosts.isEmpty else {
        let plan = try ClusterPlan(arguments, hosts: hosts, keeping: state.security)
        return try PlanCommand.run(plan, from: state, arguments, console)
      }
      _ = try state.createLocalCluster(
        in: directory, count: count, basePort: port,
        masterKeyFile: arguments.has("encrypt") ? LocalCluster.masterKeyFile : nil,
        launcher: .thisProgram(), console)
      console.write(try state.instructions(in: directory))
      console.line(
        "start the new cluster with: \(ThisProgram.name) cluster up --dir "
          + "\(ShellText.quoted(directory))"
      )
      return state.exitStatus
    }
  }

  /// Merges and verifies each swarm's copies, and prints what they hold.
  private func merge(_ swarms: [Survivors], missing: [String], in scratch: String) throws
    -> (sets: [ArchiveSet], missing: [String])
  {
    var sets: [ArchiveSet] = []
    var missing = missing
    for swarm in swarms {
      do {
        sets.append(try merge(swarm, in: scratch))
      } catch  where !sets.isEmpty {
        // One swarm must not keep a cluster down. It can be recovered into the new one later.
        console.error("\(error)")
        missing.append(swarm.name)
      }
    }
    for name in missing {
      console.line(console.colored("\(name) cannot be recovered with these directories", .red))
    }
    return (sets, missing)
  }

  private func merge(_ swarm: Survivors, in scratch: String) throws -> ArchiveSet {
    console.line(console.colored(swarm.name, .bold))
    for copy in swarm.copies {
      console.line("  from \(copy.directory) (\(copy.isLive ? "live" : copy.state.rawValue))")
    }
    let archives = try swarm.archive(with: control(of: swarm), in: "\(scratch)/\(swarm.name)")
    let backup = try VerifiedBackup(archives, trust: swarm.genesis, console)
    console.line("  keeps: \(backup.summary)")
    for line in backup.warnings { console.line(console.colored("  \(line)", .yellow)) }
    return archives
  }

  /// Returns a swarm's control state or a substitute, and describes it.
  private func control(of swarm: Survivors) -> ControlState {
    guard let state = swarm.control else {
      let effect =
        swarm.genesis.swarm == nil
        ? "restrict registration and reads again, if only settings did"
        : "make a new admin token with swarm token"
      console.line(
        console.colored(
          "  loses: keys, webhooks, suspensions and settings, which no survivor has; \(effect)",
          .red))
      return swarm.genesis.swarm.map {
        ArchivedSwarm(defaultsFor: $0, hostMemoryBytes: ProcessUsage.memoryLimitBytes).state
      } ?? ControlState()
    }
    let archived = swarm.genesis.swarm.flatMap { ArchivedSwarm($0, in: state) }
    let scope = archived?.scope ?? state
    let links = archived.map {
      ", \($0.record.intendedHosts) hosts, \($0.peers.count) peerings, "
        + "\($0.messages.count) messages"
    }
    console.line(
      "  keeps: revision \(state.revision), \(scope.counts.keys) keys, "
        + "\(scope.webhooks.count) webhooks\(links ?? "")"
    )
    return state
  }
}
