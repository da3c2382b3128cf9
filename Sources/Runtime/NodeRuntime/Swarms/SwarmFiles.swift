internal import Encryption
internal import Journal
internal import Configuration
internal import Platform

/// The directories of the swarms other than `main`, and the trash. All operations block.
///
/// A marker file in each directory records the revision since which this node has hosted the swarm.
/// The directory goes to the trash only when a control state of at least that revision no longer
/// assigns the swarm here, so neither a lagging node nor one that has lost its Raft log removes
/// anything.
struct SwarmFiles: Sendable {
  private static let markerName = "hosted-since"

  let configuration: NodeConfiguration

  private var trash: String { "\(configuration.dataDirectory)/trash" }

  /// The recorded revisions by directory. A directory without a readable marker is omitted.
  var storedRevisions: [String: UInt64] {
    var revisions: [String: UInt64] = [:]
    for name in Files.namesIfReadable(in: configuration.swarmsDirectory) {
      // Opening the swarm rewrites the marker.
      let bytes = try? StoredFile.read(
        "\(configuration.swarmsDirectory)/\(name)/\(SwarmFiles.markerName)")
      revisions[name] = UInt64(String(decoding: (bytes ?? []).dropLast(), as: UTF8.self))
    }
    return revisions
  }

  static func mark(_ directory: String, _ genesis: Genesis, since revision: UInt64) throws {
    try Files.makeDirectory(directory)
    let (mark, text) = ("\(directory)/\(markerName)", Array("\(revision)\n".utf8))
    // Unchanged files are not rewritten, so that a swarm opens on a full disk.
    if (try? StoredFile.read(mark)) != text { try StoredFile.replace(mark, with: text) }
    let document = "\(directory)/\(Genesis.fileName)"
    // Also written only if changed. The genesis is public and never encrypted: verifiers pass it as
    // --genesis.
    if (try? Files.read(document)) != genesis.json {
      try Files.replace(document, with: genesis.json)
    }
  }

  /// Moves a directory to the trash. The record that the node's key has voted stays forever, so
  /// that its genesis cannot get a second history.
  func discard(_ name: String, at milliseconds: UInt64) throws {
    try Files.makeDirectory(trash)
    try Files.moveIfPresent(
      "\(configuration.swarmsDirectory)/\(name)", to: "\(trash)/\(name).\(milliseconds)")

  }

  /// Deletes the entries of the trash that `isDue` selects, and returns their number.
  @discardableResult
  func emptyTrash(where isDue: (_ swarm: Substring, _ milliseconds: UInt64) -> Bool) throws -> Int {
    let dueEntries = Files.namesIfReadable(in: trash).filter { entry in
      let parts = entry.split(separator: ".")
      return parts.count == 2 && UInt64(parts[1]).map { isDue(parts[0].dropLast(13), $0) } == true
    }
    for entry in dueEntries {
      try KeyFile.destroy(in: "\(trash)/\(entry)")
      try Files.removeTree("\(trash)/\(entry)")
    }
    return dueEntries.count
  }
}
