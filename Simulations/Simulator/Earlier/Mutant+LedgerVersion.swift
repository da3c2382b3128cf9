extension Mutant {
  /// The protocol version under which the mutant's ledger executes, whatever its node is told.
  /// Version 7 is the last one without a watermark.
  var ledgerVersion: UInt16? { self == .ignoreWatermark ? 7 : nil }
}
