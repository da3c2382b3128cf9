internal import Journal
internal import Platform
internal import Configuration
internal import ExecutionCore
internal import LedgerStorage
internal import SnapshotCore
internal import Telemetry
internal import Wire

/// Lets a node rejoin from a snapshot that it wrote itself, so that recovery from corruption needs
/// only local reads. The snapshot is verified like a peer's.
enum OwnSnapshot {
  /// Copies the newest snapshot to the download directory. Returns false if it is missing or
  /// corrupt.
  static func stage(
    _ paths: SwarmPaths, _ setup: SwarmSetup
  ) throws -> Bool {
    guard let height = paths.heightsServed.last else { return false }
    let genesis = try setup.genesisValidators()
    do {
      try SnapshotExport.remove(paths.downloads)
      try copy(from: paths.served(height), to: paths.downloads) {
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

  /// Copies the manifest last, so that its presence implies that all parts are there.
  private static func copy(
    from source: String, to incoming: String, _ isValid: (SnapshotManifest) -> Bool
  ) throws {
    let snapshot = try StoredSnapshot(source)
    guard isValid(snapshot.manifest) else { throw SnapshotError("its manifest is not certified") }
    try Files.makeDirectory(incoming)
    let copy = try SnapshotFile(path: "\(incoming)/\(SwarmPaths.partsName)", isNew: true)
    for index in snapshot.indexes { try copy.append(index, snapshot.part(index)) }
    // The repair sets the old data aside next, and this may be the only copy of the snapshot.
    try copy.sync()
    try StoredFile.replace("\(incoming)/\(SwarmPaths.manifestName)", with: snapshot.manifestBytes)
  }
}
