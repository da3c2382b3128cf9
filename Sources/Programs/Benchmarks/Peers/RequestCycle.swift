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
