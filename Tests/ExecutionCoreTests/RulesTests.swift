import AnswerCore
import Crypto
import ExecutionCore
import Primitives
import Records
import SwarmState
import Testing

@Suite struct RulesTests {
  /// Consent to rules with the signatures of the first `count` validators.
  static func consent(
    to rules: UInt16, consents count: Int = 3, epoch: UInt64 = 0
  ) -> ValidatorTransaction {
    let statement = Statement(consentTo: rules, chain: History.chain, epoch: epoch)
    let votes = History.validators.members.prefix(count).enumerated().compactMap { place, node in
      History.keys.first { $0.publicKey == node.key }.map {
        Vote(signing: statement, as: UInt16(place), with: $0)
      }
    }
    return .upgrade(
      Certificate(
        statement: statement, signers: votes.map(\.signer), signatures: votes.map(\.signature)))
  }

  @Test func `rules rise when the epoch ends in which a quorum consents`() throws {
    var history = try History()
    #expect(history.ledger.rules.number == 1)
    let result = try history.run(
      history.block(
        at: 2_000,
        transactions: [
          RulesTests.consent(to: 2, consents: 2), RulesTests.consent(to: 2, epoch: 1),
          RulesTests.consent(to: 2), RulesTests.consent(to: 2),
        ]))
    #expect(result.transactionResults == [.invalid, .invalid, .accepted, .exists])
    #expect(history.ledger.rules.number == 1)
    #expect(history.ledger.change == ChangeHeight(epoch: 0, height: 1))
    #expect(try history.restored().rules.number == 1)
    _ = try history.run(history.block(at: 3_000, endsEpoch: true))
    #expect(history.ledger.rules.number == 2)
    let restored = try history.restored()
    #expect(restored.rules.number == 2 && restored.root == history.ledger.root)
  }

  /// Asks questions that are due at the same time, and executes the blocks after that.
  private func phases(under rules: UInt16, questions: UInt64, blocks: UInt64) throws -> [Int] {
    var history = try History(rules: rules)
    _ = try history.run(at: 2_000, [Make.register(1)])
    let all = (1...questions).map { Make.ask($0, deadline: 80_000) }
    for start in stride(from: 0, to: all.count, by: 1_000) {
      _ = try history.run(
        at: 3_000 + UInt64(start), Array(all[start..<min(start + 1_000, all.count)]))
    }
    return try (1...blocks).map { number in
      _ = try history.run(history.block(at: 90_000 + number))
      #expect(history.ledger.brokenInvariant == nil)
      return (1...questions).count {
        history.ledger.question(Make.question($0))?.phase == .debating
      }
    }
  }

  @Test func `from the second rules on a block closes so many questions and no more`() throws {
    let most = ExecutionLimits.closingMax
    let count = UInt64(most) + 10
    #expect(try phases(under: 1, questions: count, blocks: 1) == [Int(count)])
    #expect(try phases(under: 2, questions: count, blocks: 2) == [most, Int(count)])
  }

  @Test func `blocks of rules that this program does not know are not executed`() throws {
    var history = try History()
    let unknown = ProtocolVersion.latest + 1
    _ = try history.run(
      history.block(
        at: 2_000, transactions: [RulesTests.consent(to: unknown)], endsEpoch: true))
    let root = history.ledger.root
    #expect(throws: ExecutionError.unknownRules(unknown)) {
      try history.run(history.block(at: 3_000))
    }
    #expect(history.ledger.root == root)
  }
}
