import BFTCore
import CoreKit
import Crypto
import Primitives
import Records
import Testing

/// How nodes hear from a quorum how epochs ended.
@Suite struct EndingTests {
  private static func endings(_ notices: [BFTNotice]) -> [Certificate] {
    notices.compactMap { notice in
      if case .handover(let certificate) = notice { return certificate }
      return nil
    }
  }

  private static func isWord(_ message: FinalityMessage) -> Bool {
    switch message {
    case .handover, .ending: return true
    default: return false
    }
  }

  /// Four engines in a later epoch, to none of which a word on the end of an epoch got through.
  private static func later(than epoch: UInt64) throws -> (four: Four, end: EpochEnd) {
    var four = try Four(epochLength: 2)
    for index in 0..<4 { four.step(index, .work(true)) }
    four.isLost = isWord
    for _ in 0..<400 where four.engines[3].epoch <= epoch { four.run(milliseconds: 10) }
    let last = try #require(four.finalized[3].first { $0.block.header.height == 2 }).block
    let set = four.engines[3].validators
    let end = EpochEnd(
      chain: Four.chain, boundary: last.header.reference, validators: set, next: set)
    for index in 0..<4 { four.step(index, .work(false)) }
    four.run(milliseconds: 200)
    #expect(endings(four.notices).isEmpty)
    return (four, end)
  }

  @Test func `an end that nobody heard a quorum on is confirmed in a later epoch`() throws {
    let later = try Self.later(than: 2)
    var four = later.four
    four.isLost = { _ in false }
    four.run(milliseconds: 2_000)
    let confirmed = Self.endings(four.notices).filter { $0.statement == later.end.statement }
    #expect(confirmed.count == 4)
  }

  @Test func `a validator's own words on ends survive a restart until a quorum is heard`() throws {
    let later = try Self.later(than: 2)
    var four = later.four
    for index in 0..<4 {
      var recovery = BFTRecovery()
      recovery.journal = four.journals[index]
      recovery.epoch = four.engines[index].epoch
      recovery.genesis = four.engines[index].genesis
      recovery.unconfirmed = later.end
      recovery.earlierSets = [(recovery.epoch - 1, later.end.validators)]
      four.engines[index] = try BFT(
        Four.configuration(index, epochLength: 2), recovery: recovery, at: four.now)
    }
    four.isLost = { _ in false }
    four.connect()
    four.run(milliseconds: 2_000)
    let confirmed = Self.endings(four.notices).filter { $0.statement == later.end.statement }
    #expect(confirmed.count == 4)
  }

  @Test func `whoever lacks the certificate of an old end asks for what follows it`() throws {
    let later = try Self.later(than: 9)
    var four = later.four
    let certificate = Four.certificate(.handover, view: 0, later.end.statement.hash)
    four.queue = []
    four.step(3, .unconfirmed(later.end))
    #expect(four.queue.map(\.message) == [.heightRequest(first: 3, count: 1)])
    // The verifier knows the latest epochs, and the one of which something is lacking.
    #expect(four.verifier.check(.ending(certificate)) == nil)
    four.verifier.lack(later.end.validators, epoch: 1)
    let checked = four.verifier.check(.ending(certificate))
    four.step(3, .received(try #require(checked), from: PeerIndex(0)))
    #expect(Self.endings(four.notices) == [certificate])
    #expect(four.engines[3].breach == nil)
  }

  @Test func `whoever repeats its word on an end is given the certificate`() throws {
    var four = try Four(epochLength: 3)
    four.isLost = { _ in false }
    for index in 0..<4 { four.step(index, .work(true)) }
    for _ in 0..<200 where four.engines.contains(where: { $0.epoch == 1 }) {
      four.run(milliseconds: 10)
    }
    for index in 0..<4 { four.step(index, .work(false)) }
    four.run(milliseconds: 100)
    let certificate = try #require(Self.endings(four.notices).last)
    let word = Vote(signing: certificate.statement, as: 1, with: Four.keys[1])
    let checked = four.verifier.check(.handover(word))
    four.queue = []
    four.step(0, .received(try #require(checked), from: PeerIndex(1)))
    #expect(four.queue.map(\.message) == [.ending(certificate)])
  }
}
