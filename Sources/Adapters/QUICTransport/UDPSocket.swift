import CPlatform
import CQUIC
internal import Platform
import Reactor

/// A bound UDP socket, with any burst that did not fit in the kernel's send buffer.
final class UDPSocket {
  /// A burst of packets waiting for send buffer space.
  struct Burst {
    let bytes: [UInt8]
    let segmentBytes: Int
    let remote: [UInt8]
    let source: cplatform_address?
  }

  let descriptor: Int32
  let address: SocketAddress
  let kernelAddress: cplatform_address
  /// Whether the kernel segments bursts (GSO); cleared if a device turns out not to support it.
  var segmentsOnSend: Bool
  let coalescesOnReceive: Bool
  var registration: Registration?
  var pendingBurst: Burst?

  /// The requested socket buffer size; the kernel caps it at `net.core.rmem_max` and `wmem_max`.
  private static let bufferBytes: Int32 = 4 << 20

  init(bindingTo requested: SocketAddress) throws {
    var kernel = requested.kernelAddress
    var options = cplatform_udp_options(
      receive_buffer_bytes: UDPSocket.bufferBytes, send_buffer_bytes: UDPSocket.bufferBytes)
    var capabilities = cplatform_udp_abilities()
    let socket = try SystemCallError.check(
      System.sockets.openDatagrams(&kernel, &options, &capabilities), "bind \(requested)")
    guard let boundAddress = SocketAddress(kernel) else {
      _ = System.sockets.close(socket)
      throw SystemCallError(number: 22, call: "getsockname")
    }
    descriptor = socket
    address = boundAddress
    kernelAddress = boundAddress.kernelAddress
    segmentsOnSend = capabilities.segments_on_send
    coalescesOnReceive = capabilities.coalesces_on_receive
  }

  deinit { _ = System.sockets.close(descriptor) }
}

/// The path for replying to a datagram: to its source and from its destination address, the only
/// one that the sender knows.
struct ReturnPath {
  let socket: UDPSocket
  let remote: UnsafeRawBufferPointer
  /// The local address that the datagram was sent to; `nil` if the socket has only one.
  let source: cplatform_address?

  /// Whether the datagram came through a relay, so that `remote` may be unreachable.
  private(set) var isRelayed = false

  init(relayedTo socket: UDPSocket, from remote: UnsafeRawBufferPointer) {
    self.socket = socket
    self.remote = remote
    source = nil
    isRelayed = true
  }

  init(_ socket: UDPSocket, _ datagrams: cplatform_datagrams) {
    self.socket = socket
    remote = UnsafeRawBufferPointer(
      start: datagrams.address, count: Int(datagrams.address_length))
    source = datagrams.destination.length > 0 ? datagrams.destination : nil
  }

  /// The remote address in the QUIC library's format; valid only as long as the datagram is.
  var libraryRemote: cquic_address {
    cquic_address(bytes: remote.baseAddress, length: UInt32(remote.count))
  }
}
