internal import Encryption
internal import Journal
internal import Configuration
internal import Platform

/// The directories of the swarms other than `main`, and the trash. Everything here blocks.
///
/// A directory records the revision since which this node has hosted its swarm. It goes to the
/// trash only when a control state of at least that revision says otherwise, so neither a lagging
/// node nor one that has lost its Raft log removes anything.
struct SwarmFiles: Sendable {
  private static let markName = "hosted-since"

  let configuration: NodeConfiguration

  private var trash: String { "\(configuration.dataDirectory)/trash" }

  /// The recorded revisions by directory. One without a readable mark is left alone.
  var stored: [String: UInt64] {
    var found: [String: UInt64] = [:]
    for name in Files.namesIfReadable(in: configuration.swarmsDirectory) {
      // Opening the swarm writes the mark again.
      let bytes = try? StoredFile.read(
        "\(configuration.swarmsDirectory)/\(name)/\(SwarmFiles.markName)")
      found[name] = UInt64(String(decoding: (bytes ?? []).dropLast(), as: UTF8.self))
    }
    return found
  }

  static func mark(_ directory: String, _ genesis: Genesis, since revision: UInt64) throws {
    try Files.makeDirectory(directory)
    let (mark, text) = ("\(directory)/\(markName)", Array("\(revision)\n".utf8))
    // Unchanged files stay, so that a swarm opens on a full disk.
    if (try? StoredFile.read(mark)) != text { try StoredFile.replace(mark, with: text) }
    let document = "\(directory)/\(Genesis.fileName)"
    // Likewise. It is public and never encrypted: verifiers take it as their --genesis.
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
    let due = Files.namesIfReadable(in: trash).filter { entry in
      let parts = entry.split(separator: ".")
      return parts.count == 2 && UInt64(parts[1]).map { isDue(parts[0].dropLast(13), $0) } == true
    }
    for entry in due {
      try KeyFile.destroy(in: "\(trash)/\(entry)")
      try Files.removeTree("\(trash)/\(entry)")
    }
    return due.count
  }
}
