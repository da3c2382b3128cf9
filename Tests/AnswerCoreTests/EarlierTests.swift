import AnswerCore
import Testing

/// The rules by protocol version, on which the replay of stored blocks relies.
@Suite struct EarlierTests {
  @Test func `each version has its lenient form`() {
    let form = AnswerFormat(.short)
    #expect((6...10).map { form.lenient(under: $0).type.rawValue } == [6, 11, 15, 15, 15])
    #expect([form, form.firstClause, form.lenient].map(\.type.rawValue) == [6, 11, 15])
    #expect([form, form.firstClause, form.lenient].map(\.protocolVersion) == [4, 7, 8])
    #expect(AnswerFormat(.date).firstClause == AnswerFormat(.date))
  }

  @Test func `bare forms and failures need version 10`() {
    let forms = [AnswerFormat.Kind.boolean, .integer, .short].map { AnswerFormat($0) }
    #expect(forms.map { $0.bare(under: 9).type.rawValue } == [2, 13, 15])
    #expect(forms.map { $0.bare(under: 10).type.rawValue } == [20, 21, 15])
    #expect([9, 10].map(AnswerFormat.failure(under:)) == [.pass, .failure])
  }

  @Test func `there is a grace period from version 3`() {
    #expect((1...4).map(QuestionLifecycle.gracePeriod(under:)) == [0, 0, 500, 500])
  }
}
