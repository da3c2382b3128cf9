internal import Synchronization
internal import Glibc

/// Only the operations that say so are durable when they return.
extension Files {
  /// Durably writes a file that must not exist yet.
  package static func create(_ path: String, _ bytes: [UInt8], mode: UInt32 = 0o644) throws {
    try writeNew(path, bytes, mode: mode)
    try syncDirectory(parent(of: path))
  }

  /// Replaces a file atomically and durably, also while other processes do the same.
  package static func replace(_ path: String, with bytes: [UInt8], mode: UInt32 = 0o644) throws {
    try replace(path, with: bytes, mode: mode, through: "\(path).new-\(getpid())")
  }

  /// Replaces a file of a locked directory atomically and durably. Only its owner may read it, and
  /// the next replacement removes what a crash has left.
  package static func replacePrivate(_ path: String, with bytes: [UInt8]) throws(IOError) {
    try replace(path, with: bytes, mode: 0o600, through: "\(path).new")
  }

  /// Writes results to where a user wants them: through links, and into pipes and devices, in whose
  /// place `replace` would put a file.
  package static func save(_ path: String, _ bytes: [UInt8]) throws(IOError) {
    // A file that the process's own output is redirected to must continue at its position.
    for own in [STDOUT_FILENO, STDERR_FILENO] where areSame("/proc/self/fd/\(own)", path) {
      return try ByteStream(own, name: path).write(bytes)
    }
    let file = try DiskFile(path, name: path, flags: O_WRONLY | O_CREAT | O_TRUNC, mode: 0o644)
    try file.stream.write(bytes)
    if try file.status().isRegular { try file.sync() }
  }

  /// Durably renames a file or directory, replacing any file of the new name.
  package static func move(_ path: String, to target: String) throws(IOError) {
    guard rename(path, target) == 0 else { throw failure("rename", path) }
    try syncDirectory(parent(of: target))
  }

  /// Renames a file if it exists, replacing any file of the new name.
  package static func moveIfPresent(_ path: String, to target: String) throws(IOError) {
    guard rename(path, target) == 0 || errno == ENOENT else { throw failure("rename", path) }
  }

  private static let renamesBegun = Atomic(0)
  private static let renamesEnded = Atomic(0)

  static func rename(_ path: String, _ target: String) -> Int32 {
    renamesBegun.add(1, ordering: .sequentiallyConsistent)
    defer { renamesEnded.add(1, ordering: .sequentiallyConsistent) }
    return unsafe Glibc.rename(path, target)
  }

  /// Gives a file a second name. It counts as a rename, since the first may be removed next.
  package static func link(_ path: String, to target: String) throws(IOError) {
    renamesBegun.add(1, ordering: .sequentiallyConsistent)
    defer { renamesEnded.add(1, ordering: .sequentiallyConsistent) }
    guard unsafe Glibc.link(path, target) == 0 else { throw failure("link", path) }
  }

  /// Runs `body`; `nil` if this process renamed anything meanwhile, so that a listing may lack it.
  package static func unlessRenaming<Value>(_ body: () throws -> Value) rethrows -> Value? {
    let ended = renamesEnded.load(ordering: .sequentiallyConsistent)
    let value = try body()
    return renamesBegun.load(ordering: .sequentiallyConsistent) == ended ? value : nil
  }

  /// Durably removes a file.
  package static func remove(_ path: String) throws(IOError) {
    guard unlink(path) == 0 else { throw failure("remove", path) }
    try syncDirectory(parent(of: path))
  }

  /// Removes a file if it exists.
  package static func removeIfPresent(_ path: String) throws(IOError) {
    guard unlink(path) == 0 || errno == ENOENT else { throw failure("remove", path) }
  }

  /// Removes an empty directory if it exists.
  package static func removeDirectory(_ path: String) throws(IOError) {
    guard rmdir(path) == 0 || errno == ENOENT else { throw failure("remove the directory", path) }
  }

  /// Removes a file, or a directory with all that is in it; links are removed, not followed.
  package static func removeTree(_ path: String) throws {
    if unlink(path) == 0 || errno == ENOENT { return }
    guard errno == EISDIR else { throw failure("remove", path) }
    for name in try names(in: path) { try removeTree(resolve(name, in: path)) }
    try removeDirectory(path)
  }

  /// Durably copies a file or a directory tree to a free path. Only its owner may read the copy.
  package static func copyTree(_ path: String, to target: String) throws(IOError) {
    guard isDirectory(path) else {
      let (source, copy) = (try DiskFile(reading: path), try DiskFile(creating: target))
      while let chunk = try source.stream.read() { try copy.stream.write(chunk) }
      return try copy.sync()
    }
    try makeDirectory(target, mode: 0o700)
    for name in try names(in: path) {
      try copyTree(resolve(name, in: path), to: resolve(name, in: target))
    }
    try syncDirectory(target)
  }

  /// Creates a directory and the missing ones above it.
  package static func makeDirectory(_ path: String, mode: UInt32 = 0o755) throws(IOError) {
    if mkdir(path, mode) == 0 { return }
    if errno == ENOENT, parent(of: path) != path {
      try makeDirectory(parent(of: path), mode: mode)
      if mkdir(path, mode) == 0 { return }
    }
    let failure = failure("create the directory", path)
    guard failure.code == EEXIST, isDirectory(path) else { throw failure }
  }

  /// Creates a private directory whose name begins with `prefix`, and returns its path.
  package static func makeUniqueDirectory(_ prefix: String, in parent: String) throws -> String {
    var template = Array(resolve("\(prefix)-XXXXXX", in: parent).utf8CString)
    guard mkdtemp(&template) != nil else { throw failure("write to", parent) }
    return String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  /// Makes the names in a directory durable.
  package static func syncDirectory(_ path: String) throws(IOError) {
    let descriptor = unsafe open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { throw failure("open", path) }
    defer { _ = close(descriptor) }
    guard fsync(descriptor) == 0 else { throw failure("sync", path) }
  }

  private static func replace(
    _ path: String, with bytes: [UInt8], mode: UInt32, through temporary: String
  ) throws(IOError) {
    unlink(temporary)
    try writeNew(temporary, bytes, mode: mode)
    guard rename(temporary, path) == 0 else {
      defer { unlink(temporary) }
      throw failure("replace", path)
    }
    try syncDirectory(parent(of: path))
  }

  private static func writeNew(_ path: String, _ bytes: [UInt8], mode: UInt32) throws(IOError) {
    let file = try DiskFile(creating: path, mode: mode)
    do {
      try file.write(bytes, at: 0)
      try file.sync()
    } catch {
      // A partial file would be in the way of the next attempt.
      unlink(path)
      throw error
    }
  }
}
