internal import Configuration
internal import Glibc
internal import JSONText
internal import Platform
internal import ProgramKit
internal import Reactor

/// The `node join` command, which turns an invitation into a running node.
struct JoinCommand {
  private static let serviceRoot = "/var/lib/swarmoracle"

  static func command(_ runNode: @escaping Tool.NodeProgram) -> Subcommand {
    Subcommand(
      "node join", group: .node, summary: "Create and start a node from an invitation",
      usage: "FILE",
      details: """
        FILE is an invitation from member add or member replace, or - for standard input.
        Creates the node's directory with its address, certificate, access policy and
        encryption, starts it, and shows progress until it has its roles.

        Run as root with the package installed and without --dir, it enables the systemd
        service. Otherwise the node runs in the background and logs to node.log. The node
        keeps trying until the invitation expires; the command gives up after 30 s without
        admission, and can be run again.
        """,
      options: [
        .value("dir", letter: "d", "DIR", "node directory (default: the node's name)"),
        .value("listen", "IP", "address to listen on (default: HOST if it is local, or all)"),
        .value("master-key", "FILE", "encrypt with this key; generated if missing"),
        .flag("foreground", "run the node in this process, as in a container"),
        .flag("no-start", "only create the directory, to edit node.json first"),
        OperatorSession.timeoutOption, .output,
      ], positionalMax: 1,
      examples: [.init("node join node-2.example.invitation", "on node-2.example")]
    ) { arguments, console in
      let (join, timeout) = try (Self(arguments, console), OperatorSession.timeout(arguments))
      try join.install()
      if arguments.has("foreground") {
        return runNode(try NodeConfiguration(loading: join.directory))
      }
      var result: JSONValue = [
        "name": .string(join.invitation.name), "dir": .string(join.directory),
        "api": .string(join.invitation.apiURL),
      ]
      var text = "is in \(join.directory)"
      if !arguments.has("no-start"), let change = try join.start(waiting: timeout) {
        result = result.merging(["change": change.json])
        text = "has joined at \(join.invitation.apiURL), \(JoinProgress.summary(change))"
      }
      console.write(arguments, result, "\(join.invitation.name) \(text)\n")
      return ExitStatus.success
    }
  }

  private let arguments: ArgumentList
  private let console: Console
  private let invitation: Invitation
  private let directory: String
  private let isService: Bool

  private init(_ arguments: ArgumentList, _ console: Console) throws {
    (self.arguments, self.console) = (arguments, console)
    invitation = try Invitation(contentsOf: arguments.argument(0, "FILE"))
    let hasUnit = ["/etc", "/lib", "/usr/lib"].contains {
      Files.exists("\($0)/systemd/system/swarmoracle@.service")
    }
    isService =
      hasUnit && geteuid() == 0 && Files.exists("/run/systemd/system") && !arguments.has("dir")
      && !arguments.has("foreground")
    directory = try Files.absolute(
      arguments.value("dir") ?? (isService ? "\(Self.serviceRoot)/" : "") + invitation.name)
  }

  private var unit: String { "swarmoracle@\(invitation.name)" }

  private func path(_ name: String) -> String { Files.resolve(name, in: directory) }

  // MARK: The directory

  private func install() throws {
    if Files.exists(path(NodeSettings.fileName)) {
      let token = path(NodeConfiguration.joinTokenFileName)
      if Files.exists(token), try SecretFile.read(token) == invitation.token.text { return }
      try setAsideRefusedNode()
    }
    try invitation.token.checkExpiry(atMilliseconds: SystemClock.wallMilliseconds)
    let settings = try settings()
    try Files.makeDirectory(directory, mode: 0o700)
    let files = try StagedFiles(in: directory, marker: NodeSettings.fileName)
    guard !files.didResume else { return }
    try files.make { staging in
      let master = try masterKeyFile.map {
        try EncryptionCommands.masterKey($0, for: NodeEncryption(directory, settings), console)
      }
      _ = try NodeKey.create(at: "\(staging)/\(settings.keyFile)", under: master)
      for (name, bytes) in invitation.files {
        try Files.create("\(staging)/\(name)", bytes, mode: 0o600)
      }
      try NodeConfiguration.write(
        settings, genesis: invitation.token.genesis, operatorToken: nil,
        joinToken: invitation.token, under: master, in: staging)
    }
  }

