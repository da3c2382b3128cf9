internal import Glibc

/// A directory whose files are addressed by name, and whose changes tests can intercept.
package struct Directory: Sendable {
  package let path: String
  private let interception: FileInterception?

  package init(_ path: String, interception: FileInterception? = nil) {
    self.path = path
    self.interception = interception
  }

  /// Creates the directory durably unless it exists. Its parent must exist.
  package func make() throws(IOError) {
    if try Files.apply(.makeDirectory(mode: 0o700), to: path, ignoring: EEXIST) {
      try Files.syncName(path)
    }
  }

  /// The names of all entries, sorted.
  package func names() throws(IOError) -> [String] {
    try Volume.perform("list", at: path) { (files) throws(Errno) in try files.names(in: path) }
      .sorted()
  }

  /// Reads a whole file.
  package func read(_ name: String) throws(IOError) -> [UInt8] {
    let file = try DiskFile("\(path)/\(name)", name: name, flags: O_RDONLY)
    return try file.read(at: 0, upTo: file.byteCount())
  }

  /// Opens a file for writing, and creates it if it is missing.
  package func open(_ name: String, _ mode: DiskFile.Mode) throws(IOError) -> DiskFile {
    try interception?.check(.open(file: name), "open", name)
    return try DiskFile(
      "\(path)/\(name)", name: name, flags: O_RDWR | O_CREAT | mode.flags,
      interception: interception)
  }

  /// Opens an existing file for cached reads and writes.
  package func openExisting(_ name: String) throws(IOError) -> DiskFile {
    try DiskFile("\(path)/\(name)", name: name, flags: O_RDWR, interception: interception)
  }

  /// Renames a file durably, replacing any file of the new name.
  package func rename(_ name: String, to newName: String) throws(IOError) {
    try interception?.check(.rename(from: name, to: newName), "rename", name)
    try Files.apply(.rename(to: "\(path)/\(newName)"), to: "\(path)/\(name)")
    try sync()
  }

  /// Durably removes a file if it exists.
  package func remove(_ name: String) throws(IOError) {
    try interception?.check(.remove(file: name), "remove", name)
    try Files.removeIfPresent("\(path)/\(name)")
  }

  /// Makes the directory's entries durable.
  package func sync() throws(IOError) {
    try interception?.check(.syncDirectory, "sync", path)
    try Files.syncDirectory(path)
  }

  /// Waits for a lock on the directory itself, which lasts as long as the returned file.
  package func lock() throws(IOError) -> DiskFile {
    let directory = try DiskFile(path, name: path, flags: O_RDONLY | O_DIRECTORY)
    // Network file systems may refuse to lock a directory, and must remain usable.
    _ = try? directory.lock()
    return directory
  }
}
