internal import Platform
internal import AdminSocket
internal import Configuration
internal import JSONText
internal import LaneStorage
internal import Primitives
internal import ProgramKit
internal import Records

/// Looks at the node of a directory, whether it runs or not, and changes nothing.
struct NodeDoctor {
  /// How long the node may take for an answer, in milliseconds.
  static let patience = 5_000

  let directory: String
  let settings: NodeSettings
  /// All that the directory holds, or why it cannot be loaded.
  let configuration: Result<NodeConfiguration, any Error>
  /// The process that runs the node.
  let process: Int32?
  /// What the node says of itself.
  let status: JSONValue?
  /// Why it says nothing, when the credentials are to blame.
  private(set) var refusal: (any Error)?
  let neighbours: [Neighbour]
  let credentials: APICredentials
  private let names: NodeNames

  /// Finds a node and asks it, and others, how they are.
  init(_ directory: String, _ credentials: APICredentials, local: [ClusterFile.Node]) throws {
    self.directory = directory
    self.credentials = credentials
    settings = try NodeSettings(contentsOf: Files.resolve(NodeSettings.fileName, in: directory))
    let loaded = Result { try NodeConfiguration(loading: directory) }
    configuration = loaded
    process = AdminClient.serverPID(
      path: Files.resolve(NodeConfiguration.adminSocketName, in: directory))
    // What was loaded is not there when it could not be.
    let own = try? loaded.get()
    let node = own?.node.key.hexadecimal
    let api = credentials.client(polling: settings.apiURL, milliseconds: NodeDoctor.patience)
    var answer: JSONValue?
    do {
      if process != nil { answer = try api.get("/v1/status") }
    } catch {
      // A node that is silent is told as such.
      if APICredentials.areRejected(error) { refusal = error }
    }
    status = node == nil || answer?["node"]?.string == node ? answer : nil
    // Who lists no members is asked for none.
    let members = status == nil ? nil : try? api.get("/v1/members")["members"]?.array
    names = NodeNames(members: members ?? [], local: local)
    let addresses =
      members.map { $0.compactMap { $0["apiAddress"]?.string } }
      ?? own?.genesis.voters.filter { !$0.isDiscoveredBySeed }.map { "\($0.api)" } ?? []
    let url = APIClient.address(settings.apiURL)
    let others = addresses.map { APICredentials.url(ofMember: $0, listedBy: url) }
    var shared = credentials
    // A member that is listed must not take the token out of TLS.
    if settings.apiTLS != nil { shared.requiresPrivateChannel = true }
    neighbours = try Neighbour.all(at: others.filter { $0 != url }, besides: node ?? "", shared)
  }

  var data: String { Files.resolve(settings.dataDirectory, in: directory) }

  /// Looks at everything; reading all that is stored takes time.
  func examine(storedData: Bool) -> [Examination] {
    var all = [configured, running, permissions, disk, clock, descriptors]
    if process == nil { all.append(ports) } else { all.append(peers) }
    if let certificate { all.append(certificate) }
    all.append(versions)
    if storedData { all.append(stored) }
    return all
  }

  // MARK: The node

  private var configured: Examination {
    switch configuration {
    case .success(let loaded):
      Examination(
        "configuration",
        "\(settings.name), id \(loaded.node.key.short), cluster \(loaded.cluster.digest.short)")
    case .failure(let error): Examination("configuration", settings.name, ["\(error)"])
    }
  }

  /// Whether it runs, and which troubles it says it has.
  private var running: Examination {
    let log = Files.resolve(LocalCluster.logName, in: directory)
    guard let process else {
      let last = NodeLog(log).lastError.map { "; last logged error: \($0)" } ?? ""
      return Examination("process", "the node is down\(last)")
    }
    if let refusal {
      let option = refusal is APIRefusal ? "a token with --token-file" : "its CA with --ca-file"
      return Examination(
        "process", "running (pid \(process))", ["the request failed (\(refusal)): pass \(option)"])
    }
    guard let status else {
      return Examination(
        "process", "running (pid \(process))",
        ["no response at \(settings.apiURL): wait, or see the end of \(log)"])
    }
    let troubles = (status["troubles"]?.array ?? []).map { trouble in
      let words = ["name", "reason", "remedy"].map { trouble[$0]?.string ?? "" }
      return "\(words[0]): \(words[1]); \(words[2])"
    }
    return Examination("process", "running (pid \(process)) and responding", troubles)
  }

  private var versions: Examination {
    var findings: [String] = []
    if let running = status?["version"]?.string, running != ThisProgram.version {
      findings.append(
        "the node runs version \(running), this binary is \(ThisProgram.version): restart the node"
      )
    }
    for other in neighbours where other.version != ThisProgram.version {
      findings.append("\(other.name) runs version \(other.version): upgrade the older nodes")
    }
    return Examination(
      "versions", "\(ThisProgram.version) here; other nodes that responded: \(neighbours.count)",
      findings)
  }

  private var peers: Examination {
    let peers = status?["peers"]?.array ?? []
    let away = peers.filter { $0["connected"]?.bool != true }
    return Examination(
      "peers", "\(peers.count - away.count) of \(peers.count) are connected",
      away.map { peer in
        "\(names[peer["node"]?.string ?? "?"]) at UDP \(peer["address"]?.string ?? "?") is"
          + " unreachable: start it, fix the network, or remove it from the cluster"
      })
  }

  /// What is stored, by the checks of `recover` while the node does not run, else of `verify`.
  private var stored: Examination {
    guard Files.isDirectory(Files.resolve("main", in: data)) else {
      return Examination("data", "none yet")
    }
    do {
      if process == nil {
        let parts = try StoppedNode(directory).parts(wantsNewLane: false)
        let command = "\(ThisProgram.name) recover \(ShellText.quoted(directory))"
        return Examination(
          "data", parts.flatMap(\.facts).joined(separator: ", "),
          parts.flatMap { part in
            part.findings.map { "\(part.path): \($0); see '\(command)'" }
          })
      }
      let places = try StoredSwarms.directories(in: directory)
      let reports = try places.map { try StoredSwarms.verify($0) }
      let findings =
        reports.flatMap(\.findings).map(\.description)
        + places.compactMap(MemoryFilesCheck.init(swarm:)).flatMap(\.findings)
      let journals = try places.flatMap {
        try StoppedNode.journalFindings(in: Files.parent(of: $0))
      }
      let control = Files.resolve(ControlLogCheck.name, in: data)
      let isSound = Files.isDirectory(control) ? try ControlLogCheck(control).isSound : true
      return Examination(
        "data", "\(reports.reduce(0) { $0 + $1.bundles }) bundles",
        findings.map { "\($0); a running node repairs this automatically" }
          + (isSound ? [] : ["the Raft log is corrupt: stop the node, then run recover"])
          + journals.map { "\($0); restart the node to repair this" })
    } catch {
      return Examination("data", "could not be checked", ["\(error)"])
    }
  }
}

/// The file to which a node writes what it logs, when that is in its directory.
struct NodeLog {
  private static let bytesMax = 256 << 10

  /// The last lines; none without a file.
  let lines: [Substring]

  init(_ path: String) {
    // A node may log elsewhere.
    let bytes = (try? Files.readEnd(path, limit: NodeLog.bytesMax)) ?? []
    let text = String(decoding: bytes, as: UTF8.self)
    // The first one may be cut.
    let lines = text.split(separator: "\n")
    self.lines = bytes.count < NodeLog.bytesMax ? lines : Array(lines.dropFirst())
  }

  var lastError: Substring? { lines.last { $0.contains(" ERROR ") } }
}
