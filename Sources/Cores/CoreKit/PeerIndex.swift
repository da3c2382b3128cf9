/// A peer as a core knows it: a small number, handed out by the node and never reused while the
/// core lives.
package struct PeerIndex: Hashable, Comparable, Sendable {
  /// The number.
  package let value: UInt16

  package init(_ value: UInt16) {
    self.value = value
  }

  /// No peer: where something comes from that the node has found on its own disk.
  package static let ownDisk = PeerIndex(.max)

  package static func < (left: PeerIndex, right: PeerIndex) -> Bool { left.value < right.value }
}
