internal import Platform

/// Directories that are made for one run.
package enum TemporaryDirectory {
  /// Makes a directory of our own below `$TMPDIR` or `/tmp`, for us alone.
  package static func make(_ name: String) throws -> String {
    try Files.makeUniqueDirectory(name, in: Environment.value("TMPDIR") ?? "/tmp")
  }

  /// Removes a directory with everything in it; what cannot be removed stays for its owner to see.
  package static func remove(_ directory: String, _ console: Console) {
    do {
      try Files.removeTree(directory)
    } catch {
      console.error("\(error)")
    }
  }

  /// Makes a directory for as long as a body runs.
  package static func with<Value>(
    _ name: String, _ console: Console, _ body: (_ directory: String) throws -> Value
  ) throws -> Value {
    let directory = try make(name)
    defer { remove(directory, console) }
    return try body(directory)
  }
}
