internal import Configuration
internal import HTTPClient
internal import JSONText
internal import Platform
internal import ProgramKit
internal import ServiceKit

/// The `node health` command: a readiness or liveness check for scripts and container probes.
enum HealthCommand {
  /// Short enough for the command to finish within a second.
  private static let timeoutMilliseconds = 800

  static let command = Subcommand(
    "node health", group: .node, summary: "Check within a second whether a node is ready",
    details: """
      Exits 0 if the node is ready and 1 if not, and prints one line with the reason. With
      --dir, the command connects on this host to the address in node.json and, over TLS,
      trusts the node's own certificate.

      If the output is just "ready", it is safe to stop the next node, as with /ready?safe=1:
      this one has caught up on the lanes, the Raft log, its votes, its memories and its
      swarms. Conditions that do not affect that are reported on standard error.
      """,
    options: [
      .value("dir", letter: "d", "DIR", "node directory"),
      .value("api", "URL", "node API URL, instead of --dir"),
      SavedContext.option, APIOptions.caFile, .output,
      .flag("live", "check liveness only: whether the process responds"),
    ],
    examples: [
      Subcommand.Example("node health --dir n1", "check a node on this host"),
      Subcommand.Example(
        "node health --api https://192.0.2.1:8001 --live", "check liveness from another host"),
    ]
  ) { arguments, console in
    let endpoint =
      try arguments.has("dir") && !arguments.has("api")
      ? HealthEndpoint(ofNodeIn: arguments.required("dir")) : HealthEndpoint(arguments)
    let isLive = arguments.has("live")
    let (isHealthy, text) = endpoint.probe(isLive: isLive, milliseconds: timeoutMilliseconds) {
      warning in
      console.error(ScreenText.sanitized(warning))
    }
    let state = isLive ? "alive" : "ready"
    let line = "\(isHealthy ? state : "not \(state)")\(text)"
    console.write(
      arguments, ["healthy": .bool(isHealthy), "status": .string(line)],
      ScreenText.sanitized(line.split(whereSeparator: \.isNewline).joined(separator: " ")) + "\n")
    return isHealthy ? ExitStatus.success : ExitStatus.failure
  }
}

/// The API endpoint to probe.
struct HealthEndpoint {
  private let url: String
  /// The certificate to trust; `nil` for the system's trust store.
  private let certificate: String?
  /// Whether `certificate` is the node's own, which need not name the loopback address.
  private let isNodeCertificate: Bool

  init(ofNodeIn directory: String) throws {
    let directory = try Files.absolute(directory)
    var settings = try NodeSettings(contentsOf: Files.resolve(NodeSettings.fileName, in: directory))
    settings.listenBehindCloudNAT()
    url = settings.localAPIURL
    isNodeCertificate = true
    certificate = settings.apiTLS.map { Files.resolve($0.certificate, in: directory) }
  }

  init(_ arguments: ArgumentList) throws {
    guard arguments.has("dir") != arguments.has("api") || arguments.context != nil else {
      throw UsageError("pass either --dir or --api")
    }
    url = APIClient.address(try arguments.value("api") ?? APIOptions.endpoints(arguments)[0])
    isNodeCertificate = false
    certificate = try APIOptions.trustedAuthority(arguments)
  }

  /// Sends one request, and returns whether the node is healthy, with details. `warning` receives
  /// the conditions that do not block maintenance.
  func probe(
    isLive: Bool, milliseconds: Int, warning: (String) -> Void
  ) -> (isHealthy: Bool, text: String) {
    // A cancellable request does not block on an unresponsive DNS server.
    let connection = HTTPConnection(
      certificateAuthorityPath: certificate, verifiesHostname: !isNodeCertificate,
      isCancelled: { false })
    let path = isLive ? "/health" : "/ready"
    do {
      let response = try connection.send(
        method: "GET", url: url + path,
        timeoutMilliseconds: milliseconds)
      guard response.status == 200 else { return (false, ": \(APIRefusal(response).detail)") }
      // A body that is not JSON is reported like any other that is not an object.
      let body = (try? JSONValue.parse(response.body)) ?? .null
      return Self.verdict(
        ResponseDecoder(body, to: "GET \(path)"), expecting: isLive ? "alive" : "ready",
        warning: warning)
    } catch {
      switch error.reason {
      // An untrusted certificate is no reason to restart the process.
      case .tls where isLive: return (true, ", but clients cannot connect: \(error)")
      case .cannotConnect:
        return (false, ": cannot connect to \(url); the node is down or still starting")
      case .timedOut: return (false, ": no response from \(url) within \(milliseconds) ms")
      case .responseTooLarge, .connectionLost, .tls, .cancelled, .other:
        return (false, ": \(error)")
      }
    }
  }

  /// Judges a response with status 200, which any other server at the address could send too.
  private static func verdict(
    _ response: ResponseDecoder, expecting state: String, warning: (String) -> Void
  ) -> (isHealthy: Bool, text: String) {
    do {
      let status: ResponseDecoder = try response.field("status")
      _ = try status.require(status.json.string == state ? state : nil, "\"\(state)\"")
    } catch {
      return (false, ": \(error)")
    }
    // The liveness check lists no conditions.
    return (true, state == "ready" ? details(response, warning: warning) : "")
  }

  /// Returns what follows "ready". Scripts take its absence to mean that the node has caught up.
  private static func details(_ response: ResponseDecoder, warning: (String) -> Void) -> String {
    let conditions: [ConditionView]
    do {
      conditions = try ConditionView.all(in: response)
    } catch {
      return ", but \(error)"
    }
    var names: [String] = []
    for condition in conditions {
      // A condition of a later release may be a reason to wait.
      if HealthCondition(rawValue: condition.name)?.blocksMaintenance ?? true {
        names.append(condition.name)
      } else {
        warning("\(condition.name): \(condition.reason)")
      }
    }
    return names.isEmpty ? "" : ", with health conditions: \(names.joined(separator: ", "))"
  }
}
