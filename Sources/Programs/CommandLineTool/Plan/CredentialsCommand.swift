internal import JSONText
internal import Platform
internal import Configuration
internal import ProgramKit

/// `cluster credentials`: the files for a node that joins a secure cluster, or renews its
/// certificate.
enum CredentialsCommand {
  static let command = Subcommand(
    "cluster credentials", group: .cluster,
    summary: "Issue a node certificate from the CA of a secure plan", usage: "HOST…",
    details: """
      Creates a directory with api.crt and api.key for one node's names and addresses,
      plus ca.crt and operator.hash. For a joining node, pass it to node init
      --credentials. To renew a certificate, copy api.crt and api.key into the node
      directory and send the node SIGHUP.
      """,
    options: [
      .value("dir", letter: "d", "DIR", "plan directory (default: ./plan)"),
      .value("to", "DIR", "output directory to create"), .output,
    ], positionalMax: .max,
    examples: [
      Subcommand.Example(
        "cluster credentials 192.0.2.5 node-5.example --to n5.tls", "for a fifth node")
    ]
  ) { arguments, console in
    _ = try arguments.argument(0, "the node's HOST")
    let hosts = try arguments.positional.map(PrivateAuthority.host)
    let target = try arguments.required("to")
    let plan = arguments.value("dir") ?? PlanCommand.defaultDirectory
    let files = try PrivateAuthority(in: plan).files(for: hosts)
    let token = try OperatorToken(contentsOf: Files.resolve(OperatorToken.fileName, in: plan))
    guard !Files.exists(target) else {
      throw ConfigurationError(source: target, reason: "already exists; choose another --to")
    }
    try Files.makeDirectory(target, mode: 0o700)
    for (name, bytes) in files + [(OperatorToken.hashFileName, token.hashFile)] {
      try Files.create(Files.resolve(name, in: target), bytes, mode: 0o600)
    }
    console.write(
      arguments, ["dir": .string(target)],
      "\(target) contains the credentials for \(hosts.joined(separator: ", "))\n")
    return ExitStatus.success
  }
}
