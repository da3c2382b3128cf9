import BFTCore
import CoreKit
import Crypto
import Primitives
import Records
import Wire
import Testing

/// A node that lacks what others have.
@Suite struct FetchingTests {
  /// A block without content after another one.
  private static func block(
    after parent: BlockReference, view: UInt64, _ body: BlockBody = BlockBody()
  ) -> Block {
    var header = BFTLiarTests.falseProposal(by: 0).block.header
    header.height = parent.height + 1
    header.view = view
    header.parentView = parent.view
    header.parentHash = parent.hash
    header.executedRoot = .zero
    header.timestamp += view
    header.bodyRoot = body.root
    header.bodyByteCount = UInt32(body.encoded.count)
    header.entryCount = UInt32(body.entryCount)
    return Block(header: header, body: body)
  }

  /// The names of blocks that an engine has asked for.
  private static func asked(_ four: Four, by index: Int) -> [Digest] {
    four.queue.compactMap { entry in
      if case .blockRequest(let hash) = entry.message, entry.from == index { return hash }
      return nil
    }
  }

  @Test func `what is missing is asked for now and then, however many views wait for it`() throws {
    var four = try Four()
    four.down = [0, 1, 2]
    // A hundred blocks are notarized, and none of them has come.
    var parent = four.engines[3].finalized
    var blocks: [Block] = []
    for view in 1...100 as ClosedRange<UInt64> {
      blocks.append(Self.block(after: parent, view: view))
      parent = blocks[blocks.count - 1].header.reference
    }
    func tell(_ message: FinalityMessage) throws {
      let checked = four.verifier.check(message)
      four.step(3, .received(try #require(checked), from: PeerIndex(0)))
    }
    for block in blocks {
      try tell(.certificate(Four.certificate(.notarize, view: block.header.view, block.hash)))
    }
    four.queue = []
    for _ in 0..<9 where Self.asked(four, by: 3).isEmpty {
      four.now.instant = max(four.now.instant, try #require(four.engines[3].nextDeadline))
      four.step(3, .deadline)
    }
    let first = Self.asked(four, by: 3)
    #expect(Set(first).count == 16 && first.contains(blocks[0].hash))
    // Whatever else happens, nothing is asked for again at once.
    four.queue = []
    for _ in 0..<20 { four.step(3, .work(true)) }
    #expect(Self.asked(four, by: 3).isEmpty)
    // And whatever comes in the end, in any order, is taken and voted for.
    for block in blocks.reversed() { try tell(.block(block)) }
    let votes = four.queue.filter {
      if case .vote(let vote) = $0.message { return vote.statement.kind == .finalize }
      return false
    }
    #expect(votes.count == 3 * blocks.count)
  }

  @Test func `what one certificate makes final comes in parts when no message holds it`() throws {
    var four = try Four()
    four.down = [0, 1, 2]
    let advances = (0..<UInt64(BlockLimits.entriesMax)).map { number in
      CutAdvance(
        lane: LaneID(digest: Digest(words: number, 0, 0, 0)), number: 1, digest: .zero)
    }.sorted { $0.lane < $1.lane }
    var parent = four.engines[3].finalized
    var final: [FinalizedBlock] = []
    for view in 1...6 as ClosedRange<UInt64> {
      let block = Self.block(after: parent, view: view, BlockBody(advances: advances))
      let certificate = view == 6 ? Four.certificate(.finalize, view: view, block.hash) : nil
      final.append(FinalizedBlock(block: block, certificate: certificate))
      parent = block.header.reference
    }
    let segment = try #require(FinalSegment(final, count: 64))
    #expect((2...5).contains(segment.blocks.count) && segment.blocks.last == final[5].block)
    var answer = FinalityMessage.segment(segment.blocks, segment.certificate)
    for _ in 0..<final.count where four.engines[3].finalized.height == 0 {
      #expect(answer.encoded.count <= FinalityMessage.bytesMax)
      let checked = four.verifier.check(try FinalityMessage(decoding: answer.encoded))
      four.queue = []
      four.step(3, .received(try #require(checked), from: PeerIndex(0)))
      for _ in 0..<9 where Self.asked(four, by: 3).isEmpty {
        four.now.instant = max(four.now.instant, try #require(four.engines[3].nextDeadline))
        four.step(3, .deadline)
      }
      guard let wish = Self.asked(four, by: 3).first else { break }
      answer = .block(try #require(final.first { $0.block.hash == wish }).block)
    }
    #expect(four.finalized[3].map(\.block) == final.map(\.block))
  }

  @Test func `whoever is far behind has final blocks one message after the other`() throws {
    var four = try Four()
    four.down = [3]
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(milliseconds: 1_200)
    let height = four.engines[0].finalized.height
    #expect(height > 2 * FinalityMessage.segmentMax)
    for index in 0..<4 { four.step(index, .work(false)) }
    four.down = []
    // One word about where the others stand is enough.
    four.isLost = { message in
      if case .certificate = message { return true }
      return false
    }
    four.step(0, .deadline)
    let checked = four.verifier.check(
      .status(
        FinalityStatus(
          epoch: 1, view: four.engines[0].view, finalizedView: four.engines[0].finalized.view,
          finalizedHeight: height, finalizedHash: four.engines[0].finalized.hash)))
    four.queue = []
    four.step(3, .received(try #require(checked), from: PeerIndex(0)))
    for _ in 0..<100 where !four.queue.isEmpty { four.deliver(1) }
    #expect(four.engines[3].finalized.height >= height - 1)
  }
}
