internal import Records
internal import Encryption
internal import Journal
internal import Configuration
internal import Platform

/// The directories of the swarms other than `main`, and the trash. All operations block.
///
/// A marker file in each directory records the revision since which this node has hosted the swarm.
/// The directory goes to the trash only on a committed command for that swarm's ID.
struct SwarmFiles: Sendable {
  private static let markerName = "hosted-since"

  let configuration: NodeConfiguration

  private var trash: String { configuration.trashDirectory }

  /// The swarms by directory name. One without a readable genesis is omitted.
  var stored: [String: (genesis: SwarmGenesis, since: UInt64?)] {
    var swarms: [String: (genesis: SwarmGenesis, since: UInt64?)] = [:]
    for name in Files.namesIfReadable(in: configuration.swarmsDirectory) {
      let directory = "\(configuration.swarmsDirectory)/\(name)"
      // Opening the swarm rewrites both files.
      guard let genesis = try? Genesis(contentsOf: "\(directory)/\(Genesis.fileName)").swarm,
        genesis.directoryName == name
      else { continue }
      let marker = (try? StoredFile.read("\(directory)/\(SwarmFiles.markerName)")) ?? []
      swarms[name] = (genesis, UInt64(String(decoding: marker.dropLast(), as: UTF8.self)))
    }
    return swarms
  }

  static func mark(_ directory: String, _ genesis: Genesis, since revision: UInt64) throws {
    try Files.makeDirectory(directory)
    let mark = "\(directory)/\(markerName)"
    let text = Array("\(revision)\n".utf8)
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

  /// Deletes the entries of the trash that are older than `trashDays`, and if the settings say so,
  /// the scheduled backups of the swarms that leave no files behind.
  func expireTrash(at now: UInt64) throws {
    func trashedSwarms() -> Set<String> {
      Set(Files.namesIfReadable(in: trash).map { String($0.prefix { $0 != "." }) })
    }
    let retention = UInt64(configuration.settings.trashDays) * 86_400_000
    let before = trashedSwarms()
    try emptyTrash { _, time in now - min(now, time) >= retention }
    guard let backup = configuration.settings.backup, !backup.keepsRemovedSwarms else { return }
    for name in before.subtracting(trashedSwarms()).sorted()
    where !Files.exists("\(configuration.swarmsDirectory)/\(name)") {
      try Files.removeTree(configuration.path("\(backup.directory)/\(name)"))
    }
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
