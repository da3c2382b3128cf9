package import Primitives
package import Wire

/// A recent epoch's validator set, which a joining node receives from a trusted source.
///
/// It prevents long-range attacks: former validators can still sign an alternative history with
/// their old keys, but that history cannot pass a checkpointed epoch.
package struct EpochCheckpoint: Hashable, Sendable, WireCodable {
  package let epoch: UInt64
  /// The hash of the validator set.
  package let validators: Digest

  package init(epoch: UInt64, validators: ValidatorSet) {
    self.epoch = epoch
    self.validators = validators.hash
  }

  /// Whether an epoch's validator set is consistent with the checkpoint.
  package func allows(_ validators: ValidatorSet, in epoch: UInt64) -> Bool {
    epoch != self.epoch || validators.hash == self.validators
  }

  package func encode(into writer: inout WireWriter) {
    writer.write(epoch)
    writer.write(validators)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    epoch = try cursor.readUInt64(span)
    validators = try cursor.readDigest(span)
    guard (LedgerTrust.firstEpoch...BlockLimits.numberMax).contains(epoch) else {
      throw .overLimit
    }
  }
}
