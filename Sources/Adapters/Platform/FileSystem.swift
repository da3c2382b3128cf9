internal import Glibc

/// File operations by path. Only those that say so are durable when they return.
package enum FileSystem {
  /// Creates a missing directory durably. Its parent must exist; errors name `operation`.
  package static func makeDirectory(
    _ path: String, operation: String = "create the directory"
  ) throws(IOError) {
    if unsafe mkdir(path, 0o700) == 0 {
      try syncDirectory(parent(of: path))
    } else if errno != EEXIST {
      throw IOError(code: errno, operation: operation)
    }
  }

  /// Renames a file and replaces the one with the new name, if any; a missing file is no failure.
  package static func move(_ path: String, to newPath: String) throws(IOError) {
    guard unsafe rename(path, newPath) == 0 || errno == ENOENT else {
      throw IOError("rename", path, code: errno)
    }
  }

  /// Removes a file; a missing file is no failure.
  package static func remove(_ path: String) throws(IOError) {
    guard unsafe unlink(path) == 0 || errno == ENOENT else {
      throw IOError("remove", path, code: errno)
    }
  }

  /// Replaces a small file as a whole, durably: a crash leaves the old bytes or the new ones.
  package static func replace(_ path: String, with bytes: [UInt8]) throws(IOError) {
    let temporary = "\(path).new"
    try remove(temporary)
    let file = try DiskFile(
      temporary, name: temporary, flags: O_WRONLY | O_CREAT | O_EXCL, verb: "create")
    try file.write(bytes, at: 0)
    try file.sync()
    try move(temporary, to: path)
    try syncDirectory(parent(of: path))
  }

  /// A small file's bytes, at most 1 MiB; `nil` when it cannot be read.
  package static func contents(of path: String) -> [UInt8]? {
    // Callers treat an unreadable file as a missing one.
    guard let file = try? DiskFile(reading: path) else { return nil }
    return try? file.read(at: 0, upTo: min(file.byteCount(), 1 << 20))
  }

  /// Removes an empty directory; a missing one is no failure.
  package static func removeDirectory(_ path: String) throws(IOError) {
    guard unsafe rmdir(path) == 0 || errno == ENOENT else {
      throw IOError("remove the directory", path, code: errno)
    }
  }

  /// Whether something has this path.
  package static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

  /// The names in a directory, sorted; none when it cannot be read.
  package static func names(in directory: String) -> [String] {
    // Callers treat an unreadable directory as an empty one.
    (try? Directory(directory).names()) ?? []
  }

  /// The size of a file; zero when there is none.
  package static func byteCount(of path: String) -> UInt64 {
    var status = stat()
    guard unsafe stat(path, &status) == 0 else { return 0 }
    return UInt64(max(0, status.st_size))
  }

  /// Makes the names in a directory durable.
  package static func syncDirectory(_ path: String) throws(IOError) {
    let descriptor = unsafe open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { throw IOError("open", path, code: errno) }
    defer { _ = close(descriptor) }
    guard fsync(descriptor) == 0 else { throw IOError("sync", path, code: errno) }
  }

  /// The directory that a path is in.
  package static func parent(of path: String) -> String {
    var trimmed = path[...]
    while trimmed.count > 1 && trimmed.hasSuffix("/") { trimmed = trimmed.dropLast() }
    guard let slash = trimmed.lastIndex(of: "/") else { return "." }
    return slash == trimmed.startIndex ? "/" : String(trimmed[..<slash])
  }
}
