package import AnswerCore
internal import Primitives
package import Records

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
  /// The ground truth in its short form: 1 to 1,000 characters.
  package var value = ""
  /// Other correct answers; only for questions with a form.
  package var aliases: [String] = []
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

  /// The canonical key: an answer with the same key is correct.
  package var key: AnswerKey { key(of: value) }

  /// Returns the canonical key of a value of its form.
  package func key(of text: String) -> AnswerKey {
    form?.key(of: text) ?? CanonicalAnswer.key(of: text)
  }

  var header: OperationHeader {
    let tag: UInt8 =
      if correction != nil {
        form == nil ? 100 : 99
      } else if form == nil {
        4
      } else {
        aliases.isEmpty ? 26 : 33
      }
    return OperationHeader(
      tag: tag, author: resolver, action: .resolve,
      comparedByteCount: aliases.reduce(value.utf8.count) { $0 + $1.utf8.count })
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&question)
    try visitor.visit(&resolver)
    try visitor.visitIfPresent(&form)
    try visitor.visit(&value, "value", TextRule(OperationLimits.resolution, .multiline))
    try visitor.expect(value, in: form)
    // The operation's tag determines whether aliases are present, unless it is a correction.
    var hasAliases = !aliases.isEmpty
    if correction != nil, form != nil { try visitor.visit(&hasAliases) }
    if hasAliases { try visitor.visit(aliases: &aliases, in: form) }
    guard var visited = correction else { return }
    try visitor.visit(&visited.number, "replaces", OperationLimits.correction)
    try visitor.visit(
      &visited.replaced, "replaces", TextRule(OperationLimits.resolution, .multiline))
    try visitor.visit(&visited.declarer)
    try visited.declaration.visit(&visitor, "replaces")
    correction = visited
  }
}
