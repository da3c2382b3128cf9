internal import Archives
internal import Configuration
internal import ControlCore
internal import Encryption
internal import Platform
internal import ProgramKit
internal import Records
internal import SwarmRuntime
internal import Telemetry

/// The backups of a lost cluster from which a new one is restored.
struct ArchivedState {
  static let options: [Option] = [
    .value("from", "PATH", "restore from the backups of a lost cluster; may be repeated"),
    .flag("all", "also restore all unsigned swarms, with hosts, peerings and messages"),
    BackupCommands.secret,
    .value("genesis", "FILE", "the lost cluster's genesis.json, the only trusted input"),
    BackupCommands.finalOnly, BackupCommands.until,
    .flag("allow-copy", "pause webhooks, because the original cluster still runs"),
  ]

  let main: ArchiveSet
  var trust: Genesis?
  var isCopy = false
  /// The other swarms to restore.
  var swarms: [ArchiveSet] = []
  /// The swarms that were to be restored, and have no data.
  var missing: [String] = []
  /// The swarms that are left out for lack of `--all`.
  var skipped: [String] = []
  /// The swarms that were created after the time of `--until`.
  var later: [String] = []

  /// The swarms that come back with the cluster.
  var unsignedSwarms: [ArchiveSet] { swarms.filter { !Self.isSigned($0) } }

  var exitStatus: Int32 {
    missing.isEmpty && unsignedSwarms.count == swarms.count
      ? ExitStatus.success : ExitStatus.failure
  }

  /// Returns the closure that builds the initial members' data and reports its progress.
  /// `security` is that of their settings; by default, those of a local cluster.
  func initialState(security: NodeSecurity = [], _ console: Console)
    -> ClusterBootstrap.StateBuilder
  {
    { plan, directory, masterKey in
      try warn(ofKeeping: masterKey == nil ? security : security.union(.encryptionAtRest), console)
      announce(main, console)
      let restored = try ClusterRestore.prepare(
        main, trust: trust, for: plan, in: directory, logger: .silent)
      let others = try restoreSwarms(of: restored.genesis, in: directory, masterKey, console)
      try restored.createControlLog(with: others.map(\.swarm), isCopy: isCopy)
      var state = ClusterBootstrap.State(genesis: restored.genesis, data: restored.data) {
        members in
        try restored.complete(members, console)
        for (files, swarm) in others {
          let genesis = swarm.plan.genesis
          let hosts = members.filter { genesis.validators.contains($0.key.node) }
          console.error(
            "\(genesis.name): \(hosts.count) of \(swarm.original.record.intendedHosts) hosts")
          try files.complete(
            hosts.map { ($0.key, "\($0.data)/swarms/\(genesis.directoryName)") }, console)
        }
        for name in missing {
          let time = main.options.untilMilliseconds == nil ? "" : " in a backup by --until"
          console.error("missing: the swarm \(name), whose data was not found\(time)")
        }
        for name in later {
          console.error("not restored: the swarm \(name), whose backups are all after --until")
        }
        guard !skipped.isEmpty else { return }
        console.error(
          "not restored: the swarms \(skipped.joined(separator: ", ")); "
            + "pass --all, or use swarm restore"
        )
      }
      state.swarms = others.map(\.swarm).map {
        ($0.plan.genesis.directoryName, $0.data, $0.plan.genesis.validators)
      }
      return state
    }
  }

  private func announce(_ archives: ArchiveSet, _ console: Console) {
    console.error("replaying the backups of \(archives.name) up to height \(archives.height)")
    for note in archives.selectionNotes { console.error(note) }
  }

  private func warn(ofKeeping security: NodeSecurity, _ console: Console) throws {
    let warnings = main.securityWarnings(keeping: security, try main.control() ?? ControlState()) {
      $0 == .encryptionAtRest
        ? "to keep that, restore with --encrypt"
        : "to keep that, name the new hosts and pass --secure, as with cluster plan"
    }
    for warning in warnings { console.error(warning) }
  }

  private static func isSigned(_ archives: ArchiveSet) -> Bool {
    // The replay reports an unreadable genesis.
    guard let swarm = try? archives.genesis().swarm else { return false }
    return swarm.isSigned
  }

  /// Replays the other swarms, and places them on the new members in turn.
  private func restoreSwarms(
    of cluster: Genesis, in directory: String, _ masterKey: MasterKey?, _ console: Console
  ) throws -> [(files: RestoredCluster, swarm: SwarmRestore)] {
    var nodes = cluster.voters.map(\.node)
    return try swarms.compactMap { archives in
      guard !Self.isSigned(archives) else {
        console.error(
          "missing: the signed swarm \(archives.name), whose hosts must each run swarm restore")
        return nil
      }
      announce(archives, console)
      let original = try ArchivedSwarm(archives).record
      let hosts = Array(nodes.prefix(original.intendedHosts))
      let staging = "\(directory)/swarms/\(original.name)"
      nodes = nodes.dropFirst(hosts.count) + hosts
      try Files.makeDirectory(staging, mode: 0o700)
      let files = try SwarmRestore.prepare(
        archives, trust: nil, as: original.name, on: hosts, of: cluster, under: masterKey,
        in: staging)
      return (files, try SwarmRestore(preparedIn: staging))
    }
  }
}

extension ArchivedState {
  /// Finds the archives that the command line names; `nil` when it names none.
  init?(_ arguments: ArgumentList) throws {
    let paths = arguments.values("from")
    guard !paths.isEmpty else {
      for option in Self.options where arguments.has(option.name) {
        throw UsageError("--\(option.name) requires --from")
      }
      return nil
    }
    let (archives, trust) = try BackupCommands.archives(paths, arguments)
    self.init(
      main: try archives.set(of: Genesis.swarmName, trust: trust), trust: trust,
      isCopy: arguments.has("allow-copy"))
    let others = try archives.swarms(besides: main)
    later = archives.laterNames.filter { name in !others.contains { $0.name == name } }
    for (name, set) in others {
      if !arguments.has("all") {
        skipped.append(name)
      } else if let set {
        swarms.append(try set.get())
      } else {
        missing.append(name)
      }
    }
  }
}

extension RestoredCluster {
  /// Completes the members' data, and reports what it has and lacks.
  @discardableResult
  func complete(_ members: [(key: NodeKey, data: String)], _ console: Console) throws
    -> MemoryReport
  {
    let report = try complete(members, at: SystemClock.wallMilliseconds)
    if pending.bundles > 0 {
      console.error("operations restored that were not final: \(pending.operations)")
    }
    if report.memories > 0 {
      console.error("memories restored: \(report.memories); spaces: \(report.spaces)")
    }
    if lostAnswerCount > 0 {
      console.error(
        "\(lostAnswerCount) hidden answers cannot be revealed: that takes an encrypted backup "
          + "of their node, or of enough other validators")
    }
    for line in pending.warnings + MemoryFindings(report).lines { console.error(line) }
    return report
  }
}
