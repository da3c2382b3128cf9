/// A compact peer identifier, assigned by the node and never reused during a core's lifetime.
package struct PeerIndex: Hashable, Comparable, Sendable {
  package let value: UInt16

  package init(_ value: UInt16) {
    self.value = value
  }

  /// A sentinel source for data that the node read from its own disk.
  package static let ownDisk = PeerIndex(.max)

  package static func < (left: PeerIndex, right: PeerIndex) -> Bool { left.value < right.value }
}
