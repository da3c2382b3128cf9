internal import Crypto
internal import Journal
internal import Platform
internal import Records
internal import Wire

/// A file that holds a snapshot of the control state.
struct SnapshotFile: Sendable {
  private static let prefix = "snapshot-"
  private static let format = BlockFormat(magic: "SOCTLSN1", .controlRecord)
  /// Checksum, magic, life, frame and the length of the head.
  private static let fixedBytes = BlockFormat.headerBytes + 20
  private static let headBytesMax = 1_048_576

  /// The life of the control log.
  let life: UInt64
  /// Frames of the log up to this number are void: a leader's snapshot replaced them.
  let voidFrames: UInt64
  let snapshot: RaftSnapshot

  /// The last entry that it reflects.
  var index: UInt64 { snapshot.metadata.index }

  /// What stands before the snapshot's bytes.
  private var opening: [UInt8] {
    let head = snapshot.metadata.encoded
    return SnapshotFile.format.encode(byteCount: SnapshotFile.fixedBytes + head.count) { writer in
      writer.write(life)
      writer.write(voidFrames)
      writer.write(UInt32(head.count))
      writer.writeRaw(head)
    }
  }

  /// Bytes after which the disk gets what was written: so much others wait behind at most.
  private static let syncBytes = 4 << 20

  /// Writes the file under a passing name and makes it durable; it does not count yet. Returns its
  /// size. When the disk is full nothing is left of it.
  func prepare(
    in directory: Directory
  ) throws(IOError) -> Int {
    let passing = SnapshotFile.passingFile(index)
    do throws(IOError) {
      return try write(passing, in: directory)
    } catch {
      if error.isDiskFull { try directory.remove(passing) }
      throw error
    }
  }

  private func write(
    _ passing: String, in directory: Directory
  ) throws(IOError) -> Int {
    try directory.remove(passing)
    let file = try StoredFile(directory.open(passing, .cached))
    var (offset, synced) = (0, 0)
    for part in [opening] + snapshot.chunks {
      try file.append(part, at: offset)
      offset += part.count
      if offset - synced >= SnapshotFile.syncBytes {
        try file.sync()
        synced = offset
      }
    }
    try file.sync()
    return offset
  }

  /// Gives a prepared file its name: that is the moment from which it counts.
  static func publish(_ index: UInt64, in directory: Directory) throws(IOError) {
    try directory.rename(passingFile(index), to: file(index))
  }

  /// Reads and verifies a file; `nil` when anything in it is not as it was written.
  static func found(in bytes: [UInt8]) -> SnapshotFile? {
    guard bytes.count >= fixedBytes else { return nil }
    let headCount = bytes[fixedBytes - 4..<fixedBytes].reversed().reduce(0) { $0 << 8 | Int($1) }
    guard headCount <= headBytesMax else { return nil }
    return format.decode(bytes, byteCount: fixedBytes + headCount) { span, cursor in
      let (life, voidFrames) = try (cursor.readUInt64(span), cursor.readUInt64(span))
      _ = try cursor.readUInt32(span)
      let head = try RaftSnapshotMetadata(from: span, at: &cursor)
      guard cursor.offset == fixedBytes + headCount else { return nil }
      var chunks: [[UInt8]] = []
      for number in head.chunkDigests.indices {
        chunks.append(try cursor.readRaw(span, count: head.length(ofChunk: number)))
      }
      try cursor.expectEnd(span)
      guard let snapshot = RaftSnapshot(metadata: head, chunks: chunks) else { return nil }
      return SnapshotFile(life: life, voidFrames: voidFrames, snapshot: snapshot)
    }
  }

  /// The name of the file with the snapshot up to an index.
  static func file(_ index: UInt64) -> String { FileName.numbered(prefix, index) }

  /// What that file is called until it is whole.
  static func passingFile(_ index: UInt64) -> String { file(index) + FileName.unfinished }

  /// The index in the name of a snapshot's file; `nil` for other files.
  static func index(of file: String) -> UInt64? { FileName.number(in: file, after: prefix) }
}
