internal import Platform

/// Directories that are made for one run.
package enum TemporaryDirectory {
  /// Creates a unique private directory under `$TMPDIR` or `/tmp`.
  package static func make(_ name: String) throws -> String {
    try Files.makeUniqueDirectory(name, in: Environment.value("TMPDIR") ?? "/tmp")
  }

  /// Removes a directory recursively. On failure it prints the error and leaves the rest.
  package static func remove(_ directory: String, _ console: Console) {
    do {
      try Files.removeTree(directory)
    } catch {
      console.error("\(error)")
    }
  }

  /// Runs `body` with a temporary directory, and then removes it.
  package static func with<Value>(
    _ name: String, _ console: Console, _ body: (_ directory: String) throws -> Value
  ) throws -> Value {
    let directory = try make(name)
    defer { remove(directory, console) }
    return try body(directory)
  }

  /// Runs `body` with a locked temporary directory that may grow large. Those of runs that were
  /// killed are removed first.
  package static func withScratch<Value>(
    _ console: Console, _ body: (_ directory: String) throws -> Value
  ) throws -> Value {
    let name = "swarmoracle-scratch"
    return try with(name, console) { directory in
      let lock = try DiskFile(creating: "\(directory)/lock")
      defer { extendLifetime(lock) }
      // Some network file systems have no locks; nothing is then taken for abandoned.
      _ = try? lock.lock()
      let parent = Files.parent(of: directory)
      for entry in Files.namesIfReadable(in: parent) where entry.hasPrefix("\(name)-") {
        // It may be another user's.
        try? removeIfAbandoned(Files.resolve(entry, in: parent))
      }
      try Files.makeDirectory("\(directory)/files", mode: 0o700)
      return try body("\(directory)/files")
    }
  }

  /// A run makes `files` only once it holds the lock.
  private static func removeIfAbandoned(_ scratch: String) throws {
    guard Files.exists("\(scratch)/files"),
      try DiskFile(reading: "\(scratch)/lock").lock(waiting: false)
    else { return }
    try Files.removeTree(scratch)
  }

  /// Runs `body` with an empty directory of a fixed name, while `parent` is locked. What an
  /// interrupted run has left there is removed first.
  package static func withExclusive<Value>(
    _ name: String, in parent: String, _ body: (String) throws -> Value
  ) throws -> Value {
    try Files.makeDirectory(parent)
    let lock = try Directory(parent).lock()
    let path = "\(parent)/\(name)"
    if Files.exists(path) { try Files.removeTree(path) }
    try Files.makeDirectory(path, mode: 0o700)
    defer {
      // The next run removes what remains.
      try? Files.removeTree(path)
      extendLifetime(lock)
    }
    return try body(path)
  }
}
