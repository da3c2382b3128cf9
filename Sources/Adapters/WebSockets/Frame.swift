/// Encodes unfragmented, unmasked server frames (RFC 6455 section 5.2).
enum Frame {
  static let ping: [UInt8] = [0x89, 0]

  /// Encodes a text message as one frame.
  static func text(_ payload: [UInt8]) -> [UInt8] {
    var frame: [UInt8] = [0x81]
    frame.reserveCapacity(payload.count + 10)
    switch payload.count {
    case ..<126: frame.append(UInt8(payload.count))
    case ..<65_536: frame += [126, UInt8(payload.count >> 8), UInt8(payload.count & 0xFF)]
    default:
      frame.append(127)
      for index in 0..<8 {
        frame.append(UInt8(truncatingIfNeeded: payload.count >> (56 - 8 * index)))
      }
    }
    frame += payload
    return frame
  }
}
