internal import Platform

/// A file that gets its final name only once it is complete.
///
/// Until then it has the suffix `.part` and its writer holds a lock on it, so the next writer can
/// identify and remove files left by a crash.
final class UnfinishedFile {
  /// The final path.
  let path: String
  /// Bytes written so far.
  private(set) var byteCount: UInt64 = 0
  private let file: DiskFile
  private var isPending = true

  /// Creates a file under the first unused name that `name` returns for 0, 1, 2….
  init(in directory: String, name: (UInt64) -> String) throws {
    // Serializes concurrent writers while they choose names.
    let lock = try Directory(directory).lock()
    defer { lock.unlock() }
    try UnfinishedFile.removeStaleFiles(in: directory)
    var number: UInt64 = 0
    var path = Files.resolve(name(number), in: directory)
    // In this order: a file that is finished meanwhile is found under one of its names.
    while Files.exists(path + ArchiveFormat.unfinishedSuffix) || Files.exists(path) {
      number += 1
      path = Files.resolve(name(number), in: directory)
    }
    self.path = path
    file = try DiskFile(creating: path + ArchiveFormat.unfinishedSuffix)
    // On a file system without locks, no file is considered stale either.
    _ = try? file.lock(waiting: false)
  }

  deinit { discard() }

  /// Removes the files left by interrupted writers.
  private static func removeStaleFiles(in directory: String) throws {
    let suffix = ArchiveFormat.suffix + ArchiveFormat.unfinishedSuffix
    for name in try Files.names(in: directory) where name.hasSuffix(suffix) {
      let path = Files.resolve(name, in: directory)
      // A file that cannot be locked or removed belongs to another writer, or is left to the
      // operator.
      guard let stale = try? DiskFile(updating: path),
        let isLocked = try? stale.lock(waiting: false),
        isLocked
      else { continue }
      try? Files.removeIfPresent(path)
    }
  }

  func write(_ bytes: [UInt8]) throws {
    try file.stream.write(bytes)
    byteCount += UInt64(bytes.count)
  }

  func sync() throws { try file.sync() }

  /// Durably renames the file to its final path.
  func finish() throws {
    try sync()
    try Files.move(file.path, to: path)
    isPending = false
  }

  /// Removes the file, unless it is finished.
  func discard() {
    guard isPending else { return }
    isPending = false
    // On failure, the next writer removes it. Truncating frees the space while the file is still
    // open.
    if (try? Files.remove(file.path)) != nil { try? file.truncate() }
  }

}
