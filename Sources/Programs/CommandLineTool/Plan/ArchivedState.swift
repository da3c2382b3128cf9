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
final class ArchivedState {
  static let allowIncomplete = Option.flag(
    "allow-incomplete", "accept fewer hosts, and missing swarms, peerings or memories")
  static let options: [Option] = [
    .value("from", "PATH", "restore from the backups of a lost cluster; may be repeated"),
    .flag("all", "restore all swarms, also from backups of release 0.10 or earlier"),
    BackupCommands.secret,
    .value("genesis", "FILE", "the lost cluster's genesis.json, the only trusted input"),
    BackupCommands.finalOnly, BackupCommands.until,
    .flag("allow-copy", "pause webhooks, because the original cluster still runs"), allowIncomplete,
  ]

  /// The protections that the new nodes must have.
  let security: NodeSecurity
  /// The swarms that come back with the cluster.
  let unsignedSwarms: [ArchiveSet]
  private let signedSwarms: [ArchiveSet]
  private let main: ArchiveSet
  private let trust: Genesis?
  private let isCopy: Bool
  private let acceptsLess: Bool
  /// The swarms that were to be restored, and have no data.
  private let missing: [String]
  /// The swarms that are left out for lack of `--all`.
  private var skipped: [String] = []
  /// The swarms that were created after the time of `--until`.
  private var later: [String] = []
  /// Whether a swarm came back without memories that it had; known once the data is built.
  private var lacksMemories = false

  init(
    main: ArchiveSet, swarms: [ArchiveSet], missing: [String], trust: Genesis?,
    _ arguments: ArgumentList
  ) throws {
    self.main = main
    self.missing = missing
    self.trust = trust
    signedSwarms = swarms.filter(Self.isSigned)
    unsignedSwarms = swarms.filter { !Self.isSigned($0) }
    isCopy = arguments.has("allow-copy")
    acceptsLess = arguments.has(Self.allowIncomplete.name)
    let recorded = try NodeSecurity(([main] + swarms).map { try $0.recordedSecurity() })
    // Encryption and backups stay, because no client notices them.
    security = arguments.has("insecure") ? recorded.subtracting([.tls, .closedAccess]) : recorded
  }

  var exitStatus: Int32 {
    let isComplete = missing.isEmpty && signedSwarms.isEmpty && !lacksMemories
    return isComplete || acceptsLess ? ExitStatus.success : ExitStatus.failure
  }

  /// Returns the number of nodes that gives every swarm its former hosts and validators.
  func nodeCount() throws -> Int {
    let validators = ClusterBootstrap.validators(of: try main.validatorCount()).count
    return try unsignedSwarms.reduce(validators) {
      max($0, try ArchivedSwarm($1).record.intendedHosts)
    }
  }

  /// Throws if a cluster of `count` hosts would tolerate fewer failures than the lost one.
  func requireEnoughHosts(_ count: Int) throws {
    guard main.mustBeComplete, !acceptsLess else { return }
    let needed = try nodeCount()
    guard count < needed else { return }
    throw WorkFailure(
      "the lost cluster had \(needed) validators or hosts of a swarm, and this plan has "
        + "\(count); list \(needed) hosts, or pass --allow-incomplete and add the others later")
  }

  /// Returns the steps that follow a restore into `directory`.
  func instructions(in directory: String) throws -> String {
    let authority = Files.resolve(APICredentials.authorityFileName, in: directory)
    let trust = Files.exists(authority) ? " and the new CA, \(ShellText.quoted(authority))" : ""
    var lines = [
      "Agents keep their IDs and tokens. Give them the new addresses\(trust).",
      "The operator's token and key are new, and are in \(ShellText.quoted(directory)).",
    ]
    if let seconds = try main.control()?.settings[.retentionSeconds], seconds > 0 {
      lines.append(
        "Retention is off. To resume it: \(ThisProgram.name) settings retentionSeconds "
          + "\(seconds) --dir \(ShellText.quoted(directory))")
    }
    return lines.map { $0 + "\n" }.joined()
  }

