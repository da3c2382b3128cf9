import BFTCore
import CoreKit
import Primitives
import Records
import Testing
import Wire

extension Four {
  /// A chain with some final blocks and nothing more to agree on.
  fileprivate static func idle(validators: Int = 4) throws -> Four {
    var four = try Four(validators: validators)
    four.finalizeBlocks()
    for index in 0..<4 { four.step(index, .work(false)) }
    four.run(milliseconds: 1_000)
    return four
  }

  /// Has more blocks made; tells whether they became final everywhere.
  @discardableResult
  fileprivate mutating func finalizeBlocks() -> Bool {
    let goal = (finalized.map(\.count).max() ?? 0) + 2
    for index in 0..<4 { step(index, .work(true)) }
    run(atMost: 5_000) { $0.finalized.allSatisfy { $0.count >= goal } }
    return finalized.allSatisfy { $0.count >= goal }
  }

  /// The statements of the votes in an engine's journal.
  fileprivate func signed(by index: Int) throws -> [Statement] {
    try journals[index].compactMap { bytes in
      guard case .vote(let vote, _) = try JournalRecord(decoding: bytes) else { return nil }
      return vote.statement
    }
  }

  /// The nonces and the views of the certificates with which an engine answers the nonce 5.
  fileprivate mutating func memory(of index: Int) throws -> [(nonce: UInt64, view: UInt64)] {
    let checked = verifier.check(.memoryQuery(nonce: 5, epoch: 1))
    queue = []
    step(index, .received(try #require(checked), from: PeerIndex(3)))
    return queue.compactMap { sent in
      guard case .memoryReply(let nonce, _, let highest) = sent.message else { return nil }
      return (nonce, highest?.statement.view ?? 0)
    }
  }

  /// Loses the journals of several engines: they are still asking, or abstain in the current view
  /// and the next.
  fileprivate mutating func stall(_ indices: Range<Int>, isAsking: Bool = false) throws {
    let top = engines[0].view - 1
    let records: [JournalRecord] = [
      .abstain(epoch: 1, view: top + 2), .remembered(epoch: 1, view: top),
    ]
    for index in indices {
      journals[index] = isAsking ? [] : records.map(\.encoded)
      amnesiac.insert(index)
      try restartWithBlocks(index)
      connect(index)
    }
  }
}

@Suite struct LostJournalTests {
  @Test(arguments: [3, 4])
  func `an idle chain goes on after every disk was replaced in turn`(validators: Int) throws {
    var four = try Four.idle(validators: validators)
    for index in 0..<validators {
      try four.replaceDisk(index)
      #expect(four.engines[index].isRecovering)
      four.run(atMost: 5_000) { !$0.engines[index].isRecovering }
      #expect(!four.engines[index].isRecovering && four.amnesiac.isEmpty)
    }
    four.run(milliseconds: 2_000)
    let height = four.finalized[0].count
    four.run(milliseconds: 2_000)
    #expect(four.finalized[0].count == height, "blocks are still made for a recovery that is over")
    let goesOn = four.finalizeBlocks()
    #expect(goesOn)
  }

  @Test func `a restart keeps the doubtful views, and nothing is signed in them`() throws {
    var four = try Four.idle()
    let last = four.engines[0].view + 1
    // Without the others' votes the views do not move.
    four.isLost = { if case .vote = $0 { true } else { false } }
    try four.replaceDisk(1)
    four.run(milliseconds: 1_500)
    #expect(four.engines[1].lastDoubtfulView == last)
    try four.restartWithBlocks(1)
    #expect(four.engines[1].lastDoubtfulView == last)
    four.connect(1)
    four.isLost = { _ in false }
    four.run(atMost: 5_000) { !$0.engines[1].isRecovering }
    #expect(!four.engines[1].isRecovering)
    #expect(try four.signed(by: 1).allSatisfy { $0.view > last })
    try four.restartWithBlocks(1)
    #expect(!four.engines[1].isRecovering)
  }

  @Test func `a recovery lasts until the block that ends it is executed`() throws {
    var four = try Four.idle()
    four.slow = [1]
    try four.replaceDisk(1)
    four.run(milliseconds: 3_000)
    let last = try #require(four.engines[1].lastDoubtfulView)
    #expect(four.engines[1].finalized.view >= last)
    #expect(try four.memory(of: 1).isEmpty)
    four.execute(1)
    #expect(!four.engines[1].isRecovering)
    #expect(try four.memory(of: 1).count == 1)
  }

  @Test func `a reply names the ledger's certificate when the journal's are older`() throws {
    var four = try Four.idle()
    let older = four.journals[1]
    four.finalizeBlocks()
    four.journals[1] = older
    try four.restartWithBlocks(1)
    four.connect(1)
    #expect(try four.memory(of: 1).map(\.view) == [four.engines[1].finalized.view])
  }

  @Test func `of three validators none nullifies a view that it may have finalized`() throws {
    var four = try Four.idle(validators: 3)
    let view = four.engines[0].view
    let lost = (Int(four.engines[0].leader(of: view)) + 1) % 3
    #expect(try four.memory(of: lost).map(\.nonce) == [5, ~5])
    // Only the one that loses its disk sees the notarization.
    four.isLost = { message in
      switch message {
      case .vote(let vote): Int(vote.signer) == lost
      case .certificate(let certificate): certificate.statement.view >= view
      case .proposal(let proposal): proposal.block.header.view > view
      default: false
      }
    }
    for index in 0..<3 { four.step(index, .work(true)) }
    four.run(milliseconds: 1_000)
    let before = try four.signed(by: lost).filter { $0.view == view }
    try #require(before.map(\.kind) == [.notarize, .finalize])
    // After a restart the others have their votes, and no proposal.
    for index in 0..<3 where index != lost {
      try four.restartWithBlocks(index)
      four.connect(index)
      #expect(try four.memory(of: index).map(\.nonce) == [5])
    }
    try four.replaceDisk(lost)
    four.isLost = { _ in false }
    four.run(atMost: 5_000) { $0.engines[lost].view > view }
    #expect(try four.signed(by: lost).filter { $0.view == view } == [before[0]])
    let goesOn = four.finalizeBlocks()
    #expect(goesOn)
  }

  @Test(arguments: [2, 4], [false, true])
  func `overlapping losses stall until the operator resumes`(count: Int, isAsking: Bool) throws {
    var four = try Four.idle()
    let view = four.engines[0].view
    try four.stall(0..<count, isAsking: isAsking)
    let goesOnAlone = four.finalizeBlocks()
    #expect(!goesOnAlone)
    for index in 0..<count { #expect(try four.signed(by: index).isEmpty) }
    // Three votes end a view.
    for index in 0..<count - 1 { four.step(index, .resumeVoting) }
    four.run(atMost: 5_000) { $0.engines[0].view > view + 1 }
    #expect(try four.signed(by: 0).allSatisfy { $0.kind == .nullify || $0.view > view + 1 })
    let goesOn = four.finalizeBlocks()
    #expect(goesOn)
    four.run(atMost: 5_000) { $0.amnesiac.isEmpty }
    #expect(four.amnesiac.isEmpty)
  }

  @Test func `the operator is refused while a validator is unreachable`() throws {
    var four = try Four.idle()
    try four.stall(0..<2)
    four.run(milliseconds: 2_000)
    #expect(four.engines[0].resumeHindrance == nil)
    four.step(0, .disconnected(PeerIndex(3)))
    #expect(four.engines[0].resumeHindrance?.contains("unreachable") == true)
    four.step(0, .resumeVoting)
    #expect(try four.signed(by: 0).isEmpty)
  }
}
