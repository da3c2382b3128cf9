import Reactor
import Testing
import WebSockets

/// Many clients that are sent the same.
struct CrowdTests {
  private static func texts(_ client: TestClient) -> [String] { client.messages.map(\.text) }

  @Test func `everybody in a crowd gets each message once, and nobody who comes later`() throws {
    _ = try Descriptors.raiseLimit()
    let owner = try SocketOwner()
    let crowd = owner.server.makeCrowd()
    // More than one slice.
    let members = try (0..<300).map { _ in try owner.connect() }
    for (index, member) in members.enumerated() { crowd.admit(member.1, seat: UInt64(index)) }
    #expect(crowd.send(Array("one".utf8), mark: nil))
    #expect(!crowd.send(Array("two".utf8), mark: nil))
    // They come and go while both messages are on their way.
    let late = try owner.connect()
    crowd.admit(late.1, seat: 300)
    for member in members.prefix(100) { member.0.close() }
    var isReady = false
    crowd.onReady = { isReady = true }
    try owner.turn { isReady && members.prefix(100).allSatisfy { $0.2.isEnded } }
    _ = crowd.send(Array("three".utf8), mark: nil)
    let rest = members.dropFirst(100)
    try owner.turn { rest.allSatisfy { $0.0.messages.count >= 3 } && !late.0.messages.isEmpty }
    #expect(rest.allSatisfy { Self.texts($0.0) == ["one", "two", "three"] })
    #expect(Self.texts(late.0) == ["three"])
    crowd.dismiss(late.1)
    _ = crowd.send(Array("four".utf8), mark: nil)
    late.1.send(Array("alone".utf8))
    try owner.turn { rest.allSatisfy { $0.0.messages.count == 4 } && late.0.messages.count == 2 }
    #expect(Self.texts(late.0) == ["three", "alone"])
  }

  @Test func `a client that does not read leaves the crowd, and can go on from its mark`() throws {
    let owner = try SocketOwner()
    let crowd = owner.server.makeCrowd()
    let quick = try owner.connect()
    let slow = try owner.connect()
    crowd.admit(quick.1, seat: 1)
    crowd.admit(slow.1, seat: 2)
    try slow.0.read(false)
    var left: (seat: UInt64, mark: String)?
    crowd.onBehind = { left = ($0, $1) }
    var isReady = true
    crowd.onReady = { isReady = true }
    var sent = 0
    let filling = String(repeating: ".", count: 30_000)
    func sendNext() {
      guard isReady else { return }
      sent += 1
      // Only every other message ends where somebody can go on.
      isReady = crowd.send(
        Array("\(sent) \(filling)".utf8), mark: sent.isMultiple(of: 2) ? "\(sent)" : nil)
    }
    try owner.turn {
      if left == nil { sendNext() }
      return left != nil
    }
    let mark = try #require(left.flatMap { Int($0.mark) })
    #expect(left?.seat == 2 && mark.isMultiple(of: 2) && mark <= sent)
    #expect(slow.2.drainCount == 0)
    try slow.0.read(true)
    try owner.turn { slow.2.drainCount == 1 && slow.0.messages.count == mark }
    try owner.turn { quick.0.messages.count == sent }
    #expect(slow.0.messages == Array(quick.0.messages.prefix(mark)))
  }

  @Test func `a client that takes nothing is sent away, and may still learn why`() throws {
    let owner = try SocketOwner {
      $0.stallMilliseconds = 20
      $0.closingMilliseconds = 60_000
    }
    let (client, socket, record) = try owner.connect()
    client.send("here")
    try client.read(false)
    var pending = 0
    for _ in 0..<200 {
      socket.send(Array(repeating: 46, count: 30_000))
      pending += 1
    }
    // What waits for it is dropped. Nothing tells the owner so: another client makes the loop turn.
    let (other, otherSocket, _) = try owner.connect()
    // Behind the first of these all that was sent waits, and behind the second it is counted.
    for count in 1...2 {
      otherSocket.send([46])
      try owner.turn { other.messages.count == count }
    }
    try owner.turn {
      other.send("turn")
      return owner.server.queuedBytes <= 40_000
    }
    #expect(!record.isEnded)
    try client.read(true)
    try owner.turn { client.messages.last?.opcode == 8 }
    #expect(client.messages.last?.code == 4_008)
    #expect(client.messages.count < pending)
    client.close()
    try owner.turn { record.isEnded }
  }

  @Test func `at the end everybody is told to go elsewhere, behind what was sent`() throws {
    let owner = try SocketOwner()
    let crowd = owner.server.makeCrowd()
    let members = try (0..<20).map { _ in try owner.connect() }
    for (index, member) in members.enumerated() { crowd.admit(member.1, seat: UInt64(index)) }
    _ = crowd.send(Array("last".utf8), mark: nil)
    owner.server.endAll()
    try owner.turn { members.allSatisfy { $0.0.messages.count == 2 } }
    #expect(
      members.allSatisfy { $0.0.messages[0].text == "last" && $0.0.messages[1].code == 1_001 })
    #expect(!owner.server.reserve())
    for member in members { member.0.send(TestClient.frame(8, [0x03, 0xE9])) }
    try owner.turn { members.allSatisfy { $0.0.isCut && $0.2.isEnded } }
    #expect(owner.server.isIdle)
  }

  @Test func `there are as many sockets as there are places`() throws {
    let owner = try SocketOwner { $0.socketsMax = 2 }
    let first = try owner.connect()
    #expect(owner.server.reserve())
    #expect(!owner.server.reserve())
    owner.server.release()
    first.0.close()
    try owner.turn { first.2.isEnded }
    #expect(owner.server.reserve() && owner.server.reserve() && !owner.server.reserve())
  }
}
