internal import CSQLite
internal import Glibc
internal import Platform
internal import Encryption

/// One connection's encrypted database file. Each page is encrypted as one unit, whose trailer
/// (tag, nonce and key number) occupies SQLite's reserved bytes.
final class EncryptedPages: PagesFile {
  private static let pageBytes = DiskBlock.byteCount

  private let file: EncryptedFile
  private let keyring: Keyring

  init(_ path: String, isReadOnly: Bool) throws(IOError) {
    guard let keyring = try Keyring.covering(path) else {
      throw IOError("open", path, code: ENOKEY)
    }
    let file = try keyring.open(path, isReadOnly: isReadOnly)
    self.keyring = keyring
    self.file = file
    super.init(try ProcessLocks(file.file, isReadOnly: isReadOnly), isReadOnly: isReadOnly)
    if !isReadOnly { try discardTornCreation() }
  }

  override func openLog(_ path: String) throws(IOError) -> VirtualFile {
    try EncryptedLog(path, keyring, isReadOnly: isReadOnly)
  }

  override func read(_ bytes: UnsafeMutableRawBufferPointer, at offset: Int) throws(IOError)
    -> Int32
  {
    let (page, pageOffset) = offset.quotientAndRemainder(dividingBy: EncryptedPages.pageBytes)
    guard let start = bytes.baseAddress, pageOffset + bytes.count <= EncryptedPages.pageBytes else {
      return SQLITE_IOERR
    }
    guard bytes.count == EncryptedPages.pageBytes else {
      var fullPage = [UInt8](repeating: 0, count: EncryptedPages.pageBytes)
      let isValid = try file.read(unit: page, into: &fullPage) == .content(file.layout.contentBytes)
      bytes.copyBytes(from: fullPage[pageOffset..<pageOffset + bytes.count])
      if isValid { return SQLITE_OK }
      // SQLite peeks at the header before it opens the log, which may replace a torn first page.
      return page == 0 ? .shortRead : .notAuthentic
    }
    bytes.initializeMemory(as: UInt8.self, repeating: 0)
    switch try file.read(unit: page, into: start) {
    case .content(file.layout.contentBytes): return SQLITE_OK
    case .absent: return .shortRead
    // A bulk load does not write a page that it frees, and may read it again.
    case .hole where log == nil: return SQLITE_OK
    case .content, .hole, .corrupt, .keyMissing: return .notAuthentic
    }
  }

  override func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(IOError) -> Int32 {
    // Byte 20 of the header is the number of reserved bytes.
    guard bytes.count == EncryptedPages.pageBytes, offset.isMultiple(of: bytes.count),
      offset > 0 || bytes[20] == UnitLayout.trailerBytes
    else { return .writeFailed }
    try file.write(bytes, stride: bytes.count, at: offset / bytes.count)
    return SQLITE_OK
  }

  override func truncate(to byteCount: Int) throws(IOError) {
    try file.exclusively { () throws(IOError) in try file.file.truncate(to: byteCount) }
  }

  override func sync() throws(IOError) { try file.file.sync() }

  override func byteCount() throws(IOError) -> Int { try file.file.byteCount() }

  /// The first page is written before there is a log, and only enables WAL mode.
  private func discardTornCreation() throws(IOError) {
    guard (1...EncryptedPages.pageBytes).contains(try byteCount()),
      !Files.exists(file.file.path + "-wal")
    else { return }
    var page = [UInt8](repeating: 0, count: EncryptedPages.pageBytes)
    if try file.read(unit: 0, into: &page) != .content(file.layout.contentBytes) {
      try truncate(to: 0)
    }
  }
}

extension Keyring {
  /// Returns the directory of a file that the keyring covers.
  func directory(of path: String) -> Directory {
    Directory(Files.parent(of: path), interception: interception)
  }

  /// Opens a file that the keyring covers; a writer creates the file if necessary.
  func open(_ path: String, isReadOnly: Bool) throws(IOError) -> EncryptedFile {
    try EncryptedFile(
      isReadOnly
        ? DiskFile(reading: path) : directory(of: path).open(Files.name(of: path), .cached), self)
  }
}
