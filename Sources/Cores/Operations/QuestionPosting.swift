package import AnswerCore
internal import Primitives
package import Records

/// What kind of reasoning a question asks for.
package enum QuestionCategory: UInt8, CaseIterable, Sendable {
  /// A fact that can be looked up.
  case factual = 1
  /// Something that will show.
  case predictive = 2
  /// A conclusion from what is given.
  case analytical = 3
  /// Something to make.
  case creative = 4
}

/// A new question.
package struct QuestionPosting: OperationBody {
  /// The question's name.
  package var question = QuestionID(high: 0, low: 0)
  /// Who asks.
  package var asker = AgentID(high: 0, low: 0)
  /// What it asks for and how it is decided; `nil` for a question of rules before
  /// `AnswerFormat.rules`.
  package var terms: QuestionTerms?
  /// The question: 10 to 2,000 characters.
  package var text = ""
  /// The kind of reasoning asked for.
  package var category = QuestionCategory.factual
  /// Until when answers count, in milliseconds since 1970.
  package var deadlineMilliseconds: UInt64 = 0
  /// How many answers an outcome needs, 1 to 10,000.
  package var minimumAnswers: UInt32 = 0
  /// The allowed answers, 2 to 64 of up to 200 characters; empty for free text.
  package var choices: [String] = []

  package init(terms: QuestionTerms? = nil) {
    self.terms = terms
  }

  package init(
    question: QuestionID, asker: AgentID, terms: QuestionTerms? = nil, text: String,
    category: QuestionCategory, deadlineMilliseconds: UInt64, minimumAnswers: UInt32,
    choices: [String]
  ) {
    self.question = question
    self.asker = asker
    self.terms = terms
    self.text = text
    self.category = category
    self.deadlineMilliseconds = deadlineMilliseconds
    self.minimumAnswers = minimumAnswers
    self.choices = choices
  }

  /// What it asks for, if it says so.
  package var form: AnswerFormat? { terms?.form }

  var header: OperationHeader {
    let (tag, rules): (UInt8, UInt16) =
      switch terms {
      case nil: (2, ProtocolVersion.initial)
      case let terms? where terms.policy == nil: (24, AnswerFormat.protocolVersion)
      case .some: (32, QuestionPolicy.rules)
      }
    let compared = form?.isLenient == true ? text.utf8.count : 0
    return OperationHeader(
      tag: tag, rules: max(rules, form?.protocolVersion ?? 0), author: asker, deed: .ask,
      comparedByteCount: choices.reduce(compared) { $0 + $1.utf8.count })
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&question)
    try visitor.visit(&asker)
    try visitor.visitIfGiven(&terms)
    try visitor.visit(&text, "text", TextRule(OperationLimits.questionText, .manyLines))
    try visitor.visit(&category)
    try visitor.visit(&deadlineMilliseconds, "deadline", OperationLimits.deadlineMilliseconds)
    try visitor.visit(&minimumAnswers, "minimumAnswers", OperationLimits.minimumAnswers)
    try visitor.visit(choices: &choices, in: form)
    try visitor.expectTables(of: choices, by: terms)
  }
}
