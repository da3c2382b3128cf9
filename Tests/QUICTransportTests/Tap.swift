import Glibc
import QUICTransport
import Reactor

/// A plain UDP socket on the event loop, for injecting crafted packets and building lossy proxies.
final class Tap {
  let address: SocketAddress
  var onDatagram: (([UInt8], SocketAddress) -> Void)?
  private(set) var received: [[UInt8]] = []
  private let descriptor: Int32
  private let loop: EventLoop
  private var registration: Registration?

  init(loop: EventLoop) throws {
    self.loop = loop
    let descriptor = try SystemCallError.check(
      socket(AF_INET, Int32(SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue), 0), "socket")
    guard let any = SocketAddress("127.0.0.1:0") else {
      preconditionFailure("a literal address does not parse")
    }
    var length: socklen_t = 0
    try SystemCallError.check(Tap.withSockaddr(any) { bind(descriptor, $0, $1) }, "bind")
    var storage = sockaddr_in()
    length = socklen_t(MemoryLayout<sockaddr_in>.size)
    let named = withUnsafeMutablePointer(to: &storage) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        getsockname(descriptor, $0, &length)
      }
    }
    try SystemCallError.check(named, "getsockname")
    self.descriptor = descriptor
    address = any.withPort(UInt16(bigEndian: storage.sin_port))
    registration = try loop.register(descriptor: descriptor, interest: .readable) {
      [unowned self] _ in
      self.drain()
    }
  }

  deinit {
    if let registration { loop.deregister(registration) }
    close(descriptor)
  }

  func send(_ bytes: [UInt8], to target: SocketAddress) {
    _ = Tap.withSockaddr(target) { pointer, length in
      Int32(sendto(descriptor, bytes, bytes.count, 0, pointer, length))
    }
  }

  private func drain() {
    var buffer = [UInt8](repeating: 0, count: 65_536)
    while true {
      var storage = sockaddr_in()
      var length = socklen_t(MemoryLayout<sockaddr_in>.size)
      let count = withUnsafeMutablePointer(to: &storage) { pointer in
        pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
          recvfrom(descriptor, &buffer, buffer.count, 0, $0, &length)
        }
      }
      guard count >= 0 else { return }
      let from = withUnsafeBytes(of: &storage) { SocketAddress(kernelBytes: $0) }
      guard let from else { return }
      let bytes = Array(buffer[..<count])
      received.append(bytes)
      onDatagram?(bytes, from)
    }
  }

  /// Calls `body` with a `sockaddr` for the port. These tests only use 127.0.0.1.
  private static func withSockaddr(
    _ address: SocketAddress, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Int32
  ) -> Int32 {
    var storage = sockaddr_in()
    storage.sin_family = sa_family_t(AF_INET)
    storage.sin_port = address.port.bigEndian
    storage.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    return withUnsafePointer(to: &storage) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        body($0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
  }
}

/// A UDP proxy between a dialler and an acceptor that drops selected datagrams.
final class LossyProxy {
  private let front: Tap
  private let back: Tap
  private var dialler: SocketAddress?
  private var counts = (there: 0, back: 0)
  private(set) var lost = 0
  private(set) var largestForwarded = 0
  /// Whether to drop the n-th datagram in a direction.
  var shouldDrop: (_ number: Int, _ bytes: [UInt8]) -> Bool

  /// The address to dial.
  var address: SocketAddress { front.address }

  convenience init(world: TestNetwork, to acceptor: SocketAddress, losingEvery period: Int) throws {
    // The phase shifts every four periods. Otherwise a period of 3 can drop every ACK, since each
    // side then repeats two probes and one ACK.
    try self.init(world: world, to: acceptor) { number, _ in
      (number + number / period / 4).isMultiple(of: period)
    }
  }

  init(
    world: TestNetwork, to acceptor: SocketAddress, shouldDrop: @escaping (Int, [UInt8]) -> Bool
  ) throws {
    self.shouldDrop = shouldDrop
    front = try world.tap()
    back = try world.tap()
    front.onDatagram = { [unowned self] bytes, from in
      self.dialler = from
      self.counts.there += 1
      if self.shouldForward(self.counts.there, bytes) { self.back.send(bytes, to: acceptor) }
    }
    back.onDatagram = { [unowned self] bytes, _ in
      guard let dialler = self.dialler else { return }
      self.counts.back += 1
      if self.shouldForward(self.counts.back, bytes) { self.front.send(bytes, to: dialler) }
    }
  }

  private func shouldForward(_ number: Int, _ bytes: [UInt8]) -> Bool {
    guard !shouldDrop(number, bytes) else {
      lost += 1
      return false
    }
    largestForwarded = max(largestForwarded, bytes.count)
    return true
  }

  /// Sends the dialler a packet that appears to come from the acceptor.
  func forge(_ bytes: [UInt8]) {
    if let dialler { front.send(bytes, to: dialler) }
  }
}
