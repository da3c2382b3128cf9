internal import Platform
internal import Primitives
internal import Wire

/// The file of an archive, read from its beginning on piece by piece.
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

  /// A piece of an archive.
  struct Piece {
    let content: [UInt8]
    let isEnd: Bool
  }

  /// Reads magic and heading.
  func readEnvelope() throws -> ArchiveEnvelope {
    let magic = try file.read(at: 0, upTo: ArchiveForm.magic.count)
    hasMemories = magic == ArchiveForm.memoriesMagic
    guard hasMemories || magic == ArchiveForm.magic else {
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

  /// Reads the next piece, which must be what was written.
  func readPiece() throws -> Piece {
    let start = offset
    let head = try file.read(at: offset, upTo: 4)
    guard head.count == 4 else { throw ArchiveInput.tooShort }
    let (count, isEnd) = ArchiveInput.length(head)
    guard count <= (isEnd && hasMemories ? ArchiveForm.endBytesMax : ArchiveForm.pieceBytesMax)
    else { throw ArchiveInput.damage(start) }
    let rest = try file.read(at: offset + 4, upTo: count + Digest.byteCount)
    guard rest.count == count + Digest.byteCount else { throw ArchiveInput.tooShort }
    let content = Array(rest[..<count])
    guard digest.advance(head, content).elementsEqual(rest[count...]) else {
      throw ArchiveInput.damage(start)
    }
    offset += 4 + rest.count
    return Piece(content: content, isEnd: isEnd)
  }

  /// Reads the last piece, without looking at the records before it; `digest` is then the
  /// archive's.
  func readEnd() throws -> ArchiveEnd {
    let size = Int(byteCount)
    let tail = 4 + 8 + Digest.byteCount
    let (count, isEnd) = ArchiveInput.length(try file.read(at: max(0, size - tail), upTo: 4))
    let start = size - Digest.byteCount - count - 4
    guard isEnd, start >= offset else { throw ArchiveInput.tooShort }
    digest = PieceDigest(after: try file.read(at: start - Digest.byteCount, upTo: Digest.byteCount))
    offset = start
    // In a file that was cut off, what looks like a length points at no piece.
    guard ArchiveInput.length(try file.read(at: start, upTo: 4)) == (count, true) else {
      throw ArchiveInput.tooShort
    }
    return try ArchiveEnd(try readPiece().content, hasMemories: hasMemories)
  }

  private static func length(_ head: [UInt8]) -> (count: Int, endsBundle: Bool) {
    let length = head.reversed().reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
    return (Int(length & ~ArchiveForm.endMark), length & ArchiveForm.endMark != 0)
  }

  /// Whether all was read.
  func isAtEnd() throws -> Bool { try file.read(at: offset, upTo: 1).isEmpty }

  private static var tooShort: ArchiveFault {
    ArchiveFault("it is truncated: the backup or the copy did not finish")
  }

  private static func damage(_ offset: Int) -> ArchiveFault {
    ArchiveFault("it is corrupt from byte \(offset) on; use another copy")
  }

  private static func fault(ofMagic bytes: [UInt8]) -> ArchiveFault {
    if bytes.isEmpty { return ArchiveFault("the file is empty") }
    let name = ArchiveForm.magic.count - 2
    guard bytes.count == ArchiveForm.magic.count, bytes.prefix(name) == ArchiveForm.magic[..<name]
    else { return ArchiveFault("not a backup file") }
    return ArchiveFault("it was written by a newer release; use that release to read it")
  }
}
