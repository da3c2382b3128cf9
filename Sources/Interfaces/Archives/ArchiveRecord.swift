package import Records
package import SnapshotCore
internal import Wire

/// A record of an archive.
///
/// The order is: the genesis; the manifest and all non-empty parts, ascending, in a full archive
/// that does not begin with the chain's first block; consecutive blocks, with each epoch's handover
/// before its first block. The last block has its own certificate. All other kinds
/// may appear anywhere after the genesis.
package enum ArchiveRecord: Hashable, Sendable {
  /// The node's `genesis.json`, verbatim.
  case genesis([UInt8])
  /// The control state as `ControlState.snapshotBytes`; the newest one wins.
  case control([UInt8])
  /// The manifest that authenticates the following parts.
  case manifest(SnapshotManifest)
  /// The rows of a part, as `SnapshotRowCodec.encode` writes them.
  case part(index: Int, rows: [UInt8])
  /// Rows of the state that a restored chain starts from, in place of a snapshot.
  case initialRows([UInt8])
  /// The handover to the next block's epoch.
  case handover(EpochHandover)
  /// A block and the bundles that it finalizes, in any order.
  case block(FinalBlock, [SignedBundle])
  /// A key of a space.
  case key(ArchivedKey)
  /// The encrypted content of a memory.
  case text(EncryptedContent)
  /// A bundle beyond the final cut.
  case pending(SignedBundle)
  /// A hidden answer or a share of one, as `AnswerRecovery` exports it.
  case withheld([UInt8])
  /// A record of a kind from a newer release.
  case other(kind: UInt8, [UInt8])
}

/// The kinds of items that records are encoded as. A block's bundles follow it as separate items,
/// which bounds the item size.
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
  case pending = 10
  case withheld = 11
  case initialRows = 12

  /// The maximum number of bundles that one block finalizes.
  static let bundlesMax = UInt64(BlockLimits.entriesMax) * BlockLimits.laneAdvanceMax

  /// Returns the size limit of an item; 16 MiB for unknown kinds.
  static func bytesMax(ofKind number: UInt8) -> Int {
    switch ArchiveItem(rawValue: number) {
    case .genesis: 1 << 20
    case .control: RaftSnapshotMetadata.chunksMax * RaftSnapshotMetadata.chunkBytes
    case .manifest: SnapshotLimits.manifestBytesMax
    case .part, .initialRows: SnapshotLimits.partBytesMax + 8
    case .handover: 16_384
    case .block: BlockLimits.bodyBytesMax + 16_384
    case .bundle, .pending, .withheld: BundleLimits.bytesMax
    case .key: ArchivedKey.bytesMax
    case .text: ArchivedContent.bytesMax
    case nil: 16 << 20
    }
  }
}

extension ArchiveRecord {
  /// Calls `body` with each item of the record's encoding.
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
      var writer = WireWriter(capacity: ArchivedContent.headBytes + text.bytes.count)
      ArchivedContent.write(text, into: &writer)
      try body(ArchiveItem.text.rawValue, writer.bytes)
    case .pending(let bundle): try body(ArchiveItem.pending.rawValue, bundle.encoded)
    case .initialRows(let rows): try body(ArchiveItem.initialRows.rawValue, rows)
    case .withheld(let bytes): try body(ArchiveItem.withheld.rawValue, bytes)
    case .other(let kind, let bytes):
      precondition(ArchiveItem(rawValue: kind) == nil, "kind \(kind) is known")
      try body(kind, bytes)
    }
  }
}

/// A decoder that reassembles records from items.
struct ArchiveRecordAssembler {
  /// A block whose bundles are still to come.
  private var pending: (block: FinalBlock, bundles: [SignedBundle], missing: UInt64)?

  /// Whether no record is partially assembled.
  var isBetweenRecords: Bool { pending == nil }

  /// Adds the next item, and returns its record once that is complete.
  mutating func add(_ number: UInt8, _ bytes: [UInt8]) throws(WireError) -> ArchiveRecord? {
    let kind = ArchiveItem(rawValue: number)
    guard (kind == .bundle) == (pending != nil) else {
      throw .invalid("bundles outside a block")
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
      let (block, count) = try ArchiveRecordAssembler.block(bytes)
      guard count > 0 else { return .block(block, []) }
      pending = (block, [], count)
      return nil
    case .bundle: return try add(try SignedBundle(decoding: bytes))
    case .pending: return .pending(try SignedBundle(decoding: bytes))
    case .initialRows: return .initialRows(bytes)
    case .withheld: return .withheld(bytes)
    case .key: return .key(try ArchivedKey(decoding: bytes))
    case .text:
      let text = try ArchivedContent.read(span, at: &cursor)
      try cursor.expectEnd(span)
      return .text(text)
    }
  }

  private mutating func add(_ bundle: SignedBundle) throws(WireError) -> ArchiveRecord? {
    guard var block = pending else { return nil }
    // Keeps the array uniquely referenced, so that appending does not copy it.
    pending = nil
    block.bundles.append(bundle)
    block.missing -= 1
    if block.missing == 0 { return .block(block.block, block.bundles) }
    pending = block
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
      let decoded = try Certificate(from: span, at: &cursor)
      let header = block.header
      let expected = Statement(
        kind: .finalize, chain: header.chain, epoch: header.epoch, view: header.view,
        hash: block.hash)
      guard decoded.statement == expected else {
        throw .invalid("the certificate of another block")
      }
      certificate = decoded
    case let tag: throw .unknownTag(tag)
    }
    let count = try cursor.readVariable(span, limit: ArchiveItem.bundlesMax)
    try cursor.expectEnd(span)
    return (FinalBlock(block: block, certificate: certificate), count)
  }
}
