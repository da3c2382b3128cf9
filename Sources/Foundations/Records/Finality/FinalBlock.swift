internal import Primitives

/// A final block, with its certificate if it was finalized directly.
package struct FinalBlock: Hashable, Sendable {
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

  package var height: UInt64 { block.header.height }
}

/// The validators of one epoch.
package struct LedgerEpoch: Hashable, Sendable {
  package let epoch: UInt64
  /// The previous epoch's boundary block; for the first epoch, height 0 and the chain ID.
  package let parent: BlockReference
  package let validators: ValidatorSet
  /// The previous validators' handover certificate; `nil` for the first epoch, and until a quorum
  /// has signed.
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
