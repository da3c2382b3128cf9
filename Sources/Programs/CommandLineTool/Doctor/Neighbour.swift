internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit

/// Another member of the cluster, as far as it answers agents.
struct Neighbour: Sendable {
  /// Members that are asked.
  private static let neighboursMax = 16

  /// Its configured name, or else its address.
  let name: String
  let version: String
  /// How much its time is ahead of this host's, in milliseconds.
  let aheadMilliseconds: Int64

  private init?(at address: String, besides node: String, _ credentials: APICredentials) {
    let client = credentials.client(polling: address, milliseconds: 2_000)
    let start = SystemClock.wallMilliseconds
    // One that does not answer here may still be reached by its peers.
    guard let status = try? client.get("/v1/status"),
      status["node"]?.string != node, let version = status["version"]?.string,
      let now = status["now"]?.string.flatMap({ CalendarTime.milliseconds($0) })
    else { return nil }
    name = status["name"]?.string ?? address
    self.version = version
    let middle = (start + SystemClock.wallMilliseconds) / 2
    aheadMilliseconds = Int64(clamping: now) - Int64(clamping: middle)
  }

  /// Asks members at some addresses, all at once.
  static func all(
    at addresses: [String], besides node: String, _ credentials: APICredentials
  ) throws -> [Neighbour] {
    try Threads.map(Array(addresses.prefix(neighboursMax))) {
      Neighbour(at: $0, besides: node, credentials)
    }.compactMap(\.self)
  }
}
