import QUICTransport
import Reactor
import Testing

/// ACKs that are delayed to piggyback on outgoing data.
@Suite struct DelayedAckTests {
  /// Each frame nearly fills a packet, which distinguishes it from other traffic.
  private static let frameBytes = 1_000

  private static func frame(_ number: UInt8) -> [UInt8] {
    [UInt8](repeating: number, count: frameBytes)
  }

  @Test func `a loss that an ACK reveals is retransmitted in the same loop iteration`() throws {
    let world = try TestNetwork()
    // Prevents keep-alive probes from triggering a flush.
    let noKeepAlive: @Sendable (inout QUICConfiguration) -> Void = {
      $0.keepAliveInterval = 3_600_000_000_000
      $0.idleTimeout = 7_200_000_000_000
    }
    let (sender, receiver) = (
      try world.node(1, configure: noKeepAlive), try world.node(2, configure: noKeepAlive)
    )
    let proxy = try HoldingProxy(world, to: receiver.address, frameBytes: Self.frameBytes)
    sender.transport.connect(to: proxy.address, expecting: receiver.key)
    try world.run("both are connected") {
      sender.connection(to: receiver) != nil && receiver.connection(to: sender) != nil
    }
    let forward = try #require(sender.connection(to: receiver))
    let back = try #require(receiver.connection(to: sender))
    proxy.isHolding = true
    proxy.dropsNextFrame = true
    let sent = sender.counters.packetsOut
    #expect(sender.transport.send(frame: Self.frame(0), on: .consensus, to: forward) == .queued)
    try world.run("the first is lost") { !proxy.dropsNextFrame }
    // Three later packets reach the loss threshold (RFC 9002, section 6.1.1).
    for number in 1...3 as ClosedRange<UInt8> {
      let forwarded = proxy.framesForwarded
      let frame = Self.frame(number)
      #expect(sender.transport.send(frame: frame, on: .consensus, to: forward) == .queued)
      try world.run("another one arrives") {
        proxy.framesForwarded > forwarded && receiver.counters.packetsIn == proxy.forwarded
      }
    }
    // The ACK arrives with data, so the sender owes an ACK itself, which it may delay.
    #expect(receiver.transport.send(frame: Self.frame(9), on: .control, to: back) == .queued)
    try world.run("the acknowledgement is read") { !sender.control.isEmpty }
    #expect(sender.counters.packetsOut >= sent + 5)
    try world.run("all are there") { receiver.consensus == (0...3).map(Self.frame) }
  }

  @Test(arguments: [false, true])
  func `a datagram is acknowledged in the loop iteration that reads it`(afterStreamData: Bool)
    throws
  {
    let world = try TestNetwork()
    let (sender, receiver) = (try world.node(1), try world.node(2))
    try world.connect(sender, to: receiver)
    let forward = try #require(sender.connection(to: receiver))
    for count in 1...5 {
      // This also happens on a loaded host, which retransmits the data that opens the channels.
      if afterStreamData {
        #expect(sender.transport.send(frame: [2], on: .consensus, to: forward) == .queued)
        try world.run("the frame arrives") { receiver.consensus.count == count }
      }
      let sent = receiver.counters.packetsOut
      #expect(sender.transport.send(datagram: [1], to: forward) == .queued)
      try world.run("it arrives") { receiver.datagrams.count == count }
      #expect(receiver.counters.packetsOut > sent)
    }
  }
}

/// A UDP proxy between a dialler and an acceptor. It can drop a frame, and buffer the acceptor's
/// packets until one carries a frame.
private final class HoldingProxy {
  private let front: Tap
  private let back: Tap
  private var dialler: SocketAddress?
  private var held: [[UInt8]] = []
  var isHolding = false
  var dropsNextFrame = false
  /// Counts of datagrams forwarded to the acceptor: in total, and with a frame.
  private(set) var forwarded: UInt64 = 0
  private(set) var framesForwarded = 0

  /// The address to dial.
  var address: SocketAddress { front.address }

  init(_ world: TestNetwork, to acceptor: SocketAddress, frameBytes: Int) throws {
    front = try world.tap()
    back = try world.tap()
    front.onDatagram = { [unowned self] bytes, from in
      dialler = from
      let hasFrame = bytes.count > frameBytes
      guard !dropsNextFrame || !hasFrame else {
        dropsNextFrame = false
        return
      }
      forwarded += 1
      framesForwarded += hasFrame ? 1 : 0
      back.send(bytes, to: acceptor)
    }
    back.onDatagram = { [unowned self] bytes, _ in
      held.append(bytes)
      guard let dialler, !isHolding || bytes.count > frameBytes else { return }
      for bytes in held { front.send(bytes, to: dialler) }
      held = []
    }
  }
}
