import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Structured questions in the ledger: results, debates, grades and restarts.
struct StructuredLedgerTests {
  private static let byField = AnswerFormat(.structured).byField
  private static let flags = #""a":{"type":"boolean"},"b":{"type":"boolean"}"#
  private static let scored = #""a":{"type":"boolean"},"n":{"type":"integer"}"#

  private func jury(
    _ rule: DecisionRule, _ properties: String, of count: UInt64 = 3, rounds: UInt8 = 0,
    form: AnswerFormat = byField
  ) throws -> JuryFixture {
    try JuryFixture(rule, of: count, form: form) {
      $0.schema = #"{"properties":{\#(properties)}}"#
      $0.rounds = rounds
    }
  }

  @Test func `a question ends once every field is certain`() throws {
    var jury = try jury(.majority, Self.flags, of: 5)
    try jury.answer(#"{"a":true,"b":false}"#, #"{"a":true,"b":true}"#, #"{"a":true,"b":true}"#)
    #expect(jury.phase == .open)
    try jury.answer(#"{"a":false,"b":true}"#, by: 4)
    #expect(jury.phase == .consensus)
    #expect(jury.result?.value == #"{"a":true,"b":true}"#)
    #expect(jury.result?.representative?.agent == Make.agent(2))
  }

  @Test func `a question closes once one field cannot be decided`() throws {
    var jury = try jury(.all, Self.flags)
    try jury.answer(#"{"a":true,"b":false}"#, #"{"a":true,"b":true}"#)
    #expect(jury.phase == .closed && jury.result?.isDecided == false)
    #expect(jury.result?.fields.isEmpty == false)
  }

  @Test(arguments: [DecisionRule.majority, .all, .weighted])
  func `answers that differ only in a number agree, and wait for all`(rule: DecisionRule) throws {
    var jury = try jury(rule, Self.scored)
    try jury.answer(#"{"a":true,"n":9}"#, #"{"a":true,"n":1}"#)
    #expect(jury.phase == .open)
    try jury.answer(#"{"a":true,"n":4}"#, by: 3)
    #expect(jury.phase == .consensus && jury.result?.value == #"{"a":true,"n":4}"#)
  }

  @Test func `final positions decide after a debate`() throws {
    var jury = try jury(.all, Self.scored, rounds: 1)
    let revised = #"{"a":true,"n":7}"#
    try jury.answer(#"{"a":true,"n":1}"#, #"{"a":false,"n":2}"#, #"{"a":false,"n":3}"#)
    try #require(jury.phase == .debating)
    try jury.accept(.debate(DebateMessage(revising: jury.posting(revised, by: 2), round: 1)))
    try jury.vote(for: revised, of: 2, by: 3)
    jury.history.ledger = try jury.history.reopened()
    try jury.vote(for: revised, of: 2, by: 2)
    try jury.vote(for: #"{"a":true,"n":1}"#, of: 1, by: 1)
    #expect(jury.phase == .consensus && jury.result?.value == revised)
  }

  @Test func `a restarted ledger decides and grades like a running one`() throws {
    let restarts: [(History) throws -> Ledger] = [
      { $0.ledger }, { try $0.restored() }, { try $0.reopened() },
    ]
    let roots = try restarts.map { restart in
      var jury = try jury(.majority, Self.scored)
      try jury.answer(#"{"a":true,"n":1}"#, #"{"a":false,"n":5}"#)
      jury.history.ledger = try restart(jury.history)
      try jury.answer(#"{"a":true,"n":3}"#, by: 3)
      #expect(jury.result?.value == #"{"a":true,"n":3}"#)
      jury.history.ledger = try restart(jury.history)
      try jury.resolve(#"{"a":true,"n":5}"#)
      let ledger = jury.history.ledger
      #expect((1...3).map { ledger.tables.score(Make.agent($0))?.correct } == [1, 0, 1])
      return ledger.root
    }
    #expect(Set(roots).count == 1)
  }

  @Test func `whole values agree only if they are equal`() throws {
    var jury = try jury(.majority, Self.scored, form: AnswerFormat(.structured))
    try jury.answer(#"{"a":true,"n":1}"#, #"{"a":true,"n":2}"#)
    #expect(jury.phase == .open)
    try jury.answer(#"{"n":2.0, "a":true}"#, by: 3)
    #expect(jury.phase == .consensus && jury.result?.representative?.agent == Make.agent(2))
    #expect(jury.result?.value == "" && jury.result?.fields == "")
  }

  @Test func `a schema that no node would accept decides nothing`() throws {
    var jury = try jury(.majority, #""a":{}"#)
    try jury.answer(#"{"a":true}"#)
    #expect(jury.phase == .closed && jury.result?.isDecided == false)
  }
}
