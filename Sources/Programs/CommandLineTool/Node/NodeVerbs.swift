internal import Configuration
internal import Crypto
internal import JSONText
internal import Primitives
internal import ProgramKit
internal import Records

/// The verbs for one node.
enum NodeVerbs {
  /// All of them; `runNode` is what a started node does.
  static func all(_ runNode: @escaping Tool.NodeProgram) -> [Verb] {
    [
      initialize, start(runNode), HealthVerb.verb, TopVerb.verb, ticket, SettingsVerb.verb,
      ValidatorVerbs.list, ValidatorVerbs.change, ValidatorVerbs.resume,
    ]
  }

  private static let seedsOption = Option.value(
    "seeds", "HOST:PORT,…", "where members may be found if their addresses have changed")

  private static func seeds(_ arguments: ArgumentList) throws -> [SeedAddress] {
    do throws(SeedAddress.Unreadable) {
      return try SeedAddress.list(arguments.values("seeds").joined(separator: ","))
    } catch {
      throw UsageError("--seeds names '\(error.text)': \(SeedAddress.expectation)")
    }
  }

  private static let initialize = Verb(
    "node init", group: .node, summary: "Make a node's directory: key, configuration, token",
    details: """
      Without --join the node founds a cluster of its own. With --join it keeps the
      ticket and joins the ticket's cluster when it starts. A node that joins a
      secure cluster takes --secure, and --credentials as cluster credentials made them.
      """,
    options: [
      .value("dir", letter: "d", "DIR", "the node's directory"),
      .value("name", "NAME", "the node's name for people (default: node)"),
      .value("cluster", "NAME", "the new cluster's name for people (default: swarm)"),
      .value("listen", "ADDRESS", "where to listen for peers (default: 127.0.0.1:4001)"),
      .value("advertise", "ADDRESS", "where peers reach the node (default: as --listen)"),
      seedsOption,
      .value("api", "ADDRESS", "where to listen for agents (default: 127.0.0.1:8001)"),
      .value("api-advertise", "ADDRESS", "where agents reach the node (default: as --api)"),
      .value("join", "TICKET", "join the cluster of a ticket, made by node ticket"),
      .flag("secure", "close registration and reads, whatever the cluster's settings"),
      .value("credentials", "DIR", "copy a certificate and the operator token's hash from DIR"),
    ],
    examples: [
      Verb.Example("node init --dir n1", "a node that founds a cluster"),
      Verb.Example(
        "node init --dir n2 --listen 192.0.2.2:4001 --join sot1_…", "a node that joins one"),
    ]
  ) { arguments, console in
    let directory = try Files.absolute(try arguments.required("dir"))
    let path = Files.resolve(NodeSettings.fileName, in: directory)
    let isHere = ConfigurationError(
      source: path, reason: "a node is here already; choose another --dir")
    guard !Files.exists(path) else { throw isHere }
    var settings = try settings(arguments)
    let credentials = try NodeCredentials(arguments.value("credentials"))
    credentials.apply(to: &settings)
    let ticket = try arguments.value("join").map(openTicket)
    if ticket != nil { settings.ticketFile = NodeConfiguration.ticketFileName }
    try Files.makeDirectory(directory, mode: 0o700)
    let files = try StagedFiles(in: directory, last: NodeSettings.fileName)
    if !files.wentOn {
      try files.make { place in
        let key = try NodeKey.create(at: Files.resolve(settings.keyFile, in: place))
        let genesis = try ticket?.genesis ?? founding(settings, key, arguments)
        try credentials.write(in: place)
        try NodeConfiguration.write(
          settings, genesis: genesis, operatorToken: credentials.hasTokenHash ? nil : .make(),
          ticket: ticket, in: place)
      }
    }
    let node = try NodeConfiguration(loading: directory)
    // What an interrupted command has made is this one's only if both wanted the same.
    guard node.settings == settings else { throw isHere }
    if arguments.has("secure"), settings.apiTLS == nil, !settings.apiListen.isLoopback {
      console.error("warning: without a certificate in --credentials, tokens travel in plain text")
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
    settings.transportAdvertise = try address("advertise", arguments) ?? listen
    settings.apiAdvertise = try address("api-advertise", arguments) ?? api
    settings.transportSeeds = try seeds(arguments)
    if arguments.has("secure") { settings.access = .closed }
    // What the loader will refuse is refused before anything is written.
    return try NodeSettings(json: settings.json, source: "node init")
  }

  private static func founding(
    _ settings: NodeSettings, _ key: NodeKey, _ arguments: ArgumentList
  ) throws -> Genesis {
    try Genesis(
      name: arguments.value("cluster") ?? "swarm", createdMilliseconds: WallClock.milliseconds,
      voters: [
        Voter(node: key.node, transport: settings.transportAdvertise, api: settings.apiAdvertise)
      ])
  }

  private static func openTicket(_ text: String) throws -> Ticket {
    let ticket = try Ticket(text: text)
    try ticket.checkEnd(atMilliseconds: WallClock.milliseconds)
    return ticket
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

  private static func start(_ runNode: @escaping Tool.NodeProgram) -> Verb {
    Verb(
      "node start", group: .node, summary: "Run the node of a directory until it is told to stop",
      details: "SIGTERM and Ctrl-C stop it in good order. It logs to the standard error.",
      options: [
        .value("dir", letter: "d", "DIR", "the node's directory"), seedsOption,
        .value("advertise", "HOST", "where others reach this host now (default: as in node.json)"),
      ],
      examples: [
        Verb.Example("node start --dir n1", "in the foreground"),
        Verb.Example(
          "node start --dir n1 --seeds node-2:4001,node-3:4001", "after all addresses changed"),
      ]
    ) { arguments, _ in
      let node = try NodeConfiguration(
        loading: try arguments.required("dir"), seeds: try seeds(arguments),
        reachedAt: try host(arguments))
      try checkPlace(of: node)
      return runNode(node)
    }
  }

  /// The host that `--advertise` names, with any port.
  private static func host(_ arguments: ArgumentList) throws -> NetworkAddress? {
    try arguments.value("advertise").map { text in
      guard let host = NetworkAddress(host: text, port: 0), !host.isUnspecified else {
        throw UsageError(
          "--advertise is '\(text)': expected the address of this host, such as 192.0.2.1")
      }
      return host
    }
  }

  /// A founder whose address nobody knew on the first day must know it itself.
  private static func checkPlace(of node: NodeConfiguration) throws {
    let place = node.settings.transportAdvertise
    let isFoundByName = node.genesis.voter(node.node)?.isFoundByName ?? false
    guard isFoundByName, place.isLoopback, node.genesis.voters.count > 1 else { return }
    throw ConfigurationError(
      source: Files.resolve(NodeSettings.fileName, in: node.directory),
      key: "transport.advertise", value: "\"\(place)\"",
      reason: "no other host can connect to this address; start the node with --advertise HOST")
  }

  private static let ticket = Verb(
    "node ticket", group: .node, summary: "Make a ticket with which a new node can join",
    details: """
      Takes the operator's token: operator.token in a node's or cluster's directory. A
      learner holds everything and serves agents; a voter learns first, and votes once
      it has caught up and while fewer than votersMax (5) do.
      """,
    options: [
      APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, .output,
      .value(
        "role", "ROLE", choices: ["learner", "voter"],
        "what the new node is to be (default: learner)"),
      .value("seconds", "N", "how long the ticket may be used (default: 3600)"),
    ],
    examples: [
      Verb.Example("node ticket --token-file swarm/operator.token", "for an hour"),
      Verb.Example(
        "node ticket --api 192.0.2.1:8001 --token-file n1/operator.token",
        "from another node"),
      Verb.Example("node ticket --role voter --token-file swarm/operator.token", "for a voter"),
    ]
  ) { arguments, console in
    let body: JSONValue = [
      "role": .string(arguments.value("role") ?? "learner"),
      "validSeconds": .number(try arguments.integer("seconds", in: 60...604_800, default: 3_600)),
    ]
    let reply = try APIOptions.authorized(arguments).post("/v1/tickets", body)
    // What cannot be used must not be handed out.
    let ticket = try Ticket(text: reply["ticket"]?.string ?? "")
    if arguments.wantsJSON {
      console.write(reply)
    } else {
      console.line(ticket.text)
    }
    return ExitStatus.success
  }
}