  /// Returns the closure that builds the initial members' data and reports its progress.
  func initialState(_ console: Console) -> ClusterBootstrap.StateBuilder {
    { [self] plan, directory, masterKey in
      announce(main, console)
      let restored = try ClusterRestore.prepare(
        main, trust: trust, for: plan, in: directory, logger: .silent)
      let others = try restoreSwarms(of: restored.genesis, in: directory, masterKey, console)
      // The operator has the key that opened these backups, so it also opens the next ones.
      let secret = main.secret ?? .generate()
      try restored.createControlLog(
        with: others.map(\.swarm), isCopy: isCopy, recipient: secret.recipient)
      var state = ClusterBootstrap.State(
        genesis: restored.genesis, data: restored.data, backupSecret: secret
      ) {
        [self] members in
        if try !restored.complete(members, from: main, console).isComplete { lacksMemories = true }
        for (archives, files, swarm) in others {
          let genesis = swarm.plan.genesis
          let hosts = members.filter { genesis.validators.contains($0.key.node) }
          console.error(
            "\(genesis.name): \(hosts.count) of \(swarm.original.record.intendedHosts) hosts")
          let copies = hosts.map { ($0.key, "\($0.data)/swarms/\(genesis.directoryName)") }
          if try !files.complete(copies, from: archives, console).isComplete {
            lacksMemories = true
          }
        }
        for line in omissions { console.error(line) }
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

  /// One line for each swarm that does not come back.
  private var omissions: [String] {
    let time = main.options.untilMilliseconds == nil ? "" : " in a backup by --until"
    var lines = signedSwarms.map {
      "missing: the signed swarm \($0.name), whose hosts must each run swarm restore"
    }
    lines += missing.map { "missing: the swarm \($0), whose data was not found\(time)" }
    lines += later.map { "not restored: the swarm \($0), whose backups are all after --until" }
    if !skipped.isEmpty {
      lines.append(
        "not restored: the swarms \(skipped.joined(separator: ", ")); "
          + "pass --all, or use swarm restore")
    }
    return lines
  }

  private static func isSigned(_ archives: ArchiveSet) -> Bool {
    // The replay reports an unreadable genesis.
    guard let swarm = try? archives.genesis().swarm else { return false }
    return swarm.isSigned
  }

  /// Replays the other swarms, and places them on the new members in turn.
  private func restoreSwarms(
    of cluster: Genesis, in directory: String, _ masterKey: MasterKey?, _ console: Console
  ) throws -> [(archives: ArchiveSet, files: RestoredCluster, swarm: SwarmRestore)] {
    var nodes = cluster.voters.map(\.node)
    return try unsignedSwarms.map { archives in
      announce(archives, console)
      let original = try ArchivedSwarm(archives).record
      let hosts = Array(nodes.prefix(original.intendedHosts))
      let staging = "\(directory)/swarms/\(original.name)"
      nodes = nodes.dropFirst(hosts.count) + hosts
      try Files.makeDirectory(staging, mode: 0o700)
      let files = try SwarmRestore.prepare(
        archives, trust: nil, as: original.name, on: hosts, of: cluster, under: masterKey,
        in: staging)
      return (archives, files, try SwarmRestore(preparedIn: staging))
    }
  }
}

extension ArchivedState {
  /// Finds the archives that the command line names; `nil` when it names none.
  convenience init?(_ arguments: ArgumentList) throws {
    let paths = arguments.values("from")
    guard !paths.isEmpty else {
      for option in Self.options where arguments.has(option.name) {
        throw UsageError("--\(option.name) requires --from")
      }
      return nil
    }
    let (archives, trust) = try BackupCommands.archives(paths, arguments)
    let main = try archives.set(of: Genesis.swarmName, trust: trust)
    let others = try archives.swarms(besides: main)
    // Runbooks for earlier archives go on to restore the swarms one by one.
    let restoresAll = main.mustBeComplete || arguments.has("all")
    let wanted = restoresAll ? others : []
    try self.init(
      main: main, swarms: wanted.compactMap { try $0.archives?.get() },
      missing: wanted.filter { $0.archives == nil }.map(\.name), trust: trust, arguments)
    skipped = restoresAll ? [] : others.map(\.name)
    later = archives.laterNames.filter { name in !others.contains { $0.name == name } }
  }
}

extension RestoredCluster {
  /// Completes the members' data, and reports what it has and lacks. Memories that the cluster had
  /// lost before the backup do not make it incomplete.
  func complete(
    _ members: [(key: NodeKey, data: String)], from archives: ArchiveSet, _ console: Console
  ) throws -> (memories: Int, isComplete: Bool) {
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
    let findings = MemoryFindings(report, mustBeComplete: archives.mustBeComplete)
    for line in pending.warnings + findings.lines { console.error(line) }
    return (report.memories, !(archives.mustBeComplete && findings.isFailure))
  }
}
