internal import Platform
internal import Primitives
internal import ProgramKit

/// Another member's name, version and clock offset, as read from its API.
struct PeerProbe: Sendable {
  /// The maximum number of members queried.
  private static let peersMax = 16

  let name: String
  let version: String
  /// The offset of its clock from this host's.
  let aheadMilliseconds: Int64

  private init?(at address: String, excluding node: String, _ credentials: APICredentials) throws {
    let client = credentials.client(polling: address, milliseconds: 2_000)
    let start = SystemClock.wallMilliseconds
    // A member whose API is unreachable from here may still be reachable by its peers.
    guard let response = try? client.read("/v1/status"),
      let status = try StatusView(ifFromNode: response), status.id != node,
      let now = CalendarTime.milliseconds(status.now)
    else { return nil }
    name = status.name
    version = status.version
    let middle = (start + SystemClock.wallMilliseconds) / 2
    aheadMilliseconds = Int64(clamping: now) - Int64(clamping: middle)
  }

  /// Queries the members at `addresses` concurrently.
  static func all(
    at addresses: [String], excluding node: String, _ credentials: APICredentials
  ) throws -> [PeerProbe] {
    try Threads.map(Array(addresses.prefix(peersMax))) {
      try PeerProbe(at: $0, excluding: node, credentials)
    }.compactMap(\.self)
  }
}
