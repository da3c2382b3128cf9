/// File operations by path.
package enum Files {
  /// Whether a path exists.
  package static func exists(_ path: String) -> Bool { (try? status(of: path)) != nil }

  /// The metadata of a file.
  package static func status(of path: String, followsLinks: Bool = true) throws(IOError)
    -> FileStatus
  {
    try Volume.perform("stat", at: path) { (files) throws(Errno) in
      try files.status(of: path, followsLinks: followsLinks)
    }
  }

  /// Whether `path` is a directory; false on error.
  package static func isDirectory(_ path: String) -> Bool {
    (try? status(of: path))?.kind == .directory
  }

  /// Whether `path` is a symbolic link.
  package static func isLink(_ path: String) -> Bool {
    (try? status(of: path, followsLinks: false))?.kind == .link
  }

  /// The size of a file; zero on error.
  package static func byteCount(of path: String) -> UInt64 {
    UInt64((try? status(of: path))?.byteCount ?? 0)
  }

  /// Whether two paths refer to the same inode.
  package static func areSame(_ path: String, _ other: String) -> Bool {
    guard let first = try? status(of: path) else { return false }
    return first.identity == (try? status(of: other))?.identity
  }

  /// Throws when a directory exists in which this process cannot write.
  package static func checkWritable(_ path: String) throws {
    try Volume.perform("write to", at: path) { (files) throws(Errno) in
      try files.checkWritable(path)
    }
  }

  /// The names in a directory, sorted.
  package static func names(in directory: String) throws(IOError) -> [String] {
    try Directory(directory).names()
  }

  /// The names in a directory, sorted; none when it cannot be read.
  package static func namesIfReadable(in directory: String) -> [String] {
    (try? names(in: directory)) ?? []
  }

  /// A small file's bytes, at most 1 MiB; `nil` when it cannot be read.
  package static func contents(of path: String) -> [UInt8]? {
    guard let file = try? DiskFile(reading: path) else { return nil }
    return try? file.read(at: 0, upTo: min(file.byteCount(), 1 << 20))
  }

  /// Reads the end of a file: `limit` bytes at most, and none before `start`.
  package static func readEnd(_ path: String, limit: Int, from start: Int = 0) throws -> [UInt8] {
    let file = try DiskFile(reading: path)
    let size = try file.byteCount()
    // A file that is shorter than `start` was truncated or replaced.
    return try file.read(at: max(start <= size ? start : 0, size - limit), upTo: limit)
  }

  /// Resolves `path` relative to `directory`, unless it is absolute.
  package static func resolve(_ path: String, in directory: String) -> String {
    if path.hasPrefix("/") { return path }
    return directory.hasSuffix("/") ? directory + path : "\(directory)/\(path)"
  }

  /// The directory that a path is in.
  package static func parent(of path: String) -> String {
    var trimmed = path[...]
    while trimmed.count > 1 && trimmed.hasSuffix("/") { trimmed = trimmed.dropLast() }
    guard let slash = trimmed.lastIndex(of: "/") else { return "." }
    return slash == trimmed.startIndex ? "/" : String(trimmed[..<slash])
  }

  /// The last component of a path.
  package static func name(of path: String) -> String {
    path.split(separator: "/").last.map(String.init) ?? path
  }

  /// The running program's file, or the kernel's link to it once it was replaced or removed.
  package static var executable: String { System.processes.executable }
}
