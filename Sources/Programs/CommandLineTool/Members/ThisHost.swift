internal import Configuration
internal import Glibc
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Reactor

/// The name and the address of the host, for a node that was not invited by its own.
enum ThisHost {
  static var name: String {
    var buffer = [CChar](repeating: 0, count: 256)
    // It cannot fail with a buffer above HOST_NAME_MAX.
    _ = gethostname(&buffer, buffer.count - 1)
    return String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
  }

  /// Returns the address from which the host reaches the first of `peers` that it has a route to.
  static func address(toward peers: [SeedAddress], port: UInt16) throws -> AdvertisedAddress {
    for peer in peers {
      let sources = HostLookup.addresses(of: peer.host, port: peer.port)
        .compactMap { HostLookup.source(toward: $0) }
      // A dual-stack name resolves in the order that this host prefers.
      if let source = sources.first.flatMap({ NetworkAddress($0.description) }) {
        return AdvertisedAddress(source.withPort(port))
      }
    }
    throw WorkFailure(
      "this host has no route to a member, so its address is unknown; check the network and DNS, "
        + "or pass --advertise HOST")
  }
}
