internal import Glibc

/// A directory whose files are addressed by name, and whose changes tests can intercept.
package struct Directory: Sendable {
  /// The directory's path.
  package let path: String
  private let interception: FileInterception?

  package init(_ path: String, interception: FileInterception? = nil) {
    self.path = path
    self.interception = interception
  }

  /// Creates the directory durably unless it exists. Its parent must exist.
  package func make() throws(IOError) {
    if unsafe mkdir(path, 0o700) == 0 {
      try Files.syncDirectory(Files.parent(of: path))
    } else if errno != EEXIST {
      throw IOError("create the directory", path, code: errno)
    }
  }

  /// The names of all entries, sorted.
  package func names() throws(IOError) -> [String] {
    guard let stream = unsafe opendir(path) else { throw IOError("list", path, code: errno) }
    defer { _ = unsafe closedir(stream) }
    var names: [String] = []
    while true {
      errno = 0
      guard let entry = unsafe readdir(stream) else { break }
      // `d_name` must not be copied: an entry is only as long as its name.
      let start = unsafe UnsafeRawPointer(entry) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
      names.append(unsafe String(cString: start.assumingMemoryBound(to: CChar.self)))
    }
    guard errno == 0 else { throw IOError("list", path, code: errno) }
    return names.filter { $0 != "." && $0 != ".." }.sorted()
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
    guard Files.rename("\(path)/\(name)", "\(path)/\(newName)") == 0 else {
      throw IOError("rename", name, code: errno)
    }
    try sync()
  }

  /// Removes a file if it exists.
  package func remove(_ name: String) throws(IOError) {
    try interception?.check(.remove(file: name), "remove", name)
    guard unsafe unlink("\(path)/\(name)") == 0 || errno == ENOENT else {
      throw IOError("remove", name, code: errno)
    }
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
