internal import Encryption
internal import Configuration
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Records

/// The commands for one node.
enum NodeCommands {
  /// Returns all node commands; `runNode` is the entry point of `node start`.
  static func all(_ runNode: @escaping Tool.NodeProgram) -> [Subcommand] {
    [
      JoinCommand.command(runNode), initialize, start(runNode), HealthCommand.command,
      TopCommand.command, joinToken,
      SettingsCommand.command,
      ValidatorCommands.list, ValidatorCommands.change, ValidatorCommands.resume,
      AcknowledgeLossCommand.command,
    ]
  }

  private static let initialize = Subcommand(
    "node init", group: .node,
    summary: "Create a node directory with a key, configuration and token",
    details: """
      Prefer cluster plan to found a cluster, and member add to grow it.

      Without --join, the node starts a new cluster. With --join, it stores the join token
      and joins that cluster when it starts. To join a secure cluster, also pass --secure,
      and --credentials with a directory created by cluster credentials.
      """,
    options: [
      .value("dir", letter: "d", "DIR", "node directory"),
      .value("name", "NAME", "display name of the node (default: node)"),
      .value("cluster", "NAME", "display name of the new cluster (default: swarm)"),
      .value("listen", "ADDRESS", "listen address for peers (default: 127.0.0.1:4001)"),
      .value("advertise", "ADDRESS", "address advertised to peers (default: same as --listen)"),
      StartOptions.seedsOption,
      .value("api", "ADDRESS", "listen address of the API (default: 127.0.0.1:8001)"),
      .value(
        "api-advertise", "ADDRESS", "API address advertised to clients (default: same as --api)"),
      .value("join", "TICKET", "join a cluster with a join token from node ticket"),
      .flag("secure", "always require tokens for registration and reads"),
      .value("master-key", "FILE", "encrypt the node with this key; generated if missing"),
      .value("credentials", "DIR", "copy a certificate and the operator token's hash from DIR"),
    ],
    examples: [
      Subcommand.Example("node init --dir n1", "the first node of a new cluster"),
      Subcommand.Example(
        "node init --dir n2 --listen 192.0.2.2:4001 --join sot1_…",
        "a node that joins an existing cluster"),
    ]
  ) { arguments, console in
    let directory = try Files.absolute(try arguments.required("dir"))
    let path = Files.resolve(NodeSettings.fileName, in: directory)
    let alreadyExists = ConfigurationError(
      source: path, reason: "this directory already holds a node; choose another --dir")
    guard !Files.exists(path) else { throw alreadyExists }
    var settings = try settings(arguments)
    let credentials = try NodeCredentials(arguments.value("credentials"))
    credentials.apply(to: &settings)
    let joinToken = try arguments.value("join").map(parseJoinToken)
    if joinToken != nil { settings.joinTokenFile = NodeConfiguration.joinTokenFileName }
    try Files.makeDirectory(directory, mode: 0o700)
    let files = try StagedFiles(in: directory, marker: NodeSettings.fileName)
    if !files.didResume {
      try files.make { staging in
        let master = try settings.masterKeyFile.map {
          try EncryptionCommands.masterKey($0, for: NodeEncryption(directory, settings), console)
        }
        let key = try NodeKey.create(
          at: Files.resolve(settings.keyFile, in: staging), under: master)
        let genesis = try joinToken?.genesis ?? makeGenesis(settings, key, arguments)
        try credentials.write(in: staging)
        if !credentials.hasTokenHash {
          try OperatorToken.generate().create(
            at: "\(staging)/\(settings.operatorTokenFile)", under: master)
        }
        if joinToken == nil, arguments.has("secure") {
          try close(genesis, tokenFile: settings.operatorTokenFile, in: staging)
        }
        try NodeConfiguration.write(
          settings, genesis: genesis, operatorToken: nil,
          joinToken: joinToken, under: master, in: staging)
      }
    }
    let node = try NodeConfiguration(loading: directory)
    // The files of an interrupted command are reused only if the settings match.
    guard node.settings == settings else { throw alreadyExists }
    if arguments.has("secure"), settings.apiTLS == nil, !settings.apiListen.isLoopback {
      console.error(
        "warning: without a certificate in --credentials, tokens are sent in plain text")
    }
    console.line("node     \(node.node.key.hexadecimal)")
    console.line("cluster  \(node.cluster.digest.hexadecimal)")
    console.line(
      "start it with: \(ThisProgram.name) node start --dir \(ShellText.quoted(directory))")
    return ExitStatus.success
  }

