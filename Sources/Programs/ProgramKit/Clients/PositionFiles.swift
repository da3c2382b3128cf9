internal import Configuration
internal import Platform
internal import Records

/// Files that persist the latest position (consistency token) between invocations of the program,
/// for read-your-writes on any node.
package struct PositionFiles: PositionStoring {
  /// Held while files are written: several agents of one process may share one.
  private static let writeLock = ProcessGlobal(())

  private let paths: [String]

  /// Uses no files: the position lasts only as long as the client.
  package init() { paths = [] }

  /// Uses a file next to the token file and one in the cluster's directory, if those are known.
  init(besideToken token: String?, inCluster directory: String?, swarm: String?) {
    // A token that is read from a pipe has no directory.
    let file = token.flatMap { $0.hasPrefix("/dev/") ? nil : "\($0).position" }
    paths = [
      file,
      directory.map { "\($0)/" + (swarm.map { "\(APIClient.escaped($0))." } ?? "") + "position" },
    ].compactMap(\.self)
  }

  /// Returns the join of all stored positions, or `nil` if there is none.
  package func read() -> String? {
    var position = SwarmPosition()
    for path in paths {
      // A missing or corrupt file is ignored: the call then reads its node's current state.
      guard let bytes = try? Files.read(path, limit: 16_384) else { continue }
      let text = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
      if let stored = text.first.flatMap({ SwarmPosition(String($0)) }),
        position.isOrigin || position.swarm == stored.swarm
      {
        position.join(stored)
      }
    }
    return position.isOrigin ? nil : position.description
  }

  package func write(_ position: String) {
    PositionFiles.writeLock.withLock { _ in
      for path in paths {
        // The API write succeeded even if its position cannot be saved, such as next to a mounted
        // secret.
        try? Files.replace(path, with: Array("\(position)\n".utf8), mode: 0o600)
      }
    }
  }
}
