extension ProtocolVersion {
  /// The version of a chain whose genesis names none.
  package static let initial: UInt16 = 1

  /// Whether a chain can rise to a version.
  static func isUpgradeTarget(_ version: UInt16) -> Bool { version > initial }
}
