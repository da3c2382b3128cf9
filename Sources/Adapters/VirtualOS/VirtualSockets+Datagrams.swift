internal import CPlatform
internal import Glibc
internal import Platform
internal import Primitives
internal import Reactor

/// Datagrams that travel together, in memory that does not move.
final class Burst {
  let bytes: UnsafeMutableBufferPointer<UInt8>
  let segmentBytes: Int
  let source = UnsafeMutablePointer<cplatform_address>.allocate(capacity: 1)

  init(_ content: UnsafeBufferPointer<UInt8>, segmentBytes: Int, from address: SocketAddress) {
    bytes = .allocate(capacity: content.count)
    self.segmentBytes = segmentBytes
    _ = bytes.initialize(from: content)
    source.initialize(to: address.kernelAddress)
  }

  deinit {
    bytes.deallocate()
    source.deallocate()
  }
}

private final class DatagramSocket: Descriptor {
  /// The capacity of the receive buffer.
  static let burstsMax = 4_096

  var address = SocketAddress.loopback
  var input: [Burst] = []
  /// The destinations that have sent an ICMP port unreachable.
  var refusals: [SocketAddress] = []
  /// The arrival of the last burst sent, which the next does not overtake.
  var lastArrival: UInt64 = 0

  override var readiness: UInt32 {
    CPLATFORM_WRITABLE | (input.isEmpty ? 0 : CPLATFORM_READABLE)
      | (refusals.isEmpty ? 0 : CPLATFORM_FAILED)
  }
}

/// UDP on a healthy local network. Nodes add delay, loss and partitions themselves, as in a drill.
extension VirtualSockets {
  /// All machines share the loopback address, so it is its own source.
  func findSource(_ address: inout cplatform_address) -> Int32 { 0 }

  func reserve(_ address: inout cplatform_address, isTCP: Bool, isReusable: Bool) -> Int32 {
    guard let bound = SocketAddress(address).map(kernel.ports.completed) else { return -EINVAL }
    address = bound.kernelAddress
    return kernel.ports.bind(
      Descriptor(), to: isTCP ? .tcp(bound) : .udp(bound), in: kernel.process)
  }

  func openDatagrams(
    _ address: UnsafeMutablePointer<cplatform_address>,
    _ options: UnsafePointer<cplatform_udp_options>,
    _ abilities: UnsafeMutablePointer<cplatform_udp_abilities>
  ) -> Int32 {
    guard let bound = SocketAddress(address.pointee).map(kernel.ports.completed) else {
      return -EINVAL
    }
    let socket = DatagramSocket()
    socket.address = bound
    address.pointee = bound.kernelAddress
    return kernel.ports.bind(socket, to: .udp(bound), in: kernel.process)
  }

  func nextError(_ descriptor: Int32, _ error: UnsafeMutablePointer<cplatform_udp_error>) -> Int32 {
    guard let address = object(descriptor, DatagramSocket.self).refusals.popLast() else { return 0 }
    error.pointee = cplatform_udp_error(
      destination: address.kernelAddress, port_unreachable: true, path_bytes_max: 0)
    return 1
  }

  func receiveDatagrams(_ receiver: OpaquePointer, _ descriptor: Int32) -> Int32 {
    let socket = object(descriptor, DatagramSocket.self)
    let bursts = Array(socket.input.prefix(16))
    socket.input.removeFirst(bursts.count)
    kernel.scheduler.current.received = bursts
    return Int32(bursts.count)
  }

  func datagrams(_ receiver: OpaquePointer, _ slot: Int) -> cplatform_datagrams {
    let burst = kernel.scheduler.current.received[slot]
    return cplatform_datagrams(
      data: burst.bytes.baseAddress, length: burst.bytes.count, segment_bytes: burst.segmentBytes,
      address: UnsafePointer(OpaquePointer(burst.source)),
      address_length: burst.source.pointee.length, destination: cplatform_address(),
      truncated: false)
  }

  func sendDatagrams(
    _ descriptor: Int32, _ source: UnsafePointer<cplatform_address>?, _ address: UnsafeRawPointer?,
    _ addressBytes: UInt32, _ bytes: UnsafePointer<UInt8>?, _ count: Int, _ segmentBytes: Int,
    _ isOffloaded: Bool
  ) -> Int64 {
    guard
      let destination = SocketAddress(kernelBytes: .init(start: address, count: Int(addressBytes)))
    else { return Int64(-EINVAL) }
    let socket = object(descriptor, DatagramSocket.self)
    let scheduler = kernel.scheduler
    let burst = Burst(
      .init(start: bytes, count: count), segmentBytes: segmentBytes, from: socket.address)
    // The content depends on TLS's own randomness, and nothing else does.
    scheduler.audit.add(UInt64(count))
    let isDuplicated = kernel.random.next(below: 1_000_000) < kernel.duplicateMillionths
    for _ in 0..<(isDuplicated ? 2 : 1) {
      socket.lastArrival = max(socket.lastArrival, scheduler.now + kernel.networkDelay())
      scheduler.schedule(at: socket.lastArrival) { deliver(burst, from: socket, to: destination) }
    }
    return Int64(count)
  }

  private func deliver(_ burst: Burst, from sender: DatagramSocket, to destination: SocketAddress) {
    if let socket = kernel.ports.listener(.udp(destination)) as? DatagramSocket {
      if socket.input.count < DatagramSocket.burstsMax { socket.input.append(burst) }
      socket.notify(kernel)
    } else if !kernel.ports.isSilent(.udp(destination)) {
      sender.refusals.append(destination)
      sender.notify(kernel)
    }
  }
}
