internal import Archives
internal import Configuration
internal import ControlCore
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Records
internal import SwarmRuntime

/// The installation of a swarm's archives on a running node, for a restore or a recovery.
struct SwarmInstaller {
  static let timeout = Option.value(
    "timeout", "TIME", "how long to wait for the other hosts (default: 30m)")
  static let signedOptions: [Option] = [
    .value(
      "validators", "ID,…", "for a signed swarm, the nodes that each run this command, in order"),
    .value("admin", "ID", "for a signed swarm, the ID of a new key from signing-key create"),
    .flag("allow-rollback", "for a signed swarm, drop verdicts that only this host's copy has"),
  ]
  private static let requestMilliseconds = 600_000

  let node: NodeConfiguration
  private let name: String
  private let allowsIncomplete: Bool
  private let allowsInsecure: Bool
  /// Whether an incomplete restore fails even with archives of an earlier release.
  private let isStrict: Bool
  private let isCopy: Bool
  private let allowsRollback: Bool
  private let admin: AgentID?
  private let validators: [NodeID]
  private let waitMilliseconds: Int
  private let console: Console

  init(_ name: String, _ arguments: ArgumentList, _ console: Console) throws {
    self.name = name
    self.console = console
    isCopy = arguments.has("allow-copy")
    allowsIncomplete = arguments.has(ArchivedState.allowIncomplete.name)
    allowsInsecure = arguments.has("insecure")
    isStrict = arguments.has("protect")
    allowsRollback = arguments.has("allow-rollback")
    waitMilliseconds = try arguments.milliseconds("timeout", in: 0...86_400_000) ?? 1_800_000
    node = try NodeConfiguration(loading: Files.absolute(arguments.required("dir")))
    admin = arguments.value("admin").flatMap { AgentID(text: $0) }
    let listed = arguments.list("validators")
    validators =
      listed.isEmpty ? [node.node] : listed.compactMap { Digest(hexadecimal: $0).map(NodeID.init) }
    let hasSignedOptions = !listed.isEmpty || arguments.has("admin")
    let areValid =
      admin != nil && validators.count == listed.count && validators.contains(node.node)
    guard !hasSignedOptions || areValid else {
      throw UsageError(
        "--admin needs a key's ID, and --validators complete node IDs, including this node's")
    }
    // Checks that the node is running before the replay, which may take long.
    _ = try send(["command": "status"])
  }

  /// Returns the exit status. `sources` are the directories that the archives were just made from.
  func install(_ archives: ArchiveSet, trust: Genesis?, sources: [String] = []) throws -> Int32 {
    let original = try ArchivedSwarm(archives)
    guard trust != nil || !original.record.genesis.isSigned else {
      throw UsageError("a signed swarm is restored only with its trusted --genesis")
    }
    if let trust, let reason = try archives.genesis().mismatch(with: trust) {
      throw ArchiveError(
        path: archives.last.path,
        reason: "\(reason); each restore gives a swarm a new genesis, so pass that of the last one")
    }
    try checkSecurity(of: archives, original)
    if archives.mustBeComplete, !allowsIncomplete { try checkHostCount(of: original.record) }
    let check = { try checkRollback(to: archives, of: original.record.genesis, sources: sources) }
    if let rollback = try check() { console.error(rollback) }
    // The original may have run on until it was terminated during the replay.
    let (reply, memories, hasAllMemories) = try create(from: archives, trust: trust) {
      _ = try check()
    }
    console.line(
      reply.wasResumed
        ? "\(name) was already restored from this data; to start again, terminate it first"
        : "restored \(name) on \(node.settings.name); memories: \(memories)")
    if isCopy, !original.scope.webhooks.isEmpty {
      console.error("its webhooks are paused; POST /webhooks/ID/resend resumes one")
    }
    let missing = try (admin == nil ? grow(like: original.record) : []) + reply.missing
    for line in missing { console.error("missing: \(line)") }
    let mustBeComplete = (archives.mustBeComplete || isStrict) && !allowsIncomplete
    let isComplete = missing.isEmpty && hasAllMemories
    return mustBeComplete && !isComplete ? ExitStatus.failure : ExitStatus.success
  }

  /// Throws if this node lacks a protection that the swarm's hosts had. With archives of an earlier
  /// release, whose restores keep their exit status, it only reports that.
  private func checkSecurity(of archives: ArchiveSet, _ original: ArchivedSwarm) throws {
    var lacking = try archives.recordedSecurity().subtracting(NodeSecurity(node))
    // Any host can make the backups, and `no-backups` reports that none does.
    lacking.remove(.scheduledBackups)
    let settings = original.scope.settings
    if settings.isOn(.registration), settings.isOn(.reads) { lacking.remove(.closedAccess) }
    // `SwarmRestore` refuses that, whatever the options are.
    if original.record.settings.isEncrypted { lacking.remove(.encryptionAtRest) }
    guard !lacking.isEmpty else { return }
    let fact = "what the hosts of \(original.record.name) had and this node lacks: \(lacking.names)"
    guard archives.mustBeComplete, !allowsInsecure else {
      return console.error("missing: \(fact)")
    }
    throw WorkFailure("a restore would drop \(fact); choose another --dir, or pass --insecure")
  }

  /// Throws if the swarm could not get as many hosts as it had.
  private func checkHostCount(of swarm: SwarmRecord) throws {
    // A node of the previous release does not count them; the growth then finds what is missing.
    let reachable: Int64? = try send(["command": "status"]).field(ifPresent: "eligibleHosts")
    guard let count = admin == nil ? reachable.map({ Int($0) }) : validators.count,
      count < swarm.intendedHosts
    else { return }
    let remedy = admin == nil ? "start or add nodes" : "list more --validators"
    throw WorkFailure(
      "\(swarm.name) had \(swarm.intendedHosts) hosts, and would get only \(count); \(remedy), or "
        + "pass --allow-incomplete")
  }

