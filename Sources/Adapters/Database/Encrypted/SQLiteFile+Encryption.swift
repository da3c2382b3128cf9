package import Platform
internal import Encryption
internal import Primitives
internal import Records

extension SQLiteFile {
  /// Whether the database is in an encrypted directory.
  package var isEncrypted: Bool {
    get throws(SQLiteError) {
      do { return try Keyring.covering(path) != nil } catch { throw SQLiteError(error) }
    }
  }

  /// Atomically encrypts a closed database whose directory now has keys, unless it is already
  /// encrypted. `copy` is an unused sibling path with the same name up to the first dot.
  package func encrypt(through copy: String) throws {
    guard try DiskFile(reading: path).read(at: 0, upTo: 15) == Array("SQLite format 3".utf8) else {
      return
    }
    do {
      let source = try SQLiteConnection(
        opening: path, isReadOnly: false, isEncrypted: false, cacheBytes: 16 << 20)
      try source.checkpointAndTruncate()
      // Pages get smaller, so they must be rebuilt. Unlike VACUUM, VACUUM INTO keeps row IDs.
      try source.prepareForEncryption()
      let escaped = copy.utf8.map { "%" + Hexadecimal.text([$0]) }.joined()
      try source.run("VACUUM INTO ?", [.text("file:\(escaped)?vfs=\(PlatformVFS.encrypted)")])
      let target = try SQLiteFile(path: copy).open(.writer)
      if let finding = try target.quickCheck().first { throw target.corruption(finding) }
      try target.syncDatabase()
    }
    try SQLiteFile(path: copy).removeLog()
    try removeLog()
    try Files.move(copy, to: path)
  }
}

/// The plaintext of a database or of its log, read without SQLite.
package struct PageSource {
  private let file: DiskFile
  private let encrypted: EncryptedFile?

  package init(_ path: String) throws(IOError) {
    file = try DiskFile(reading: path)
    encrypted = try EncryptedFile(ifCovered: file)
  }

  /// The bytes of a page without the reserved ones.
  var usableBytes: Int { encrypted?.layout.contentBytes ?? DiskBlock.byteCount }

  /// The number of complete frames in a log.
  var frameCount: Int {
    let bytes = Int(Files.byteCount(of: file.path)) - UnitLayout.log.start
    let layout = UnitLayout.log
    return max(0, encrypted == nil ? bytes / layout.contentBytes : bytes / layout.unitBytes - 1)
  }

  /// Reads one page, frame or log header; `nil` if it is missing, unreadable or not authentic.
  package func read(at offset: Int, count: Int) -> [UInt8]? {
    guard let encrypted else { return file.read(at: offset, count: count) }
    let (unit, unitOffset) =
      encrypted.layout == .log
      ? EncryptedLog.location(of: offset) : (offset / DiskBlock.byteCount, 0)
    var bytes = [UInt8](repeating: 0, count: encrypted.layout.unitBytes)
    // Callers treat unreadable bytes as missing ones.
    guard (try? encrypted.read(unit: unit, into: &bytes)) == .content(usableBytes) else {
      return nil
    }
    return Array(bytes[unitOffset..<unitOffset + count])
  }
}
