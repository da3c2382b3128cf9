package import AnswerCore
internal import Primitives
package import Records

/// The texts of a ground truth that no grade depends on.
package struct TruthDetails: Hashable, Sendable {
  /// The resolver's justification.
  package var reason: String
  /// The whole JSON of a structured ground truth, if its value has only a part.
  package var content: String

  package init(reason: String = "", content: String = "") {
    self.reason = reason
    self.content = content
  }

  package var isEmpty: Bool { reason.isEmpty && content.isEmpty }

  /// Returns the whole of a ground truth with this value.
  package func content(or value: String) -> String { content.isEmpty ? value : content }
}

/// The ground truth of a question, declared or corrected by an authorized agent.
package struct Resolution: OperationBody {
  /// The ground truth that a correction replaces.
  package struct Correction: Hashable, Sendable {
    /// The number of the correction, from 1. The ledger accepts each number once.
    package var number: UInt8
    /// The replaced value.
    package var replaced: String
    /// The author and the operation of the first ground truth, which the node adds. Answers after
    /// that operation still do not count.
    package var declarer = AgentID(high: 0, low: 0)
    package var declaration = OperationStamp.none

    package init(number: UInt8, replacing replaced: String) {
      self.number = number
      self.replaced = replaced
    }
  }

  package var question = QuestionID(high: 0, low: 0)
  package var resolver = AgentID(high: 0, low: 0)
  /// The question's form, see `AnswerPosting`.
  package var form: AnswerFormat?
  /// The ground truth in its short form: 1 to 1,000 characters, or more if it is structured.
  package var value = ""
  /// Other correct answers; only for questions with a form.
  package var aliases: [String] = []
  /// Only for questions with a form. A correction replaces them too.
  package var details = TruthDetails()
  /// `nil` for a question's first ground truth.
  package var correction: Correction?

  package init(form: AnswerFormat? = nil, aliases: [String] = []) {
    self.form = form
    self.aliases = aliases
  }

  package init(
    question: QuestionID, resolver: AgentID, form: AnswerFormat? = nil, value: String,
    aliases: [String] = []
  ) {
    precondition(form != nil || aliases.isEmpty, "aliases for a question without a form")
    self.question = question
    self.resolver = resolver
    self.form = form
    self.value = value
    self.aliases = aliases
  }

  /// The value, with the fields of a structured one that do not vote.
  package var wholeValue: String { details.content(or: value) }

  /// The canonical key: an answer with the same key is correct.
  package var key: AnswerKey { key(of: value) }

  /// Returns the canonical key of a value of its form.
  package func key(of text: String) -> AnswerKey {
    form?.key(of: text) ?? CanonicalAnswer.key(of: text)
  }

  var header: OperationHeader {
    let tag: UInt8 =
      if !details.isEmpty {
        103
      } else if correction != nil {
        form == nil ? 100 : 99
      } else if form == nil {
        4
      } else {
        aliases.isEmpty ? 26 : 33
      }
    return OperationHeader(
      tag: tag, protocolVersion: details.isEmpty ? 0 : 10, author: resolver, action: .resolve,
      comparedByteCount: aliases.reduce(value.utf8.count) { $0 + $1.utf8.count })
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&question)
    try visitor.visit(&resolver)
    try visitor.visitIfPresent(&form)
    let valueRule = TextRule(OperationLimits.resolution, .multiline, answering: form)
    try visitor.visit(&value, "value", valueRule)
    try visitor.expect(value, in: form)
    // Where no flag says whether a part is present, the operation's tag does.
    let hasDetails = !details.isEmpty
    var hasAliases = !aliases.isEmpty
    var isCorrection = correction != nil
    let hasAliasFlag = hasDetails || (isCorrection && form != nil)
    if hasAliasFlag { try visitor.visit(&hasAliases) }
    if hasAliases { try visitor.visit(aliases: &aliases, in: form) }
    if hasDetails {
      try visitDetails(&visitor)
      try visitor.visit(&isCorrection)
    }
    guard isCorrection else { return }
    var visited = correction ?? Correction(number: 0, replacing: "")
    try visitor.visit(&visited.number, "replaces", OperationLimits.correction)
    try visitor.visit(&visited.replaced, "replaces", valueRule)
    try visitor.visit(&visited.declarer)
    try visited.declaration.visit(&visitor, "replaces")
    correction = visited
  }

  private mutating func visitDetails<Visitor: FieldVisitor>(_ visitor: inout Visitor)
    throws(Visitor.Failure)
  {
    precondition(form != nil, "details for a question without a form")
    try visitor.visit(&details.reason, "reason", TextRule(OperationLimits.truthReason, .multiline))
    if form?.kind == .structured {
      let rule = TextRule(bytes: 0...OperationLimits.structuredBytesMax, .multiline)
      try visitor.visit(&details.content, "value", rule)
    }
    try visitor.expectCanonical(!details.isEmpty)
  }
}
