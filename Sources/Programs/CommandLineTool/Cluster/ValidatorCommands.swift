internal import Configuration
internal import Platform
internal import Primitives
internal import ProgramKit

/// The commands that list and change the validator set, through one node or a whole local cluster.
enum ValidatorCommands {
  static let list = Subcommand(
    "validators", group: .node, summary: "List the BFT validators and pending changes",
    details: """
      STATUS is active, joining or leaving (at the end of the epoch), or jailed (for
      equivocation). You can query any node.
      """,
    options: [APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, .output],
    examples: [
      Subcommand.Example("validators", "query the cluster in ./swarm"),
      Subcommand.Example("validators --api 192.0.2.1:8001", "query another node"),
    ]
  ) { arguments, console in
    let client = try APIOptions.credentials(arguments).client(APIOptions.endpoints(arguments))
    return try show(try client.read(path), arguments, console) {
      // Without names the table still has the keys.
      (try? NodeNames(querying: client)) ?? NodeNames()
    }
  }

  static let change = Subcommand(
    "validators change", group: .node,
    summary: "Approve a validator change on behalf of the node in DIR",
    details: """
      The validator set changes once a quorum of validators has approved the same change;
      the epoch ends 8 blocks later. Each operator runs this command for their own running
      node. NODE is a name, an id or a unique prefix of an id. With n validators, one
      change can add up to (n - 1) / 3 (at least one) and remove as many, and four must
      remain. A single validator can add up to 15. A node approves one change at a time, but
      a signed approval stays valid until the epoch ends.
      """,
    options: [
      .value("dir", letter: "d", "DIR", "directory of a running validator"),
      .value("add", "NODE", "node to add as a validator; may be repeated"),
      .value("remove", "NODE", "validator to remove; may be repeated"),
    ],
    examples: [
      Subcommand.Example(
        "validators change --dir n1 --add node-5 --remove node-2",
        "replace one validator with another")
    ]
  ) { arguments, console in
    let directory = try Files.absolute(try arguments.required("dir"))
    let request = AdminRequests.consent(
      add: try keys("add", arguments, in: directory),
      remove: try keys("remove", arguments, in: directory))
    let response = try AdminRequests.read(request, fromNodeIn: directory, swarm: arguments.swarm)
    let count: Int64 = try response.field("consents")
    let quorum: Int64 = try response.field("quorum")
    console.line("approved by this node: \(count) of \(quorum) required approvals")
    console.line(
      count < quorum
        ? "other operators must approve the same change before the epoch ends"
        : "quorum reached: the validator set changes in 8 blocks")
    let api = try NodeConfiguration(loading: directory).settings.apiURL
    let flag = arguments.swarm.map { " --swarm \($0)" } ?? ""
    console.line("check progress with: \(ThisProgram.name) validators --api \(api)\(flag)")
    return ExitStatus.success
  }

  static let resume = Subcommand(
    "validators resume", group: .node,
    summary: "Resume finality after several validators have lost their votes",
    details: """
      Use this when the health condition votes-lost or abstaining persists although all
      validators are running, because a disk was replaced before the previous node had
      recovered. The node in DIR then votes to skip the views in which it may already have
      voted. This is safe only if no validator is Byzantine and no lost vote is still in
      flight: restart every validator first. Then run the command on one affected node at
      a time until finality resumes. It is rejected unless all validators are connected
      and in the same view.
      """,
    options: [.value("dir", letter: "d", "DIR", "directory of a running validator")],
    examples: [Subcommand.Example("validators resume --dir n1", "let the node in n1 vote again")]
  ) { arguments, console in
    let directory = try Files.absolute(try arguments.required("dir"))
    let response = try AdminRequests.read(
      AdminRequests.resumeVoting, fromNodeIn: directory, swarm: arguments.swarm)
    let hasResumed: Bool = try response.field("resumed")
    console.line(
      hasResumed
        ? "this node is voting again; if finality does not resume, repeat this on the next node"
        : "this node is not abstaining: nothing was changed")
    return ExitStatus.success
  }

  /// The ids of the nodes that an option names; the node in `directory` resolves names.
  private static func keys(
    _ option: String, _ arguments: ArgumentList, in directory: String
  ) throws -> [String] {
    try arguments.values(option).map { text in
      if Digest(hexadecimal: text) != nil { return text }
      if let members = try AdminRequests.status(of: directory).members {
        return try NodeNames(members).id(of: text)
      }
      // A node of an earlier release lists its members only in the API.
      let settings = try NodeSettings(
        contentsOf: Files.resolve(NodeSettings.fileName, in: directory))
      let credentials = try APIOptions.explicitCredentials(arguments).completed(from: directory)
      return try NodeNames(querying: credentials.client([settings.apiURL])).id(of: text)
    }
  }

