import BFTCore
import CoreKit
import Crypto
import Primitives
import Records
import Testing
import Wire

@Suite struct BFTLiarTests {
  /// The leader of view 1 vouches for a root that nobody found.
  static func falseProposal(by leader: Int) -> Proposal {
    let body = BlockBody()
    let header = BlockHeader(
      chain: Four.chain, epoch: 1, height: 1, view: 1, parentView: 0,
      parentHash: Four.chain.digest, proposer: UInt16(leader), timestamp: 1_000_001,
      bodyRoot: body.root, bodyByteCount: UInt32(body.encoded.count), entryCount: 0,
      executedHeight: 0, executedRoot: Digest(words: 6, 6, 6, 6),
      validatorSetHash: Four.configuration(0).genesis.hash)
    let block = Block(header: header, body: body)
    let vote = Vote(
      signing: Statement(
        kind: .notarize, chain: Four.chain, epoch: 1, view: 1, hash: block.hash),
      as: UInt16(leader), with: Four.keys[leader])
    return Proposal(
      block: block, leaderSignature: vote.signature, parentCertificate: nil, nullifications: [])
  }

  @Test func `a leader's false root costs its view and nothing else`() throws {
    var four = try Four()
    let leader = Int(four.engines[0].leader(of: 1))
    four.down = [leader]
    let checked = four.verifier.check(.proposal(BFTLiarTests.falseProposal(by: leader)))
    let proposal = try #require(checked)
    for index in 0..<4 where index != leader {
      four.step(index, .received(proposal, from: PeerIndex(UInt16(leader))))
      four.step(index, .work(true))
    }
    four.run(atMost: 3_000) { four in
      four.finalized.indices.allSatisfy { $0 == leader || four.finalized[$0].count >= 3 }
    }
    for index in 0..<4 where index != leader {
      #expect(four.finalized[index].count >= 3)
      #expect(four.engines[index].standstill == nil)
    }
  }

  @Test func `a block that nobody asked for is not kept`() throws {
    var four = try Four()
    let block = BFTLiarTests.falseProposal(by: 0).block
    let checked = four.verifier.check(.block(block))
    let message = try #require(checked)
    four.step(1, .received(message, from: PeerIndex(0)))
    four.queue = []
    let asked = four.verifier.check(.blockRequest(hash: block.hash))
    let request = try #require(asked)
    four.step(1, .received(request, from: PeerIndex(0)))
    #expect(four.queue.isEmpty)
  }

  @Test func `of another epoch nobody tells a memory`() throws {
    var four = try Four()
    four.queue = []
    for epoch in [0, 2] as [UInt64] {
      let checked = four.verifier.check(.memoryQuery(nonce: 5, epoch: epoch))
      let query = try #require(checked)
      four.step(1, .received(query, from: PeerIndex(0)))
    }
    #expect(four.queue.isEmpty)
  }

  @Test func `who makes its ledger again tells no memory of an epoch it has left`() throws {
    var four = try Four(epochLength: 2)
    for index in 0..<4 { four.step(index, .work(true)) }
    for _ in 0..<200 where four.engines[1].epoch < 3 { four.run(milliseconds: 10) }
    let checked = four.verifier.check(.memoryQuery(nonce: 5, epoch: 1))
    let query = try #require(checked)
    for isForgetful in [true, false] {
      if !isForgetful { four.journals[1] = [] }
      try four.restart(1)
      four.connect(1)
      four.queue = []
      four.step(1, .received(query, from: PeerIndex(0)))
      #expect(four.queue.isEmpty == isForgetful)
    }
  }

