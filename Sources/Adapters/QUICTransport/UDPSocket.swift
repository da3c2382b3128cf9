import CPlatform
import CQUIC
import Reactor

/// One bound UDP socket, with the burst the kernel had no room for.
final class UDPSocket {
  /// A burst that waits for room.
  struct Burst {
    let bytes: [UInt8]
    let segmentBytes: Int
    let remote: [UInt8]
    let source: cplatform_address?
  }

  let descriptor: Int32
  let address: SocketAddress
  let kernelAddress: cplatform_address
  /// Whether the kernel cuts a burst into packets; withdrawn when a device turns out not to.
  var segmentsOnSend: Bool
  let coalescesOnReceive: Bool
  var registration: Registration?
  /// What the kernel has not taken yet.
  var waiting: Burst?

  /// What to ask the kernel for; it grants at most `net.core.rmem_max` and `wmem_max`.
  private static let bufferBytes: Int32 = 4 << 20

  init(bindingTo wanted: SocketAddress) throws {
    var kernel = wanted.kernelAddress
    var options = cplatform_udp_options(
      receive_buffer_bytes: UDPSocket.bufferBytes, send_buffer_bytes: UDPSocket.bufferBytes)
    var abilities = cplatform_udp_abilities()
    let opened = try SystemCallError.check(
      cplatform_udp_open(&kernel, &options, &abilities), "bind \(wanted)")
    let bound = withUnsafeBytes(of: kernel.bytes) { SocketAddress(kernelBytes: $0) }
    guard let bound else {
      _ = cplatform_close(opened)
      throw SystemCallError(number: 22, call: "getsockname")
    }
    descriptor = opened
    address = bound
    kernelAddress = bound.kernelAddress
    segmentsOnSend = abilities.segments_on_send
    coalescesOnReceive = abilities.coalesces_on_receive
  }

  deinit { _ = cplatform_close(descriptor) }
}

/// The way that an answer to a datagram takes: back to where it came from, and from the address
/// that it came to, for the sender knows no other.
struct ReturnPath {
  let socket: UDPSocket
  let remote: UnsafeRawBufferPointer
  /// The address of this host that the datagram was sent to; `nil` when the socket has no other.
  let source: cplatform_address?

  /// Whether the datagram came through a relay, so that `remote` may be unreachable.
  private(set) var isRelayed = false

  init(relayedTo socket: UDPSocket, from remote: UnsafeRawBufferPointer) {
    (self.socket, self.remote, source, isRelayed) = (socket, remote, nil, true)
  }

  init(_ socket: UDPSocket, _ datagrams: cplatform_datagrams) {
    self.socket = socket
    remote = UnsafeRawBufferPointer(
      start: datagrams.address, count: Int(datagrams.address_length))
    source = datagrams.destination.length > 0 ? datagrams.destination : nil
  }

  /// The remote address as the QUIC layer takes it, for as long as the datagram is there.
  var libraryRemote: cquic_address {
    cquic_address(bytes: remote.baseAddress, length: UInt32(remote.count))
  }
}
