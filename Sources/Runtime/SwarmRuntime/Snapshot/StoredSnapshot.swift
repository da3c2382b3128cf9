internal import ExecutionCore
internal import Journal
internal import LedgerStorage
internal import Records
internal import SnapshotCore
internal import Wire

/// A snapshot on this node's disk: layers that it wrote, or parts from a peer or an earlier
/// release.
struct StoredSnapshot: Sendable {
  private static let codec = SnapshotRowCodec(Ledger.schemas)

  let manifest: SnapshotManifest
  let manifestBytes: [UInt8]
  let layers: SnapshotLayers
  /// The time of the state in its first file. The files have no text that was erased until then.
  let baseMilliseconds: UInt64
  private let parts: SnapshotFile?

  init(_ directory: String) throws {
    manifestBytes = try StoredFile.read(
      "\(directory)/\(SwarmPaths.manifestName)", limit: SnapshotLimits.manifestBytesMax)
    manifest = try SnapshotManifest(decoding: manifestBytes)
    layers = try SnapshotLayers(reading: directory)
    parts =
      layers.count > 0 ? nil : try SnapshotFile(reading: "\(directory)/\(SwarmPaths.partsName)")
    if layers.count > 1 {
      // An unknown time, as from an earlier release, only causes a rewrite.
      let bytes = (try? StoredFile.read("\(directory)/\(SwarmPaths.baseTimeName)")) ?? []
      baseMilliseconds = UInt64(String(decoding: bytes, as: UTF8.self)) ?? 0
    } else {
      baseMilliseconds = manifest.block.header.timestamp
    }
  }

  /// The parts that have rows.
  var indexes: [Int] { manifest.parts.indices.filter(has) }

  func has(part index: Int) -> Bool {
    manifest.parts.indices.contains(index) && manifest.parts[index].rowCount > 0
  }

  /// Returns a part in wire format, verified against the manifest.
  func part(_ index: Int) throws(SnapshotError) -> [UInt8] {
    // Any error in the layers means that the part is corrupt.
    let bytes =
      parts?.part(index)
      ?? (try? layers.rows(under: index, depth: manifest.depth)).map(SnapshotRowCodec.encode)
    guard let bytes, manifest.leaves(bytes, of: index, StoredSnapshot.codec) != nil else {
      throw .part(index)
    }
    return bytes
  }
}
