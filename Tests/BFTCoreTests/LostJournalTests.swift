import BFTCore
import CoreKit
import Primitives
import Records
import Testing
import Wire

extension BFTCluster {
  /// Returns a cluster with some final blocks and no pending work.
  fileprivate static func idle(validators: Int = 4) throws -> BFTCluster {
    var cluster = try BFTCluster(validators: validators)
    cluster.finalizeBlocks()
    for index in 0..<4 { cluster.step(index, .work(false)) }
    cluster.run(milliseconds: 1_000)
    return cluster
  }

  /// Produces more blocks, and returns whether every engine finalized them.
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

  /// Sends an engine a recovery query with nonce 5, and returns each reply's nonce and certificate
  /// view.
  fileprivate mutating func recoveryReplies(of index: Int) throws -> [(nonce: UInt64, view: UInt64)]
  {
    let checked = verifier.check(.recoveryQuery(nonce: 5, epoch: 1))
    queue = []
    step(index, .received(try #require(checked), from: PeerIndex(3)))
    return queue.compactMap { sent in
      guard case .recoveryReply(let nonce, _, let highest) = sent.message else { return nil }
      return (nonce, highest?.statement.view ?? 0)
    }
  }

  /// Simulates journal loss on several engines, which then either still query their peers or
  /// abstain in the current view and the next.
  fileprivate mutating func stall(_ indices: Range<Int>, isQuerying: Bool = false) throws {
    let top = engines[0].view - 1
    let records: [JournalRecord] = [
      .abstain(epoch: 1, view: top + 2), .peersHighest(epoch: 1, view: top),
    ]
    for index in indices {
      journals[index] = isQuerying ? [] : records.map(\.encoded)
      amnesiac.insert(index)
      try restartWithBlocks(index)
      connect(index)
    }
  }
}

@Suite struct LostJournalTests {
  @Test(arguments: [3, 4])
  func `an idle chain makes progress after every disk was replaced in turn`(validators: Int) throws
  {
    var cluster = try BFTCluster.idle(validators: validators)
    for index in 0..<validators {
      try cluster.replaceDisk(index)
      #expect(cluster.engines[index].isRecovering)
      cluster.run(atMost: 5_000) { !$0.engines[index].isRecovering }
      #expect(!cluster.engines[index].isRecovering && cluster.amnesiac.isEmpty)
    }
    cluster.run(milliseconds: 2_000)
    let height = cluster.finalized[0].count
    cluster.run(milliseconds: 2_000)
    #expect(
      cluster.finalized[0].count == height, "blocks are still made for a recovery that is over")
    let progresses = cluster.finalizeBlocks()
    #expect(progresses)
  }

  @Test func `the views in doubt survive a restart, and nothing is signed in them`() throws {
    var cluster = try BFTCluster.idle()
    let last = cluster.engines[0].view + 1
    // Without the others' votes the view does not advance.
    cluster.isLost = { if case .vote = $0 { true } else { false } }
    try cluster.replaceDisk(1)
    cluster.run(milliseconds: 1_500)
    #expect(cluster.engines[1].lastDoubtfulView == last)
    try cluster.restartWithBlocks(1)
    #expect(cluster.engines[1].lastDoubtfulView == last)
    cluster.connect(1)
    cluster.isLost = { _ in false }
    cluster.run(atMost: 5_000) { !$0.engines[1].isRecovering }
    #expect(!cluster.engines[1].isRecovering)
    #expect(try cluster.signed(by: 1).allSatisfy { $0.view > last })
    try cluster.restartWithBlocks(1)
    #expect(!cluster.engines[1].isRecovering)
  }

  @Test func `a recovery lasts until the block that ends it is executed`() throws {
    var cluster = try BFTCluster.idle()
    cluster.slow = [1]
    try cluster.replaceDisk(1)
    cluster.run(milliseconds: 3_000)
    let last = try #require(cluster.engines[1].lastDoubtfulView)
    #expect(cluster.engines[1].finalized.view >= last)
    #expect(try cluster.recoveryReplies(of: 1).isEmpty)
    cluster.execute(1)
    #expect(!cluster.engines[1].isRecovering)
    #expect(try cluster.recoveryReplies(of: 1).count == 1)
  }

  @Test func `a reply carries the ledger's certificate when the journal's are older`() throws {
    var cluster = try BFTCluster.idle()
    let older = cluster.journals[1]
    cluster.finalizeBlocks()
    cluster.journals[1] = older
    try cluster.restartWithBlocks(1)
    cluster.connect(1)
    #expect(try cluster.recoveryReplies(of: 1).map(\.view) == [cluster.engines[1].finalized.view])
  }

  @Test func `with three validators, none nullifies a view that it may have finalized`() throws {
    var cluster = try BFTCluster.idle(validators: 3)
    let view = cluster.engines[0].view
    let lost = (Int(cluster.engines[0].leader(of: view)) + 1) % 3
    #expect(try cluster.recoveryReplies(of: lost).map(\.nonce) == [5, ~5])
    // Only the validator that loses its disk sees the notarization.
    cluster.isLost = { message in
      switch message {
      case .vote(let vote): Int(vote.signer) == lost
      case .certificate(let certificate): certificate.statement.view >= view
      case .proposal(let proposal): proposal.block.header.view > view
      default: false
      }
    }
    for index in 0..<3 { cluster.step(index, .work(true)) }
    cluster.run(milliseconds: 1_000)
    let before = try cluster.signed(by: lost).filter { $0.view == view }
    try #require(before.map(\.kind) == [.notarize, .finalize])
    // After a restart the others have their votes, and no proposal.
    for index in 0..<3 where index != lost {
      try cluster.restartWithBlocks(index)
      cluster.connect(index)
      #expect(try cluster.recoveryReplies(of: index).map(\.nonce) == [5])
    }
    try cluster.replaceDisk(lost)
    cluster.isLost = { _ in false }
    cluster.run(atMost: 5_000) { $0.engines[lost].view > view }
    #expect(try cluster.signed(by: lost).filter { $0.view == view } == [before[0]])
    let progresses = cluster.finalizeBlocks()
    #expect(progresses)
  }

  @Test(arguments: [2, 4], [false, true])
  func `overlapping losses stall until the operator resumes`(count: Int, isQuerying: Bool) throws {
    var cluster = try BFTCluster.idle()
    let view = cluster.engines[0].view
    try cluster.stall(0..<count, isQuerying: isQuerying)
    let progressesUnaided = cluster.finalizeBlocks()
    #expect(!progressesUnaided)
    for index in 0..<count { #expect(try cluster.signed(by: index).isEmpty) }
    // Three votes end a view.
    for index in 0..<count - 1 { cluster.step(index, .resumeVoting) }
    cluster.run(atMost: 5_000) { $0.engines[0].view > view + 1 }
    #expect(try cluster.signed(by: 0).allSatisfy { $0.kind == .nullify || $0.view > view + 1 })
    let progresses = cluster.finalizeBlocks()
    #expect(progresses)
    cluster.run(atMost: 5_000) { $0.amnesiac.isEmpty }
    #expect(cluster.amnesiac.isEmpty)
  }

  @Test func `the operator cannot resume voting while a validator is unreachable`() throws {
    var cluster = try BFTCluster.idle()
    try cluster.stall(0..<2)
    cluster.run(milliseconds: 2_000)
    #expect(cluster.engines[0].resumeBlocker == nil)
    cluster.step(0, .disconnected(PeerIndex(3)))
    #expect(cluster.engines[0].resumeBlocker?.contains("unreachable") == true)
    cluster.step(0, .resumeVoting)
    #expect(try cluster.signed(by: 0).isEmpty)
  }
}
