internal import CSQLite
internal import Platform

/// One connection's unencrypted write-ahead log (sqlite.org/fileformat2.html, section 4).
///
/// SQLite writes each frame with two unaligned calls, which would be a fifth of a busy node's work.
/// A frame takes effect only once a commit follows, so frames are buffered until a commit header.
final class PlaintextLog: VirtualFile {
  private static let frameHeaderBytes = 24
  private static let pendingBytesMax = 256 << 10

  private let path: String
  /// `nil` for a reader until a writer has created the file.
  private var file: DiskFile?
  private var pending: [UInt8] = []
  private var pendingOffset = 0

  init(_ path: String, isReadOnly: Bool) throws(IOError) {
    self.path = path
    file = isReadOnly ? nil : try DiskFile(path: path, isNew: false)
    super.init()
    _ = try openIfPresent()
  }

  override func endTransaction() { pending.removeAll(keepingCapacity: true) }

  override func read(_ bytes: UnsafeMutableRawBufferPointer, at offset: Int) throws(IOError)
    -> Int32
  {
    if offset + bytes.count > pendingOffset { try flush() }
    guard let file = try openIfPresent() else { return try super.read(bytes, at: offset) }
    return try file.readPadded(bytes, at: offset)
  }

  override func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(IOError) -> Int32 {
    if offset != pendingOffset + pending.count { try flush() }
    let priorCount = pending.count
    if priorCount == 0 { pendingOffset = offset }
    pending += bytes
    // The second word of a frame's header is nonzero only in a commit.
    let mayBuffer =
      bytes.count == Self.frameHeaderBytes
      ? bytes[4..<8].allSatisfy { $0 == 0 } : priorCount > 0 && pending.count < Self.pendingBytesMax
    do { if !mayBuffer { try flush() } } catch {
      // SQLite may keep the frames whose writes have succeeded.
      pending.removeSubrange(priorCount...)
      throw error
    }
    return SQLITE_OK
  }

  override func truncate(to byteCount: Int) throws(IOError) {
    try flush()
    try file?.truncate(to: byteCount)
  }

  override func sync() throws(IOError) {
    try flush()
    try file?.sync()
  }

  override func byteCount() throws(IOError) -> Int {
    try flush()
    return try openIfPresent()?.byteCount() ?? 0
  }

  private func openIfPresent() throws(IOError) -> DiskFile? {
    if file == nil, Files.exists(path) { file = try DiskFile(reading: path) }
    return file
  }

  private func flush() throws(IOError) {
    guard !pending.isEmpty else { return }
    guard let file else { preconditionFailure("a reader writes to \(path)") }
    try file.write(pending, at: pendingOffset)
    pending.removeAll(keepingCapacity: true)
  }
}
