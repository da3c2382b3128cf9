/// The wire protocol of one connection, which generates requests and delimits responses.
package protocol Dialect {
  /// The bytes sent before the first request.
  var preface: [UInt8] { get }

  /// Returns the next request, or `nil` if none is left.
  mutating func nextRequest() -> [UInt8]?

  /// Consumes received bytes, and appends to `reply` any bytes that must be sent immediately.
  /// Returns the HTTP-equivalent status code once a response is complete.
  mutating func receive(
    _ bytes: UnsafeRawBufferPointer, reply: inout [UInt8]
  ) throws(ResponseReader.Malformed) -> Int?
}

extension Dialect {
  /// Empty by default.
  package var preface: [UInt8] { [] }
}

/// HTTP/1.1 with prebuilt requests that are sent in order.
package struct HTTPDialect: Dialect {
  private let requests: [[UInt8]]
  private let repeats: Bool
  private var next = 0
  private var reader = ResponseReader()

  /// If `repeats` is true, wraps around after the last request.
  package init(_ requests: [[UInt8]], repeats: Bool = true) {
    precondition(!requests.isEmpty, "a connection without requests")
    self.requests = requests
    self.repeats = repeats
  }

  /// Returns the next request, or `nil` after the last one.
  package mutating func nextRequest() -> [UInt8]? {
    guard next < requests.count else { return nil }
    defer { next = repeats ? (next + 1) % requests.count : next + 1 }
    return requests[next]
  }

  /// Consumes received bytes, and returns the status once a response is complete.
  package mutating func receive(
    _ bytes: UnsafeRawBufferPointer, reply: inout [UInt8]
  ) throws(ResponseReader.Malformed) -> Int? {
    reader.append(bytes)
    return try reader.skip()
  }
}
