internal import Platform
internal import Configuration
internal import Records
internal import Synchronization

/// Where the last position that a node gave is kept between two calls of the program, so that the
/// next one sees what this one wrote, whichever node it asks.
package struct PositionFiles: PositionStoring {
  /// Held while files are written: several agents of one process may share one.
  private static let writing = Mutex(())

  private let paths: [String]

  /// No files: a position is kept as long as the client.
  package init() { paths = [] }

  /// The files beside a token's file and in a cluster's directory, of those that are known.
  init(besideToken token: String?, inCluster directory: String?, swarm: String?) {
    // A token that comes through a pipe has no place.
    let file = token.flatMap { $0.hasPrefix("/dev/") ? nil : "\($0).position" }
    paths = [
      file,
      directory.map { "\($0)/" + (swarm.map { "\(APIClient.escaped($0))." } ?? "") + "position" },
    ].compactMap(\.self)
  }

  /// The position that has all of the files' behind it; `nil` when they say nothing.
  package func read() -> String? {
    var position = SwarmPosition()
    for path in paths {
      // A file that is missing or damaged says nothing: the call then sees what its node holds.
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
    PositionFiles.writing.withLock { _ in
      for path in paths {
        // What was written is written, also where nothing can be kept, as beside a mounted secret.
        try? Files.replace(path, with: Array("\(position)\n".utf8), mode: 0o600)
      }
    }
  }
}
