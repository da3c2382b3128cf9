package import ControlCore

extension NodeSettings {
  /// Whether other hosts can reach the API, and the operator has not chosen an insecure node.
  ///
  /// An open policy is that choice too, unless `node.json` closes the node in spite of it.
  package func needsProtection(under policy: AccessPolicy?) -> Bool {
    if isInsecure || apiListen.isLoopback { return false }
    guard let policy else { return true }
    return policy.isClosed || access == .closed
  }
}
