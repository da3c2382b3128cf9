import BFTCore
import CoreKit
import Crypto
import Primitives
import Records
import Testing

/// More than f validators lie: what a node does that comes to see it.
@Suite struct BFTBreachTests {
  /// A block that follows from the chain's beginning, beside every other one.
  private static func beside(view: UInt64) -> Block {
    let block = BFTLiarTests.falseProposal(by: 0).block
    var header = block.header
    header.view = view
    return Block(header: header, body: block.body)
  }

  /// Four engines with some final blocks, of which the others say nothing more to the last one.
  private static func some(epochLength: UInt64 = 1_000) throws -> Four {
    var four = try Four(epochLength: epochLength)
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(milliseconds: 60)
    // What was begun comes to its end.
    for index in 0..<4 { four.step(index, .work(false)) }
    four.run(milliseconds: 100)
    four.queue = []
    four.notices = []
    four.down = [0, 1, 2]
    return four
  }

  private static func tell(_ four: inout Four, _ message: FinalityMessage) throws {
    let checked = four.verifier.check(message)
    four.step(3, .received(try #require(checked), from: PeerIndex(0)))
  }

  /// The last engine has stopped for good, says why, and still does after a restart.
  ///
  /// The others, who are told, may see by the certificate alone that it is not of their chain; else
  /// they need its block, from somebody who has it.
  private static func expectHalt(
    _ four: inout Four, by certificate: Certificate, isPlain: Bool = true
  ) throws {
    let breach = try #require(four.engines[3].breach)
    #expect(breach.certificates.last == certificate)
    #expect(four.notices == [.halted(breach)])
    #expect(four.engines[3].standstill == breach.reason)
    #expect(four.queue.contains { $0.from == 3 && $0.message == .certificate(certificate) })
    let height = four.engines[3].finalized.height
    four.notices = []
    try four.restartWithBlocks(3)
    four.connect(3)
    #expect(four.notices == [.halted(breach)])
    four.queue = []
    four.down = []
    four.step(3, .work(true))
    four.run(milliseconds: 100)
    #expect(four.engines[3].finalized.height == height)
    for index in 0..<3 {
      #expect(four.engines[index].breach?.certificates.last == (isPlain ? certificate : nil))
    }
    four.queue = []
    four.now.instant = four.now.instant + .seconds(2)
    four.step(3, .deadline)
    for entry in four.queue {
      switch entry.message {
      case .vote, .proposal: Issue.record("a node that has stopped says \(entry.message)")
      default: break
      }
    }
  }

  @Test func `another block finalized in a view of the chain halts`() throws {
    var four = try BFTBreachTests.some()
    let place = try #require(four.finalized[3].dropLast().last).block.header
    let other = Four.certificate(.finalize, view: place.view, Digest(words: 6, 6, 6, 6))
    try BFTBreachTests.tell(&four, .certificate(other))
    try BFTBreachTests.expectHalt(&four, by: other)
  }

  @Test func `a view finalized that the chain has skipped halts`() throws {
    var four = try Four()
    let leader = Int(four.engines[0].leader(of: 1))
    four.down = [leader]
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(milliseconds: 400)
    // The one that slept learns of the blocks alone, and of no view that was nullified.
    four.down = []
    four.run(milliseconds: 400)
    let reader = leader
    #expect(four.finalized[reader].first?.block.header.view ?? 0 > 1)
    let other = Four.certificate(.finalize, view: 1, Digest(words: 6, 6, 6, 6))
    let checked = four.verifier.check(.certificate(other))
    four.step(reader, .received(try #require(checked), from: PeerIndex(UInt16((leader + 1) % 4))))
    #expect(four.engines[reader].breach?.certificates.last == other)
  }

  @Test func `final blocks of a peer that are beside the chain halt`() throws {
    var four = try BFTBreachTests.some()
    let block = BFTBreachTests.beside(view: 900)
    let other = Four.certificate(.finalize, view: 900, block.hash)
    try BFTBreachTests.tell(&four, .segment([block], other))
    try BFTBreachTests.expectHalt(&four, by: other, isPlain: false)
  }

  @Test func `a later finalization halts once its block turns out to be beside the chain`() throws {
    var four = try BFTBreachTests.some()
    let block = BFTBreachTests.beside(view: 900)
    let other = Four.certificate(.finalize, view: 900, block.hash)
    try BFTBreachTests.tell(&four, .certificate(other))
    #expect(four.engines[3].breach == nil)
    let wish = FinalityMessage.blockRequest(hash: block.hash)
    for _ in 0..<500 where !four.queue.contains(where: { $0.message == wish }) {
      four.now.instant = four.now.instant + .milliseconds(10)
      if let due = four.engines[3].nextDeadline, due <= four.now.instant { four.step(3, .deadline) }
    }
    try BFTBreachTests.tell(&four, .block(block))
    #expect(four.engines[3].breach?.certificates.last == other)
  }

  @Test func `what memory no longer has is compared with the stored chain`() throws {
    var four = try BFTBreachTests.some()
    let blocks = four.finalized[3]
    #expect(blocks.count > 5)
    try four.restartWithBlocks(3, remembered: 2)
    four.connect(3)
    four.queue = []
    let place = blocks[1].block.header
    let known = try #require(blocks[1].certificate)
    try BFTBreachTests.tell(&four, .certificate(known))
    #expect(four.engines[3].breach == nil && four.compared == 1)
    let other = Four.certificate(.finalize, view: place.view, Digest(words: 6, 6, 6, 6))
    try BFTBreachTests.tell(&four, .certificate(other))
    #expect(four.compared == 2)
    try BFTBreachTests.expectHalt(&four, by: other)
  }

  @Test func `two certified ends of one epoch halt`() throws {
    var four = try BFTBreachTests.some(epochLength: 3)
    #expect(four.engines[3].epoch > 1)
    let epoch = four.engines[3].epoch - 1
    let other = Four.certificate(
      .handover, epoch: epoch, view: 0, Digest(words: 6, 6, 6, 6))
    try BFTBreachTests.tell(&four, .ending(other))
    #expect(four.engines[3].breach?.certificates.count == 2)
    #expect(four.engines[3].breach?.certificates.last == other)
  }

  @Test func `certificates of the chain itself halt nobody`() throws {
    var four = try BFTBreachTests.some()
    for final in four.finalized[3] {
      guard let certificate = final.certificate else { continue }
      try BFTBreachTests.tell(&four, .certificate(certificate))
      try BFTBreachTests.tell(&four, .segment([final.block], certificate))
    }
    #expect(four.engines[3].breach == nil && four.engines[3].standstill == nil)
  }
}
