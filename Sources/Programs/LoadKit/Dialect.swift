/// The protocol of one connection: the requests that it sends, and the end of each response.
package protocol Dialect {
  /// What is sent before the first request.
  var greeting: [UInt8] { get }

  /// The next request; `nil` when there is no more to say.
  mutating func nextRequest() -> [UInt8]?

  /// Consumes bytes, and appends to `reply` what must be sent at once. Returns the status of a
  /// response once it is complete, in HTTP's numbers.
  mutating func receive(
    _ bytes: UnsafeRawBufferPointer, reply: inout [UInt8]
  ) throws(ResponseReader.Malformed) -> Int?
}

extension Dialect {
  /// Nothing.
  package var greeting: [UInt8] { [] }
}

/// HTTP/1.1 with requests that are made once and sent in turn.
package struct HTTPDialect: Dialect {
  private let requests: [[UInt8]]
  private let isEndless: Bool
  private var next = 0
  private var reader = ResponseReader()

  /// Begins anew behind the last request, or ends there.
  package init(_ requests: [[UInt8]], isEndless: Bool = true) {
    precondition(!requests.isEmpty, "a connection without requests")
    self.requests = requests
    self.isEndless = isEndless
  }

  /// The next request; `nil` behind the last.
  package mutating func nextRequest() -> [UInt8]? {
    guard next < requests.count else { return nil }
    defer { next = isEndless ? (next + 1) % requests.count : next + 1 }
    return requests[next]
  }

  /// Consumes bytes.
  package mutating func receive(
    _ bytes: UnsafeRawBufferPointer, reply: inout [UInt8]
  ) throws(ResponseReader.Malformed) -> Int? {
    reader.append(bytes)
    return try reader.skip()
  }
}
