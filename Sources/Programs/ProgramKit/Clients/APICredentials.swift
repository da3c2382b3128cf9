internal import Platform
internal import Configuration
internal import HTTPClient

/// A command's credentials for nodes: the token that it sends and the CA that it trusts.
package struct APICredentials: Sendable {
  /// The name of a private CA's certificate in a cluster's or a node's directory.
  package static let authorityFileName = "ca.crt"

  /// The PEM file of the only CAs to trust; `nil` for the default.
  package var authorityFile: String?
  /// Whether the token is withheld from nodes that neither speak TLS nor are on this host.
  package var requiresPrivateChannel = false
  private var token: String?

  /// `authorityFile`, or else `$SSL_CERT_FILE`, which comes last since it is often set for other
  /// servers; `nil` for the system's CAs.
  package var trustedFile: String? { authorityFile ?? Environment.value("SSL_CERT_FILE") }

  package init(token: String? = nil, authorityFile: String? = nil) {
    self.token = token
    self.authorityFile = authorityFile
  }

  /// Fills in missing credentials from the directory of the target cluster or node.
  ///
  /// The user did not supply that token explicitly, so it never crosses a network in plain text.
  package func completed(from directory: String) -> APICredentials {
    completed(from: directory, swarm: nil)
  }

  /// The file in which a local cluster keeps a swarm's admin token.
  package static func adminTokenFile(of swarm: String, in directory: String) -> String {
    "\(directory)/\(APIClient.escaped(swarm)).admin.token"
  }

  /// The file in which a local cluster keeps a signed swarm's admin key.
  package static func adminKeyFile(of swarm: String, in directory: String) -> String {
    "\(directory)/\(APIClient.escaped(swarm)).admin.key"
  }

  /// Fills in missing credentials for a swarm, using its admin token instead of the operator token.
  package func completed(from directory: String, swarm: String?) -> APICredentials {
    var result = self
    let authority = Files.resolve(APICredentials.authorityFileName, in: directory)
    if authorityFile == nil, Files.exists(authority) { result.authorityFile = authority }
    let path = Files.resolve(OperatorToken.fileName, in: directory)
    // Open nodes need no token, and the others report that it is missing.
    if token == nil,
      let storedToken = try? swarm.map({
        let key = Self.adminKeyFile(of: $0, in: directory)
        return try SecretFile.read(
          Files.exists(key) ? key : Self.adminTokenFile(of: $0, in: directory))
      }
      ) ?? OperatorToken(contentsOf: path).text
    {
      result.token = storedToken
      result.requiresPrivateChannel = true
    }
    return result
  }

  /// The token to send to these nodes, if any.
  package func token(for endpoints: [String]) -> String? {
    !requiresPrivateChannel || endpoints.allSatisfy(APICredentials.isPrivate) ? token : nil
  }

  /// Creates a client for these nodes.
  package func client(
    _ endpoints: [String], retryPolicy: RetryPolicy = .once, positions: PositionFiles? = nil,
    isCancelled: (@Sendable () -> Bool)? = nil
  ) -> APIClient {
    APIClient(
      endpoints: endpoints, token: token(for: endpoints), retryPolicy: retryPolicy,
      positions: positions, authorityFile: authorityFile,
      abortsInFlight: isCancelled != nil, isCancelled: isCancelled ?? { false })
  }

  /// Makes a client that polls one node.
  package func client(polling endpoint: String, milliseconds: Int = 1_000) -> APIClient {
    client([endpoint], retryPolicy: .probe(milliseconds: milliseconds))
  }

  /// Whether an error means that a node runs, but that the token or the CA is missing or wrong.
  package static func areRejected(_ error: any Error) -> Bool {
    if let refusal = error as? APIRefusal { return refusal.status == 401 || refusal.status == 403 }
    return (error as? HTTPClientError)?.reason == .tls
  }

  /// The URL of an address that a node lists for another member. Initial members are listed without
  /// a scheme, and speak TLS if the node that lists them does.
  package static func url(ofMember address: String, listedBy node: String) -> String {
    let scheme = APIClient.address(node).prefix { $0 != ":" }
    return APIClient.address(address.contains("://") ? address : "\(scheme)://\(address)")
  }

  private static func isPrivate(_ endpoint: String) -> Bool {
    let url = APIClient.split(APIClient.address(endpoint)).node
    return url.hasPrefix("https://")
      || AdvertisedAddress(String(url.trimmingPrefix("http://")))?.isLoopback == true
  }
}
