internal import Archives
internal import Platform
internal import Configuration
internal import ProgramKit

/// The initial members of a multi-host cluster, as given on the command line.
struct ClusterPlan {
  /// The hosts, ordered by node number.
  let hosts: [PlannedHost]
  /// Whether the members discover each other by DNS name only.
  let isByName: Bool
  /// The settings and files to generate for the members.
  let bootstrap: ClusterBootstrap
  /// The CA that has issued their certificates, if the plan has its own.
  let authority: PrivateAuthority?
  /// Whether the members require tokens, and have only the hash of the operator's.
  let isSecure: Bool
  /// Whether other hosts can reach the members.
  let isOnNetwork: Bool
  /// The release of the Helm chart, if the members are its pods.
  let helm: HelmRelease?
  /// The further names in every certificate.
  private let tlsNames: [String]

  /// `kept` are the protections of the cluster that this one restores.
  init(
    _ arguments: ArgumentList, hosts names: [String], helm: HelmRelease? = nil,
    keeping kept: NodeSecurity = []
  ) throws {
    let isByName = arguments.has("by-name") || helm != nil
    let port = try ClusterPlan.port("port", arguments, default: 4_001)
    let apiPort = try ClusterPlan.port("api-port", arguments, default: 8_001)
    let hosts = try ClusterPlan.hosts(names, port: port, isByName: isByName)
    let wildcard = arguments.value("listen") ?? (isByName ? "0.0.0.0" : nil)
    // Until it starts, a member discovered by name knows only the loopback address.
    let loopback = wildcard == "::" ? "::1" : "127.0.0.1"
    let endpoints =
      isByName
      ? hosts.compactMap { NetworkAddress(host: loopback, port: $0.seed.port) }
      : try ClusterPlan.chooseAddresses(hosts)
    try ClusterPlan.check(hosts, isByName ? [] : endpoints)
    if let wildcard, !isByName, wildcard.contains(":") != endpoints[0].isIPv6 {
      throw UsageError("--listen \(wildcard) does not accept connections to \(endpoints[0].host)")
    }
    let isOnNetwork = wildcard != nil || !endpoints.allSatisfy(\.isLoopback)
    let security = try ClusterPlan.security(arguments, isOnNetwork: isOnNetwork).union(kept)
    let tlsNames = try arguments.values("tls-name").map(PrivateAuthority.host)
    let (authority, files) = try ClusterPlan.certify(
      hosts, endpoints, tlsNames, needsTLS: security.contains(.tls), arguments)
    let settings = zip(1..., endpoints).map { index, address in
      let listen = wildcard.flatMap { NetworkAddress(host: $0, port: address.port) } ?? address
      var settings = NodeSettings(
        name: helm?.pods[index - 1] ?? "node-\(index)", transport: listen,
        api: listen.withPort(apiPort))
      let named = AdvertisedAddress("\(hosts[index - 1].seed)") ?? AdvertisedAddress(address)
      settings.transportAdvertise = isByName ? AdvertisedAddress(address) : named
      settings.apiAdvertise = named.withPort(apiPort)
      settings.transportSeeds = hosts.map(\.seed)
      settings.apiTLS = files.isEmpty ? nil : PrivateAuthority.tlsFiles
      if security.contains(.encryptionAtRest) {
        settings.masterKeyFile = "../master-keys/\(settings.name).key"
      }
      // The chart schedules backups itself, on a volume of their own.
      settings.backup = helm == nil ? .standard : nil
      settings.isInsecure = arguments.has("insecure")
      if security.contains(.closedAccess) {
        settings.access = .closed
        settings.operatorTokenFile = OperatorToken.hashFileName
      }
      return settings
    }
    self.hosts = hosts
    self.isByName = isByName
    isSecure = security.contains(.closedAccess)
    self.isOnNetwork = isOnNetwork
    self.authority = authority
    self.helm = helm
    self.tlsNames = tlsNames
    let name = arguments.value("cluster") ?? "swarm"
    try Name.check(name, key: "", source: "--cluster")
    bootstrap = ClusterBootstrap(
      cluster: name, settings, addresses: endpoints.map { isByName ? .placeholder : $0 },
      files: files)
  }

  /// Creates all node directories in `location`, and `cluster.json` last; with `archives`, packs
  /// each into a tar file.
  func write(
    in location: String, for directory: String, archives: Bool,
    with state: ClusterBootstrap.StateBuilder? = nil
  ) throws {
    var file = try bootstrap.write(in: location, with: state)
    try authority?.write(in: location)
    if !tlsNames.isEmpty {
      let lines = tlsNames.flatMap { "\($0)\n".utf8 }
      try Files.create(Files.resolve(PrivateAuthority.sharedNamesFileName, in: location), lines)
    }
    if isSecure {
      // For nodes that join with a certificate of their own.
      let token = try OperatorToken(contentsOf: file.operatorTokenFile)
      try Files.create(
        Files.resolve(OperatorToken.hashFileName, in: location), token.hashFile, mode: 0o600)
    }
    let invitation = try helm?.invite(
      file, tlsNames: tlsNames,
      certificate: { try authority?.files(for: $0) ?? bootstrap.files[0] }, in: location)
    if archives || helm != nil {
      for node in file.nodes {
        try DirectoryArchive.write(node.dir, to: "\(node.dir).tar")
        try Files.removeTree(node.dir)
      }
    }
    if let invitation { try helm?.writeValues(file, invitation, in: location) }
    for (index, location) in endpoints.enumerated() {
      (file.nodes[index].api, file.nodes[index].quic) = location
    }
    file.rebase(to: directory)
    try file.write(in: location)
  }

