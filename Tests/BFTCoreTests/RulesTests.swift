import BFTCore
import CoreKit
import Crypto
import Primitives
import Records
import Testing

@Suite struct RulesTests {
  private func consentCount(_ four: Four) -> Int {
    four.queue.count {
      if case .rulesConsent = $0.message { true } else { false }
    }
  }

  @Test func `consent to rules is told at once, once, and again after a restart`() throws {
    var four = try Four()
    four.queue = []
    #expect(four.engines[0].owesConsent(toRules: 2))
    four.step(0, .consentToRules(2))
    #expect(consentCount(four) == 3)
    #expect(!four.engines[0].owesConsent(toRules: 2) && four.engines[0].owesConsent(toRules: 3))
    four.step(0, .consentToRules(2))
    #expect(consentCount(four) == 3)
    // No journal holds it: a program that does not know it must be able to read the journal.
    #expect(four.journals[0].isEmpty)
    try four.restart(0)
    #expect(four.engines[0].owesConsent(toRules: 2))
  }

  @Test func `a quorum's consent is work, and ends the epoch eight heights later`() throws {
    var four = try Four()
    for index in 0..<2 { four.step(index, .consentToRules(2)) }
    four.deliver()
    #expect(!four.engines[3].isBlockWanted(after: []))
    four.step(2, .consentToRules(2))
    four.deliver()
    for index in 0..<4 { #expect(four.engines[index].isBlockWanted(after: [])) }
    // Nobody has bundles: blocks are made for this alone, and none after it.
    for _ in 0..<400 where four.engines.contains(where: { $0.epoch == 1 }) {
      for index in 0..<4 {
        four.step(index, .work(four.engines[index].isBlockWanted(after: [])))
      }
      four.run(milliseconds: 10)
    }
    let first = try #require(
      four.finalized[0].first { !$0.block.body.transactions.isEmpty }?.block)
    let last = four.finalized[0].last { $0.block.header.epoch == 1 }?.block.header.height
    #expect(first.body.transactions.count == 1)
    #expect(last == first.header.height + BFTConfiguration.reconfigurationDelay)
    for index in 0..<4 {
      #expect(four.engines[index].epoch == 2 && !four.engines[index].isBlockWanted(after: []))
    }
  }

  @Test func `of a validator's consents the one to the highest rules counts`() throws {
    var four = try Four()
    for rules in [3, 2] as [UInt16] {
      for voter in 1..<4 {
        let statement = Statement(consentTo: rules, chain: Four.chain, epoch: 1)
        let vote = Vote(signing: statement, as: UInt16(voter), with: Four.keys[voter])
        let checked = four.verifier.check(.rulesConsent(vote))
        four.step(0, .received(try #require(checked), from: PeerIndex(UInt16(voter))))
      }
    }
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(milliseconds: 500)
    let said = four.finalized[0].flatMap(\.block.body.transactions)
    #expect(said.count == 1)
    guard case .upgrade(let consent) = said.first else {
      Issue.record("no consent is final")
      return
    }
    #expect(consent.statement.protocolVersion == 3)
  }

  @Test func `the verifier lets no consent in that is none to higher rules`() throws {
    var four = try Four()
    func passes(_ statement: Statement) -> Bool {
      let vote = Vote(signing: statement, as: 1, with: Four.keys[1])
      return four.verifier.check(.rulesConsent(vote)) != nil
    }
    func statement(_ hash: Digest, kind: StatementKind = .rules, view: UInt64 = 0) -> Statement {
      Statement(kind: kind, chain: Four.chain, epoch: 1, view: view, hash: hash)
    }
    #expect(passes(statement(Digest(words: 0, 0, 0, 2))))
    #expect(!passes(statement(Digest(words: 0, 0, 0, 1))))
    #expect(!passes(statement(Digest(words: 0, 0, 0, 65_536))))
    #expect(!passes(statement(Digest(words: 1, 0, 0, 2))))
    #expect(!passes(statement(Digest(words: 0, 0, 0, 2), view: 1)))
    #expect(!passes(statement(Digest(words: 0, 0, 0, 2), kind: .handover)))
  }
}
