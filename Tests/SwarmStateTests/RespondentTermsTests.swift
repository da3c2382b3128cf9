import AnswerCore
import Operations
import Primitives
import Records
import SwarmState
import Testing
import Wire

/// The encoding, validation and rows of a question with respondents.
@Suite struct RespondentTermsTests {
  /// Returns an ID whose 16 bytes are all `byte`.
  private func identifier<Kind>(_ byte: UInt64) -> Identifier<Kind> {
    Identifier(high: byte * 0x0101_0101_0101_0101, low: byte * 0x0101_0101_0101_0101)
  }

  private func ask(_ respondents: [AgentID], mode: QuestionMode = .hybrid) -> SwarmOperation {
    var terms = QuestionTerms(AnswerFormat(.short), policy: QuestionPolicy(boundsWeights: true))
    terms.mode = mode
    terms.rounds = 2
    terms.respondents = respondents
    return .ask(
      QuestionPosting(
        question: identifier(0x11), asker: identifier(0x22), terms: terms, text: "Is 7 prime",
        category: .factual, deadlineMilliseconds: 10_000, minimumAnswers: 2, choices: []))
  }

  @Test func `respondents follow the policy under tag 47`() throws {
    let operation = ask([identifier(0x33), identifier(0x44)])
    let expected = [
      "2f", "11111111111111111111111111111111", "22222222222222222222222222222222",
      "060000", "0102000000", "000000",
      "02", "33333333333333333333333333333333", "44444444444444444444444444444444",
      "0a49732037207072696d65", "01904e0200",
    ]
    #expect(Hexadecimal.text(operation.encoded) == expected.joined())
    #expect(try SwarmOperation(decoding: operation.encoded) == operation)
    #expect(operation.validate() == nil)
    #expect(operation.protocolVersion == 9)
  }

  @Test func `an empty list has only the encoding of tag 46`() {
    var bytes = ask([]).encoded
    #expect(bytes[0] == 46)
    let countOffset = 44
    #expect(ask([identifier(0x33)]).encoded[countOffset] == 1)
    bytes[0] = 47
    bytes.insert(0, at: countOffset)
    #expect(throws: WireError.notCanonical) { try SwarmOperation(decoding: bytes) }
  }

  @Test func `respondents are invalid in mode dpor`() {
    let operation = ask([Samples.bob], mode: .dpor)
    #expect(operation.validate() == OperationFault("respondents", .excludesMode(.dpor)))
    #expect(SwarmOperation.validated(operation.encoded) == nil)
  }

  @Test(arguments: [[2, 1], [1, 1], Array(1...257)] as [[UInt64]])
  func `a list that is unsorted, repeats an agent or is too long is invalid`(numbers: [UInt64]) {
    let operation = ask(numbers.map { AgentID(high: 1, low: $0) })
    #expect(operation.validate()?.field == "respondents")
    #expect(SwarmOperation.validated(operation.encoded) == nil)
  }

  @Test func `the longest list is valid`() {
    let operation = ask((1...256).map { AgentID(high: 1, low: $0) })
    #expect(SwarmOperation.validated(operation.encoded) == operation)
  }

  @Test(arguments: [QuestionMode.hybrid, .bft])
  func `restored tables admit only the respondents`(mode: QuestionMode) throws {
    let run = Run([StampedOperation(ask([Samples.bob], mode: mode), at: Samples.stamp(1))])
    var restored = LiveTables()
    for row in run.stored.values { try restored.restore(row) }
    try restored.finishRestore()
    #expect(restored.rowsHash == run.tables.rowsHash)
    for tables in [run.tables, restored] {
      let terms = try #require(tables.question(identifier(0x11))?.terms)
      #expect(terms.respondents == [Samples.bob])
      #expect(terms.delegates.isEmpty)
      #expect(tables.mayAnswer(Samples.bob, identifier(0x11)))
      #expect(!tables.mayAnswer(Samples.alice, identifier(0x11)))
    }
  }
}
