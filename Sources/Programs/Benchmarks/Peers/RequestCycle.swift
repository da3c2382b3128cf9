/// An endless round-robin cycle of pre-encoded requests.
struct RequestCycle: Sendable {
  private let requests: [[UInt8]]
  private var index = 0

  init(_ requests: [[UInt8]]) {
    precondition(!requests.isEmpty, "a connection without requests")
    self.requests = requests
  }

  mutating func next() -> [UInt8] {
    defer { index = (index + 1) % requests.count }
    return requests[index]
  }
}
