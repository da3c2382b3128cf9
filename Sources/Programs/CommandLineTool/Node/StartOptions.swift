internal import Configuration
internal import Platform
internal import ProgramKit

/// The host-specific address options of `node start` and `node join`.
struct StartOptions {
  static let seedsOption = Option.value(
    "seeds", "HOST:PORT,…", "peer addresses to try if the known ones have changed")
  static let advertiseOption = Option.value(
    "advertise", "HOST", "this host's current address for peers (default: from node.json)")

  /// The host of `--advertise`; the port is a placeholder.
  let host: AdvertisedAddress?
  private let seeds: [SeedAddress]

  init(_ arguments: ArgumentList) throws {
    seeds = try Self.seeds(arguments)
    host = try arguments.value("advertise").map { text in
      guard let host = AdvertisedAddress(text, defaultPort: 1), host.port == 1, !host.isUnspecified
      else {
        throw UsageError(
          "--advertise is '\(text)': expected the name or address of this host, such as 192.0.2.1")
      }
      return host
    }
  }

  private static func seeds(_ arguments: ArgumentList) throws -> [SeedAddress] {
    do throws(SeedAddress.ParseError) {
      return try SeedAddress.list(arguments.values("seeds").joined(separator: ","))
    } catch {
      throw UsageError("--seeds contains '\(error.text)': \(SeedAddress.expectation)")
    }
  }

  /// Adds the seeds, and overrides the advertised host.
  func apply(to settings: inout NodeSettings) {
    let added = seeds.filter { !settings.transportSeeds.contains($0) }
    settings.transportSeeds = settings.transportSeeds + added
    guard let host else { return }
    settings.transportAdvertise = host.withPort(settings.transportAdvertise.port)
    if host.numeric?.isIPv6 ?? false {
      // A plan does not know the address family of the container that will run the node.
      func inIPv6(_ address: NetworkAddress) -> NetworkAddress {
        address.isUnspecified ? NetworkAddress(host: "::", port: address.port) ?? address : address
      }
      if settings.transportListen.count == 1 {
        settings.transportListen = settings.transportListen.map(inIPv6)
      }
      settings.apiListen = inIPv6(settings.apiListen)
    }
    // A name stays valid when the address changes, and the certificate may cover nothing else.
    if settings.apiAdvertise.numeric != nil || host.numeric == nil {
      settings.apiAdvertise = host.withPort(settings.apiAdvertise.port)
    }
  }

  /// Loads a node for a run on this host.
  func load(_ directory: String) throws -> NodeConfiguration {
    let node = try NodeConfiguration(loading: directory) { settings in
      apply(to: &settings)
      settings.listenBehindCloudNAT()
    }
    let settings = node.settings
    let source = node.path(NodeSettings.fileName)
    let listeners =
      settings.transportListen.map { ("transport.listen", $0) } + [
        ("api.listen", settings.apiListen)
      ]
    for (key, address) in listeners where address.isForeign {
      throw ConfigurationError(
        source: source, key: key, value: "\"\(address)\"",
        reason: "no interface of this host has this address; behind NAT, listen on "
          + (address.isIPv6 ? "[::]" : "0.0.0.0") + ":\(address.port)")
    }
    // The genesis has no address for such a member.
    let isFoundByName = node.genesis.voter(node.node)?.isDiscoveredBySeed ?? false
    if isFoundByName, settings.transportAdvertise.isLoopback, node.genesis.voters.count > 1 {
      throw ConfigurationError(
        source: source, key: "transport.advertise", value: "\"\(settings.transportAdvertise)\"",
        reason: "no other host can connect to this address; start the node with --advertise HOST")
    }
    return node
  }
}

extension NodeSettings {
  /// Listens on all interfaces instead of a public address that none of them has, as on a cloud
  /// machine. That exposes nothing more. A private address, such as that of a VPN, may only be
  /// late.
  mutating func listenBehindCloudNAT() {
    func reachable(_ address: NetworkAddress) -> NetworkAddress {
      guard address.isPublicIPv4, address.isForeign else { return address }
      return NetworkAddress.placeholder.withPort(address.port)
    }
    // Beside other addresses, the wildcard would claim their port too.
    if transportListen.count == 1 { transportListen = transportListen.map(reachable) }
    apiListen = reachable(apiListen)
  }
}

extension NetworkAddress {
  fileprivate var isForeign: Bool {
    !isUnspecified && !isLoopback && !PortReservation.isLocal(self)
  }

  /// Whether it is outside the ranges of RFC 1918, RFC 3927 and RFC 6598.
  fileprivate var isPublicIPv4: Bool {
    let octets = host.split(separator: ".").compactMap { UInt8($0) }
    guard !isIPv6, octets.count == 4 else { return false }
    return switch (octets[0], octets[1]) {
    case (10, _), (172, 16...31), (192, 168), (169, 254), (100, 64...127): false
    // open set: all other addresses
    default: true
    }
  }
}
