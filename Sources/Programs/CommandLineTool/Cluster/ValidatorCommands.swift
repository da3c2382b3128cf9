internal import Configuration
internal import Platform
internal import Primitives
internal import ProgramKit

/// The commands that list and change the validator set.
enum ValidatorCommands {
  static let path = "/v1/ledger/validators"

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
    let response = try client.read(path)
    let view = try ValidatorsView(from: response)
    if arguments.wantsJSON {
      console.write(response.json)
    } else {
      // Without names the table still has the keys.
      console.write(view.text(console, names: (try? NodeNames(querying: client)) ?? NodeNames()))
    }
    return ExitStatus.success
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
      return try NodeNames(AdminRequests.status(of: directory).members).exactID(of: text)
    }
  }
}
