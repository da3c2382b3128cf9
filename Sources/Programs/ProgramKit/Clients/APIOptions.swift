internal import Platform
internal import Configuration

/// Where the API is and who asks, as the command line says.
package enum APIOptions {
  /// `--api`.
  package static let api = Option.value(
    "api", "URL", "node API URLs, comma-separated (default: $SWARMORACLE_API, ./swarm)")
  /// `--token-file`.
  package static let tokenFile = Option.value(
    "token-file", "FILE", "file that contains the token (default: $SWARMORACLE_TOKEN)")
  /// `--ca-file`.
  package static let caFile = Option.value(
    "ca-file", "FILE", "CA certificate for nodes with TLS (default: $SSL_CERT_FILE)")

  /// The nodes to ask: those of the option, of the environment, or of the cluster in `./swarm`.
  package static func endpoints(_ arguments: ArgumentList) throws -> [String] {
    try nodes(arguments).map { APIClient.address($0, swarm: arguments.swarm) }
  }

  private static func nodes(_ arguments: ArgumentList) throws -> [String] {
    if let text = arguments.value("api") ?? Environment.value("SWARMORACLE_API") {
      let list = text.split(separator: ",").map { String($0.trimmed) }.filter { !$0.isEmpty }
      guard !list.isEmpty else { throw UsageError("--api is empty") }
      return list
    }
    guard LocalCluster.exists(in: LocalCluster.defaultDirectory) else {
      throw UsageError(
        "no node specified: pass --api URL, set SWARMORACLE_API, or run in the directory that "
          + "contains ./swarm")
    }
    return try ClusterFile(in: LocalCluster.defaultDirectory).nodes.map(\.api)
  }

  /// The token of the option or the environment; `nil` when there is none.
  package static func token(_ arguments: ArgumentList) throws -> String? {
    if let path = arguments.value("token-file") {
      return try word(SecretFile.read(path), from: path)
    }
    // A variable that was set to nothing is none.
    guard let text = Environment.value("SWARMORACLE_TOKEN")?.trimmed, !text.isEmpty else {
      return nil
    }
    return try word(String(text), from: "SWARMORACLE_TOKEN")
  }

  /// The token of the option or the environment, which must be there.
  package static func requiredToken(_ arguments: ArgumentList) throws -> String {
    guard let token = try token(arguments) else {
      throw UsageError("no token: pass --token-file FILE or set SWARMORACLE_TOKEN")
    }
    return token
  }

  /// A secret that goes into a header field: what is none would be refused as an unknown one.
  package static func word(
    _ secret: String, from source: String, called name: String = "token"
  ) throws -> String {
    guard !secret.isEmpty, !secret.contains(where: \.isWhitespace) else {
      throw ConfigurationError(
        source: source,
        reason: secret.isEmpty
          ? "it is empty" : "expected a single \(name), but found several words")
    }
    return secret
  }

  /// Where positions are kept: beside the agent's token, and in the directory of the cluster that
  /// is asked, for calls without a token.
  package static func positions(_ arguments: ArgumentList, tokenFile: String?) -> PositionFiles {
    PositionFiles(besideToken: tokenFile, inCluster: directory(arguments), swarm: arguments.swarm)
  }

  /// The CA of the option; `nil` when there is none.
  package static func authorityFile(_ arguments: ArgumentList) throws -> String? {
    let path = arguments.value("ca-file")
    if let path, !Files.exists(path) {
      throw ConfigurationError(source: path, reason: "no such file; expected a CA certificate")
    }
    return path
  }

  /// The token of the option or the environment, and the CA of the option.
  package static func givenCredentials(_ arguments: ArgumentList) throws -> APICredentials {
    APICredentials(token: try token(arguments), authorityFile: try authorityFile(arguments))
  }

  /// The credentials to read from ``endpoints(_:)`` with: those that are given, or else those of
  /// `./swarm` when its nodes are asked.
  package static func credentials(_ arguments: ArgumentList) throws -> APICredentials {
    let given = try givenCredentials(arguments)
    return directory(arguments).map { given.completed(from: $0, swarm: arguments.swarm) } ?? given
  }

  /// The CA to verify ``endpoints(_:)`` with; `nil` for those of the system.
  package static func trustedAuthority(_ arguments: ArgumentList) throws -> String? {
    let given = APICredentials(authorityFile: try authorityFile(arguments))
    return (directory(arguments).map(given.completed) ?? given).trustedFile
  }

  /// A client that sends exactly this token. A write never borrows the operator's from `./swarm`.
  package static func client(
    _ arguments: ArgumentList, token: String?, positions: PositionFiles? = nil
  ) throws -> APIClient {
    APICredentials(token: token, authorityFile: try trustedAuthority(arguments))
      .client(try endpoints(arguments), positions: positions)
  }

  /// A client that has a token.
  package static func authorized(_ arguments: ArgumentList) throws -> APIClient {
    try client(
      arguments, token: try requiredToken(arguments),
      positions: positions(arguments, tokenFile: arguments.value("token-file")))
  }

  /// A client that only reads.
  package static func reader(_ arguments: ArgumentList) throws -> APIClient {
    let positions = positions(arguments, tokenFile: arguments.value("token-file"))
    return try credentials(arguments).client(try endpoints(arguments), positions: positions)
  }

  /// The directory of the cluster that is asked; `nil` when nodes are named.
  private static func directory(_ arguments: ArgumentList) -> String? {
    let isNamed = arguments.value("api") != nil || Environment.value("SWARMORACLE_API") != nil
    return isNamed ? nil : LocalCluster.defaultDirectory
  }
}
