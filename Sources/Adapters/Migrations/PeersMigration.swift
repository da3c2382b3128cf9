package import Platform

/// The list of peers in the data directory, where the first releases kept it. It counts until the
/// node has written one beside its key.
package enum PeersMigration {
  /// Returns the list, if there is one.
  package static func contents(inData data: String) -> [UInt8]? {
    Files.contents(of: "\(data)/peers")
  }

  /// Removes the list if the node's directory has its successor.
  package static func removeSuperseded(node: String, data: String) throws(IOError) {
    guard Files.exists("\(node)/peers"), !Files.areSame(node, data) else { return }
    try Files.removeIfPresent("\(data)/peers")
  }
}
