internal import Platform
internal import Configuration

/// The right to change a cluster: held by one command at a time.
package final class ClusterLock {
  /// Whether a command was interrupted while it started nodes, so that some may still be starting.
  package let wasInterrupted: Bool
  private let file: DiskFile

  /// Waits for the right.
  package init(_ directory: String) throws {
    let path = Files.resolve("cluster.lock", in: try Files.absolute(directory))
    file = try DiskFile(path: path, isNew: false)
    try file.lock()
    wasInterrupted = try file.byteCount() > 0
  }

  /// Does what leaves a mark in the file when this process ends before it is done.
  package func starting<Result>(_ body: () throws -> Result) rethrows -> Result {
    let mark = Array("nodes are being started\n".utf8)
    // Without the mark the next command only knows less.
    try? file.write(mark, at: 0)
    defer { try? file.truncate() }
    return try body()
  }
}
