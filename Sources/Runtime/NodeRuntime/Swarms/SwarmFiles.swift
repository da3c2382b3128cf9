internal import Configuration
internal import Platform

/// The directories of the swarms other than `main`, and the trash. Everything here blocks.
///
/// A directory records the revision from which on this node hosts its swarm. It goes to the trash
/// only when a control state of at least that revision says otherwise, so neither a lagging node
/// nor one that has lost its Raft log removes anything.
struct SwarmFiles: Sendable {
  private static let markName = "hosted-since"

  let configuration: NodeConfiguration

  private var trash: String { "\(configuration.dataDirectory)/trash" }

  /// The recorded revisions by directory. One without a readable mark is left alone.
  var stored: [String: UInt64] {
    var found: [String: UInt64] = [:]
    for name in Files.namesIfReadable(in: configuration.swarmsDirectory) {
      // Opening the swarm writes the mark again.
      let bytes = try? Files.read("\(configuration.swarmsDirectory)/\(name)/\(SwarmFiles.markName)")
      found[name] = UInt64(String(decoding: (bytes ?? []).dropLast(), as: UTF8.self))
    }
    return found
  }

  static func mark(_ directory: String, _ genesis: Genesis, since revision: UInt64) throws {
    try Files.makeDirectory(directory)
    for (name, bytes) in [
      (markName, Array("\(revision)\n".utf8)), (Genesis.fileName, genesis.json),
    ] {
      // Unchanged files stay, so that a swarm opens on a full disk.
      if (try? Files.read("\(directory)/\(name)")) != bytes {
        try Files.replace("\(directory)/\(name)", with: bytes)
      }
    }
  }

  /// Moves a directory to the trash. The record that the node's key has voted stays while the swarm
  /// exists, since the node may host it again.
  func discard(_ name: String, isTerminated: Bool, at milliseconds: UInt64) throws {
    try Files.makeDirectory(trash)
    try Files.moveIfPresent(
      "\(configuration.swarmsDirectory)/\(name)", to: "\(trash)/\(name).\(milliseconds)")
    if isTerminated {
      try Files.removeIfPresent(
        Files.resolve("\(NodeConfiguration.votedFileName).\(name)", in: configuration.directory))
    }
  }

  /// Deletes the entries of the trash that a test selects, and returns their number.
  @discardableResult
  func emptyTrash(where isDue: (_ swarm: Substring, _ milliseconds: UInt64) -> Bool) throws -> Int {
    let due = Files.namesIfReadable(in: trash).filter { entry in
      let parts = entry.split(separator: ".")
      return parts.count == 2 && UInt64(parts[1]).map { isDue(parts[0].dropLast(13), $0) } == true
    }
    for entry in due { try Files.removeTree("\(trash)/\(entry)") }
    return due.count
  }
}
