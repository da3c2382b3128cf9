internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit

/// Another member's name, version and clock offset, as read from its API.
struct PeerProbe: Sendable {
  /// The maximum number of members queried.
  private static let peersMax = 16

  /// Its configured name, or else its address.
  let name: String
  let version: String
  /// The offset of its clock from this host's.
  let aheadMilliseconds: Int64

  private init?(at address: String, excluding node: String, _ credentials: APICredentials) {
    let client = credentials.client(polling: address, milliseconds: 2_000)
    let start = SystemClock.wallMilliseconds
    // A member whose API is unreachable from here may still be reachable by its peers.
    guard let status = try? client.get("/v1/status"),
      status["node"]?.string != node, let version = status["version"]?.string,
      let now = status["now"]?.string.flatMap({ CalendarTime.milliseconds($0) })
    else { return nil }
    name = status["name"]?.string ?? address
    self.version = version
    let middle = (start + SystemClock.wallMilliseconds) / 2
    aheadMilliseconds = Int64(clamping: now) - Int64(clamping: middle)
  }

  /// Queries the members at `addresses` concurrently.
  static func all(
    at addresses: [String], excluding node: String, _ credentials: APICredentials
  ) throws -> [PeerProbe] {
    try Threads.map(Array(addresses.prefix(peersMax))) {
      PeerProbe(at: $0, excluding: node, credentials)
    }.compactMap(\.self)
  }
}