  @Test func `whoever abstains asks for no deadline that has passed`() throws {
    var four = try Four()
    var recovery = BFTRecovery()
    recovery.isAmnesiac = true
    four.engines[2] = try BFT(Four.configuration(2), recovery: recovery, at: four.now)
    four.connect(2)
    for index in 0..<4 { four.step(index, .work(true)) }
    // It abstains in the first views only.
    for _ in 0..<300 where four.finalized[2].count < 10 {
      four.run(milliseconds: 10)
      for _ in 0..<3 {
        guard let due = four.engines[2].nextDeadline, due <= four.now.instant else { break }
        four.step(2, .deadline)
      }
      if let due = four.engines[2].nextDeadline { #expect(due > four.now.instant) }
    }
    #expect(four.finalized[2].count >= 10)
  }

  @Test func `one that is alone finalizes again after a restart what it had signed`() throws {
    let key = Four.keys[0]
    let genesis = try #require(ValidatorSet([NodeID(key: key.publicKey)]))
    let configuration = BFTConfiguration(chain: Four.chain, genesis: genesis, key: key)
    let now = Moment(instant: .origin + .seconds(1), wallMilliseconds: 1_000_000)
    var engine = try BFT(configuration, recovery: BFTRecovery(), at: now)
    var recovery = BFTRecovery()
    for _ in 0..<4 {
      var effects = BFTEffects()
      engine.handle(.work(true), at: now, into: &effects)
      for wanted in effects.bodyWanted {
        engine.handle(
          .body(BlockBody(), parent: wanted.parent.hash, view: wanted.view), at: now,
          into: &effects)
      }
      engine.handle(.turnEnded, at: now, into: &effects)
      guard let step = effects.journal else { continue }
      recovery.journal += step.records
      if recovery.journal.count > 2 { break }
      engine.handle(.journalled(through: step.sequence), at: now, into: &effects)
      engine.handle(.turnEnded, at: now, into: &effects)
      if let more = effects.journal, more != step { recovery.journal += more.records }
    }
    var again = try BFT(configuration, recovery: recovery, at: now)
    var effects = BFTEffects()
    again.handle(.work(true), at: now, into: &effects)
    let heights = effects.finalized.map(\.block.header.height)
    #expect(heights == Array(again.finalized.height > 0 ? 1...again.finalized.height : 1...1))
  }

  @Test func `one that executes again vouches for no less than before`() throws {
    let key = Four.keys[0]
    let genesis = try #require(ValidatorSet([NodeID(key: key.publicKey)]))
    let configuration = BFTConfiguration(chain: Four.chain, genesis: genesis, key: key)
    let now = Moment(instant: .origin + .seconds(1), wallMilliseconds: 1_000_000)
    var recovery = BFTRecovery()
    var finalized: [Block] = []
    /// Makes blocks until that many are final, executing them as they come, or not at all.
    func run(_ engine: inout BFT, to height: Int, executes: Bool) {
      var events: [BFTEvent] = [.work(true)]
      while finalized.count < height, let event = events.first {
        var effects = BFTEffects()
        engine.handle(event, at: now, into: &effects)
        engine.handle(.turnEnded, at: now, into: &effects)
        events.removeFirst()
        events += effects.bodyWanted.map {
          .body(BlockBody(), parent: $0.parent.hash, view: $0.view)
        }
        if let step = effects.journal {
          recovery.journal += step.records
          events.append(.journalled(through: step.sequence))
        }
        for block in effects.finalized.map(\.block) where block.header.height > finalized.count {
          finalized.append(block)
          let height = block.header.height
          guard executes else { continue }
          events.append(
            .executed(height: height, root: Digest(words: height, 0, 0, 0), validators: nil))
        }
      }
    }
    var engine = try BFT(configuration, recovery: recovery, at: now)
    run(&engine, to: 6, executes: true)
    // The ledger is lost, and made again from the beginning.
    var again = try BFT(configuration, recovery: recovery, at: now)
    run(&again, to: 9, executes: false)
    #expect(finalized.count == 9)
    let vouched = finalized.map(\.header.executedHeight)
    #expect(vouched == vouched.sorted())
    #expect((vouched.last ?? 0) >= 4)
    #expect(
      finalized.allSatisfy {
        $0.header.executedRoot == Digest(words: $0.header.executedHeight, 0, 0, 0)
      })
    #expect(again.standstill == nil)
  }

  @Test func `a validator's new consent takes the place of its old one`() throws {
    var four = try Four()
    let stranger = NodeID(key: Digest(words: 1, 1, 1, 1))
    let other = NodeID(key: Digest(words: 2, 2, 2, 2))
    for index in 0..<4 { four.step(index, .work(true)) }
    for index in 0..<3 { four.step(index, .proposeChange(added: [stranger], removed: [])) }
    four.step(2, .proposeChange(added: [other], removed: []))
    four.run(milliseconds: 500)
    let changes = four.finalized[0].flatMap(\.block.body.transactions)
    #expect(changes.isEmpty)
  }

  @Test func `a change that a quorum consents to ends the epoch eight heights later`() throws {
    var four = try Four()
    let stranger = NodeID(key: Digest(words: 1, 1, 1, 1))
    for index in 0..<4 { four.step(index, .work(true)) }
    for index in 0..<3 { four.step(index, .proposeChange(added: [stranger], removed: [])) }
    four.run(atMost: 2_000) { $0.finalized[0].last?.block.header.epoch == 2 }
    let place = try #require(
      four.finalized[0].first { !$0.block.body.transactions.isEmpty }?.block.header)
    let first = try #require(four.finalized[0].first { $0.block.header.epoch == 2 }?.block.header)
    #expect(first.height == place.height + BFTConfiguration.reconfigurationDelay + 1)
  }
}
