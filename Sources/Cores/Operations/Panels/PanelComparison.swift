/// The settings by which a panel compares and grades drafts. The ledger stores them beside the
/// definition.
package struct PanelComparison: Hashable, Sendable {
  package static let pointerCount = 0...32
  package static let pointerLength = 1...200
  package static let calibrations: ClosedRange<UInt64> = 0...1_000_000

  /// Whether members derive a value from a chat reply that has none.
  package var derivesValues = true
  /// The JSON pointers to the compared fields, one per line.
  package var pointerLines = ""
  /// The number of the calibration. Changing it discards the track records.
  package var calibration: UInt32 = 0

  package init() {}

  /// The JSON pointers to the compared fields; empty to compare all.
  package var pointers: [String] {
    get { pointerLines.utf8.split(separator: 0x0a).map { String(Substring($0)) } }
    set { pointerLines = newValue.joined(separator: "\n") }
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    let lengthMax = Self.pointerCount.upperBound * (Self.pointerLength.upperBound + 1)
    try visitor.visit(&derivesValues)
    try visitor.visit(&pointerLines, "compare", TextRule(0...lengthMax, .multiline))
    try visitor.visit(&calibration, "calibration", Self.calibrations)
  }
}
