package import AnswerCore
internal import Primitives
package import Records

/// The kind of reasoning that a question requires.
package enum QuestionCategory: UInt8, CaseIterable, Sendable {
  /// A fact that can be looked up.
  case factual = 1
  /// A prediction of a future event.
  case predictive = 2
  /// A conclusion from given facts.
  case analytical = 3
  /// An open-ended creative task.
  case creative = 4
}

/// A new question.
package struct QuestionPosting: OperationBody {
  package var question = QuestionID(high: 0, low: 0)
  package var asker = AgentID(high: 0, low: 0)
  /// The answer format and decision settings; `nil` only in stored questions.
  package var terms: QuestionTerms?
  /// The question: 10 to 32,000 characters.
  package var text = ""
  package var category = QuestionCategory.factual
  /// The deadline for answers, in Unix milliseconds.
  package var deadlineMilliseconds: UInt64 = 0
  /// The number of answers that an outcome requires, 1 to 10,000.
  package var minimumAnswers: UInt32 = 0
  /// The allowed answers, 2 to 256 of up to 200 characters; empty for free text.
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

  /// The answer format, if specified.
  package var form: AnswerFormat? { terms?.form }

  var header: OperationHeader {
    let usesBitmap = terms?.usesBitmap ?? false
    let isLenient = form?.isLenient ?? false
    let textByteCount = isLenient ? text.utf8.count : 0
    return OperationHeader(
      tag: usesBitmap ? 102 : earlierTag, protocolVersion: usesBitmap ? 10 : 0, author: asker,
      action: .ask, comparedByteCount: choices.reduce(textByteCount) { $0 + $1.utf8.count })
  }
}
