internal import AdminSocket
internal import Configuration
internal import ControlCore
internal import LaneStorage
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Records
internal import SwarmRuntime

/// Read-only diagnostics for the running or stopped node in a directory.
struct NodeDoctor {
  /// The timeout for requests to the node.
  static let timeoutMilliseconds = 5_000

  let directory: String
  let settings: NodeSettings
  /// The full configuration, or the error from loading it.
  let configuration: Result<NodeConfiguration, any Error>
  /// The node's pid; `nil` if it is stopped.
  let process: Int32?
  /// The node's response to `GET /v1/status`.
  let status: StatusView?
  /// The error if the status request failed because the credentials were rejected.
  private(set) var refusal: (any Error)?
  let peerProbes: [PeerProbe]
  let credentials: APICredentials
  private let names: NodeNames

  /// Locates a node, and queries its status and that of its peers.
  init(_ directory: String, _ credentials: APICredentials, local: [ClusterFile.Node]) throws {
    self.directory = directory
    self.credentials = credentials
    settings = try NodeSettings(contentsOf: Files.resolve(NodeSettings.fileName, in: directory))
    let loaded = Result { try NodeConfiguration(loading: directory) }
    configuration = loaded
    process = AdminClient.serverPID(
      path: Files.resolve(NodeConfiguration.adminSocketName, in: directory))
    // A load error is reported by the configuration check.
    let localConfiguration = try? loaded.get()
    let node = localConfiguration?.node.key.hexadecimal
    // A host may resolve its own name to a loopback address, on which the node does not listen.
    let api = credentials.client(
      [settings.apiURL, settings.localAPIURL],
      retryPolicy: .probe(milliseconds: NodeDoctor.timeoutMilliseconds))
    var response: ResponseDecoder?
    do {
      if process != nil { response = try api.read("/v1/status") }
    } catch {
      // An unresponsive node is reported by the process check.
      if APICredentials.areRejected(error) { refusal = error }
    }
    let reported = try response.flatMap { try StatusView(ifFromNode: $0) }
    // Another node may respond at its address.
    status = node == nil || reported?.id == node ? reported : nil
    // Without a member list, the voters in the genesis are queried instead.
    let members = status == nil ? nil : try api.membersIfAvailable()
    names = NodeNames(members: members ?? [], local: local)
    let addresses =
      members?.map(\.apiAddress)
      ?? localConfiguration?.genesis.voters.filter { !$0.isDiscoveredBySeed }.map { "\($0.api)" }
      ?? []
    let url = APIClient.address(settings.apiURL)
    let memberURLs = addresses.map { APICredentials.url(ofMember: $0, listedBy: url) }
    var peerCredentials = credentials
    // A listed member's address must not cause the token to be sent without TLS.
    if settings.apiTLS != nil { peerCredentials.requiresPrivateChannel = true }
    peerProbes = try PeerProbe.all(
      at: memberURLs.filter { $0 != url }, excluding: node ?? "", peerCredentials)
  }

  var data: String { Files.resolve(settings.dataDirectory, in: directory) }

  /// Runs all checks; the stored data check is slow.
  func examine(storedData: Bool) -> [CheckResult] {
    var results = [configurationCheck, processCheck, permissions, disk, clock, descriptors]
    if process != nil {
      if let memberStatus { results.append(peers(memberStatus.peers)) }
    } else if admissionStatus == nil {
      results.append(ports)
    }
    if let certificate { results.append(certificate) }
    results.append(versions)
    if case .success(let loaded) = configuration {
      results += [access(loaded), network(loaded), backups(loaded)]
    }
    results += swarms
    if storedData { results.append(dataCheck) }
    return results
  }

  // MARK: The node

  private var configurationCheck: CheckResult {
    switch configuration {
    case .success(let loaded):
      CheckResult(
        "configuration",
        "\(settings.name), id \(loaded.node.key.short), cluster \(loaded.cluster.digest.short)")
    case .failure(let error): CheckResult("configuration", settings.name, ["\(error)"])
    }
  }

  /// The check of the process and its reported health conditions.
  private var processCheck: CheckResult {
    let log = Files.resolve(LocalCluster.logName, in: directory)
    guard let process else {
      if let reason = admissionStatus {
        return CheckResult("process", "not a member yet", [reason])
      }
      let last = NodeLog(log).lastError.map { "; last logged error: \($0)" } ?? ""
      return CheckResult("process", "the node is down\(last)")
    }
    if let refusal {
      let option = refusal is APIRefusal ? "a token with --token-file" : "its CA with --ca-file"
      return CheckResult(
        "process", "running (pid \(process))", ["the request failed (\(refusal)): pass \(option)"])
    }
    guard let status else {
      return CheckResult(
        "process", "running (pid \(process))",
        ["no response at \(settings.apiURL): wait, or see the end of \(log)"])
    }
    let conditions = status.conditions.map(\.text)
    return CheckResult("process", "running (pid \(process)) and responding", conditions)
  }

  /// The protection of each swarm; for a stopped node, its orphans. Low failure tolerance is
  /// shown, but is no finding.
  private var swarms: [CheckResult] {
    guard process == nil else {
      return (memberStatus?.protection ?? []).map {
        CheckResult(
          "swarm", "\($0.name): " + ([$0.summary] + $0.warnings).joined(separator: "; "),
          $0.problems)
      }
    }
    // The configuration and data checks report unreadable files.
    let copies = (try? Survivor.all(of: configuration.get(), isRunning: false)) ?? []
    return copies.filter { copy in
      guard copy.state == .orphaned else { return false }
      let swarms = copy.log?.state.swarms ?? []
      let wasRestored = swarms.contains {
        $0.genesis.base?.chain == copy.configuration.genesis.chain
      }
      return !wasRestored
    }.map {
      CheckResult(
        "swarm", "\($0.name): orphaned",
        [
          "the Raft log lacks it; unless other nodes have the log, see '\(ThisProgram.name) swarm "
            + "recover \($0.name) --from \(ShellText.quoted(directory))'"
        ])
    }
  }

