package import Platform
internal import Encryption
internal import Glibc

/// A data file that is neither a database nor a journal, such as a snapshot or a marker. It is
/// written sequentially, read at any offset, and encrypted if its directory is.
package final class StoredFile: Sendable {
  private let file: DiskFile
  private let encryptedFile: EncryptedFile?

  package init(_ file: DiskFile) throws(IOError) {
    self.file = file
    encryptedFile = try EncryptedFile(ifCovered: file)
  }

  /// Opens a file for writing. It is created if missing, and replaced if `isNew`.
  package convenience init(path: String, isNew: Bool) throws(IOError) {
    // Truncating would race with a key rotation.
    if isNew { try Files.removeIfPresent(path) }
    try self.init(DiskFile(path: path, isNew: false))
  }

  /// Opens an existing file read-only.
  package convenience init(reading path: String) throws(IOError) {
    try self.init(DiskFile(reading: path))
  }

  /// The path by which the file was opened.
  package var path: String { file.path }

  /// The size of the content.
  package func byteCount() throws(IOError) -> Int {
    let size = try file.byteCount()
    return encryptedFile?.layout.contentBytes(in: size) ?? size
  }

  /// Reads exactly `count` bytes; `nil` if they are missing, are unreadable or fail authentication.
  package func read(at offset: Int, count: Int) -> [UInt8]? {
    guard let encryptedFile else { return file.read(at: offset, count: count) }
    var bytes: [UInt8] = []
    bytes.reserveCapacity(count)
    var block = [UInt8](repeating: 0, count: encryptedFile.layout.contentBytes)
    while bytes.count < count {
      let (unit, unitOffset) = (offset + bytes.count).quotientAndRemainder(dividingBy: block.count)
      // Callers treat unreadable bytes as missing ones.
      guard case .content(let size)? = try? encryptedFile.read(unit: unit, into: &block),
        unitOffset < size
      else { return nil }
      bytes += block[unitOffset..<size].prefix(count - bytes.count)
    }
    return bytes
  }

  /// Writes at an offset at or before the end; later content becomes undefined. Until `sync`, a
  /// crash can also corrupt the block before the offset.
  package func append(_ bytes: [UInt8], at offset: Int) throws(IOError) {
    guard let encryptedFile else { return try file.write(bytes, at: offset) }
    var block = [UInt8](repeating: 0, count: encryptedFile.layout.contentBytes)
    let (unit, unitOffset) = offset.quotientAndRemainder(dividingBy: block.count)
    // A block that a crash has torn becomes zeros, which fail the store's own checks.
    if unitOffset > 0 { _ = try encryptedFile.read(unit: unit, into: &block) }
    if try byteCount() > offset {
      // The length of the last unit follows from the size of the file.
      try encryptedFile.exclusively { () throws(IOError) in
        try file.truncate(to: encryptedFile.layout.offset(of: unit))
      }
    }
    try encryptedFile.write(block[..<unitOffset] + bytes, stride: block.count, at: unit)
  }

  /// Makes the written bytes durable.
  package func sync() throws(IOError) { try file.sync() }

  /// Makes a file written by an earlier process durable, even if that process's sync failed.
  package static func rewrite(_ path: String) throws(IOError) {
    try DiskFile(updating: path).rewriteExclusively()
  }

  /// Reads a whole file of at most `limit` bytes. Throws `EBADMSG` if its content is corrupt.
  package static func read(_ path: String, limit: Int = 1 << 20) throws(IOError) -> [UInt8] {
    let storedFile = try StoredFile(reading: path)
    let count = try storedFile.byteCount()
    guard count <= limit else { throw IOError("read", path, code: EFBIG) }
    guard storedFile.encryptedFile != nil else {
      return try storedFile.file.read(at: 0, upTo: count)
    }
    guard let bytes = storedFile.read(at: 0, count: count) else {
      throw IOError("decrypt", path, code: EBADMSG)
    }
    return bytes
  }

  /// Replaces a file of a locked directory atomically and durably.
  package static func replace(_ path: String, with bytes: [UInt8]) throws(IOError) {
    let file = try StoredFile(path: "\(path).new", isNew: true)
    try file.append(bytes, at: 0)
    try file.sync()
    try Files.move(file.path, to: path)
  }

  /// Atomically encrypts a closed file in an encrypted directory, unless it is already encrypted.
  /// `copy` is a free path beside it, with the same name up to the first dot.
  package static func encrypt(_ path: String, through copy: String) throws(IOError) {
    try convert(path, through: copy) { (source, target) throws(IOError) in
      let (size, units) = (target.layout.contentBytes, EncryptedFile.batchUnits)
      for offset in stride(from: 0, to: try source.byteCount(), by: size * units) {
        try target.write(
          source.read(at: offset, upTo: size * units), stride: size, at: offset / size)
      }
    }
  }

  static func convert(
    _ path: String, through copy: String, _ body: (DiskFile, EncryptedFile) throws(IOError) -> Void
  ) throws(IOError) {
    guard let keyring = try Keyring.covering(path) else {
      throw IOError("encrypt", path, code: ENOKEY)
    }
    let source = try EncryptedFile(DiskFile(reading: path), keyring)
    var block = [UInt8](repeating: 0, count: source.layout.contentBytes)
    var unit = 0
    while try source.read(unit: unit, into: &block) == .hole { unit += 1 }
    if case .content = try source.read(unit: unit, into: &block) { return }
    let target = try EncryptedFile(DiskFile(creating: copy), keyring)
    try body(source.file, target)
    try target.file.sync()
    try Files.move(copy, to: path)
  }
}
