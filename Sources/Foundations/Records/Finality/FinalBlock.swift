internal import Primitives

/// A final block, with the certificate that finalized it by itself, if there is one.
package struct FinalBlock: Hashable, Sendable {
  /// The block.
  package let block: Block
  /// A quorum's `finalize` for exactly this block; `nil` when it is final through a descendant.
  package let certificate: Certificate?

  package init(block: Block, certificate: Certificate?) {
    if let statement = certificate?.statement {
      precondition(
        statement.kind == .finalize && statement.hash == block.hash
          && statement.chain == block.header.chain && statement.epoch == block.header.epoch
          && statement.view == block.header.view,
        "block \(block.header.height) has the certificate of another")
    }
    self.block = block
    self.certificate = certificate
  }

  /// The block's height.
  package var height: UInt64 { block.header.height }
}

/// The validators of one epoch.
package struct LedgerEpoch: Hashable, Sendable {
  /// The epoch.
  package let epoch: UInt64
  /// The block that the epoch follows: the boundary block before, or height 0 and the chain's name.
  package let parent: BlockReference
  /// Its validators.
  package let validators: ValidatorSet
  /// The certificate by which the validators before handed over; `nil` for the first epoch, and
  /// until a quorum has signed.
  package var handover: Certificate?

  package init(
    epoch: UInt64, parent: BlockReference, validators: ValidatorSet, handover: Certificate? = nil
  ) {
    self.epoch = epoch
    self.parent = parent
    self.validators = validators
    self.handover = handover
  }
}
