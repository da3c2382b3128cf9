package import Records

/// Certificates that cannot be beside each other while at most f validators lie.
///
/// Whoever holds them knows that there is more than one final chain, or may be, and that nothing
/// which is called final is worth that name any more.
package struct SafetyBreach: Hashable, Sendable {
  /// The most certificates of one proof.
  static let certificatesMax = 2

  /// The certificate that this node's chain rests on, if it has one, and the one against it.
  package let certificates: [Certificate]

  package init(certificates: [Certificate]) {
    precondition(
      (1...SafetyBreach.certificatesMax).contains(certificates.count),
      "\(certificates.count) certificates contradict each other")
    self.certificates = certificates
  }

  /// The contradiction in words.
  package var reason: String {
    let last = certificates[certificates.count - 1].statement
    let first = certificates[0].statement
    let place = "view \(last.view) of epoch \(last.epoch)"
    if certificates.count == 1 {
      return "the block finalized in \(place) does not descend from the start of the chain"
    }
    if last.kind == .handover { return "epoch \(last.epoch) has two conflicting handovers" }
    guard first.view == last.view, first.epoch == last.epoch else {
      return "the blocks finalized in view \(first.view) of epoch \(first.epoch) and in \(place) "
        + "are not on one chain"
    }
    return first.kind == .nullify || last.kind == .nullify
      ? "\(place) is both finalized and nullified" : "\(place) has two certified blocks"
  }
}
