internal import Platform
internal import Configuration
internal import ProgramKit

/// The founders of a cluster on several hosts, as the command line names them.
struct ClusterPlan {
  /// The hosts in the order of the founders' numbers.
  let hosts: [FounderHost]
  /// Whether the founders are found by their names alone.
  let isByName: Bool
  /// What is made for them.
  let founders: ClusterBootstrap
  /// The CA that has issued their certificates, if the plan has its own.
  let authority: PrivateAuthority?
  /// Whether the plan was made with `--secure`.
  let isSecure: Bool

  init(_ arguments: ArgumentList) throws {
    let isByName = arguments.has("by-name")
    let port = try ClusterPlan.port("port", arguments, default: 4_001)
    let apiPort = try ClusterPlan.port("api-port", arguments, default: 8_001)
    let hosts = try ClusterPlan.hosts(arguments, port: port)
    let any = arguments.value("listen") ?? (isByName ? "0.0.0.0" : nil)
    // Until it starts, a founder that is found by name knows no address but the host's own.
    let own = any == "::" ? "::1" : "127.0.0.1"
    let places =
      isByName
      ? hosts.compactMap { NetworkAddress(host: own, port: $0.seed.port) }
      : try ClusterPlan.choose(hosts)
    try ClusterPlan.check(hosts, isByName ? [] : places)
    if let any, !isByName, any.contains(":") != places[0].isIPv6 {
      throw UsageError("--listen \(any) does not accept connections to \(places[0].host)")
    }
    let (authority, files) = try ClusterPlan.certify(hosts, places, arguments)
    let isSecure = arguments.has("secure")
    let settings = zip(1..., places).map { index, place in
      let listen = any.flatMap { NetworkAddress(host: $0, port: place.port) } ?? place
      var settings = NodeSettings(
        name: "node-\(index)", transport: listen, api: listen.withPort(apiPort))
      settings.transportAdvertise = place
      settings.apiAdvertise = place.withPort(apiPort)
      settings.transportSeeds = hosts.map(\.seed)
      settings.apiTLS = files.isEmpty ? nil : PrivateAuthority.tlsFiles
      if isSecure || arguments.has("encrypt") {
        settings.masterKeyFile = "../master-keys/\(settings.name).key"
      }
      if isSecure {
        settings.access = .closed
        settings.operatorTokenFile = OperatorToken.hashFileName
      }
      return settings
    }
    (self.hosts, self.isByName, self.isSecure, self.authority) = (
      hosts, isByName, isSecure, authority
    )
    let name = arguments.value("cluster") ?? "swarm"
    try Name.check(name, key: "", source: "--cluster")
    founders = ClusterBootstrap(cluster: name, settings, usesHostNames: isByName, files: files)
  }

  /// Makes all directories in `place` with `cluster.json` as the last file; with `archives` packs
  /// each into one.
  func write(
    in place: String, for directory: String, archives: Bool, with state: ClusterBootstrap.StateBuilder? = nil
  ) throws {
    var file = try founders.write(in: place, with: state)
    try authority?.write(in: place)
    if isSecure {
      // For nodes that join with a certificate of their own.
      let token = try OperatorToken(contentsOf: file.operatorTokenFile)
      try Files.create(
        Files.resolve(OperatorToken.hashFileName, in: place), token.hashFile, mode: 0o600)
    }
    if archives {
      for node in file.nodes {
        try DirectoryArchive.write(node.dir, to: "\(node.dir).tar")
        try Files.removeTree(node.dir)
      }
    }
    for (index, place) in places.enumerated() {
      (file.nodes[index].api, file.nodes[index].quic) = place
    }
    file.rebase(to: directory)
    try file.write(in: place)
  }

  /// Whether a cluster is the one that an interrupted command of the same words has made.
  func made(in directory: String) throws -> Bool {
    let nodes = try ClusterFile(in: directory).nodes
    let hasHash = Files.exists(Files.resolve(OperatorToken.hashFileName, in: directory))
    return nodes.map(\.api) == places.map(\.api) && nodes.map(\.quic) == places.map(\.quic)
      && hasHash == isSecure && Files.exists("\(directory)/master-keys") == isEncrypted
  }

  /// Whether the founders have master keys.
  var isEncrypted: Bool { founders.settings[0].masterKeyFile != nil }

  /// What the operator should know of an open cluster that other hosts can reach.
  var warning: String? {
    guard !isSecure, !founders.settings.allSatisfy(\.apiListen.isLoopback) else { return nil }
    let plain = founders.settings[0].apiTLS == nil ? ", tokens are sent in plain text," : ","
    return "warning: anyone who can reach these nodes can register and read\(plain) and every host "
      + "has the operator token; plan with --secure unless the network is trusted"
  }