  static func cluster(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "cluster validators", group: .cluster,
      summary: "List or change the BFT validators of a local cluster",
      details: """
        With --add or --remove, every running validator approves the change, and the command
        waits until it takes effect. With n validators, one change can add up to (n - 1) / 3
        (at least one) and remove as many, and four must remain.
        """,
      options: [
        ClusterCommands.directoryOption, .output,
        .value("add", "NODE", "node to add as a validator; may be repeated"),
        .value("remove", "NODE", "validator to remove; may be repeated"),
      ],
      examples: [
        Subcommand.Example("cluster validators", "list the validators"),
        Subcommand.Example(
          "cluster validators --remove 5", "node 5 stops validating but stays in the cluster"),
        Subcommand.Example("cluster validators --add 5 --remove 2", "replace node 2 with node 5"),
      ]
    ) { arguments, console in
      let cluster = try LocalCluster(
        opening: arguments.value("dir") ?? LocalCluster.defaultDirectory, launcher: launcher)
      func ids(_ option: String) throws -> [String] {
        try arguments.values(option).map { try cluster.node(named: $0).id }
      }
      let change = ClusterChange(
        cluster: cluster, added: try ids("add"), removed: try ids("remove"), swarm: arguments.swarm,
        token: try APIOptions.token(arguments))
      if cluster.running.isEmpty, try !ClusterTarget(arguments).isLocal, arguments.has("dir") {
        guard change.isEmpty else {
          throw WorkFailure(
            "no nodes are running on this host; see \(ThisProgram.name) member role --help")
        }
        return try list.run(arguments, console)
      }
      if !change.isEmpty {
        if let failure = try change.run(console) {
          console.error(failure)
          return ExitStatus.failure
        }
      }
      return try show(try change.query(path), arguments, console) {
        NodeNames(local: cluster.file.nodes)
      }
    }
  }

  static let path = "/v1/ledger/validators"

  private static func show(
    _ response: ResponseDecoder, _ arguments: ArgumentList, _ console: Console,
    names: () -> NodeNames
  ) throws -> Int32 {
    let view = try ValidatorsView(from: response)
    if arguments.wantsJSON {
      console.write(response.json)
    } else {
      console.write(view.text(console, names: names()))
    }
    return ExitStatus.success
  }
}

/// A validator set change approved by the nodes of a local cluster.
struct ClusterChange {
  /// The time for the change to take effect once a quorum has approved it.
  private static let timeoutMilliseconds = 30_000

  let cluster: LocalCluster
  let added: [String]
  let removed: [String]
  var swarm: String?
  var token: String?

  private var credentials: APICredentials {
    swarm == nil
      ? cluster.credentials
      : APICredentials(token: token).completed(from: cluster.directory, swarm: swarm)
  }

  private func endpoint(_ index: Int) throws -> String {
    APIClient.address(try cluster.node(index).api, swarm: swarm)
  }

  var isEmpty: Bool { added.isEmpty && removed.isEmpty }

  /// Queries the first running node that responds.
  func query(_ path: String) throws -> ResponseDecoder {
    let running = try cluster.running.map(endpoint)
    guard !running.isEmpty else { throw AdminRequests.Refusal(description: "no nodes are running") }
    return try credentials.client(running).read(path)
  }

  /// Collects approvals from the running validators, and waits for the next epoch. Returns an error
  /// message on failure.
  func run(_ console: Console) throws -> String? {
    let view = try ValidatorsView(from: query(ValidatorCommands.path))
    var approvals = 0
    var refusal = "start more validators and retry"
    for index in cluster.running {
      let node = try cluster.node(index)
      // Once a quorum has approved, the others may already have applied the change.
      guard view.voterIDs.contains(node.id), approvals < view.quorum else { continue }
      do {
        _ = try AdminRequests.send(
          AdminRequests.consent(add: added, remove: removed), toNodeIn: node.dir, swarm: swarm)
        approvals += 1
      } catch {
        // A validator may be unresponsive or lagging.
        refusal = replacingIDs("\(error)")
      }
    }
    guard approvals > 0 else { return refusal }
    guard approvals >= view.quorum else {
      return "\(approvals) of \(view.voterIDs.count) validators approved, but \(view.quorum) are "
        + "required: "
        + refusal
    }
    console.error(
      "\(approvals) of \(view.voterIDs.count) validators approved; waiting for the change")
    return try wait(after: view.epoch)
  }

  /// Waits until every running node is in a later epoch.
  private func wait(after epoch: Int64) throws -> String? {
    var backoff = Backoff(milliseconds: ClusterChange.timeoutMilliseconds)
    var waiting = cluster.running
    while true {
      waiting = try waiting.filter { index in
        let client = credentials.client(polling: try endpoint(index))
        // A node that does not respond is polled again.
        guard let response = try? client.read(ValidatorCommands.path) else { return true }
        return try ValidatorsView(from: response).epoch <= epoch
      }
      guard let first = waiting.first else { return nil }
      guard backoff.wait() else {
        return "node-\(first) has not seen the change after "
          + "\(ClusterChange.timeoutMilliseconds / 1_000) s; it takes effect once a quorum is "
          + "available"
      }
    }
  }

  /// Replaces node ids in `text` with node names.
  private func replacingIDs(_ text: String) -> String {
    cluster.file.nodes.reduce(text) { $0.replacing($1.id, with: $1.name) }
  }
}
