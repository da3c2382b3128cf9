package import Records

/// Certificates that cannot coexist unless more than f validators are Byzantine.
///
/// They prove that there is or may be more than one final chain, so finality no longer holds.
package struct SafetyBreach: Hashable, Sendable {
  static let certificatesMax = 2

  /// The certificate that backs this node's chain, if any, and the conflicting one.
  package let certificates: [Certificate]

  package init(certificates: [Certificate]) {
    precondition(
      (1...SafetyBreach.certificatesMax).contains(certificates.count),
      "\(certificates.count) certificates contradict each other")
    self.certificates = certificates
  }

  /// A human-readable description of the conflict.
  package var reason: String {
    let last = certificates[certificates.count - 1].statement
    let first = certificates[0].statement
    let location = "view \(last.view) of epoch \(last.epoch)"
    if certificates.count == 1 {
      return "the block finalized in \(location) does not descend from the start of the chain"
    }
    if last.kind == .handover { return "epoch \(last.epoch) has two conflicting handovers" }
    guard first.view == last.view, first.epoch == last.epoch else {
      return
        "the blocks finalized in view \(first.view) of epoch \(first.epoch) and in \(location) "
        + "are not on one chain"
    }
    return first.kind == .nullify || last.kind == .nullify
      ? "\(location) is both finalized and nullified" : "\(location) has two certified blocks"
  }
}