  /// The reason why a node that has tried to join is not admitted.
  private var admissionStatus: String? {
    guard case .success(let loaded) = configuration, loaded.joinToken != nil else { return nil }
    return JoinProgress.refusal(in: directory) ?? JoinProgress.obstacle(in: directory)
  }

  /// The advice is no finding, since a cluster of several operators has no operator key.
  private func access(_ node: NodeConfiguration) -> CheckResult {
    let remedy =
      node.operatorKey == nil
      ? "'\(ThisProgram.name) operator init' once, 'node trust' on each host,"
        + " and 'operator rotate-token'"
      : "'\(ThisProgram.name) operator rotate-token'"
    let policy =
      node.accessPolicy.map {
        "\($0.isClosed ? "closed" : "open"), with one operator token for the cluster"
      }
      ?? "set per node, so a node that joins with a ticket has its own operator token"
      + " and can open the cluster; to prevent that, run \(remedy)"
    let key =
      node.operatorKey.map { "operator key \($0.short)" }
      ?? "no operator key is pinned (see node trust)"
    let holdsKey = Files.exists("\(directory)/\(OperatorKey.fileName)")
    return CheckResult(
      "access", "\(key); \(policy)",
      holdsKey
        ? [
          "move \(OperatorKey.fileName) off this host: with it, this node could change the "
            + "validators"
        ] : [])
  }

  private var versions: CheckResult {
    var findings = ThisProgram.quickBuildWarning.map { [$0] } ?? []
    if let version = status?.version, version != ThisProgram.version {
      findings.append(
        "the node runs version \(version), this binary is \(ThisProgram.version): "
          + "restart the node"
      )
    }
    for other in peerProbes where other.version != ThisProgram.version {
      findings.append("\(other.name) runs version \(other.version): upgrade the older nodes")
    }
    return CheckResult(
      "versions", "\(ThisProgram.version) here; other nodes that responded: \(peerProbes.count)",
      findings)
  }

  /// The status of a node that still belongs to its cluster.
  var memberStatus: StatusView? { status.flatMap { $0.isRemoved ? nil : $0 } }

  private func peers(_ peers: [StatusView.Peer]) -> CheckResult {
    let disconnected = peers.filter { !$0.isConnected }
    return CheckResult(
      "peers", "\(peers.count - disconnected.count) of \(peers.count) are connected",
      disconnected.map { peer in
        "\(names[peer.id]) at UDP \(peer.address) is"
          + " unreachable: start it, fix the network, or remove it from the cluster"
      })
  }

  /// The check of stored data: as in `recover` for a stopped node, otherwise as in `verify`.
  private var dataCheck: CheckResult {
    guard Files.isDirectory(Files.resolve("main", in: data)) else {
      return CheckResult("data", "none yet")
    }
    do {
      if process == nil {
        let parts = try StoppedNode(directory).parts(wantsNewLane: false)
        let command = "\(ThisProgram.name) recover \(ShellText.quoted(directory))"
        return CheckResult(
          "data", parts.flatMap(\.facts).joined(separator: ", "),
          parts.flatMap { part in
            part.findings.map { "\(part.path): \($0); see '\(command)'" }
          })
      }
      let paths = try StoredSwarms.directories(in: directory)
      let reports = try paths.map { try StoredSwarms.verify($0) }
      let findings =
        reports.flatMap(\.findings).map(\.description)
        + paths.compactMap(MemoryFilesCheck.init(swarm:)).flatMap(\.findings)
      let ledgers = paths.flatMap(VerifyCommand.ledgerFindings)
      let journals = try paths.flatMap {
        try StoppedNode.journalFindings(in: Files.parent(of: $0))
      }
      let control = Files.resolve(ControlLogCheck.name, in: data)
      let isValid = Files.isDirectory(control) ? try ControlLogCheck(control).isValid : true
      return CheckResult(
        "data", "\(reports.reduce(0) { $0 + $1.bundles }) bundles",
        findings.map { "\($0); a running node repairs this automatically" }
          + ledgers.map { "\($0); stop the node, then run recover" }
          + (isValid ? [] : ["the Raft log is corrupt: stop the node, then run recover"])
          + journals.map { "\($0); restart the node to repair this" })
    } catch {
      return CheckResult("data", "could not be checked", ["\(error)"])
    }
  }
}

/// The tail of the log file in a node's directory.
struct NodeLog {
  private static let bytesMax = 256 << 10

  /// The last lines; none without a file.
  let lines: [Substring]

  init(_ path: String) {
    // A node may log elsewhere.
    let bytes = (try? Files.readEnd(path, limit: NodeLog.bytesMax)) ?? []
    let text = String(decoding: bytes, as: UTF8.self)
    // The first line may be incomplete.
    let lines = text.split(separator: "\n")
    self.lines = bytes.count < NodeLog.bytesMax ? lines : Array(lines.dropFirst())
  }

  var lastError: Substring? { lines.last { $0.contains(" ERROR ") } }
}
