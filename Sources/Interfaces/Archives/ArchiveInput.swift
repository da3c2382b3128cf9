internal import Platform
internal import Primitives
internal import Wire

/// A sequential reader of an archive's pieces: length-prefixed, hash-chained chunks.
final class ArchiveInput {
  /// The file's size when it was opened.
  let byteCount: UInt64
  private let file: DiskFile
  private var offset = 0
  /// Whether the archive has the format with memories; known once the envelope is read.
  private(set) var hasMemories = false
  /// The digest of everything that was read so far.
  private(set) var digest = PieceDigest(after: [])

  init(_ path: String) throws {
    file = try DiskFile(reading: path, mayBlock: false)
    byteCount = UInt64(try file.byteCount())
    guard try file.status().isRegular else {
      throw ArchiveError(path: path, reason: "not a regular file")
    }
  }

  struct Piece {
    let content: [UInt8]
    let isEnd: Bool
  }

  /// Reads the magic and the header.
  func readEnvelope() throws -> ArchiveEnvelope {
    let magic = try file.read(at: 0, upTo: ArchiveFormat.magic.count)
    hasMemories = magic == ArchiveFormat.memoriesMagic
    guard hasMemories || magic == ArchiveFormat.magic else {
      throw ArchiveInput.fault(ofMagic: magic)
    }
    digest = PieceDigest(after: magic)
    offset = magic.count
    let piece = try readPiece()
    guard !piece.isEnd else { throw ArchiveFault("it has no header") }
    do throws(WireError) {
      return try ArchiveEnvelope(decoding: piece.content)
    } catch {
      throw ArchiveFault("its header cannot be read: \(error)")
    }
  }

  /// Reads the next piece and verifies its digest.
  func readPiece() throws -> Piece {
    let start = offset
    let head = try file.read(at: offset, upTo: 4)
    guard head.count == 4 else { throw ArchiveInput.truncated }
    let (count, isEnd) = ArchiveInput.length(head)
    guard count <= (isEnd && hasMemories ? ArchiveFormat.endBytesMax : ArchiveFormat.pieceBytesMax)
    else { throw ArchiveInput.corruption(start) }
    let rest = try file.read(at: offset + 4, upTo: count + Digest.byteCount)
    guard rest.count == count + Digest.byteCount else { throw ArchiveInput.truncated }
    let content = Array(rest[..<count])
    guard digest.advance(head, content).elementsEqual(rest[count...]) else {
      throw ArchiveInput.corruption(start)
    }
    offset += 4 + rest.count
    return Piece(content: content, isEnd: isEnd)
  }

  /// Reads the last piece, skipping the records. Afterwards `digest` is the archive's digest.
  func readEnd() throws -> ArchiveEnd {
    let size = Int(byteCount)
    let tail = 4 + 8 + Digest.byteCount
    let (count, isEnd) = ArchiveInput.length(try file.read(at: max(0, size - tail), upTo: 4))
    let start = size - Digest.byteCount - count - 4
    guard isEnd, start >= offset else { throw ArchiveInput.truncated }
    digest = PieceDigest(after: try file.read(at: start - Digest.byteCount, upTo: Digest.byteCount))
    offset = start
    // In a truncated file, the bytes read as a length do not point at a piece.
    guard ArchiveInput.length(try file.read(at: start, upTo: 4)) == (count, true) else {
      throw ArchiveInput.truncated
    }
    return try ArchiveEnd(try readPiece().content, hasMemories: hasMemories)
  }

  private static func length(_ head: [UInt8]) -> (count: Int, isEnd: Bool) {
    let length = head.reversed().reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
    return (Int(length & ~ArchiveFormat.endFlag), length & ArchiveFormat.endFlag != 0)
  }

  func isAtEnd() throws -> Bool { try file.read(at: offset, upTo: 1).isEmpty }

  private static var truncated: ArchiveFault {
    ArchiveFault("it is truncated: the backup or the copy did not finish")
  }

  private static func corruption(_ offset: Int) -> ArchiveFault {
    ArchiveFault("it is corrupt from byte \(offset) on; use another copy")
  }

  private static func fault(ofMagic bytes: [UInt8]) -> ArchiveFault {
    if bytes.isEmpty { return ArchiveFault("the file is empty") }
    let prefixLength = ArchiveFormat.magic.count - 2
    guard bytes.count == ArchiveFormat.magic.count,
      bytes.prefix(prefixLength) == ArchiveFormat.magic[..<prefixLength]
    else { return ArchiveFault("not a backup file") }
    return ArchiveFault("it was written by a newer release; use that release to read it")
  }
}
