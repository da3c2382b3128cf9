internal import Platform
internal import Configuration

/// An exclusive lock on a local cluster, held by the command that modifies it.
package final class ClusterLock {
  /// Whether a command was interrupted while it started nodes, so that some may still be starting.
  package let wasInterrupted: Bool
  private let file: DiskFile

  /// Blocks until the lock is acquired.
  package init(_ directory: String) throws {
    let path = Files.resolve("cluster.lock", in: try Files.absolute(directory))
    file = try DiskFile(path: path, isNew: false)
    try file.lock()
    wasInterrupted = try file.byteCount() > 0
  }

  /// Runs `body` with a marker in the lock file, which remains if the process dies first.
  package func starting<Result>(_ body: () throws -> Result) rethrows -> Result {
    let marker = Array("nodes are being started\n".utf8)
    // Best effort: without the marker, the next command only fails to notice an interruption.
    try? file.write(marker, at: 0)
    defer { try? file.truncate() }
    return try body()
  }
}
