internal import Configuration
internal import Glibc
internal import JSONText
internal import Platform
internal import ProgramKit
internal import Reactor

/// The `node join` command, which turns an archive, an invitation or a join token into a running
/// node.
struct JoinCommand {
  private static let serviceRoot = "/var/lib/swarmoracle"

  static func command(_ runNode: @escaping Tool.NodeProgram) -> Subcommand {
    Subcommand(
      "node join", group: .node,
      summary: "Create and start a node from an invitation, a planned archive or a token",
      usage: "FILE",
      details: """
        FILE is an invitation from member add or member replace, an archive from cluster plan
        --archives, a join token, or - for standard input. It may also be a directory of them,
        as in a container; a node that exists is then started whatever that holds.
        Creates the node's directory with its address, certificate, access policy and
        encryption, starts it, and shows progress until it has its roles. An initial member
        first asks the others whether the cluster has run, and founds it only if all say no.
        On a network address the node uses TLS, tokens and encryption, unless the cluster is
        insecure. If FILE has no certificate, it gets one from a new CA: see its ca.crt.
        Run as root with the package installed and without --dir, it enables the systemd
        service. Otherwise the node runs in the background and logs to node.log. The node
        keeps trying until the invitation expires; the command gives up after 30 s without
        admission, and can be run again.
        """,
      options: [
        .value("dir", letter: "d", "DIR", "node directory (default: the node's name)"),
        .value("listen", "IP", "address to listen on (default: HOST if it is local, or all)"),
        .value("advertise", "HOST", "this host's address for peers (default: as invited)"),
        StartOptions.seedsOption,
        .value("master-key", "FILE", "encrypt with this key; generated if missing"),
        .flag("insecure", "add no TLS, tokens or encryption that FILE does not have"),
        .value("settings", "FILE", "merge this JSON object into node.json; null removes a key"),
        .value(
          "founded", "ANSWER", choices: ["yes", "no"],
          "whether the cluster has run, instead of asking the other initial members"),
        .flag("foreground", "run the node in this process, as in a container"),
        .flag("no-start", "only create the directory, to edit node.json first"),
        OperatorSession.timeoutOption, .output,
      ], positionalMax: 1,
      examples: [
        .init("node join node-2.example.invitation", "on node-2.example"),
        .init("node join group.invitation --settings fleet.json", "on any host of a group"),
        .init("node join node-1.tar", "an initial member"),
      ]
    ) { arguments, console in
      let timeout = try OperatorSession.timeout(arguments)
      let join = try Self(arguments, console)
      try join.install()
      if arguments.has("foreground") {
        return runNode(try join.installer.options.load(join.directory))
      }
      try join.report(arguments.has("no-start") ? nil : join.start(waiting: timeout))
      return ExitStatus.success
    }
  }

  private let arguments: ArgumentList
  private let console: Console
  /// `nil` if a directory of secrets is given, and not needed.
  private let credential: JoinCredential?
  private let isFromDirectory: Bool
  private let installer: NodeInstaller
  private let isService: Bool

  private init(_ arguments: ArgumentList, _ console: Console) throws {
    self.arguments = arguments
    self.console = console
    let source = try arguments.argument(0, "FILE")
    let secrets = Files.isDirectory(source) ? SecretsDirectory(path: source) : nil
    isFromDirectory = secrets != nil
    if isFromDirectory, Files.exists(Files.resolve(NodeSettings.fileName, in: source)) {
      throw UsageError("\(source) is a node's directory; run node start --dir with it")
    }
    let hasUnit = ["/etc", "/lib", "/usr/lib"].contains {
      Files.exists("\($0)/systemd/system/swarmoracle@.service")
    }
    isService =
      hasUnit && geteuid() == 0 && Files.exists("/run/systemd/system") && !arguments.has("dir")
      && !arguments.has("foreground")
    let options = try StartOptions(arguments)
    let patch = try arguments.value("settings").map(SettingsPatch.init)
    func makeInstaller(_ directory: String) throws -> NodeInstaller {
      NodeInstaller(
        directory: try Files.absolute(directory), arguments: arguments, console: console,
        options: options, patch: patch, suppliedMasterKey: secrets?.masterKeyFile)
    }
    let given = try arguments.value("dir").map(makeInstaller)
    if let secrets, let given, given.hasMember || (given.hasNode && secrets.credentialFile == nil) {
      credential = nil
      installer = given
      return
    }
    if let secrets, secrets.credentialFile == nil { throw secrets.emptiness }
    let credential = try JoinCredential(secrets?.credentialFile ?? source)
    let name = try patch?.name ?? credential.nodeName
    try Invitation.check(name: name, source: "the node's name (the host name, or in --settings)")
    self.credential = credential
    installer = try given ?? makeInstaller((isService ? "\(Self.serviceRoot)/" : "") + name)
  }

