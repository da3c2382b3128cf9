internal import Platform
internal import Configuration
internal import HTTPClient
internal import JSONText
internal import ProgramKit

/// `node health`: whether a node serves, for scripts and for probes of containers.
enum HealthVerb {
  /// For how many milliseconds an answer is waited for: whoever asks has an answer in a second.
  private static let patience = 800

  static let verb = Subcommand(
    "node health", group: .node, summary: "Check within a second whether a node is ready",
    details: """
      Exits 0 if the node is ready and 1 if not, and prints one line with the reason. With
      --dir, the command connects on this host to the address in node.json and, over TLS,
      trusts the node's own certificate.

      If the output is just "ready", it is safe to move on to the next node: this one has
      caught up on the lanes, the Raft log, its votes and its memories. Memories that are
      lost on all nodes are reported on standard error and do not affect the result.
      """,
    options: [
      .value("dir", letter: "d", "DIR", "node directory"),
      .value("api", "URL", "node API URL, instead of --dir"),
      APIOptions.caFile,
      .flag("live", "check liveness only: whether the process responds"),
    ],
    examples: [
      Subcommand.Example("node health --dir n1", "check a node on this host"),
      Subcommand.Example(
        "node health --api https://192.0.2.1:8001 --live", "check liveness from another host"),
    ]
  ) { arguments, console in
    let endpoint = try HealthEndpoint(arguments)
    let isLive = arguments.has("live")
    let (isWell, text) = endpoint.ask(isLive: isLive, milliseconds: patience) { note in
      console.error(ScreenText.harmless(note))
    }
    let state = isLive ? "alive" : "ready"
    let line = "\(isWell ? state : "not \(state)")\(text)"
    console.line(
      ScreenText.harmless(line.split(whereSeparator: \.isNewline).joined(separator: " ")))
    return isWell ? ExitStatus.success : ExitStatus.failure
  }
}

/// Where a node answers agents.
private struct HealthEndpoint {
  private let url: String
  /// The certificate by which the node is known; `nil` for those that the system trusts.
  private let certificate: String?
  /// Whether that is the node's own certificate, which need not name the loopback address.
  private let isOwn: Bool

  init(_ arguments: ArgumentList) throws {
    switch (arguments.value("dir"), arguments.value("api")) {
    case (let directory?, nil):
      let path = Files.resolve(NodeSettings.fileName, in: try Files.absolute(directory))
      let settings = try NodeSettings(contentsOf: path)
      isOwn = true
      let listen = settings.apiListen
      let loopback = listen.isIPv6 ? "[::1]" : "127.0.0.1"
      let address = listen.isUnspecified ? "\(loopback):\(listen.port)" : "\(listen)"
      url = "\(settings.apiTLS == nil ? "http" : "https")://\(address)"
      certificate = try settings.apiTLS.map {
        Files.resolve($0.certificate, in: try Files.absolute(directory))
      }
    case (nil, let url?):
      self.url = APIClient.address(url)
      certificate =
        APICredentials(authorityFile: try APIOptions.authorityFile(arguments)).trustedFile
      isOwn = false
    case (nil, nil), (_?, _?): throw UsageError("pass either --dir or --api")
    }
  }

  /// Asks once; whether the node is well, and what is to be said beside that.
  /// `note` gets troubles that no waiting ends.
  func ask(
    isLive: Bool, milliseconds: Int, note: (String) -> Void
  ) -> (isWell: Bool, text: String) {
    // A request that can be given up does not wait for a name server that is silent.
    let connection = HTTPConnection(
      certificateAuthorityPath: certificate, verifiesHostname: !isOwn, isCancelled: { false })
    do {
      let answer = try connection.send(
        method: "GET", url: url + (isLive ? "/health" : "/ready"),
        timeoutMilliseconds: milliseconds)
      guard answer.status == 200 else { return (false, ": \(APIRefusal(answer).detail)") }
      // What it says beside its status is for people.
      let troubles = (try? JSONValue.parse(answer.body))?["troubles"]?.array ?? []
      var names: [String] = []
      for trouble in troubles {
        guard let name = trouble["name"]?.string else { continue }
        if name == "memories-lost" {
          note("\(name): \(trouble["reason"]?.string ?? "")")
        } else {
          names.append(name)
        }
      }
      return (
        true, names.isEmpty ? "" : ", with health conditions: \(names.joined(separator: ", "))"
      )
    } catch {
      switch error.reason {
      // A certificate that nobody accepts is no reason to end the process that shows it.
      case .tls where isLive: return (true, ", but clients cannot connect: \(error)")
      case .cannotConnect:
        return (false, ": cannot connect to \(url); the node is down or still starting")
      case .timedOut: return (false, ": no response from \(url) within \(milliseconds) ms")
      case .responseTooLarge, .connectionLost, .tls, .cancelled, .other:
        return (false, ": \(error)")
      }
    }
  }
}
