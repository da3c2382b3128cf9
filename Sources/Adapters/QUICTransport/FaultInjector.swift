internal import Primitives
import CPlatform
import Reactor

/// The active faults, and the packets that they delay.
struct FaultInjector {
  struct DelayedPacket {
    let due: UInt64
    let socket: UDPSocket
    let remote: [UInt8]
    let source: cplatform_address?
    let bytes: [UInt8]
  }

  /// The action for an outgoing packet.
  enum Verdict {
    case pass
    case block
    case drop
    case delay(UInt64)
  }

  private static let million: UInt64 = 1_000_000

  /// The maximum number of addresses tracked; further ones are ignored.
  private static let addressesMax = 1_024

  private var faults: [PeerKey: PeerFault] = [:]
  /// The addresses of peers with faults, for packets that belong to no connection.
  private var addresses: [SocketAddress: PeerKey] = [:]
  private var random: Xoshiro256
  /// Sorted by `due`; entries before `head` were already sent.
  private var queue: [DelayedPacket] = []
  private var head = 0
  private var delayedBytes = 0
  private let packetsMax: Int
  private let bytesMax: Int
  /// Fires when the first delayed packet is due.
  var timer: TimerToken?

  init(packetsMax: Int, bytesMax: Int) {
    self.packetsMax = packetsMax
    self.bytesMax = bytesMax
    random = Xoshiro256(seed: 0)
  }

  /// Replaces the active faults; for each peer the last one wins.
  mutating func set(_ list: [PeerFault], seed: UInt64) {
    faults = [:]
    addresses = [:]
    for fault in list { faults[fault.key] = fault }
    random = Xoshiro256(seed: seed)
  }

  func fault(for key: PeerKey) -> PeerFault? { faults[key] }

  /// Records an address of a fault's peer.
  mutating func record(_ address: SocketAddress, of fault: PeerFault) {
    guard addresses.count < FaultInjector.addressesMax else { return }
    addresses[address] = fault.key
  }

  /// Whether a blocked peer was seen at an address.
  func blocks(_ remote: UnsafeRawBufferPointer) -> Bool {
    guard !addresses.isEmpty, let address = SocketAddress(kernelBytes: remote) else { return false }
    return addresses[address].flatMap { faults[$0] }?.blocks == true
  }

  mutating func isLost(_ fault: PeerFault) -> Bool {
    fault.lossMillionths > 0
      && random.next(below: FaultInjector.million) < UInt64(fault.lossMillionths)
  }

  /// Decides the action for a packet to the fault's peer.
  mutating func verdict(under fault: PeerFault) -> Verdict {
    if fault.blocksOut { return .block }
    if isLost(fault) { return .drop }
    let (bound, overflow) = fault.jitterNanoseconds.addingReportingOverflow(1)
    let limit = overflow ? .max : bound
    let extra = fault.jitterNanoseconds == 0 ? 0 : random.next(below: limit)
    let (delay, isInfinite) = fault.delayNanoseconds.addingReportingOverflow(extra)
    if isInfinite { return .drop }
    return delay == 0 ? .pass : .delay(delay)
  }

  // MARK: Delayed packets

  /// The send time of the first delayed packet.
  var nextDue: UInt64? { head < queue.count ? queue[head].due : nil }

  /// Queues a packet until it is due; false if the queue is full.
  mutating func delay(_ packet: DelayedPacket) -> Bool {
    guard queue.count - head < packetsMax, delayedBytes + packet.bytes.count <= bytesMax else {
      return false
    }
    delayedBytes += packet.bytes.count
    var index = queue.count
    // Search from the end: with little jitter, packets are queued in due order.
    while index > head, queue[index - 1].due > packet.due { index -= 1 }
    queue.insert(packet, at: index)
    return true
  }

  /// Takes the first delayed packet if it is due.
  mutating func takeDue(at now: UInt64) -> DelayedPacket? {
    guard head < queue.count, queue[head].due <= now else { return nil }
    let packet = queue[head]
    head += 1
    delayedBytes -= packet.bytes.count
    if head > 64, head * 2 > queue.count {
      queue.removeFirst(head)
      head = 0
    }
    return packet
  }
}