  /// Throws if this host's copy of a signed swarm is ahead of the archives, or describes the
  /// rollback if the operator allows it.
  private func checkRollback(to archives: ArchiveSet, of swarm: SwarmGenesis, sources: [String])
    throws -> String?
  {
    let isBesideOriginal = isCopy && name != swarm.name
    guard swarm.isSigned, !isBesideOriginal else { return nil }
    let rollback = try SignedRollback.find(below: archives, on: node) { copy in
      let isEarlierRun =
        copy.state == .hosted && copy.genesis?.base?.chain == swarm.chain
        && copy.genesis?.nonce == admin.map(SwarmGenesis.nonce)
      return isEarlierRun || sources.contains { Files.areSame($0, copy.directory) }
    }
    guard let rollback else { return nil }
    let fact = "this host's copy of \(rollback.copy.name) \(rollback.reason)"
    guard allowsRollback else {
      let directory = rollback.copy.directory
      throw WorkFailure(
        "\(fact), so a question could get a second verdict; continue from that copy with "
          + "'swarmoracle swarm recover \(rollback.copy.name) "
          + "--from \(ShellText.quoted(directory)) "
          + "--genesis \(ShellText.quoted("\(directory)/\(Genesis.fileName)")) --apply' and the "
          + "same --dir, --admin and --validators, as every host must with its own copy; or pass "
          + "--allow-rollback to drop its verdicts")
    }
    return "\(fact); its later verdicts are dropped, and their receipts stay valid"
  }

  private func create(from archives: ArchiveSet, trust: Genesis?, beforeCommit: () throws -> Void)
    throws -> (RestoreReply, memories: Int, hasAllMemories: Bool)
  {
    try TemporaryDirectory.withExclusive("swarm", in: "\(node.dataDirectory)/restoring") {
      staging in
      let restored = try SwarmRestore.prepare(
        archives, trust: trust, as: name, on: validators, of: node.genesis, admin: admin,
        under: node.masterKey,
        in: staging)
      let report = try restored.complete([(node.nodeKey, restored.data)], from: archives, console)
      try beforeCommit()
      if admin != nil {
        let copies = try Survivor.all(of: node, isRunning: true)
        if copies.contains(where: { $0.genesis == restored.genesis.swarm && $0.state == .orphaned })
        {
          throw WorkFailure(
            "this restore was made before, and terminated; pass a new key as --admin")
        }
        console.error("the new chain ID is \(restored.genesis.chain.digest.hexadecimal)")
        console.error(
          "its genesis will be \(node.swarmsDirectory)/"
            + "\(restored.genesis.swarm?.directoryName ?? name)/\(Genesis.fileName)")

      }
      let reply = try send([
        "command": "restore", "from": .string(staging), "allowCopy": .bool(isCopy),
        "protect": .bool(true), "join": .bool(validators.first != node.node),
      ])
      return (try RestoreReply(from: reply), report.memories, report.isComplete)
    }
  }

  /// Adds hosts and validators, and describes those that are missing.
  private func grow(like old: SwarmRecord) throws -> [String] {
    let request: JSONValue = [
      "command": "grow", "swarm": .string(name), "hosts": .number(old.intendedHosts),
      "prefer": .strings(old.activeHosts.map(\.key.hexadecimal)),
    ]
    var backoff = Backoff(milliseconds: waitMilliseconds)
    var printed = Set<String>()
    while true {
      let reply = try GrowthReply(from: send(request))
      guard let reason = reply.waitingFor.map(ScreenText.sanitized) else {
        console.line("hosts: \(reply.hosts); validators: \(reply.validators)")
        return shortfall(of: reply, intendedHosts: Int64(old.intendedHosts))
      }
      if printed.insert(reason).inserted { console.error("waiting for \(reason)") }
      guard backoff.wait() else {
        return [
          "hosts or validators, still waiting for \(reason); see swarm health, and run the "
            + "command again"
        ]
      }
    }
  }

  private func shortfall(of reply: GrowthReply, intendedHosts: Int64) -> [String] {
    var lines: [String] = []
    if reply.hosts < intendedHosts {
      lines.append(
        "\(intendedHosts - reply.hosts) of \(intendedHosts) hosts, because no other node "
          + "is reachable and eligible; add nodes, then use swarm hosts")
    }
    if reply.validators < reply.hosts {
      lines.append(
        "\(reply.hosts - reply.validators) validators; use validators change --swarm \(name)")
    }
    return lines
  }

  private func send(_ request: JSONValue) throws -> ResponseDecoder {
    try AdminRequests.read(
      AdminRequests.line(request), fromNodeIn: node.directory,
      timeoutMilliseconds: Self.requestMilliseconds)
  }
}

/// The response to the admin command `restore`.
private struct RestoreReply: ResponseDecodable {
  /// Whether an earlier run had already created the swarm.
  let wasResumed: Bool
  /// The protection that could not be restored.
  let missing: [String]

  init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    wasResumed = try decoder.field("resumed")
    missing = try decoder.field("missing")
  }
}

/// The response to the admin command `grow`.
private struct GrowthReply: ResponseDecodable {
  /// `nil` once the swarm cannot grow further.
  let waitingFor: String?
  let hosts: Int64
  let validators: Int64

  init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    waitingFor = try decoder.field("waiting")
    hosts = try decoder.field("hosts")
    validators = try decoder.field("validators")
  }
}
