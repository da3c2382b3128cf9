/// A checkpoint of a scan over memory facts, the replicated rows that describe memories and spaces.
package struct ScanCheckpoint: Hashable, Sendable {
  /// The last fact that was scanned.
  package let row: Int64
  /// A fingerprint of that fact and of whatever else the scan depends on.
  package let fingerprint: [UInt8]

  package init(row: Int64, fingerprint: [UInt8]) {
    self.row = row
    self.fingerprint = fingerprint
  }
}