  private static func settings(_ arguments: ArgumentList) throws -> NodeSettings {
    let listen = try address("listen", arguments) ?? address("127.0.0.1:4001", "--listen")
    let api = try address("api", arguments) ?? address("127.0.0.1:8001", "--api")
    var settings = NodeSettings(
      name: arguments.value("name") ?? "node", transport: listen, api: api)
    settings.transportAdvertise = try advertised("advertise", arguments, listen)
    settings.apiAdvertise = try advertised("api-advertise", arguments, api)
    settings.transportSeeds = try StartOptions.seeds(arguments)
    settings.masterKeyFile = try arguments.value("master-key").map(Files.absolute)
    if arguments.has("secure") { settings.access = .closed }
    // Validates the settings as the loader will, before anything is written.
    return try NodeSettings(json: settings.json, source: "node init")
  }

  private static func makeGenesis(
    _ settings: NodeSettings, _ key: NodeKey, _ arguments: ArgumentList
  ) throws -> Genesis {
    try Genesis(
      name: arguments.value("cluster") ?? "swarm",
      createdMilliseconds: SystemClock.wallMilliseconds,
      voters: [
        Voter(
          node: key.node, transport: settings.transportAdvertise.numeric ?? .placeholder,
          api: settings.apiAdvertise.numeric ?? .placeholder)
      ])
  }

  private static func advertised(
    _ name: String, _ arguments: ArgumentList, _ listen: NetworkAddress
  ) throws -> AdvertisedAddress {
    let text = arguments.value(name) ?? listen.description
    guard let address = AdvertisedAddress(text, defaultPort: listen.port) else {
      throw UsageError("--\(name) is '\(text)': \(AdvertisedAddress.expectation)")
    }
    return address
  }

  /// Closes a new cluster to joiners too. No node may hold an operator key, so this one is
  /// discarded;
  /// `operator init` and `node trust` replace it.
  private static func close(_ genesis: Genesis, tokenFile: String, in directory: String) throws {
    try OperatorKey(for: genesis.cluster).policy(
      serial: 1, tokenDigest: OperatorToken.digest(contentsOf: "\(directory)/\(tokenFile)"),
      isClosed: true
    ).store(in: directory)
  }

  private static func parseJoinToken(_ text: String) throws -> JoinToken {
    let joinToken = try JoinToken(text: text)
    try joinToken.checkExpiry(atMilliseconds: SystemClock.wallMilliseconds)
    return joinToken
  }

  private static func address(
    _ name: String, _ arguments: ArgumentList
  ) throws -> NetworkAddress? {
    try arguments.value(name).map { try address($0, "--\(name)") }
  }

  private static func address(_ text: String, _ option: String) throws -> NetworkAddress {
    guard let address = NetworkAddress(text) else {
      throw UsageError("\(option) is '\(text)': \(NetworkAddress.expectation)")
    }
    return address
  }

  private static func start(_ runNode: @escaping Tool.NodeProgram) -> Subcommand {
    Subcommand(
      "node start", group: .node, summary: "Run a node in the foreground",
      details: "SIGTERM or Ctrl-C stops the node gracefully. It logs to standard error.",
      options: [
        .value("dir", letter: "d", "DIR", "node directory"), StartOptions.seedsOption,
        StartOptions.advertiseOption,
      ],
      examples: [
        Subcommand.Example("node start --dir n1", "run the node in n1"),
        Subcommand.Example(
          "node start --dir n1 --seeds node-2:4001,node-3:4001", "after all addresses changed"),
      ]
    ) { arguments, _ in
      runNode(try StartOptions(arguments).load(arguments.required("dir")))
    }
  }

  private static let joinToken = Subcommand(
    "node ticket", group: .node, summary: "Create a join token for a new node",
    details: """
      Prefer member add, unless the members have different operators.

      Requires the operator token: operator.token in the node or cluster directory. A
      learner replicates all data and serves agents, but does not vote. A voter starts as
      a learner and is promoted once it has caught up, provided there are fewer than
      votersMax (5) voters.
      """,
    options: [
      APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, .output,
      .value(
        "role", "ROLE", choices: ["learner", "voter"],
        "Raft role of the new node (default: learner)"),
      .value("seconds", "N", "lifetime of the join token (default: 3600)"),
    ],
    examples: [
      Subcommand.Example(
        "node ticket --token-file swarm/operator.token", "for a learner, valid for one hour"),
      Subcommand.Example(
        "node ticket --api 192.0.2.1:8001 --token-file n1/operator.token",
        "from another node"),
      Subcommand.Example(
        "node ticket --role voter --token-file swarm/operator.token", "for a voter"),
    ]
  ) { arguments, console in
    let body: JSONValue = [
      "role": .string(arguments.value("role") ?? "learner"),
      "validSeconds": .number(try arguments.integer("seconds", in: 60...604_800, default: 3_600)),
    ]
    let reply = try APIOptions.authorized(arguments).post("/v1/tickets", body)
    // Validates the token before printing it.
    let joinToken = try JoinToken(text: reply["ticket"]?.string ?? "")
    if arguments.wantsJSON {
      console.write(reply)
    } else {
      console.line(joinToken.text)
    }
    return ExitStatus.success
  }
}
