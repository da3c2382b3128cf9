internal import Glibc
internal import Journal
internal import Platform
internal import Wire

/// A file of the row tree that is written in blocks, under a temporary name.
final class TreeOutput {
  private static let blockBytes = 1 << 20
  /// The bytes between syncs, bounded because other files' syncs wait for them.
  private static let syncIntervalBytes = 16 << 20

  let file: StoredFile
  private let path: String
  private let checkAbort: (_ offset: Int) throws -> Void
  private var block = WireWriter()
  private var offset = 0

  init(_ path: String, checkAbort: @escaping (_ offset: Int) throws -> Void) throws {
    self.path = path
    self.checkAbort = checkAbort
    file = try StoredFile(path: path + ".new", isNew: true)
  }

  func append(_ write: (inout WireWriter) -> Void) throws {
    write(&block)
    if block.bytes.count >= Self.blockBytes { try flush() }
  }

  /// Appends the content of another output, and removes its file.
  func append(moving other: TreeOutput) throws {
    for start in stride(from: 0, to: other.offset, by: Self.blockBytes) {
      guard
        let bytes = other.file.read(at: start, count: min(Self.blockBytes, other.offset - start))
      else { throw IOError(code: EIO, operation: "read \(other.file.path)") }
      try append { $0.writeRaw(bytes) }
    }
    try append { $0.writeRaw(other.block.bytes) }
    try Files.removeIfPresent(other.file.path)
  }

  /// Makes the flushed file durable under its final name.
  func install() throws {
    try file.sync()
    try Files.moveIfPresent(file.path, to: path)
    try Files.syncDirectory(Files.parent(of: path))
  }

  func flush() throws {
    try checkAbort(offset)
    try file.append(block.bytes, at: offset)
    if offset % Self.syncIntervalBytes + block.bytes.count >= Self.syncIntervalBytes {
      try file.sync()
    }
    offset += block.bytes.count
    block.removeAll()
  }
}
