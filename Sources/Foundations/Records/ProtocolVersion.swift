/// The number of the rules: what all nodes of a cluster read alike.
///
/// It covers operations, their rows and what executing them leads to; control commands and their
/// snapshot; snapshots of the ledger; messages between nodes. A cluster begins with `released` and
/// rises when every member knows more. Until then nobody writes or sends anything of a higher
/// number; everybody reads all that it knows from the start, since others may see the rise earlier.
package enum ProtocolVersion {
  /// What every cluster begins with.
  package static let released: UInt16 = 1
  /// The greatest number that this program knows, and tells as its `protocolVersion`.
  package static let known: UInt16 = 8

  /// The first version of the program that knows some rules, as an operator installs it.
  package static func version(knowing rules: UInt16) -> String {
    switch rules {
    case ...released: "0.1.0"
    case 2: "0.2.0"
    case 3: "0.3.0"
    case 4: "0.4.0"
    case 5: "0.5.0"
    case 6: "0.7.0"
    case 7: "0.8.0"
    case known: "0.9.0"
    // open set: rules of programs to come
    default: "a newer version"
    }
  }
}
