package import Records
package import SnapshotCore
internal import Wire

/// One thing that an archive holds.
///
/// They come in this order: the genesis; the manifest and all parts with rows, ascending, in a full
/// archive that does not begin with the chain's first block; blocks without gaps, each epoch's
/// handover before its first block. The last block has a certificate of its own. Control states,
/// keys, texts and kinds of later programs stand anywhere behind the genesis.
package enum ArchiveRecord: Hashable, Sendable {
  /// `genesis.json` as the node has it.
  case genesis([UInt8])
  /// The control state as `ControlState.snapshotBytes`; the newest one counts.
  case control([UInt8])
  /// Why the parts that follow are to be believed.
  case manifest(SnapshotManifest)
  /// The rows of a part, as `SnapshotRowCodec.encode` writes them.
  case part(index: Int, rows: [UInt8])
  /// How the epoch of the next block was handed over to.
  case handover(EpochHandover)
  /// A block and the bundles that it takes, in any order.
  case block(FinalBlock, [SignedBundle])
  /// A key of a space.
  case key(ArchivedKey)
  /// The encrypted text of a memory.
  case text(EncryptedContent)
  /// A record of a later program.
  case other(kind: UInt8, [UInt8])
}

/// The kinds of items that records are written as: a block is followed by its bundles, so that no
/// item is longer than one of them.
enum ArchiveItem: UInt8 {
  case genesis = 1
  case control = 2
  case manifest = 3
  case part = 4
  case handover = 5
  case block = 6
  case bundle = 7
  case key = 8
  case text = 9

  /// Bundles that one block can take.
  static let bundlesMax = UInt64(BlockLimits.entriesMax) * BlockLimits.laneAdvanceMax

  /// Bytes that an item may have; those of later programs have 16 MiB at most.
  static func bytesMax(ofKind number: UInt8) -> Int {
    switch ArchiveItem(rawValue: number) {
    case .genesis: 1 << 20
    case .control: RaftSnapshotMetadata.chunksMax * RaftSnapshotMetadata.chunkBytes
    case .manifest: SnapshotLimits.manifestBytesMax
    case .part: SnapshotLimits.partBytesMax + 8
    case .handover: 16_384
    case .block: BlockLimits.bodyBytesMax + 16_384
    case .bundle: BundleLimits.bytesMax
    case .key: ArchivedKey.bytesMax
    case .text: ArchivedText.bytesMax
    case nil: 16 << 20
    }
  }
}

extension ArchiveRecord {
  /// Hands over the items that the record is written as.
  func forEachItem(_ body: (_ kind: UInt8, _ bytes: [UInt8]) throws -> Void) throws {
    switch self {
    case .genesis(let bytes): try body(ArchiveItem.genesis.rawValue, bytes)
    case .control(let bytes): try body(ArchiveItem.control.rawValue, bytes)
    case .manifest(let manifest): try body(ArchiveItem.manifest.rawValue, manifest.encoded)
    case .part(let index, let rows):
      var writer = WireWriter(capacity: rows.count + 8)
      writer.writeVariable(UInt64(index))
      writer.writeRaw(rows)
      try body(ArchiveItem.part.rawValue, writer.bytes)
    case .handover(let handover):
      var writer = WireWriter()
      writer.write(handover.boundary)
      handover.validators.encode(into: &writer)
      handover.certificate.encode(into: &writer)
      try body(ArchiveItem.handover.rawValue, writer.bytes)
    case .block(let final, let bundles):
      var writer = WireWriter()
      final.block.encode(into: &writer)
      writer.write(UInt8(final.certificate == nil ? 0 : 1))
      final.certificate?.encode(into: &writer)
      writer.writeVariable(UInt64(bundles.count))
      try body(ArchiveItem.block.rawValue, writer.bytes)
      for bundle in bundles { try body(ArchiveItem.bundle.rawValue, bundle.encoded) }
    case .key(let key): try body(ArchiveItem.key.rawValue, key.encoded)
    case .text(let text):
      var writer = WireWriter(capacity: ArchivedText.headBytes + text.bytes.count)
      ArchivedText.write(text, into: &writer)
      try body(ArchiveItem.text.rawValue, writer.bytes)
    case .other(let kind, let bytes):
      precondition(ArchiveItem(rawValue: kind) == nil, "kind \(kind) is known")
      try body(kind, bytes)
    }
  }
}

/// Joins items to records.
struct ArchiveItems {
  /// A block whose bundles are still to come.
  private var open: (block: FinalBlock, bundles: [SignedBundle], missing: UInt64)?

  /// Whether no record is unfinished.
  var isBetweenRecords: Bool { open == nil }

  /// Takes the next item; `nil` while its record is not whole.
  mutating func take(_ number: UInt8, _ bytes: [UInt8]) throws(WireError) -> ArchiveRecord? {
    let kind = ArchiveItem(rawValue: number)
    guard (kind == .bundle) == (open != nil) else {
      throw .invalid("bundles that are not those of a block")
    }
    guard let kind else { return .other(kind: number, bytes) }
    let span = bytes.span.bytes
    var cursor = WireCursor()
    switch kind {
    case .genesis: return .genesis(bytes)
    case .control: return .control(bytes)
    case .manifest: return .manifest(try SnapshotManifest(decoding: bytes))
    case .part:
      let limit = UInt64(1 << SnapshotLimits.depthMax)
      let index = Int(try cursor.readVariable(span, limit: limit))
      return .part(
        index: index, rows: try cursor.readRaw(span, count: bytes.count - cursor.offset))
    case .handover:
      let boundary = try cursor.readDigest(span)
      let validators = try ValidatorSet(from: span, at: &cursor)
      let certificate = try Certificate(from: span, at: &cursor)
      try cursor.expectEnd(span)
      return .handover(
        EpochHandover(boundary: boundary, validators: validators, certificate: certificate))
    case .block:
      let (block, count) = try ArchiveItems.block(bytes)
      guard count > 0 else { return .block(block, []) }
      open = (block, [], count)
      return nil
    case .bundle: return try take(try SignedBundle(decoding: bytes))
    case .key: return .key(try ArchivedKey(decoding: bytes))
    case .text:
      let text = try ArchivedText.read(span, at: &cursor)
      try cursor.expectEnd(span)
      return .text(text)
    }
  }

  private mutating func take(_ bundle: SignedBundle) throws(WireError) -> ArchiveRecord? {
    guard var block = open else { return nil }
    // Nothing else may hold the list while it grows.
    open = nil
    block.bundles.append(bundle)
    block.missing -= 1
    if block.missing == 0 { return .block(block.block, block.bundles) }
    open = block
    return nil
  }

  private static func block(
    _ bytes: [UInt8]
  ) throws(WireError) -> (block: FinalBlock, bundleCount: UInt64) {
    let span = bytes.span.bytes
    var cursor = WireCursor()
    let block = try Block(from: span, at: &cursor)
    var certificate: Certificate?
    switch try cursor.readUInt8(span) {
    case 0: break
    case 1:
      let found = try Certificate(from: span, at: &cursor)
      let header = block.header
      let expected = Statement(
        kind: .finalize, chain: header.chain, epoch: header.epoch, view: header.view,
        hash: block.hash)
      guard found.statement == expected else { throw .invalid("the certificate of another block") }
      certificate = found
    case let tag: throw .unknownTag(tag)
    }
    let count = try cursor.readVariable(span, limit: ArchiveItem.bundlesMax)
    try cursor.expectEnd(span)
    return (FinalBlock(block: block, certificate: certificate), count)
  }
}
