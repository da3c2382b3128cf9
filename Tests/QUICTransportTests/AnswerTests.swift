import QUICTransport
import Reactor
import Testing

/// Acknowledgements that wait for something to go with.
@Suite struct AnswerTests {
  /// Frames fill a packet each, by which they are told from what else is on the way.
  private static let frameBytes = 1_000

  private static func frame(_ number: UInt8) -> [UInt8] {
    [UInt8](repeating: number, count: frameBytes)
  }

  @Test func `what an acknowledgement shows to be lost is sent again in the same turn`() throws {
    let world = try World()
    // No probe brings the connection its turn.
    let silent: @Sendable (inout QUICConfiguration) -> Void = {
      $0.keepAliveInterval = 3_600_000_000_000
      $0.idleTimeout = 7_200_000_000_000
    }
    let (sender, receiver) = (
      try world.node(1, configure: silent), try world.node(2, configure: silent)
    )
    let way = try HeldWay(world, to: receiver.address, frameBytes: Self.frameBytes)
    sender.transport.connect(to: way.address, expecting: receiver.key)
    try world.run("both are connected") {
      sender.connection(to: receiver) != nil && receiver.connection(to: sender) != nil
    }
    let there = try #require(sender.connection(to: receiver))
    let back = try #require(receiver.connection(to: sender))
    way.isHolding = true
    way.losesNext = true
    let sent = sender.counters.packetsOut
    #expect(sender.transport.send(frame: Self.frame(0), on: .consensus, to: there) == .queued)
    try world.run("the first is lost") { !way.losesNext }
    // Three later packets make it lost (RFC 9002, section 6.1.1).
    for number in 1...3 as ClosedRange<UInt8> {
      let passed = way.framesPassed
      let frame = Self.frame(number)
      #expect(sender.transport.send(frame: frame, on: .consensus, to: there) == .queued)
      try world.run("another one arrives") {
        way.framesPassed > passed && receiver.counters.packetsIn == way.passed
      }
    }
    // The acknowledgement comes with data, so that there is one to send in answer, which may wait.
    #expect(receiver.transport.send(frame: Self.frame(9), on: .control, to: back) == .queued)
    try world.run("the acknowledgement is read") { !sender.control.isEmpty }
    #expect(sender.counters.packetsOut >= sent + 5)
    try world.run("all are there") { receiver.consensus == (0...3).map(Self.frame) }
  }

  @Test(arguments: [false, true])
  func `a datagram is acknowledged in the turn that reads it`(afterStreamData: Bool) throws {
    let world = try World()
    let (sender, receiver) = (try world.node(1), try world.node(2))
    try world.connect(sender, to: receiver)
    let there = try #require(sender.connection(to: receiver))
    for count in 1...5 {
      // A busy host does this by itself, when it retransmits what opens the channels.
      if afterStreamData {
        #expect(sender.transport.send(frame: [2], on: .consensus, to: there) == .queued)
        try world.run("the frame arrives") { receiver.consensus.count == count }
      }
      let sent = receiver.counters.packetsOut
      #expect(sender.transport.send(datagram: [1], to: there) == .queued)
      try world.run("it arrives") { receiver.datagrams.count == count }
      #expect(receiver.counters.packetsOut > sent)
    }
  }
}

/// The way between a dialler and an acceptor. It can lose a frame, and hold what the acceptor sends
/// until a frame is among it.
private final class HeldWay {
  private let front: Tap
  private let back: Tap
  private var dialler: SocketAddress?
  private var held: [[UInt8]] = []
  var isHolding = false
  var losesNext = false
  /// Datagrams that have passed to the acceptor, and those with a frame.
  private(set) var passed: UInt64 = 0
  private(set) var framesPassed = 0

  /// Where the dialler must dial.
  var address: SocketAddress { front.address }

  init(_ world: World, to acceptor: SocketAddress, frameBytes: Int) throws {
    front = try world.tap()
    back = try world.tap()
    front.onDatagram = { [unowned self] bytes, from in
      dialler = from
      let hasFrame = bytes.count > frameBytes
      guard !losesNext || !hasFrame else {
        losesNext = false
        return
      }
      passed += 1
      framesPassed += hasFrame ? 1 : 0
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
