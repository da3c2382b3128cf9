/// Where a page in a browser comes from (RFC 6454), as `api.origins` lists it.
enum PageOrigin {
  /// Origins that one node may be given.
  static let countMax = 64
  /// What a refused text should have been.
  static let expectation =
    "expected a browser origin, such as https://app.example or http://localhost:5173"

  /// Whether browsers write an origin so: small letters, no port that follows from the scheme, and
  /// nothing behind it. Any other text would never match.
  static func isOne(_ text: String) -> Bool {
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
  /// Takes a list of origins, which may be empty; `nil` when the key is absent.
  mutating func optionalOrigins(_ key: String) throws -> [String]? {
    try optionalList(key, count: 0...PageOrigin.countMax, of: "origins", PageOrigin.expectation) {
      PageOrigin.isOne($0) ? $0 : nil
    }
  }
}