  /// Whether the cluster in `directory` matches this plan, as after an interrupted run with the
  /// same arguments.
  func matches(in directory: String) throws -> Bool {
    let nodes = try ClusterFile(in: directory).nodes
    let hasHash = Files.exists(Files.resolve(OperatorToken.hashFileName, in: directory))
    return nodes.map(\.api) == endpoints.map(\.api) && nodes.map(\.quic) == endpoints.map(\.quic)
      && hasHash == isSecure && Files.exists("\(directory)/master-keys") == isEncrypted
  }

  /// Whether the members have master keys.
  var isEncrypted: Bool { bootstrap.settings[0].masterKeyFile != nil }

  /// The API and peer addresses of each member.
  private var endpoints: [(api: String, quic: String)] {
    zip(hosts, bootstrap.settings).map { ($1.apiURL, "\($0.seed)") }
  }

  /// A plan that other hosts can reach is secure, unless the operator opts out.
  private static func security(_ arguments: ArgumentList, isOnNetwork: Bool) throws -> NodeSecurity
  {
    let least: NodeSecurity = arguments.has("encrypt") ? .encryptionAtRest : []
    guard arguments.has("insecure") else {
      return isOnNetwork || arguments.has("secure")
        ? [.tls, .encryptionAtRest, .closedAccess] : least
    }
    if let other = ["secure", "helm"].first(where: arguments.has) {
      throw UsageError("--insecure cannot be used with --\(other)")
    }
    return least
  }

  private static func hosts(_ names: [String], port: UInt16, isByName: Bool) throws -> [PlannedHost]
  {
    guard !names.isEmpty else {
      throw UsageError("HOST is missing: list the host of every initial member")
    }
    guard names.count <= ClusterFile.nodesMax else {
      throw UsageError(
        "\(names.count) hosts: a cluster has at most \(ClusterFile.nodesMax) "
          + "initial members; add further nodes with join tokens")
    }
    return try names.map {
      try PlannedHost($0, port: port, isFoundByName: isByName)
    }
  }

  /// The TLS files of each member, given or issued by a new CA; none without TLS.
  private static func certify(
    _ hosts: [PlannedHost], _ endpoints: [NetworkAddress], _ names: [String], needsTLS: Bool,
    _ arguments: ArgumentList
  ) throws -> (authority: PrivateAuthority?, files: [ClusterBootstrap.ExtraFiles]) {
    let userFiles = try readTLS(arguments)
    guard needsTLS, userFiles.isEmpty else {
      guard names.isEmpty else {
        throw UsageError(
          "--tls-name needs the plan's own CA: omit --insecure and --certificate, and on "
            + "loopback pass --secure")
      }
      return (nil, userFiles.isEmpty ? [] : hosts.map { _ in userFiles })
    }
    let authority = try PrivateAuthority()
    let files = try zip(hosts, endpoints).map {
      try authority.files(for: [$0.name, $1.host] + names)
    }
    return (authority, files)
  }

  private static func port(
    _ name: String, _ arguments: ArgumentList, default port: Int
  ) throws -> UInt16 {
    UInt16(try arguments.integer(name, in: 1...Int(UInt16.max), default: port))
  }

  /// Picks one address per host, all of one family: a node can reach only the family that it
  /// listens on.
  private static func chooseAddresses(_ hosts: [PlannedHost]) throws -> [NetworkAddress] {
    for isIPv6 in [false, true] {
      let endpoints = hosts.compactMap { $0.addresses.first { $0.isIPv6 == isIPv6 } }
      if endpoints.count == hosts.count { return endpoints }
    }
    let names = [false, true].compactMap { isIPv6 in
      hosts.first { !$0.addresses.contains { $0.isIPv6 == isIPv6 } }?.name
    }
    throw UsageError(
      "\(names[0]) has no IPv4 address and \(names[1]) no IPv6 address: all initial members "
        + "must share an address family")
  }

  /// Rejects duplicate hosts, and hosts that the others cannot reach.
  private static func check(_ hosts: [PlannedHost], _ endpoints: [NetworkAddress]) throws {
    let keys = endpoints.isEmpty ? hosts.map { $0.name.lowercased() } : endpoints.map(\.host)
    for (index, key) in keys.enumerated() {
      guard let duplicate = keys[..<index].firstIndex(of: key) else { continue }
      let aliases = Set([hosts[duplicate].name, hosts[index].name, key]).sorted()
      throw UsageError(
        "\(aliases.joined(separator: " and ")): this host is listed twice, but can run only one "
          + "initial member; for several nodes on one host, use \(ThisProgram.name) cluster up")
    }
    guard let loopback = endpoints.firstIndex(where: \.isLoopback),
      !endpoints.allSatisfy(\.isLoopback)
    else {
      return
    }
    let name = hosts[loopback].name
    let host = endpoints[loopback].host
    throw UsageError(
      "\(name == host ? name : "\(name) is \(host)"): no other host can connect to this "
        + "address; use one that other hosts can reach")
  }

  static func readTLS(
    _ arguments: ArgumentList
  ) throws -> ClusterBootstrap.ExtraFiles {
    let tlsFiles = PrivateAuthority.tlsFiles
    let files = [
      ("certificate", "CERTIFICATE", tlsFiles.certificate),
      ("private-key", "PRIVATE KEY", tlsFiles.privateKey),
    ]
    let userFiles = files.filter { arguments.value($0.0) != nil }
    guard userFiles.count != 1 else {
      throw UsageError("--certificate and --private-key must be used together")
    }
    return try userFiles.map { option, kind, name in
      let path = try arguments.required(option)
      let bytes = try Files.readText(path)
      guard String(decoding: bytes, as: UTF8.self).contains("\(kind)-----") else {
        throw ConfigurationError(source: path, reason: "the file contains no \(kind) in PEM format")
      }
      return (name, bytes)
    }
  }
}
