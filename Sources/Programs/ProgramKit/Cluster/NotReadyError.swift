internal import Platform
internal import Configuration

/// The error for a node that did not become ready, with its log tail.
package struct NotReadyError: Error, CustomStringConvertible {
  /// The node's number.
  package let index: Int
  /// The reason, and the last lines of the node's log.
  package let description: String

  /// Creates the error for a node that could not be started.
  init(_ node: ClusterFile.Node, notStarted reason: String) {
    index = node.index
    description = "\(node.name) was not started: \(reason)"
  }

  /// `logStart` is the size of the node's log at startup.
  init(_ node: ClusterFile.Node, _ reason: String, logStart: Int = 0) {
    index = node.index
    let path = node.log
    // Without a log there is nothing to show besides the reason.
    let bytes = (try? Files.readEnd(path, limit: 16_384, from: logStart)) ?? []
    let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
    let tail = lines.suffix(15).map { "  \($0)" }.joined(separator: "\n")
    let log = tail.isEmpty ? "its log \(path) is empty" : "last lines of \(path):\n\(tail)"
    description = "\(node.name) \(reason); \(log)"
  }
}
