import NodeCore
import Primitives
import Testing

struct SwarmLinkTests {
  @Test(arguments: 1...200 as ClosedRange<UInt64>)
  func `both sides end up in one session, and each has the other's hello`(seed: UInt64) {
    var random = Xoshiro256(seed: seed, purpose: "links")
    var links: [SwarmLink?] = [nil, nil]
    // `nil` represents the gossip hello.
    var wires: [[SwarmLink.Handshake?]] = [[], []]
    var hasHello = [false, false]
    for step in 1...200 as ClosedRange<UInt64> {
      let side = random.next(below: 2)
      if step < 30 ? random.chance(Ratio(1, in: 4)) : links[side] == nil {
        let isClosing = step < 30 && random.chance(Ratio(1, in: 3))
        let link = SwarmLink(nonce: isClosing ? 0 : step)
        (links[side], hasHello[side]) = (isClosing ? nil : link, false)
        wires[1 - side].append(link.handshake)
      }
      guard !wires[side].isEmpty else { continue }
      guard let greeting = wires[side].removeFirst() else {
        hasHello[side] = links[side]?.isUp == true
        continue
      }
      guard let result = links[side]?.receive(greeting) else { continue }
      if result.hasExited { hasHello[side] = false }
      if result.mustReply { wires[1 - side].append(links[side]?.handshake) }
      if result.hasBegun { wires[1 - side].append(nil) }
    }
    #expect(hasHello == [true, true] && wires.allSatisfy(\.isEmpty))
  }
}
