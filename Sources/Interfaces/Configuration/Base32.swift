/// Base 32 of RFC 4648 section 6 in lower case without padding; only the canonical text is read.
package enum Base32 {
  private static let alphabet = Array("abcdefghijklmnopqrstuvwxyz234567".utf8)

  /// Encodes five bytes as eight characters.
  package static func text(_ bytes: [UInt8]) -> String {
    var characters: [UInt8] = []
    characters.reserveCapacity((bytes.count * 8 + 4) / 5)
    var buffer: UInt32 = 0
    var bitCount: UInt32 = 0
    for byte in bytes {
      buffer = buffer << 8 | UInt32(byte)
      bitCount += 8
      while bitCount >= 5 {
        bitCount -= 5
        characters.append(alphabet[Int(buffer >> bitCount & 31)])
      }
    }
    if bitCount > 0 { characters.append(alphabet[Int(buffer << (5 - bitCount) & 31)]) }
    return String(decoding: characters, as: UTF8.self)
  }

  /// Decodes the output of `text(_:)`; `nil` for invalid characters or lengths, and for nonzero
  /// padding bits.
  package static func bytes(_ text: some StringProtocol) -> [UInt8]? {
    var result: [UInt8] = []
    var buffer: UInt32 = 0
    var bitCount: UInt32 = 0
    for character in text.utf8 {
      guard let value = value(of: character) else { return nil }
      buffer = buffer << 5 | value
      bitCount += 5
      if bitCount >= 8 {
        bitCount -= 8
        result.append(UInt8(truncatingIfNeeded: buffer >> bitCount))
      }
    }
    guard bitCount < 5, buffer & (1 << bitCount - 1) == 0 else { return nil }
    return result
  }

  private static func value(of character: UInt8) -> UInt32? {
    switch character {
    case UInt8(ascii: "a")...UInt8(ascii: "z"): UInt32(character - UInt8(ascii: "a"))
    case UInt8(ascii: "2")...UInt8(ascii: "7"): UInt32(character - UInt8(ascii: "2")) + 26
    default: nil
    }
  }
}
