package import Primitives
/// The supported request methods; others are rejected with 501.
package enum HTTPMethod: String, Sendable, CaseIterable {
  /// Also represents HEAD, with `HTTPRequest.isHead` set.
  case get = "GET"
  case post = "POST"
  case put = "PUT"
  case patch = "PATCH"
  case delete = "DELETE"
  case options = "OPTIONS"
}

/// One name and value of a query string, percent-decoded, with `+` read as a space.
package struct HTTPQueryItem: Equatable, Sendable {
  /// The part before `=`.
  package let name: String
  /// The part after `=`; empty without one.
  package let value: String
}

/// A complete request as a value, checked against RFC 9110 and RFC 9112.
package struct HTTPRequest: Sendable {
  /// A number unique within the server, for logs.
  package let id: UInt64
  /// HEAD is represented as `.get`.
  package let method: HTTPMethod
  /// Whether this is a HEAD request; the library then omits the response body.
  package let isHead: Bool
  /// The request target as it was sent.
  package let target: String
  /// The percent-decoded path segments; `/` alone is one empty segment.
  package let segments: [String]
  /// The query items, in order.
  package let query: [HTTPQueryItem]
  /// The header fields, in order.
  package let headers: HTTPHeaders
  /// The whole body, empty without one.
  package let body: [UInt8]
  /// The client's numeric address without port.
  package let remoteAddress: String

  /// Whether the client has connected from a loopback address.
  package var isFromLoopback: Bool {
    remoteAddress.utf8.starts(with: "127.".utf8) || remoteAddress == "::1"
  }

  /// The first value of a query name.
  package func query(_ name: String) -> String? {
    for item in query where item.name == name { return item.value }
    return nil
  }
}

/// Header fields in received order, stored in one buffer.
package struct HTTPHeaders: Sendable {
  /// A field's location in the buffer.
  private struct Field {
    var nameStart: Int32
    var nameCount: Int32
    var valueCount: Int32
  }

  private var block: [UInt8] = []
  private var fields: [Field] = []

  /// Creates an empty list with capacity for `fieldCount` fields in `byteCount` bytes.
  init(fieldCount: Int, byteCount: Int) {
    block.reserveCapacity(byteCount)
    fields.reserveCapacity(fieldCount)
  }

  mutating func append(name: UnsafeBufferPointer<UInt8>, value: UnsafeBufferPointer<UInt8>) {
    fields.append(
      Field(
        nameStart: Int32(block.count), nameCount: Int32(name.count),
        valueCount: Int32(value.count)))
    block.append(contentsOf: name)
    block.append(contentsOf: value)
  }

  /// All fields in received order.
  package var all: [HTTPField] {
    fields.map {
      HTTPField(
        String(
          decoding: block[Int($0.nameStart)..<Int($0.nameStart + $0.nameCount)], as: UTF8.self),
        value(of: $0))
    }
  }

  package var count: Int { fields.count }

  /// The first value of a field; names are ASCII case-insensitive.
  package subscript(_ name: String) -> String? {
    for field in fields where matches(field, name) { return value(of: field) }
    return nil
  }

  /// The bytes of a field's first value. Unlike the subscript, it never allocates.
  package func bytes(of name: String) -> ArraySlice<UInt8>? {
    for field in fields where matches(field, name) { return bytes(of: field) }
    return nil
  }

  /// Every value of a field in received order.
  package func values(_ name: String) -> [String] {
    fields.filter { matches($0, name) }.map { value(of: $0) }
  }

  /// Whether a field is given more than once.
  package func isRepeated(_ name: String) -> Bool {
    var isFound = false
    for field in fields where matches(field, name) {
      if isFound { return true }
      isFound = true
    }
    return false
  }

  private func matches(_ field: Field, _ name: String) -> Bool {
    guard Int(field.nameCount) == name.utf8.count else { return false }
    var index = Int(field.nameStart)
    for byte in name.utf8 {
      guard lowercased(block[index]) == lowercased(byte) else { return false }
      index += 1
    }
    return true
  }

  private func value(of field: Field) -> String {
    String(decoding: bytes(of: field), as: UTF8.self)
  }

  private func bytes(of field: Field) -> ArraySlice<UInt8> {
    let start = Int(field.nameStart + field.nameCount)
    return block[start..<start + Int(field.valueCount)]
  }
}

/// Lowercases an ASCII letter; other bytes are unchanged.
func lowercased(_ byte: UInt8) -> UInt8 {
  byte >= UInt8(ascii: "A") && byte <= UInt8(ascii: "Z") ? byte | 0x20 : byte
}
