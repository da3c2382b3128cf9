import BFTCore
import CoreKit
import Crypto
import Primitives
import Records
import Testing

@Suite struct BFTTests {
  @Test func `four engines with work agree on one chain`() throws {
    var four = try Four()
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(milliseconds: 300)
    let chains = four.finalized.map { $0.map(\.block.hash) }
    let least = try #require(chains.map(\.count).min())
    #expect(least >= 5)
    for chain in chains { #expect(chain.prefix(least) == chains[0].prefix(least)) }
    for engine in four.engines { #expect(engine.brokenInvariant == nil) }
  }

  @Test func `blocks go on when the last one is dated an hour ahead of the time`() throws {
    var four = try Four()
    four.now.wallMilliseconds += 3_600_000
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(milliseconds: 100)
    let before = four.finalized.map(\.count)
    four.now.wallMilliseconds -= 3_600_000
    four.run(milliseconds: 200)
    for index in 0..<4 {
      #expect(four.finalized[index].count >= before[index] + 3)
      let times = four.finalized[index].map(\.block.header.timestamp)
      #expect(zip(times, times.dropFirst()).allSatisfy { $0 < $1 })
    }
  }

  @Test func `without work nothing but a status is said`() throws {
    var four = try Four()
    four.run(milliseconds: 500)
    four.queue = []
    four.now.instant = four.now.instant + .seconds(2)
    for index in 0..<4 { four.step(index, .deadline) }
    #expect(!four.queue.isEmpty)
    for entry in four.queue {
      guard case .status = entry.message else {
        Issue.record("an idle engine says \(entry.message)")
        return
      }
    }
  }

  @Test func `no vote leaves before its record is durable`() throws {
    var four = try Four()
    four.confirms = false
    for index in 0..<4 { four.step(index, .work(true)) }
    four.deliver()
    #expect(four.unconfirmed.contains { $0 != nil })
    for entry in four.queue {
      switch entry.message {
      case .vote, .proposal: Issue.record("\(entry.message) left before it was durable")
      default: break
      }
    }
    let leader = try #require(four.unconfirmed.firstIndex { $0 != nil })
    four.confirm(leader)
    #expect(
      four.queue.contains {
        if case .proposal = $0.message { return true }
        return false
      })
  }

  @Test(arguments: 0..<4) func `three go on without the fourth`(down: Int) throws {
    var four = try Four()
    four.down = [down]
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(milliseconds: 600)
    for index in 0..<4 where index != down { #expect(four.finalized[index].count >= 4) }
  }

  @Test func `a leader that was silent for ten views is not waited for until it speaks`() throws {
    var four = try Four()
    four.isLost = { message in
      switch message {
      case .vote(let vote): vote.signer == 2
      case .proposal(let proposal): proposal.block.header.proposer == 2
      default: false
      }
    }
    /// Blocks that become final while no time passes.
    func blocksAtOnce(_ four: inout Four) -> Int {
      let before = four.finalized[0].count
      for _ in 0..<20 {
        for index in 0..<4 {
          if let due = four.engines[index].nextDeadline, due <= four.now.instant {
            four.step(index, .deadline)
          }
        }
        four.deliver(200)
      }
      return four.finalized[0].count - before
    }
    for index in 0..<4 { four.step(index, .work(true)) }
    #expect(blocksAtOnce(&four) <= 3)
    four.run(milliseconds: 600)
    #expect(blocksAtOnce(&four) > 12)
    four.isLost = { _ in false }
    four.run(milliseconds: 200)
    let leaders = Set(four.finalized[0].suffix(12).map(\.block.header.proposer))
    #expect(leaders.count == 4)
    for engine in four.engines { #expect(engine.brokenInvariant == nil) }
  }

  @Test func `two of four decide nothing, and go on when a third is back`() throws {
    var four = try Four()
    four.down = [0, 1]
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(milliseconds: 2_000)
    let isStill = four.finalized.allSatisfy { $0.isEmpty }
    #expect(isStill)
    four.down = [0]
    for _ in 0..<200 where four.finalized[3].isEmpty { four.run(milliseconds: 100) }
    #expect(four.finalized[3].count >= 1)
  }

  @Test func `after a crash of all, own votes are counted again`() throws {
    var four = try Four()
    four.down = [0, 1, 2, 3]
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(milliseconds: 10)
    for index in 0..<4 {
      four.now.instant = four.now.instant + .seconds(1)
      four.down = []
      four.step(index, .deadline)
      four.down = [0, 1, 2, 3]
    }
    let haveVoted = four.journals.allSatisfy { !$0.isEmpty }
    #expect(haveVoted)
    for index in 0..<4 { try four.restart(index) }
    four.down = []
    four.queue = []
    four.connect()
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(atMost: 5_000) { four in four.finalized.allSatisfy { !$0.isEmpty } }
    for index in 0..<4 { #expect(four.finalized[index].count >= 1) }
  }

  @Test func `a leader that signs two blocks is reported`() throws {
    var four = try Four()
    let configuration = Four.configuration(0)
    let leader = Int(four.engines[0].leader(of: 1))
    for hash in [Digest(words: 1, 1, 1, 1), Digest(words: 2, 2, 2, 2)] {
      let vote = Vote(
        signing: Statement(
          kind: .notarize, chain: Four.chain, epoch: 1, view: 1, hash: hash),
        as: UInt16(leader), with: Four.keys[leader])
      let other = (leader + 1) % 4
      let checked = four.verifier.check(.vote(vote))
      let verified = try #require(checked)
      four.step(other, .received(verified, from: PeerIndex(UInt16(leader))))
    }
    let found = four.notices.compactMap { notice -> VoteEvidence? in
      if case .evidence(let evidence) = notice { return evidence }
      return nil
    }
    #expect(found.count == 1 && found.first?.first.signer == UInt16(leader))
    #expect(configuration.genesis.quorum == 3)
  }

  @Test func `an epoch ends at its last height and the next one goes on`() throws {
    var four = try Four(epochLength: 3)
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(milliseconds: 600)
    for index in 0..<4 {
      #expect(four.engines[index].epoch >= 2)
      let heights = four.finalized[index].map(\.block.header.height)
      #expect(heights == Array(1...UInt64(heights.count)))
    }
    #expect(
      four.notices.contains {
        if case .handover = $0 { return true }
        return false
      })
  }

  @Test func `whoever lost its journal is silent until a quorum has answered`() throws {
    var four = try Four()
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(milliseconds: 100)
    var recovery = BFTRecovery()
    recovery.isAmnesiac = true
    four.engines[2] = try BFT(Four.configuration(2), recovery: recovery, at: four.now)
    four.queue.removeAll { $0.from == 2 || $0.to == 2 }
    four.finalized[2] = []
    four.notices = []
    four.connect(2)
    #expect(
      !four.queue.contains {
        if case .vote = $0.message { return $0.from == 2 }
        return false
      })
    four.run(atMost: 2_000) { four in
      four.finalized[2].count > 5
        && four.notices.contains {
          if case .amnesiaOver = $0 { return true }
          return false
        }
    }
    #expect(
      four.notices.contains {
        if case .amnesiaOver = $0 { return true }
        return false
      })
    #expect(four.finalized[2].count > 5)
  }

  @Test(arguments: 0..<4)
  func `the absence of validators is not taken for a slow network`(first: Int) throws {
    var four = try Four()
    four.down = [first, (first + 1) % 4]
    for index in 0..<4 { four.step(index, .work(true)) }
    // Less than a timeout, so that those who return still vote for the proposal.
    four.run(milliseconds: 180)
    four.down = []
    four.connect()
    four.run(atMost: 2_000) { $0.finalized.allSatisfy { !$0.isEmpty } }
    #expect(four.finalized.allSatisfy { !$0.isEmpty })
    for engine in four.engines { #expect(engine.assumedDelay <= .milliseconds(100)) }
  }

  @Test(arguments: [false, true])
  func `a notarization goes with the finalize vote, unless the next leader has it`(
    hasLeaderVoted: Bool
  ) throws {
    var four = try Four()
    four.confirms = false
    for index in 0..<4 { four.step(index, .work(true)) }
    // The proposal, then the notarize votes.
    for _ in 0..<2 {
      for index in 0..<4 { four.confirm(index) }
      four.deliver()
    }
    let next = Int(four.engines[0].leader(of: 2))
    if hasLeaderVoted {
      four.confirm(next)
      four.deliver()
    }
    four.confirm((next + 1) % 4)
    let told = four.queue.filter { if case .certificate = $0.message { true } else { false } }
    #expect(told.map(\.to) == (hasLeaderVoted ? [] : [next]))
  }
}
