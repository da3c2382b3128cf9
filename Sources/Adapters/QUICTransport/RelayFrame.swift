internal import Primitives

/// A burst of QUIC packets between two nodes, tunneled through a relay node over the control
/// channels.
package struct RelayFrame {
  /// The first byte of such a frame.
  package static let tag: UInt8 = 0xff
  private static let headerBytes = 4 + PeerKey.byteCount

  struct Flags: OptionSet {
    let rawValue: UInt8

    /// The frame has passed the relay: `peer` is its origin, and no longer its destination.
    static let forwarded = Flags(rawValue: 1)
    /// The origin receives the destination's packets directly.
    static let receivesDirectly = Flags(rawValue: 2)
    /// The direct link works both ways again.
    static let restored = Flags(rawValue: 4)
  }

  var flags: Flags
  var peer: PeerKey
  /// The size of every packet but the last.
  var segmentBytes = 1
  var packets: ArraySlice<UInt8> = []

  var encoded: [UInt8] {
    let header = [Self.tag, flags.rawValue, UInt8(segmentBytes & 0xff), UInt8(segmentBytes >> 8)]
    return header + peer.bytes + packets
  }
}

extension RelayFrame {
  init?(_ bytes: [UInt8]) {
    guard (Self.headerBytes...Self.headerBytes + Int(UInt16.max)).contains(bytes.count),
      let key = PeerKey(bytes[4..<Self.headerBytes])
    else { return nil }
    self.init(
      flags: Flags(rawValue: bytes[1]), peer: key, segmentBytes: Int(bytes[2]) | Int(bytes[3]) << 8,
      packets: bytes[Self.headerBytes...])
    guard segmentBytes > 0, packets.count <= 64 * segmentBytes else { return nil }
  }
}
