internal import Primitives

/// Rules for addresses of members: ASCII, with a port.
enum AddressRule {

  /// Whether the text is `http://` or `https://`, a host and a port.
  static func isURL(_ text: String) -> Bool {
    for scheme in ["http://", "https://"] where text.utf8.starts(with: scheme.utf8) {
      return isHostAndPort(text.utf8.dropFirst(scheme.utf8.count))
    }
    return false
  }

  /// Whether the bytes are `host:port`, or `[IPv6]:port`, with a port from 1 to 65535.
  static func isHostAndPort(_ text: Substring.UTF8View) -> Bool {
    guard let colon = text.lastIndex(of: UInt8(ascii: ":")) else { return false }
    let host = text[..<colon]
    let port = text[text.index(after: colon)...]
    guard (1...5).contains(port.count), port.allSatisfy(\.isASCIIDigit),
      port.first != UInt8(ascii: "0")
    else { return false }
    guard port.reduce(0, { $0 * 10 + Int($1 - UInt8(ascii: "0")) }) <= 65_535 else { return false }
    guard host.first == UInt8(ascii: "[") else {
      return !host.isEmpty && host.allSatisfy(\.isPortableNameByte)
    }
    let inner = host.dropFirst().dropLast()
    return host.last == UInt8(ascii: "]") && inner.count >= 2
      && inner.contains(UInt8(ascii: ":")) && inner.allSatisfy(isIPv6Byte)
  }

  private static func isIPv6Byte(_ byte: UInt8) -> Bool {
    byte.isASCIIDigit || (byte | 0x20 >= UInt8(ascii: "a") && byte | 0x20 <= UInt8(ascii: "f"))
      || byte == UInt8(ascii: ":") || byte == UInt8(ascii: ".")
  }
}
