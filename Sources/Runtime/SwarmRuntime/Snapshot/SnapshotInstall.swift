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

/// Makes a node's databases of a snapshot whose parts are all there.
///
/// ```
/// incoming: manifest, parts ──► joining: main, ledger ──► ready ──► moved to their places
/// ```
///
/// A crash before `ready` leaves rubbish, which the next start removes; one after it leaves moves
/// that the next start does.
enum SnapshotInstall {
  /// Builds the databases from parts, each of which is checked once more as it is read.
  ///
  /// - Parameters:
  ///   - manifest: a manifest that was checked.
  ///   - parts: its parts.
  ///   - chain: the chain.
  ///   - genesis: the validators of epoch 1.
  ///   - paths: the node's directories.
  ///   - values: named values of the lanes' storage, as the node's first start would store them.
  ///   - logger: hears how far it is.
  /// - Returns: what a start would read from the databases.
  /// - Throws: `SnapshotError` when a part is not there, `RestoreError` when the rows are no state;
  ///   otherwise what the disk says.
  static func build(
    _ manifest: SnapshotManifest, _ parts: SnapshotFile, chain: ChainID, genesis: ValidatorSet,
    _ paths: SwarmPaths, values: [(key: String, bytes: [UInt8])], _ logger: Logger = .silent
  ) throws -> SnapshotState {
    try discard(paths)
    let making = try StateImport(paths, of: chain)
    defer { making.abandon() }
    for index in manifest.parts.indices where manifest.parts[index].rowCount > 0 {
      guard let bytes = parts.part(index) else { throw SnapshotError.part(index) }
      for entry in try rows(bytes, of: index, manifest) { try making.add(entry.row, at: entry.key) }
      logger.report(.advanced)
    }
    let executed = try making.close()
    try check(executed, against: manifest)
    try making.finish(executed, beginning(manifest, chain, genesis), values: values)
    // Lanes that begin at this height do not lead on from older snapshots.
    try paths.removeServed { $0 < manifest.height }
    try StoredFile.replace(paths.ready, with: Array("yes\n".utf8))
    return making.state
  }

  /// What a ledger that is made of a snapshot begins with.
  static func beginning(
    _ manifest: SnapshotManifest, _ chain: ChainID, _ genesis: ValidatorSet
  ) -> StateImport.Beginning {
    StateImport.Beginning(
      chain: chain, block: manifest.block, epochs: epochs(manifest, chain, genesis),
      values: boundaries(manifest))
  }

  /// Checks that the state that was made is the one validators signed.
  static func check(_ state: ExecutedState, against manifest: SnapshotManifest) throws {
    guard state.height == manifest.height, state.rowsRoot == manifest.rowsRoot,
      state.lanesRoot == manifest.lanesRoot
    else { throw SnapshotError("its rows do not match the roots that the validators signed") }
  }

  /// Checks a part; its rows with their places in the tree over all.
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

  /// Moves what an earlier run has built to where it belongs, or removes what it has not finished.
  /// What is there already stays: a node that joins again may lack a part only.
  static func finish(_ paths: SwarmPaths) throws {
    guard Files.exists(paths.joining) else { return }
    guard Files.exists(paths.ready) else { return try discard(paths) }
    try Files.makeDirectory(paths.finality)
    let rows = (
      made: "\(paths.swarm.made)/\(DatabaseFile.state.name)", own: paths.rows
    )
    for (made, own) in [paths.ledger, paths.swarm, rows]
    where Files.exists(made) && !Files.exists(own) {
      try Files.moveIfPresent(made, to: own)
    }

    try serveIncoming(paths)
    try discard(paths)
    try SnapshotExport.remove(paths.incoming)
  }

  /// Keeps the snapshot that was fetched, to serve it. This node has nothing below it, so that
  /// once every disk has been replaced in turn there would be no other way to join.
  private static func serveIncoming(_ paths: SwarmPaths) throws {
    let path = "\(paths.incoming)/\(SwarmPaths.manifestName)"
    guard Files.exists(path) else { return }
    let bytes = try StoredFile.read(path, limit: SnapshotLimits.manifestBytesMax)
    let served = paths.served(try SnapshotManifest(decoding: bytes).height)
    try SnapshotFile(path: "\(paths.incoming)/\(SwarmPaths.partsName)", isNew: false).sync()
    try SnapshotExport.remove(served)
    try Files.makeDirectory(paths.served)
    try Files.move(paths.incoming, to: served)
  }

  static func discard(_ paths: SwarmPaths) throws {
    try Rubbish.remove(paths.ledger.made)
    try Rubbish.remove(paths.swarm.made)
    try Rubbish.remove(paths.joining)
  }

  private static func epochs(
    _ manifest: SnapshotManifest, _ chain: ChainID, _ genesis: ValidatorSet
  ) -> [LedgerEpoch] {
    // An epoch that begins after the block is made known by executing the blocks in between.
    let known = manifest.epochs.filter { $0.boundary.height <= manifest.height }
    return [LedgerEpoch(first: genesis, of: chain)]
      + known.map { link in
        LedgerEpoch(
          epoch: link.boundary.epoch + 1,
          parent: BlockReference(
            epoch: link.boundary.epoch + 1, view: 0, height: link.boundary.height,
            hash: link.boundary.hash),
          validators: link.validators, handover: link.handover)
      }
  }

  /// The headers by which this node proves the epochs to those who take a snapshot from it.
  private static func boundaries(
    _ manifest: SnapshotManifest
  ) -> [(name: String, bytes: [UInt8]?)] {
    manifest.epochs.map { link in
      (LedgerReads.boundaryName(link.boundary.epoch + 1), link.boundary.encoded)
    }
  }
}
