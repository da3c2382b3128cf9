internal import Crypto
internal import Primitives

/// The incremental hashes over stored rows (I6): one over all, and a checksum over those that a
/// start reads.
struct RowHash {
  /// False for tables whose owner commits to the rows in another way.
  let isEnabled: Bool
  var set = LatticeHash()
  /// The sum of the first words of the digests of all rows that a start reads.
  var startMark: UInt64 = 0
  /// The same as it was stored, during a restore. `set` was then stored too, and is left alone.
  var restoredMark: UInt64?

  mutating func remove(_ old: Digest) {
    guard isEnabled else { return }
    startMark &-= old.words.0
    set.remove(old)
  }

  mutating func replace(_ old: Digest?, with new: Digest) {
    guard isEnabled else { return }
    startMark &+= new.words.0 &- (old?.words.0 ?? 0)
    if restoredMark != nil { return }
    if let old { set.remove(old) }
    set.insert(new)
  }

  /// Adds a row that no start reads.
  mutating func insertDiskOnly(_ digest: Digest) {
    if isEnabled && restoredMark == nil { set.insert(digest) }
  }
}
