internal import Journal
internal import Platform
internal import Configuration
internal import ExecutionCore
internal import LedgerStorage
internal import SnapshotCore
internal import Telemetry
internal import Wire

/// Lets a node join again by a snapshot that it has written itself: what damage costs then is
/// reading, and nobody has to be asked. It is checked like one that others have sent.
enum OwnSnapshot {
  /// Puts the newest one where fetched parts are gathered; false when there is none, or not whole.
  static func offer(
    _ paths: SwarmPaths, _ setup: SwarmSetup
  ) throws -> Bool {
    guard let height = paths.heightsServed.last else { return false }
    let genesis = try setup.founders()
    do {
      try SnapshotExport.remove(paths.incoming)
      try copy(from: paths.served(height), to: paths.incoming) {
        $0.check(chain: setup.chain, genesis: genesis) == nil
      }
      setup.logger.log(.info, "restoring from this node's own snapshot", ["height": "\(height)"])
      return true
    } catch {
      setup.logger.log(
        .warning, "this node's own snapshot is unusable; asking peers",
        ["height": "\(height)", "reason": "\(error)"])
      return false
    }
  }

  /// Copies the parts first, so that a manifest says that all of them are there.
  private static func copy(
    from own: String, to incoming: String, _ isRight: (SnapshotManifest) -> Bool
  ) throws {
    let stored = try StoredSnapshot(own)
    guard isRight(stored.manifest) else { throw SnapshotError("its manifest is not certified") }
    try Files.makeDirectory(incoming)
    let copy = try SnapshotFile(path: "\(incoming)/\(SwarmPaths.partsName)", isNew: true)
    for index in stored.indexes { try copy.append(index, stored.part(index)) }
    // The repair sets the old data aside next, and no peer may have this snapshot.
    try copy.sync()
    try StoredFile.replace("\(incoming)/\(SwarmPaths.manifestName)", with: stored.manifestBytes)
  }
}
