/// JSON Pointers (RFC 6901). They are read as bytes, so that every version of Unicode agrees.
extension JSONValue {
  /// The value at a pointer.
  package subscript(pointer pointer: Substring) -> JSONValue? { self[bytes: Array(pointer.utf8)] }

  /// The target of a `$ref` within this document, which may be percent-encoded.
  package subscript(reference reference: String) -> JSONValue? {
    guard reference.utf8.first == UInt8(ascii: "#") else { return nil }
    let fragment = Array(reference.utf8.dropFirst())
    return self[bytes: fragment] ?? self[bytes: Self.percentDecoded(fragment)]
  }

  private subscript(bytes pointer: [UInt8]) -> JSONValue? {
    let slash = UInt8(ascii: "/")
    guard pointer.isEmpty || pointer.first == slash else { return nil }
    let tokens = pointer.split(separator: slash, omittingEmptySubsequences: false).dropFirst()
    return tokens.map(Self.unescaped).reduce(self) { (value: JSONValue?, token) in
      guard let items = value?.array else { return value?[token] }
      return Int(token).flatMap { items.indices.contains($0) ? items[$0] : nil }
    }
  }

  private static func unescaped(_ token: ArraySlice<UInt8>) -> String {
    let tilde = UInt8(ascii: "~")
    let parts = token.split(separator: tilde, omittingEmptySubsequences: false)
    var bytes = Array(parts[0])
    for part in parts.dropFirst() {
      let isEscape = part.first == UInt8(ascii: "0") || part.first == UInt8(ascii: "1")
      bytes.append(part.first == UInt8(ascii: "1") ? UInt8(ascii: "/") : tilde)
      bytes += part.dropFirst(isEscape ? 1 : 0)
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  private static func percentDecoded(_ text: [UInt8]) -> [UInt8] {
    let parts = text.split(separator: UInt8(ascii: "%"), omittingEmptySubsequences: false)
    var bytes = Array(parts[0])
    for part in parts.dropFirst() {
      bytes.append(UInt8(String(decoding: part.prefix(2), as: UTF8.self), radix: 16) ?? 0)
      bytes += part.dropFirst(2)
    }
    return bytes
  }
}