  /// Makes room for a new invitation, if the node of an earlier one was never admitted.
  private func setAsideRefusedNode() throws {
    guard Files.exists(path(NodeConfiguration.joinTokenFileName)),
      !Files.exists(path(NodeConfiguration.joinedFileName))
    else {
      throw ConfigurationError(
        source: directory, reason: "this directory already holds a node; choose another --dir")
    }
    if isService { try run("systemctl", "stop", unit) }
    for process in JoinProgress.processes(in: directory) where process.send(SIGTERM) {
      _ = process.waitForExit(milliseconds: LocalCluster.shutdownMilliseconds)
    }
    let names =
      Invitation.fileNames + [
        NodeKey.fileName, Genesis.fileName, NodeConfiguration.refusedFileName,
        NodeConfiguration.joinTokenFileName, NodeSettings.fileName,
      ]
    let aside = try Files.makeUniqueDirectory("not-admitted-", in: directory)
    for name in names { try Files.moveIfPresent(path(name), to: "\(aside)/\(name)") }
    console.error("the files of the earlier invitation are in \(aside)")
  }

  private var masterKeyFile: String? {
    get throws {
      try arguments.value("master-key").map(Files.absolute)
        ?? (invitation.isEncrypted
          ? "\(Files.parent(of: directory))/master-keys/\(invitation.name).key" : nil)
    }
  }

  private func settings() throws -> NodeSettings {
    let (address, listen) = (invitation.token.address, try listenAddress())
    var settings = NodeSettings(
      name: invitation.name, transport: listen, api: listen.withPort(invitation.apiPort))
    for (port, kind) in [(listen, PortReservation.Kind.udp), (settings.apiListen, .tcp)]
    where PortReservation.isInUse(port, kind) {
      throw WorkFailure(
        "\(kind == .udp ? "UDP" : "TCP") port \(port) is in use;"
          + " stop its process, or invite this node with other ports"
      )
    }
    (settings.transportAdvertise, settings.apiAdvertise) = (
      address, address.withPort(invitation.apiPort)
    )
    settings.transportSeeds = Array(invitation.peers.prefix(SeedAddress.countMax))
    (settings.access, settings.isEdge, settings.masterKeyFile) = (
      invitation.access, invitation.isEdge, try masterKeyFile
    )
    settings.apiTLS = invitation.hasCertificate ? PrivateAuthority.tlsFiles : nil
    settings.operatorTokenFile = OperatorToken.hashFileName
    return settings
  }

  /// A name may move to another address, and a host often resolves its own to a loopback one. So a
  /// node with a name, or behind NAT, listens on all addresses of the members' family.
  private func listenAddress() throws -> NetworkAddress {
    let address = invitation.token.address
    if !arguments.has("listen"), let numeric = address.numeric, PortReservation.isLocal(numeric) {
      return numeric
    }
    let peers = invitation.peers.prefix(4).flatMap {
      HostLookup.addresses(of: $0.host, port: $0.port)
    }.compactMap { NetworkAddress("\($0)") }
    let isIPv6 = address.numeric?.isIPv6 ?? (!peers.isEmpty && peers.allSatisfy(\.isIPv6))
    let host =
      arguments.value("listen")
      ?? (address.isLoopback ? (isIPv6 ? "::1" : "127.0.0.1") : isIPv6 ? "::" : "0.0.0.0")
    guard let listen = NetworkAddress(host: host, port: address.port) else {
      throw UsageError("--listen is '\(host)': expected an IP address without a port")
    }
    return listen
  }

  // MARK: The process

  /// Starts the node unless it runs, and returns its change once that has no steps left.
  private func start(waiting milliseconds: Int) throws -> AdminStatusView.OwnChange? {
    try Files.removeIfPresent(path(NodeConfiguration.refusedFileName))
    var process = JoinProgress.processes(in: directory).first
    if isService {
      let keys = "\(Self.serviceRoot)/master-keys"
      for owned in [directory, keys] where Files.exists(owned) {
        try run("chown", "-R", "swarmoracle:", owned)
      }
      try run("systemctl", "enable", "--now", "--no-block", unit)
      console.error("started the service \(unit)")
    } else if process == nil {
      process = try NodeLauncher.thisProgram().start(directory)
      console.error(
        "started process \(process?.pid ?? 0); its log is \(path(LocalCluster.logName))")
    }
    guard milliseconds > 0 else { return nil }
    do {
      return try JoinProgress.follow(
        in: directory, isService ? nil : process, milliseconds: milliseconds, console)
    } catch let refusal as JoinProgress.Refusal where isService {
      // It would be restarted every second.
      try run("systemctl", "disable", "--now", unit)
      throw refusal
    }
  }

  private func run(_ program: String, _ words: String...) throws {
    let process = try ProcessLaunch(
      program: program, arguments: words, input: .nothing, output: .nothing,
      errorOutput: .inherited, relation: .shared
    ).start()
    var status: Int32 = 0
    guard waitpid(process, &status, 0) == process, status == 0 else {
      throw WorkFailure("\(program) \(words.joined(separator: " ")) failed")
    }
  }
}
