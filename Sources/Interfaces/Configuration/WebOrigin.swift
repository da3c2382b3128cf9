/// A browser origin (RFC 6454), as listed in `api.origins`.
enum WebOrigin {
  /// The maximum number of configured origins.
  static let countMax = 64
  /// The accepted format, for error messages.
  static let expectation =
    "expected a browser origin, such as https://app.example or http://localhost:5173"

  /// Whether `text` is an origin as browsers serialize it: lowercase, without a default port or a
  /// path. Any other form would never match.
  static func isValid(_ text: String) -> Bool {
    for (scheme, port) in [("http://", ":80"), ("https://", ":443")] where text.hasPrefix(scheme) {
      let host = text.dropFirst(scheme.count)
      let isPlain = host.utf8.allSatisfy { byte in
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"),
          UInt8(ascii: "-"), UInt8(ascii: "_"), UInt8(ascii: "."), UInt8(ascii: ":"),
          UInt8(ascii: "["), UInt8(ascii: "]"):
          true
        default: false
        }
      }
      guard isPlain, !host.hasSuffix(port) else { return false }
      if NetworkAddress("\(host)") != nil || NetworkAddress("\(host):1") != nil { return true }
      return SeedAddress("\(host)") != nil || SeedAddress("\(host):1") != nil
    }
    return false
  }
}

extension JSONFields {
  /// Reads a list of origins, which may be empty; `nil` when the key is absent.
  mutating func optionalOrigins(_ key: String) throws -> [String]? {
    try optionalList(key, count: 0...WebOrigin.countMax, of: "origins", WebOrigin.expectation) {
      WebOrigin.isValid($0) ? $0 : nil
    }
  }
}
