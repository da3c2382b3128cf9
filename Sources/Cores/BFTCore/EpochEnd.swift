package import Records

/// The end of an epoch, as derived from local execution.
package struct EpochEnd: Hashable, Sendable {
  /// The statement that the epoch's validators sign.
  package let statement: Statement
  /// The height of its last block.
  package let height: UInt64
  /// Its validators.
  package let validators: ValidatorSet

  /// Creates the end of the epoch whose last block is `boundary`; `next` is the next validator set.
  package init(
    chain: ChainID, boundary: BlockReference, validators: ValidatorSet, next: ValidatorSet
  ) {
    statement = Handover.statement(chain: chain, boundary: boundary, next: next)
    height = boundary.height
    self.validators = validators
  }

  package var epoch: UInt64 { statement.epoch }
}
