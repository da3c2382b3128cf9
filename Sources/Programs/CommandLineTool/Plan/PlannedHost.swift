internal import Configuration
internal import ProgramKit
internal import Reactor

/// The host of an initial member, as given by the operator.
struct PlannedHost {
  private static let expectation =
    "expected a host such as 192.0.2.1, [2001:db8::1], 192.0.2.1:4001 or node-1.example"

  /// The host's name or IP address.
  let name: String
  /// The seed by which peers find it after addresses have changed.
  let seed: SeedAddress
  /// Its peer addresses: the given one, or those that its name resolves to. Empty for a member that
  /// gets its address at startup.
  let addresses: [NetworkAddress]

  /// Parses HOST, with `port` as the default port, and resolves a name unless members are
  /// discovered by name.
  init(_ text: String, port: UInt16, isFoundByName: Bool) throws {
    if let address = NetworkAddress(host: text, port: port) ?? NetworkAddress(text) {
      if let problem = PlannedHost.problem(address) { throw UsageError("\(text): \(problem)") }
      guard !isFoundByName else {
        throw UsageError("\(text) is an address: with --by-name, every HOST must be a name")
      }
      (name, seed, addresses) = (address.host, SeedAddress(address), [address])
      return
    }
    guard let seed = SeedAddress(text) ?? SeedAddress("\(text):\(port)") else {
      throw UsageError("HOST is '\(text)': \(PlannedHost.expectation)")
    }
    (name, self.seed) = (seed.host, seed)
    guard !isFoundByName else {
      addresses = []
      return
    }
    addresses = HostLookup.addresses(of: seed.host, port: seed.port)
      .compactMap { NetworkAddress($0.description) }
      .filter { PlannedHost.problem($0) == nil }
    guard !addresses.isEmpty else {
      throw UsageError(
        "cannot resolve \(name): pass its address, or use --by-name for hosts that get an "
          + "address only at startup, such as containers")
    }
  }

  /// Returns the reason that an address is unusable for a node, if any.
  static func problem(_ address: NetworkAddress) -> String? {
    guard address.port > 0 else { return "port 0 is not reachable" }
    guard !address.isUnspecified else {
      return "peers cannot connect to this address: use one that other hosts can reach; to listen "
        + "on all interfaces, use --listen"
    }
    if !address.isIPv6 {
      let first = address.host.prefix { $0 != "." }
      return UInt8(first).map { (1..<224).contains($0) } ?? false
        ? nil : "not a host address"
    }
    if address.host.hasPrefix("ff") { return "not a host address" }
    if address.host.hasPrefix("::ffff:") { return "write an IPv4 address in dotted form" }
    return ["fe8", "fe9", "fea", "feb"].contains(address.host.prefix(3))
      ? "this address is link-local: use one that all hosts can reach" : nil
  }
}