  /// Where agents and peers reach each founder.
  private var places: [(api: String, quic: String)] {
    zip(hosts, founders.settings).map { host, settings in
      guard isByName else { return (settings.apiURL, settings.transportAdvertise.description) }
      let scheme = settings.apiTLS == nil ? "http" : "https"
      return ("\(scheme)://\(host.name):\(settings.apiListen.port)", host.seed.description)
    }
  }

  private static func hosts(_ arguments: ArgumentList, port: UInt16) throws -> [FounderHost] {
    guard !arguments.positional.isEmpty else {
      throw UsageError("HOST is missing: list the host of every initial member")
    }
    guard arguments.positional.count <= ClusterFile.nodesMax else {
      throw UsageError(
        "\(arguments.positional.count) hosts: a cluster has at most \(ClusterFile.nodesMax) "
          + "initial members; add further nodes with join tokens")
    }
    return try arguments.positional.map {
      try FounderHost($0, port: port, isFoundByName: arguments.has("by-name"))
    }
  }

  /// The TLS files of each founder, given or issued by a new CA; none without TLS.
  private static func certify(
    _ hosts: [FounderHost], _ places: [NetworkAddress], _ arguments: ArgumentList
  ) throws -> (authority: PrivateAuthority?, files: [ClusterBootstrap.ExtraFiles]) {
    let given = try readTLS(arguments)
    let names = try arguments.values("tls-name").map(PrivateAuthority.host)
    guard arguments.has("secure"), given.isEmpty else {
      guard names.isEmpty else {
        throw UsageError("--tls-name requires --secure and cannot be used with --certificate")
      }
      return (nil, given.isEmpty ? [] : hosts.map { _ in given })
    }
    let authority = try PrivateAuthority()
    let files = try zip(hosts, places).map { try authority.files(for: [$0.name, $1.host] + names) }
    return (authority, files)
  }

  private static func port(
    _ name: String, _ arguments: ArgumentList, default port: Int
  ) throws -> UInt16 {
    UInt16(try arguments.integer(name, in: 1...Int(UInt16.max), default: port))
  }

  /// One address of each host, all of one family: a founder listens on one, and reaches no other.
  private static func choose(_ hosts: [FounderHost]) throws -> [NetworkAddress] {
    for isIPv6 in [false, true] {
      let places = hosts.compactMap { $0.addresses.first { $0.isIPv6 == isIPv6 } }
      if places.count == hosts.count { return places }
    }
    let names = [false, true].compactMap { isIPv6 in
      hosts.first { !$0.addresses.contains { $0.isIPv6 == isIPv6 } }?.name
    }
    throw UsageError(
      "\(names[0]) has no IPv4 address and \(names[1]) no IPv6 address: all initial members "
        + "must share an address family")
  }

  /// Refuses hosts of which two are one, and those that others cannot reach.
  private static func check(_ hosts: [FounderHost], _ places: [NetworkAddress]) throws {
    let keys = places.isEmpty ? hosts.map { $0.name.lowercased() } : places.map(\.host)
    for (index, key) in keys.enumerated() {
      guard let earlier = keys[..<index].firstIndex(of: key) else { continue }
      let both = Set([hosts[earlier].name, hosts[index].name, key]).sorted()
      throw UsageError(
        "\(both.joined(separator: " and ")): this host is listed twice, but can run only one "
          + "initial member; for several nodes on one host, use \(ThisProgram.name) cluster up")
    }
    guard let own = places.firstIndex(where: \.isLoopback), !places.allSatisfy(\.isLoopback) else {
      return
    }
    let (name, host) = (hosts[own].name, places[own].host)
    throw UsageError(
      "\(name == host ? name : "\(name) is \(host)"): no other host can connect to this "
        + "address; use one that other hosts can reach")
  }

  private static func readTLS(
    _ arguments: ArgumentList
  ) throws -> ClusterBootstrap.ExtraFiles {
    let tlsFiles = PrivateAuthority.tlsFiles
    let files = [
      ("certificate", "CERTIFICATE", tlsFiles.certificate),
      ("private-key", "PRIVATE KEY", tlsFiles.privateKey),
    ]
    let given = files.filter { arguments.value($0.0) != nil }
    guard given.count != 1 else {
      throw UsageError("--certificate and --private-key must be used together")
    }
    return try given.map { option, kind, name in
      let path = try arguments.required(option)
      let bytes = try Files.readText(path)
      guard String(decoding: bytes, as: UTF8.self).contains("\(kind)-----") else {
        throw ConfigurationError(source: path, reason: "the file contains no \(kind) in PEM format")
      }
      return (name, bytes)
    }
  }
}
