internal import LaneStorage
internal import Primitives
internal import Records

/// A failure to execute final blocks.
struct ExecutionFailure: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) {
    self.description = description
  }
}

/// The error that the log lacks a bundle in a final block's cut.
struct BundleNotHeld: Error, CustomStringConvertible {
  let position: LanePosition

  var description: String {
    "bundle \(position.number) of lane \(position.lane.digest.short) is missing"
  }
}

/// A final block that names another version of a bundle than the log holds.
struct Contradiction: Error, Hashable {
  let position: LanePosition
  /// The number of the lane's last executed bundle.
  let after: UInt64
}

/// A source of the bundles that blocks finalize.
protocol BundleSource {
  /// Returns a bundle with its operations checked against its header; `nil` if it is not stored.
  func bundle(at position: LanePosition) throws -> SignedBundle?
  /// Returns a stored row with its text filled in.
  func complete(_ row: Row) throws -> Row
}

extension Reader: BundleSource {}
