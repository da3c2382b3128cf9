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
      plus ca.crt and a plan's operator.hash. It covers the HOSTs, loopback and the
      plan's --tls-name.
      To renew a certificate, copy api.crt and api.key into the node directory; the node
      reads them within 10 s, or at once after SIGHUP. An invited node needs none of this.
      With --helm, it renews the certificate in the plan's values.json instead, for the same
      names and any further HOST.
      Without the CA's key, --new-ca first creates one. ca.crt keeps any earlier CA:
      give it to the clients before you renew the nodes' certificates.
      """,
    options: [
      .value("dir", letter: "d", "DIR", "plan directory (default: ./plan)"),
      .value("to", "DIR", "output directory to create"),
      .flag("helm", "renew the certificate in the Helm chart's values; takes no --to"),
      .flag("new-ca", "create a CA, or replace a lost ca.key; takes no HOST"), .output,
    ], positionalMax: .max,
    examples: [
      Subcommand.Example(
        "cluster credentials 192.0.2.5 node-5.example --to n5.tls", "for a fifth node"),
      Subcommand.Example("cluster credentials --helm", "before helm upgrade"),
      Subcommand.Example("cluster credentials --new-ca", "after ca.key was lost"),
    ]
  ) { arguments, console in
    let plan = arguments.value("dir") ?? PlanCommand.defaultDirectory
    if arguments.has("new-ca") { return try replaceAuthority(in: plan, arguments, console) }
    if arguments.has("helm") { return try renewValues(in: plan, arguments, console) }
    _ = try arguments.argument(0, "the node's HOST")
    let hosts = try arguments.positional.map(PrivateAuthority.host)
    let target = try arguments.required("to")
    var files = try PrivateAuthority(in: plan).files(for: hosts)
    // A party that has joined with a token has a CA, but no plan.
    let tokenFile = Files.resolve(OperatorToken.fileName, in: plan)
    if Files.exists(tokenFile) {
      files.append((OperatorToken.hashFileName, try OperatorToken(contentsOf: tokenFile).hashFile))
    }
    guard !Files.exists(target) else {
      throw ConfigurationError(source: target, reason: "already exists; choose another --to")
    }
    try Files.makeDirectory(target, mode: 0o700)
    for (name, bytes) in files {
      try Files.create(Files.resolve(name, in: target), bytes, mode: 0o600)
    }
    console.write(
      arguments, ["dir": .string(target)],
      "\(target) contains the credentials for \(hosts.joined(separator: ", "))\n")
    return ExitStatus.success
  }

  private static func renewValues(
    in plan: String, _ arguments: ArgumentList, _ console: Console
  ) throws -> Int32 {
    let file = Files.resolve(HelmRelease.valuesFileName, in: plan)
    guard !arguments.has("to") else { throw UsageError("--helm takes no --to: it writes \(file)") }
    let hosts = try HelmRelease.renewCertificate(
      in: plan, adding: arguments.positional.map(PrivateAuthority.host))
    console.write(
      arguments, ["file": .string(file), "hosts": .strings(hosts)],
      "\(file) has a new certificate for \(hosts.joined(separator: ", "))\n"
        + "The pods get it with the next helm upgrade.\n")
    return ExitStatus.success
  }

  private static func replaceAuthority(
    in plan: String, _ arguments: ArgumentList, _ console: Console
  ) throws -> Int32 {
    guard arguments.positional.isEmpty, !arguments.has("to"), !arguments.has("helm") else {
      throw UsageError("--new-ca takes no HOST, --to or --helm; issue the certificates afterwards")
    }
    let key = Files.resolve(PrivateAuthority.keyFileName, in: plan)
    guard !Files.exists(key) else {
      throw ConfigurationError(
        source: key, reason: "the CA is not lost; if it has leaked, delete it")
    }
    guard !Files.exists(Files.resolve(NodeSettings.fileName, in: plan)) else {
      throw UsageError("--dir is a node's directory, and no node may hold the CA's key")
    }
    try Files.makeDirectory(plan, mode: 0o700)
    try PrivateAuthority().write(in: plan)
    let bundle = Files.resolve(APICredentials.authorityFileName, in: plan)
    console.write(
      arguments, ["caFile": .string(bundle)],
      "Keep \(key) secret. Give \(bundle) to all clients, then renew each node's certificate.\n")
    return ExitStatus.success
  }
}
