package import LoadKit

/// How a connection of a load speaks with its server: what it sends, and how it tells that a
/// request is answered.
package protocol Dialect {
  /// What is sent before the first request.
  var greeting: [UInt8] { get }

  /// The next request; `nil` when there is no more to say.
  mutating func nextRequest() -> [UInt8]?

  /// Takes what arrived, and adds to `reply` what the server must be told at once. Returns how the
  /// request ended once its answer is whole: by a status as HTTP has them.
  mutating func take(
    _ bytes: UnsafeRawBufferPointer, reply: inout [UInt8]
  ) throws(ResponseReader.Malformed) -> Int?
}

extension Dialect {
  /// Nothing.
  package var greeting: [UInt8] { [] }
}

/// Requests that are made once and sent in turn, again and again.
struct RequestCycle: Sendable {
  private let requests: [[UInt8]]
  private var place = 0

  init(_ requests: [[UInt8]]) {
    precondition(!requests.isEmpty, "a connection without requests")
    self.requests = requests
  }

  mutating func next() -> [UInt8] {
    defer { place = (place + 1) % requests.count }
    return requests[place]
  }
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

  /// Takes what arrived.
  package mutating func take(
    _ bytes: UnsafeRawBufferPointer, reply: inout [UInt8]
  ) throws(ResponseReader.Malformed) -> Int? {
    reader.append(bytes)
    return try reader.skip()
  }
}
