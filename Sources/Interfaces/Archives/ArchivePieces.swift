internal import Compression
internal import Configuration
internal import Crypto
internal import Primitives
internal import Wire

/// The file format of full and incremental backups, which `Archives` writes, reads and verifies
/// (`docs/protocol/archives.md`).
///
/// ```
/// magic | heading | records... | end        each of them a piece: length 4 | content | digest 32
/// ```
enum ArchiveForm {
  /// The first bytes of an archive without memories; the digits are the format version.
  static let magic = Array("SOARCH01".utf8)
  /// The first bytes of one with memories. Programs that would restore it without them refuse it.
  static let memoriesMagic = Array("SOARCH02".utf8)
  /// How names of archives end.
  static let suffix = ".soar"
  /// What follows the name while an archive is written.
  static let unfinishedSuffix = ".part"
  /// Bytes of records in a piece, but for the last one.
  static let recordBytes = 262_144
  /// Bytes of a piece's content.
  static let pieceBytesMax = recordBytes + 64
  /// The greatest number of recipients: those of the cluster and those of the node together.
  static let recipientsMax = 2 * BackupSettings.recipientsMax
  /// The bit of a length that marks the last piece.
  static let endMark: UInt32 = 1 << 31
  /// The greatest size of the last piece's content: the gaps of some three million spaces.
  static let endBytesMax = 64 << 20
  /// Fewer bytes of records stay as they are.
  private static let compressedMin = 4_096

  /// The content of a piece with these records.
  static func packed(_ records: [UInt8]) -> [UInt8] {
    var writer = WireWriter(capacity: records.count + 8)
    if records.count >= compressedMin, let shorter = Zstandard.compressed(records) {
      writer.write(UInt8(1))
      writer.write(UInt32(records.count))
      writer.writeRaw(shorter)
    } else {
      writer.write(UInt8(0))
      writer.writeRaw(records)
    }
    return writer.bytes
  }

  /// The records of a piece with this content.
  static func unpacked(_ content: [UInt8]) throws(WireError) -> [UInt8] {
    let span = content.span.bytes
    var cursor = WireCursor()
    switch try cursor.readUInt8(span) {
    case 0: return try cursor.readRaw(span, count: content.count - cursor.offset)
    case 1:
      let count = Int(try cursor.readUInt32(span))
      guard count <= recordBytes else { throw .overLimit }
      let rest = try cursor.readRaw(span, count: content.count - cursor.offset)
      guard let records = Zstandard.decompressed(rest, count: count) else {
        throw .invalid("compressed records that are none")
      }
      return records
    case let form: throw .unknownTag(form)
    }
  }
}

/// The digest of everything up to a place, by which each piece of an archive names all before it.
struct PieceDigest {
  /// What stands before the next piece: the magic, then digests.
  private(set) var bytes: [UInt8]

  init(after bytes: [UInt8]) { self.bytes = bytes }

  /// The digest of the last piece.
  var value: Digest {
    guard let value = Digest(bytes) else { preconditionFailure("no piece so far") }
    return value
  }

  /// The next piece as it is written.
  mutating func piece(_ content: [UInt8], isEnd: Bool = false) -> [UInt8] {
    let head = PieceDigest.head(content.count, isEnd)
    return head + content + advance(head, content)
  }

  /// Goes on over a piece, and returns the digest that belongs behind it.
  mutating func advance(_ head: [UInt8], _ content: [UInt8]) -> [UInt8] {
    bytes = Blake2b.hash(bytes + head + content, .archive).bytes
    return bytes
  }

  /// The first four bytes of a piece.
  private static func head(_ count: Int, _ isEnd: Bool) -> [UInt8] {
    var writer = WireWriter(capacity: 4)
    writer.write(UInt32(count) | (isEnd ? ArchiveForm.endMark : 0))
    return writer.bytes
  }
}

/// The content of the last piece: `height 8`, or with memories `trailer | length 4 | height 8`.
///
/// Either way, the four bytes before the height give the length of the content, so that the piece
/// can be found from the end of the file.
struct ArchiveEnd {
  let height: UInt64
  let memories: MemoryTrailer?

  init(height: UInt64, memories: MemoryTrailer?) {
    self.height = height
    self.memories = memories
  }

  init(_ content: [UInt8], hasMemories: Bool) throws(ArchiveFault) {
    let span = content.span.bytes
    var cursor = WireCursor()
    do throws(WireError) {
      memories = hasMemories ? try MemoryTrailer(from: span, at: &cursor) : nil
      if hasMemories, try cursor.readUInt32(span) != UInt32(content.count) | ArchiveForm.endMark {
        throw .notCanonical
      }
      height = try cursor.readUInt64(span)
      try cursor.expectEnd(span)
    } catch {
      throw ArchiveFault("its trailer cannot be read: \(error)")
    }
  }

  var content: [UInt8] {
    var writer = WireWriter()
    if let memories {
      memories.encode(into: &writer)
      writer.write(UInt32(writer.bytes.count + 4 + 8) | ArchiveForm.endMark)
    }
    writer.write(height)
    return writer.bytes
  }
}

/// The first piece: the heading, and for a sealed archive what its recipients need.
struct ArchiveEnvelope {
  /// Bytes that the key of an archive takes when it is sealed to a recipient.
  private static let keyBytes = Digest.byteCount + BoxKey.overheadByteCount

  let heading: ArchiveHeading
  /// The archive's key for each recipient, in ascending order of recipient.
  let keys: [(recipient: ArchiveRecipient, sealed: [UInt8])]
  /// What opening the stream of pieces needs beside the key; empty when the archive is not sealed.
  let streamHeader: [UInt8]

  /// Whether its records are sealed.
  var isSealed: Bool { !keys.isEmpty }
}

extension ArchiveEnvelope: WireCodable {
  func encode(into writer: inout WireWriter) {
    heading.encode(into: &writer)
    writer.writeVariable(UInt64(keys.count))
    for (recipient, sealed) in keys {
      writer.write(recipient.key)
      writer.writeRaw(sealed)
    }
    writer.writeRaw(streamHeader)
  }

  init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    heading = try ArchiveHeading(from: span, at: &cursor)
    let count = try cursor.readCount(
      span, limit: ArchiveForm.recipientsMax, bytesEach: Digest.byteCount + Self.keyBytes)
    var keys: [(recipient: ArchiveRecipient, sealed: [UInt8])] = []
    for _ in 0..<count {
      let recipient = ArchiveRecipient(key: try cursor.readDigest(span))
      if let last = keys.last, last.recipient.key >= recipient.key { throw .notCanonical }
      keys.append((recipient, try cursor.readRaw(span, count: Self.keyBytes)))
    }
    self.keys = keys
    streamHeader = try cursor.readRaw(
      span, count: keys.isEmpty ? 0 : StreamEncryptor.headerByteCount)
  }
}
