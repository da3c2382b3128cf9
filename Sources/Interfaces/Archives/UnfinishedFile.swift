internal import Platform

/// A file that has its name only once it is whole.
///
/// While it is written, `.part` follows its name, and its maker holds a lock on it: so the next
/// maker knows what a crash has left, and removes it.
final class UnfinishedFile {
  /// The path that it is to have.
  let path: String
  /// Bytes written so far.
  private(set) var byteCount: UInt64 = 0
  private let file: DiskFile
  private var isPending = true

  /// Begins a file under the first name that is free of those that `name` gives for 0, 1, 2….
  init(in directory: String, name: (UInt64) -> String) throws {
    // Held while names are compared: of two makers one comes after the other.
    let lock = try Directory(directory).lock()
    defer { lock.unlock() }
    try UnfinishedFile.removeRemains(in: directory)
    var number: UInt64 = 0
    var path = Files.resolve(name(number), in: directory)
    // In this order: a file that is finished meanwhile is found under one of its names.
    while Files.exists(path + ArchiveForm.unfinishedSuffix) || Files.exists(path) {
      number += 1
      path = Files.resolve(name(number), in: directory)
    }
    self.path = path
    file = try DiskFile(creating: path + ArchiveForm.unfinishedSuffix)
    // Where files cannot be locked, none is taken for the remains of a crash either.
    _ = try? file.lock(waiting: false)
  }

  deinit { discard() }

  /// Removes what interrupted makers have left.
  private static func removeRemains(in directory: String) throws {
    let suffix = ArchiveForm.suffix + ArchiveForm.unfinishedSuffix
    for name in try Files.names(in: directory) where name.hasSuffix(suffix) {
      let path = Files.resolve(name, in: directory)
      // A file that cannot be locked or removed is another maker's, or stays for the operator.
      guard let found = try? DiskFile(updating: path), (try? found.lock(waiting: false)) == true
      else { continue }
      try? Files.removeIfPresent(path)
    }
  }

  func write(_ bytes: [UInt8]) throws {
    try file.stream.write(bytes)
    byteCount += UInt64(bytes.count)
  }

  /// Makes durable what was written.
  func sync() throws { try file.sync() }

  /// Gives the file its name, durably.
  func finish() throws {
    try sync()
    try Files.move(file.path, to: path)
    isPending = false
  }

  /// Removes the file, unless it is finished.
  func discard() {
    guard isPending else { return }
    isPending = false
    // The next maker removes what stays. Truncating frees the space while the file is still open.
    if (try? Files.remove(file.path)) != nil { try? file.truncate() }
  }

}
