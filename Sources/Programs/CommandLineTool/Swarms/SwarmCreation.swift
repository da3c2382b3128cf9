internal import Primitives
internal import Crypto
internal import Configuration
internal import Platform
internal import ControlCore
internal import JSONText
internal import ProgramKit

/// The commands that create admin tokens: `swarm create` and `swarm token`.
enum SwarmCreation {
  private static let save = Option.value(
    "save", "FILE", "file for the admin token (default: DIR/NAME.admin.token, or print it)")

  static let create = Subcommand(
    "swarm create", group: .swarm, summary: "Create an isolated swarm", usage: "NAME",
    details: """
      Requires the operator token, and returns once the swarm accepts writes. The
      environment supplies the defaults of the other options. Only the swarm's admin token
      can register agents, and reads need one of the swarm's tokens, unless you pass --open.
      With --shards, it creates NAME-0, NAME-1 and so on, and --save names a prefix.
      """,
    options: ControlTarget.options + [
      .value(
        "environment", "E", choices: SwarmEnvironment.allCases.map { "\($0)" },
        "production, staging, testing, development (default) or research"),
      .value("hosts", "NODE,…", "the nodes that host it"),
      .value("replicas", "N", "number of hosts (default: 4, or all nodes if fewer)"),
      .value("shards", "N", "create N swarms"),
      .value(
        "isolation", "LEVEL", choices: ["strict", "moderate", "loose"], "strict, moderate or loose"
      ),
      .value(
        "validator-changes", "HOW", choices: ["auto", "manual"],
        "auto, or manual (default if strict)"),
      .flag("open", "let anybody register and read"),
      .value("control-bytes", "SIZE", "quota of its key-value store (default: 1M)"), save,
    ] + SwarmLimits.options, positionalMax: 1,
    examples: [
      .init("swarm create testing --environment testing", "in the cluster in ./swarm"),
      .init("swarm create orders --shards 4 --replicas 3", "four swarms with three hosts each"),
    ]
  ) { arguments, console in
    let (name, target) = try (arguments.swarmName(), ControlTarget(arguments))
    let fields = try fields(arguments, target)
    let suffixes =
      arguments.has("shards")
      ? try (0..<arguments.integer("shards", in: 1...64, default: 1)).map { "-\($0)" } : [""]
    var isReady = true
    for suffix in suffixes {
      let file = arguments.value("save").map { $0 + suffix } ?? target.tokenFile(of: name + suffix)
      if let file, arguments.has("save"), Files.exists(file) {
        throw UsageError("\(file) exists; choose another --save")
      }
      let swarm = try create(name + suffix, fields, target.client(), file: file, console)
      console.write(arguments, swarm, SwarmCommands.text(of: swarm, console))
      isReady = isReady && swarm["state"] == "active"
    }
    if !isReady { console.error("the hosts are not ready yet; see swarm health") }
    return isReady ? ExitStatus.success : ExitStatus.failure
  }

  static let token = Subcommand(
    "swarm token", group: .swarm, summary: "Replace a swarm's admin token", usage: "NAME",
    details: "Requires the present admin token or the operator token. The node logs it.",
    options: ControlTarget.options + [save], positionalMax: 1,
    examples: [.init("swarm token testing --save admin.token", "revoke the old token")]
  ) { arguments, console in
    let (name, target) = try (arguments.swarmName(), ControlTarget(arguments))
    let swarm = try post(
      "/v1/swarms/\(name)/admin-token", [], target.client(),
      file: arguments.value("save") ?? target.tokenFile(of: name), console)
    console.write(arguments, swarm, swarm["adminToken"]?.string.map { $0 + "\n" } ?? "")
    return ExitStatus.success
  }

  /// Creates the swarms of the five environments, unless they exist.
  static func createEnvironments(in cluster: LocalCluster, _ console: Console) throws {
    let client = cluster.credentials.client(
      cluster.endpoints, retryPolicy: .standard(milliseconds: 30_000))
    let existingNames =
      try client.get("/v1/swarms")["swarms"]?.array?.map { $0["name"]?.string } ?? []
    for name in SwarmEnvironment.allCases.map({ "\($0)" }) where !existingNames.contains(name) {
      _ = try create(
        name, [JSONMember(key: "environment", value: .string(name))], client,
        file: APICredentials.adminTokenFile(of: name, in: cluster.directory), console)
    }
  }

  private static func fields(_ arguments: ArgumentList, _ target: ControlTarget) throws
    -> [JSONMember]
  {
    let settings: JSONValue = try [
      "environment": .text(arguments.value("environment")),
      "isolation": .text(arguments.value("isolation")),
      "validatorChanges": .text(arguments.value("validator-changes")),
      "replicas": .number(arguments.number("replicas", from: 1)),
      "open": .bool(arguments.has("open")),
      "hosts": arguments.has("hosts") ? .strings(arguments.list("hosts").map(target.node)) : .null,
    ]
    return try (settings.object ?? []).filter { !$0.value.isNull } + SwarmLimits.fields(arguments)
  }

  private static func create(
    _ name: String, _ fields: [JSONMember], _ client: APIClient, file: String?, _ console: Console
  ) throws -> JSONValue {
    try post(
      "/v1/swarms", [JSONMember(key: "name", value: .string(name))] + fields, client, file: file,
      console)
  }

  /// Sends a request with a new admin token. The token is on disk before the request leaves, and
  /// replaces the file only once it is in effect.
  private static func post(
    _ path: String, _ fields: [JSONMember], _ client: APIClient, file: String?, _ console: Console
  ) throws -> JSONValue {
    let secret = "so_admin_" + Entropy.digest().hexadecimal
    let token = [JSONMember(key: "adminToken", value: .string(secret))]
    let newFile = file.map { "\($0).\(APIClient.freshKey().prefix(8))" }
    if let newFile { try Files.create(newFile, Array("\(secret)\n".utf8), mode: 0o600) }
    let swarm: JSONValue
    do {
      swarm = try client.send(
        "POST", path + "?timeout=20000", .object(fields + token), key: APIClient.freshKey(),
        retryPolicy: .standard(milliseconds: 30_000, nodeTimeoutMilliseconds: 20_000))
    } catch {
      if client.takeRetryCounts().unknown > 0 {
        console.error(
          "if the request took effect, the admin token is \(newFile.map { "in \($0)" } ?? secret)")
      } else if let newFile {
        try Files.remove(newFile)
      }
      throw error
    }
    if let warning = swarm["warning"]?.string { console.error("warning: \(warning)") }
    guard let file, let newFile else { return .object((swarm.object ?? []) + token) }
    try Files.move(newFile, to: file)
    console.error("the admin token of \(swarm["name"]?.string ?? "") is in \(file)")
    return swarm
  }
}

extension ControlTarget {
  fileprivate func tokenFile(of swarm: String) -> String? {
    directory.map { APICredentials.adminTokenFile(of: swarm, in: $0) }
  }

  /// Returns the ID of a node, given its name, its number in a local cluster, or a prefix of the
  /// ID.
  func node(_ text: String) throws -> String {
    try localNodes.first { "\($0.index)" == text }?.id
      ?? NodeNames(querying: client(), local: localNodes).id(of: text)
  }
}