  private var directory: String { installer.directory }
  private var unit: String { "swarmoracle@\(Files.name(of: directory))" }
  private func path(_ name: String) -> String { Files.resolve(name, in: directory) }

  private func install() throws {
    if isFromDirectory { installer.restrictAccess() }
    let mustStay = isFromDirectory && installer.hasMember
    guard let credential, !mustStay else { return try installer.update() }
    if installer.hasNode {
      if try installer.isOrigin(credential) { return try installer.update() }
      guard !installer.hasMember else {
        throw ConfigurationError(
          source: directory, reason: "this directory already holds a node; choose another --dir")
      }
      try stop()
      try installer.setAsideUnadmittedNode()
    }
    try installer.create(from: credential)
  }

  private func report(_ outcome: JoinProgress.Outcome?) throws {
    let settings = try NodeSettings(contentsOf: path(NodeSettings.fileName))
    var result: JSONValue = [
      "name": .string(settings.name), "dir": .string(directory), "api": .string(settings.apiURL),
    ]
    let text: String
    switch outcome {
    case nil: text = "is in \(directory)"
    case .waiting(let reason): text = "runs at \(settings.apiURL), \(reason)"
    case .running: text = "has joined at \(settings.apiURL)"
    case .changed(let change):
      result = result.merging(["change": change.json])
      text = "has joined at \(settings.apiURL), \(JoinProgress.summary(change))"
    }
    console.write(arguments, result, "\(settings.name) \(text)\n")
  }

  // MARK: The process

  private func stop() throws {
    if isService { try run("systemctl", "stop", unit) }
    for process in JoinProgress.processes(in: directory) where process.send(SIGTERM) {
      _ = process.waitForExit(milliseconds: LocalCluster.shutdownMilliseconds)
    }
  }

  /// Starts the node unless it runs, and follows it until it has nothing left to do.
  private func start(waiting milliseconds: Int) throws -> JoinProgress.Outcome? {
    try Files.removeIfPresent(path(NodeConfiguration.refusedFileName))
    // A node that is asking its peers reads the operator's answer only when it starts.
    if arguments.has("founded"), Files.exists(path(NodeConfiguration.inquiryFileName)) {
      try stop()
    }
    var process = JoinProgress.processes(in: directory).first
    if isService {
      let keys = "\(Self.serviceRoot)/master-keys"
      for owned in [directory, keys] where Files.exists(owned) {
        try run("chown", "-R", "swarmoracle:", owned)
      }
      try run("systemctl", "enable", "--now", "--no-block", unit)
      console.error("started the service \(unit)")
    } else if process == nil {
      // The node would report a mistake in its settings only in its log.
      _ = try installer.options.load(directory)
      process = try NodeLauncher.thisProgram().start(directory)
      console.error(
        "started process \(process?.pid ?? 0); its log is \(path(LocalCluster.logName))")
    }
    guard milliseconds > 0 else { return nil }
    do {
      return try JoinProgress.follow(
        in: directory, isService ? nil : process,
        hasChange: credential?.token?.isInvitation ?? false, milliseconds: milliseconds, console)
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
