internal import Configuration
internal import Glibc
internal import JSONText
internal import Platform

/// The RTT to another host, measured as the time to open a TCP connection.
struct PeerLatency: Sendable {
  private static let attempts = 9
  private static let timeoutMilliseconds: Int32 = 2_000

  let address: SeedAddress
  /// `nil` if the host is unreachable.
  let roundTrip: LatencySummary?

  /// Connects several times without sending data.
  init(to address: SeedAddress) {
    self.address = address
    var times: [UInt64] = []
    for _ in 0..<PeerLatency.attempts {
      guard let time = PeerLatency.connect(address) else { break }
      times.append(time)
    }
    roundTrip = times.isEmpty ? nil : LatencySummary(nanoseconds: times)
  }

  var json: JSONValue {
    ["address": .string("\(address)"), "roundTrip": roundTrip?.json ?? .null]
  }

  /// Returns the time to establish a connection, in nanoseconds.
  private static func connect(_ address: SeedAddress) -> UInt64? {
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    var found: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(address.host, "\(address.port)", &hints, &found) == 0, let found else {
      return nil
    }
    defer { freeaddrinfo(found) }
    let kind = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
    let descriptor = socket(found.pointee.ai_family, kind, 0)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    let start = SystemClock.nanoseconds
    let status = Glibc.connect(descriptor, found.pointee.ai_addr, found.pointee.ai_addrlen)
    guard status == 0 || errno == EINPROGRESS else { return nil }
    var entry = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
    guard poll(&entry, 1, timeoutMilliseconds) == 1 else { return nil }
    let time = SystemClock.nanoseconds - start
    var errorCode = Int32(0)
    var size = socklen_t(MemoryLayout<Int32>.size)
    guard getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &errorCode, &size) == 0, errorCode == 0
    else {
      return nil
    }
    return time
  }
}
