package import Configuration
internal import HTTPClient
internal import Platform

/// The cluster that a command addresses. The first of these names it: `--api`, `--dir` or
/// `--context`; `$SWARMORACLE_API` or `$SWARMORACLE_CONTEXT`; a running `./swarm`; the current
/// context; a stopped `./swarm`; `./plan`. ``DefaultCluster`` refuses what is ambiguous.
package struct ClusterTarget: Sendable {
  package static let planDirectory = "plan"
  package static let directoryOption = Option.value(
    "dir", letter: "d", "DIR", "cluster directory (default: ./\(LocalCluster.defaultDirectory))")
  private static let rememberedMax = 64

  /// The directory of a local cluster, a plan or a node; `nil` for URLs.
  package let directory: String?
  /// Whether the user has named the cluster, which was not merely found in the working directory.
  package let isNamed: Bool
  private let urls: [String]
  private let arguments: ArgumentList

  package init(_ arguments: ArgumentList) throws {
    self.arguments = arguments
    guard arguments.clusterDirectory == nil || !arguments.has("api") else {
      throw UsageError("use either --dir or --api")
    }
    if let context = arguments.context {
      urls = context.nodes
      directory = context.directory
      isNamed = true
    } else if let named = arguments.clusterDirectory {
      urls = []
      directory = named
      isNamed = true
    } else if let text = arguments.value("api") ?? Environment.value("SWARMORACLE_API") {
      urls = try Self.list(text)
      if !arguments.has("api") { try DefaultCluster()?.checkEnvironment(urls: urls) }
      directory = nil
      isNamed = true
    } else {
      urls = []
      directory = [LocalCluster.defaultDirectory, Self.planDirectory].first(
        where: LocalCluster.exists)
      isNamed = false
    }
  }

  /// Splits comma-separated URLs.
  package static func list(_ text: String) throws -> [String] {
    let list = text.split(separator: ",").map { String($0.trimmed) }.filter { !$0.isEmpty }
    guard !list.isEmpty else { throw UsageError("--api is empty") }
    return list
  }

  /// The initial members in the directory; none for URLs and for a node's directory.
  package var localNodes: [ClusterFile.Node] {
    get throws {
      guard let directory, !Files.exists("\(directory)/\(NodeSettings.fileName)") else { return [] }
      return try LocalCluster(opening: directory, launcher: .thisProgram()).file.nodes
    }
  }

  /// Whether `cluster up` runs the nodes, on this host.
  package var isLocal: Bool {
    // An unreadable file is reported where its nodes are needed.
    guard urls.isEmpty, let directory, let file = try? ClusterFile(in: directory) else {
      return false
    }
    return file.nodes.contains { $0.pid != 0 }
  }

  /// Returns the given credentials, completed from the directory.
  package func credentials(swarm: String?) throws -> APICredentials {
    let explicit = try APIOptions.explicitCredentials(arguments)
    var credentials = directory.map { explicit.completed(from: $0, swarm: swarm) } ?? explicit
    // Saving a directory as a context is as explicit as passing its token.
    if arguments.context != nil { credentials.requiresPrivateChannel = false }
    return credentials
  }

  /// Returns the nodes' URLs. A plan or a context outlives its first nodes, so there the members
  /// are asked and remembered, and a node that responds comes first.
  package func nodes() throws -> [String] {
    var known = urls.isEmpty ? try localNodes.map(\.api) : urls
    if known.isEmpty, let directory {
      known = [try NodeSettings(contentsOf: "\(directory)/\(NodeSettings.fileName)").apiURL]
    }
    guard !known.isEmpty else {
      throw UsageError(
        "no node specified: pass --api URL, set SWARMORACLE_API, select a context, or run "
          + "in the directory that contains ./swarm"
      )
    }
    guard endpointsFile != nil else { return known }
    if isLocal, remembered.isEmpty { return known }
    return try discover(among: Self.distinct(remembered + known))
  }

  /// Remembers the URL of an invited node, which may soon be the only one left.
  package func remember(_ url: String) { save(remembered + [url]) }

  private func discover(among candidates: [String]) throws -> [String] {
    let credentials = try credentials(swarm: nil)
    for url in candidates {
      var members: [MemberView] = []
      do {
        members = try credentials.client(polling: url, milliseconds: 2_000).members()
      } catch {
        // The command reports bad credentials, and a swarm's token is not valid here. After any
        // other error the address may no longer be a node's.
        guard (error as? APIRefusal)?.status == 401 else { continue }
      }
      func addresses(areRemoved: Bool) -> [String] {
        members.filter { $0.isRemoved == areRemoved }.map(\.apiAddress)
          .filter { $0.prefix(5) == url.prefix(5) && !$0.hasSuffix(":0") && !url.contains("/v1/") }
      }
      let removed = addresses(areRemoved: true)
      let nodes = Self.distinct(
        [url].filter { !removed.contains($0) } + addresses(areRemoved: false)
          + candidates.filter { !removed.contains($0) })
      save(nodes)
      if !nodes.isEmpty { return nodes }
    }
    return candidates
  }

  private var endpointsFile: String? {
    guard urls.isEmpty, let directory else { return arguments.context?.endpointsFile }
    return LocalCluster.exists(in: directory) ? "\(directory)/endpoints" : nil
  }

  private var remembered: [String] {
    String(decoding: endpointsFile.flatMap(Files.contents) ?? [], as: UTF8.self).split(
      whereSeparator: \.isWhitespace
    ).map(String.init)
  }

  private func save(_ urls: [String]) {
    let urls = Array(Self.distinct(urls).prefix(Self.rememberedMax))
    guard let endpointsFile, urls != remembered else { return }
    // The file is a cache, and its directory may be read-only.
    try? Files.replace(endpointsFile, with: urls.flatMap { "\($0)\n".utf8 })
  }

  private static func distinct(_ urls: [String]) -> [String] {
    urls.map(APIClient.address).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
  }
}
