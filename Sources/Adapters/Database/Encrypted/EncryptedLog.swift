internal import CSQLite
internal import Platform
internal import Encryption

/// One connection's write-ahead log (sqlite.org/fileformat2.html, section 4).
///
/// A unit is an independently encrypted block. Unit 0 is the log's header and unit n is frame n
/// with its header, whose checksum over the plaintext must not be visible. Frames are buffered
/// until their commit, then flushed in one write.
final class EncryptedLog: VirtualFile {
  private static let headerBytes = 32
  private static let frameHeaderBytes = 24
  private static let frameBytes = UnitLayout.log.contentBytes
  private static let pendingBytesMax = 62 * frameBytes
  /// A valid header of a version that SQLite does not know. Without it the `sqlite3` shell would
  /// treat the log as empty, and delete it.
  private static let guardHeader: [UInt32] = [
    0x377f_0683, 0x534f_0001, 4_096, 0, 0, 0, 0xf68_4092, 0x5c83_641d,
  ]

  private let path: String
  private let keyring: Keyring
  /// `nil` for a reader until a writer has created the file.
  private var file: EncryptedFile?
  private var isNameDurable = false
  /// Consecutive frames from `pendingUnit` on; the last may still lack its page.
  private var pending: [UInt8] = []
  private var pendingUnit = 0
  /// The unit that was read last.
  private var frame = [UInt8](repeating: 0, count: frameBytes)
  /// The index of the unit in `frame`, if SQLite's last call read that whole unit.
  private var fullyReadUnit: Int?

  init(_ path: String, _ keyring: Keyring, isReadOnly: Bool) throws(IOError) {
    (self.path, self.keyring) = (path, keyring)
    super.init()
    if !isReadOnly || Files.exists(path) { file = try keyring.open(path, isReadOnly: isReadOnly) }
  }

  override func endTransaction() {
    pending.removeAll(keepingCapacity: true)
    fullyReadUnit = nil
  }

  override func read(_ bytes: UnsafeMutableRawBufferPointer, at offset: Int) throws(IOError)
    -> Int32
  {
    let (unit, unitOffset) = EncryptedLog.location(of: offset)
    guard unitOffset + bytes.count <= EncryptedLog.frameBytes else { return SQLITE_IOERR }
    let result = try load(unit)
    guard result == .content(EncryptedLog.frameBytes) else {
      bytes.initializeMemory(as: UInt8.self, repeating: 0)
      // Recovery reads whole frames, and stops at a torn one. A missing key must not look like
      // that, or later commits would be dropped silently. A transaction that rewrites its checksums
      // also reads whole frames, and then fails in `write`.
      return unitOffset == 0 && result != .keyMissing ? SQLITE_OK : .notAuthentic
    }
    frame.withUnsafeBytes {
      bytes.copyMemory(from: .init(rebasing: $0[unitOffset..<unitOffset + bytes.count]))
    }
    if bytes.count == EncryptedLog.frameBytes { fullyReadUnit = unit }
    return SQLITE_OK
  }

  override func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(IOError) -> Int32 {
    let (unit, unitOffset) = EncryptedLog.location(of: offset)
    if offset == 0 { return try begin(bytes) }
    let isHeader = unitOffset == 0 && bytes.count == EncryptedLog.frameHeaderBytes
    let isPage = unitOffset == EncryptedLog.frameHeaderBytes && bytes.count == DiskBlock.byteCount
    // No frame has page number 0, except one that was read as zeros.
    guard isPage || isHeader && bytes[..<4].contains(where: { $0 != 0 }) else {
      return .notAuthentic
    }
    let isContiguous = (unit - pendingUnit) * EncryptedLog.frameBytes + unitOffset == pending.count
    // A transaction that spills overwrites its own pages, and then reads each frame to rewrite its
    // header. No page follows such a header, so it must not wait for one.
    if isHeader ? fullyReadUnit == unit : !isContiguous {
      return try patch(unit, at: unitOffset, with: bytes)
    }
    if !isContiguous {
      try flush()
      pendingUnit = unit
    }
    fullyReadUnit = nil
    pending += bytes
    guard isPage else { return SQLITE_OK }
    let isCommit = pending.suffix(EncryptedLog.frameBytes - 4).prefix(4).contains { $0 != 0 }
    if isCommit || pending.count >= EncryptedLog.pendingBytesMax { try flush() }
    return SQLITE_OK
  }

  override func truncate(to byteCount: Int) throws(IOError) {
    try flush()
    let size =
      byteCount == 0 ? 0 : UnitLayout.log.offset(of: EncryptedLog.location(of: byteCount).unit)
    try file?.exclusively { () throws(IOError) in try file?.file.truncate(to: size) }
  }

  override func sync() throws(IOError) {
    try flush()
    try file?.file.sync()
    if !isNameDurable { try keyring.directory(of: path).sync() }
    isNameDurable = true
  }

  override func byteCount() throws(IOError) -> Int {
    try flush()
    let units =
      UnitLayout.log.contentBytes(in: try openIfPresent()?.file.byteCount() ?? 0)
      / EncryptedLog.frameBytes
    return units == 0 ? 0 : EncryptedLog.headerBytes + (units - 1) * EncryptedLog.frameBytes
  }

  /// The unit that holds an offset of the plaintext log.
  static func location(of offset: Int) -> (unit: Int, unitOffset: Int) {
    guard offset >= headerBytes else { return (0, offset) }
    return (1 + (offset - headerBytes) / frameBytes, (offset - headerBytes) % frameBytes)
  }

  private func openIfPresent() throws(IOError) -> EncryptedFile? {
    if file == nil, Files.exists(path) { file = try keyring.open(path, isReadOnly: true) }
    return file
  }

  private func load(_ unit: Int) throws(IOError) -> EncryptedFile.Unit {
    fullyReadUnit = nil
    if unit >= pendingUnit { try flush() }
    return try openIfPresent()?.read(unit: unit, into: &frame) ?? .absent
  }

  private func begin(_ header: UnsafeRawBufferPointer) throws(IOError) -> Int32 {
    guard header.count == EncryptedLog.headerBytes else { return .writeFailed }
    endTransaction()
    try file?.file.write(
      EncryptedLog.guardHeader.map(\.bigEndian).withUnsafeBytes(Array.init), at: 0)
    try store(
      Array(header) + repeatElement(0, count: EncryptedLog.frameBytes - header.count), at: 0)
    return SQLITE_OK
  }

  private func patch(_ unit: Int, at unitOffset: Int, with bytes: UnsafeRawBufferPointer)
    throws(IOError) -> Int32
  {
    if fullyReadUnit.take() != unit, try load(unit) != .content(EncryptedLog.frameBytes) {
      return .notAuthentic
    }
    frame.replaceSubrange(unitOffset..<unitOffset + bytes.count, with: bytes)
    try store(frame, at: unit)
    return SQLITE_OK
  }

  private func flush() throws(IOError) {
    guard !pending.isEmpty else { return }
    precondition(
      pending.count.isMultiple(of: EncryptedLog.frameBytes), "a frame of \(path) lacks its page")
    try store(pending, at: pendingUnit)
    pending.removeAll(keepingCapacity: true)
  }

  private func store(_ units: [UInt8], at first: Int) throws(IOError) {
    guard let file else { preconditionFailure("a reader writes to \(path)") }
    try file.write(units, stride: EncryptedLog.frameBytes, at: first)
  }
}
