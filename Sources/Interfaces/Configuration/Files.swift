internal import Glibc
internal import Platform

/// Operations on files that users name: with their modes, links, pipes and text encodings, and
/// errors worded for them. Each is durable when it returns. Storage uses `FileSystem` directly.
package enum Files {
  /// Bytes of the largest configuration file that is read.
  package static let bytesMax = 1 << 20

  /// Reads a whole file of at most `limit` bytes.
  package static func read(_ path: String, limit: Int = bytesMax) throws -> [UInt8] {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw failure("open", path) }
    defer { close(descriptor) }
    return try read(descriptor: descriptor, named: path, limit: limit)
  }

  /// Reads what is left of an open file, pipe or socket. Opening `/dev/stdin` is no substitute:
  /// that fails for a socket, and starts again at the beginning of a file.
  package static func read(descriptor: Int32, named path: String, limit: Int) throws -> [UInt8] {
    var result: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 16_384)
    while true {
      let count = Glibc.read(descriptor, &chunk, chunk.count)
      if count < 0 && errno == EINTR { continue }
      if count < 0 && errno == EAGAIN {
        var entry = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        _ = poll(&entry, 1, -1)
        continue
      }
      guard count >= 0 else { throw failure("read", path) }
      if count == 0 { return result }
      result.append(contentsOf: chunk[..<count])
      guard result.count <= limit else {
        throw ConfigurationError(source: path, reason: "the file is longer than \(limit) bytes")
      }
    }
  }

  /// Reads the end of a file: `limit` bytes at most, and none before `start`.
  package static func readEnd(_ path: String, limit: Int, from start: Int = 0) throws -> [UInt8] {
    let file = try attempt("open", path) { try DiskFile(reading: path) }
    return try attempt("read", path) {
      let size = try file.byteCount()
      // A file that is shorter now was begun anew.
      return try file.read(at: max(start <= size ? start : 0, size - limit), upTo: limit)
    }
  }

  /// Bytes of a file; 0 when there is none.
  package static func size(of path: String) -> Int { Int(FileSystem.byteCount(of: path)) }

  /// Reads a whole text file of at most `limit` bytes, as UTF-8 with line feeds, however it was
  /// saved. Whatever a person may have written or saved is read with this.
  package static func readText(_ path: String, limit: Int = bytesMax) throws -> [UInt8] {
    TextDecoder.text(try read(path, limit: limit))
  }

  /// Reads the rest of the standard input as `readText` reads a file.
  package static func readInputText(limit: Int = bytesMax) throws -> [UInt8] {
    TextDecoder.text(try read(descriptor: 0, named: "standard input", limit: limit))
  }

  /// Replaces a file as a whole: readers see the old bytes or the new ones, also after a crash.
  package static func replace(_ path: String, with bytes: [UInt8], mode: UInt32 = 0o644) throws {
    let temporary = "\(path).new-\(getpid())"
    unlink(temporary)
    do {
      try create(temporary, bytes, mode: mode, syncingDirectory: false)
      guard rename(temporary, path) == 0 else { throw failure("rename", path) }
    } catch {
      unlink(temporary)
      throw error
    }
    try synchronizeDirectory(of: path)
  }

  /// Writes results to where a person wants them: through links, and into pipes and devices, in
  /// whose place ``replace(_:with:mode:)`` would put a file.
  package static func save(_ path: String, _ bytes: [UInt8]) throws {
    // A file that our own output goes to already must go on from there.
    if let own = [STDOUT_FILENO, STDERR_FILENO].first(where: {
      areSame("/proc/self/fd/\($0)", path)
    }) {
      return try write(bytes[...], to: own, path)
    }
    let descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
    guard descriptor >= 0 else { throw failure("open", path) }
    defer { close(descriptor) }
    try write(bytes[...], to: descriptor, path)
    // Only files can be synchronized.
    guard fsync(descriptor) == 0 || errno == EINVAL else { throw failure("fsync", path) }
  }

  /// Writes a file that must not exist yet.
  package static func create(_ path: String, _ bytes: [UInt8], mode: UInt32 = 0o644) throws {
    try create(path, bytes, mode: mode, syncingDirectory: true)
  }

  /// Removes a file.
  package static func remove(_ path: String) throws {
    guard unlink(path) == 0 else { throw failure("remove", path) }
    try synchronizeDirectory(of: path)
  }

  /// Moves a file or directory within its file system; a file that has the new name is replaced.
  package static func move(_ path: String, to target: String) throws {
    guard rename(path, target) == 0 else { throw failure("rename", path) }
    try synchronizeDirectory(of: target)
  }

  /// Removes a file, or a directory with all that is in it; links are removed, not followed.
  package static func removeTree(_ path: String) throws {
    if unlink(path) == 0 || errno == ENOENT { return }
    guard errno == EISDIR else { throw failure("remove", path) }
    for name in try names(in: path) { try removeTree(resolve(name, in: path)) }
    guard rmdir(path) == 0 else { throw failure("remove", path) }
  }

  /// The names in a directory, in order.
  package static func names(in directory: String) throws -> [String] {
    try attempt("open", directory) { try Directory(directory).names() }
  }

  /// Whether two paths lead to one file or directory, whatever they are called.
  package static func areSame(_ path: String, _ other: String) -> Bool {
    var (first, second) = (stat(), stat())
    guard stat(path, &first) == 0, stat(other, &second) == 0 else { return false }
    return first.st_dev == second.st_dev && first.st_ino == second.st_ino
  }

  /// Makes a directory and the missing ones above it.
  package static func makeDirectory(_ path: String, mode: UInt32 = 0o755) throws {
    if mkdir(path, mode) == 0 { return }
    switch errno {
    case EEXIST where isDirectory(path): return
    case ENOENT:
      let above = parent(of: path)
      guard above != path else { throw failure("mkdir", path) }
      try makeDirectory(above, mode: mode)
      guard mkdir(path, mode) == 0 || errno == EEXIST else { throw failure("mkdir", path) }
    default: throw failure("mkdir", path)
    }
  }

  /// Whether something exists at `path`.
  package static func exists(_ path: String) -> Bool { FileSystem.exists(path) }

  /// Whether `path` is a directory.
  package static func isDirectory(_ path: String) -> Bool {
    var status = stat()
    return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
  }

  /// Throws when a directory exists in which this process cannot write.
  package static func checkWritable(_ path: String) throws {
    guard access(path, W_OK) != 0, errno != ENOENT else { return }
    throw failure("write to", path)
  }

  /// The permission bits of a file.
  package static func mode(of path: String) throws -> UInt32 {
    var status = stat()
    guard stat(path, &status) == 0 else { throw failure("stat", path) }
    return status.st_mode & 0o7777
  }

  /// `path` seen from `directory`: unchanged when it is absolute.
  package static func resolve(_ path: String, in directory: String) -> String {
    if path.hasPrefix("/") { return path }
    return directory.hasSuffix("/") ? directory + path : "\(directory)/\(path)"
  }

  /// `path` from the root, seen from the working directory, without slashes at its end; it need not
  /// exist.
  package static func absolute(_ path: String) throws -> String {
    var path = path
    while path.utf8.count > 1 && path.hasSuffix("/") { path.removeLast() }
    if path.hasPrefix("/") { return path }
    guard let current = getcwd(nil, 0) else { throw failure("getcwd", path) }
    defer { free(current) }
    var rest = path[...]
    while rest.hasPrefix("./") { rest = rest.dropFirst(2) }
    // A name that had to be repaired would be that of another directory.
    guard let start = String(validatingCString: current) else {
      throw ConfigurationError(
        source: String(cString: current), reason: "the directory name is not valid UTF-8; rename it"
      )
    }
    return rest.isEmpty || rest == "." ? start : resolve(String(rest), in: start)
  }

  private static func create(
    _ path: String, _ bytes: [UInt8], mode: UInt32, syncingDirectory: Bool
  ) throws {
    let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
    guard descriptor >= 0 else { throw failure("create", path) }
    defer { close(descriptor) }
    do {
      try write(bytes[...], to: descriptor, path)
      guard fsync(descriptor) == 0 else { throw failure("fsync", path) }
    } catch {
      // Half a file would stand in the way of the next try.
      unlink(path)
      throw error
    }
    if syncingDirectory { try synchronizeDirectory(of: path) }
  }

  /// Writes all bytes at the place where an open file stands; `path` is what errors call it.
  package static func write(
    _ bytes: ArraySlice<UInt8>, to descriptor: Int32, _ path: String
  ) throws {
    var rest = bytes
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
      if count < 0 && errno == EINTR { continue }
      guard count > 0 else { throw failure("write", path) }
      rest = rest.dropFirst(count)
    }
  }

  private static func synchronizeDirectory(of path: String) throws {
    let directory = parent(of: path)
    do throws(IOError) {
      try FileSystem.syncDirectory(directory)
    } catch {
      let operation = error.operation.hasPrefix("open") ? "open" : "fsync"
      throw FileError(operation: operation, path: directory, code: error.code)
    }
  }

  /// The directory that a path stands in.
  package static func parent(of path: String) -> String { FileSystem.parent(of: path) }

  /// Runs an operation of `Platform` and rewords its error.
  private static func attempt<Value>(
    _ operation: String, _ path: String, _ body: () throws -> Value
  ) throws -> Value {
    do {
      return try body()
    } catch let error as IOError {
      throw FileError(operation: operation, path: path, code: error.code)
    }
  }

  private static func failure(_ operation: String, _ path: String) -> FileError {
    FileError(operation: operation, path: path, code: errno)
  }
}
