internal import Journal
internal import Configuration
internal import ExecutionCore
internal import LaneStorage
internal import LedgerStorage
internal import Merkle
internal import Platform
internal import Primitives
internal import Records
internal import SnapshotCore
internal import Telemetry
internal import Wire

/// Builds a node's databases from a fully downloaded snapshot.
///
/// ```
/// incoming: manifest, parts ──► joining: main, ledger ──► ready ──► moved into place
/// ```
///
/// After a crash, startup completes the moves if `readyMarker` exists, and otherwise removes the
/// partial files.
enum SnapshotInstall {
  /// Builds the databases from parts, verifying each again as it is read.
  ///
  /// - Parameters:
  ///   - manifest: a verified manifest.
  ///   - parts: its parts.
  ///   - chain: the chain.
  ///   - genesis: the validators of epoch 1.
  ///   - paths: the node's directories.
  ///   - values: the lane storage's metadata, as the node's first startup would store it.
  ///   - logger: receives progress reports.
  /// - Returns: the state that startup would read from the databases.
  /// - Throws: `SnapshotError` if a part is missing, `RestoreError` if the rows are not a valid
  ///   state, or an I/O error.
  static func build(
    _ manifest: SnapshotManifest, _ parts: SnapshotFile, chain: ChainID, genesis: ValidatorSet,
    _ paths: SwarmPaths, values: [(key: String, bytes: [UInt8])], _ logger: Logger = .silent
  ) throws -> SnapshotState {
    try discard(paths)
    let importer = try StateImport(paths, of: chain)
    defer { importer.cancel() }
    for index in manifest.parts.indices where manifest.parts[index].rowCount > 0 {
      guard let bytes = parts.part(index) else { throw SnapshotError.part(index) }
      for entry in try rows(bytes, of: index, manifest) {
        try importer.add(entry.row, at: entry.key)
      }
      logger.report(.advanced)
    }
    let executed = try importer.close()
    try check(executed, against: manifest)
    try importer.finish(executed, origin(manifest, chain, genesis), values: values)
    // Lanes that start at this height cannot continue older snapshots.
    try paths.removeServed { $0 < manifest.height }
    try StoredFile.replace(paths.readyMarker, with: Array("yes\n".utf8))
    return importer.state
  }

  /// Returns the initial metadata of a ledger built from a snapshot.
  static func origin(
    _ manifest: SnapshotManifest, _ chain: ChainID, _ genesis: ValidatorSet
  ) -> StateImport.Origin {
    StateImport.Origin(
      chain: chain, block: manifest.block, epochs: epochs(manifest, chain, genesis),
      values: boundaries(manifest))
  }

  /// Checks that the imported state is the one that the validators signed.
  static func check(_ state: ExecutedState, against manifest: SnapshotManifest) throws {
    guard state.height == manifest.height, state.rowsRoot == manifest.rowsRoot,
      state.lanesRoot == manifest.lanesRoot
    else { throw SnapshotError("its rows do not match the roots that the validators signed") }
  }

  /// Verifies a part and returns its rows with their Merkle tree keys.
  static func rows(
    _ bytes: [UInt8], of index: Int, _ manifest: SnapshotManifest
  ) throws -> [(row: Row, key: Digest)] {
    guard let entries = manifest.leaves(bytes, of: index, SnapshotRowCodec(Ledger.schemas)) else {
      throw SnapshotError.part(index)
    }
    return try entries.map { encoded, leaf in
      let row = try RowCoding.row(decoding: encoded, tables: Ledger.schemas, digest: leaf.value)
      return (row, leaf.key)
    }
  }

  /// Moves a completed build into place, or removes an unfinished one. Existing databases are kept,
  /// because a rejoining node may lack only some.
  static func finish(_ paths: SwarmPaths) throws {
    guard Files.exists(paths.staging) else { return }
    guard Files.exists(paths.readyMarker) else { return try discard(paths) }
    try Files.makeDirectory(paths.finality)
    let rows = (
      staged: "\(paths.swarm.staged)/\(DatabaseFile.state.name)", own: paths.rows
    )
    for (staged, installed) in [paths.ledger, paths.swarm, rows]
    where Files.exists(staged) && !Files.exists(installed) {
      try Files.moveIfPresent(staged, to: installed)
    }

    try serveIncoming(paths)
    try discard(paths)
    try SnapshotExport.remove(paths.downloads)
  }

  /// Keeps the downloaded snapshot to serve it. This node has no history below it, so once every
  /// disk has been replaced there would be no other way to join.
  private static func serveIncoming(_ paths: SwarmPaths) throws {
    let path = "\(paths.downloads)/\(SwarmPaths.manifestName)"
    guard Files.exists(path) else { return }
    let bytes = try StoredFile.read(path, limit: SnapshotLimits.manifestBytesMax)
    let served = paths.served(try SnapshotManifest(decoding: bytes).height)
    try SnapshotFile(path: "\(paths.downloads)/\(SwarmPaths.partsName)", isNew: false).sync()
    try SnapshotExport.remove(served)
    try Files.makeDirectory(paths.served)
    try Files.move(paths.downloads, to: served)
  }

  static func discard(_ paths: SwarmPaths) throws {
    try FlatDirectory.remove(paths.ledger.staged)
    try FlatDirectory.remove(paths.swarm.staged)
    try FlatDirectory.remove(paths.staging)
  }

  private static func epochs(
    _ manifest: SnapshotManifest, _ chain: ChainID, _ genesis: ValidatorSet
  ) -> [LedgerEpoch] {
    // Epochs that start after the block are learned by executing the blocks in between.
    let pastEpochs = manifest.epochs.filter { $0.boundary.height <= manifest.height }
    return [LedgerEpoch(first: genesis, of: chain)]
      + pastEpochs.map { link in
        LedgerEpoch(
          epoch: link.boundary.epoch + 1,
          parent: BlockReference(
            epoch: link.boundary.epoch + 1, view: 0, height: link.boundary.height,
            hash: link.boundary.hash),
          validators: link.validators, handover: link.handover)
      }
  }

  /// Returns the headers with which this node proves the epochs in its own snapshots.
  private static func boundaries(
    _ manifest: SnapshotManifest
  ) -> [(name: String, bytes: [UInt8]?)] {
    manifest.epochs.map { link in
      (BlockPruning.boundaryName(link.boundary.epoch + 1), link.boundary.encoded)
    }
  }
}
