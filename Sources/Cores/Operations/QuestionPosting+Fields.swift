internal import AnswerCore
internal import Primitives
internal import Records

/// The bitmap of a question's optional fields. A bit is set exactly if its field differs from the
/// default, so every question has one encoding. A new field takes the next bit.
private struct OptionalFields: OptionSet {
  var rawValue: UInt64

  static let choices = Self(rawValue: 1 << 0)
  static let mode = Self(rawValue: 1 << 1)
  static let rounds = Self(rawValue: 1 << 2)
  static let reward = Self(rawValue: 1 << 3)
  static let recurring = Self(rawValue: 1 << 4)
  static let delegates = Self(rawValue: 1 << 5)
  static let closeAfterAnswers = Self(rawValue: 1 << 6)
  static let forfeit = Self(rawValue: 1 << 7)
  static let limitsNewcomers = Self(rawValue: 1 << 8)
  static let respondents = Self(rawValue: 1 << 9)
  static let tags = Self(rawValue: 1 << 10)
  static let metadata = Self(rawValue: 1 << 11)
  static let rule = Self(rawValue: 1 << 12)
  static let schema = Self(rawValue: 1 << 13)
}

extension OptionalFields {
  init(of terms: QuestionTerms, choices: [String]) {
    let policy = terms.policy ?? QuestionPolicy()
    let labels = terms.labels ?? QuestionLabels()
    self = []
    if !choices.isEmpty { insert(.choices) }
    if terms.mode != .hybrid { insert(.mode) }
    if terms.rounds > 0 { insert(.rounds) }
    if terms.rewardMillionths > 0 { insert(.reward) }
    if terms.isRecurring { insert(.recurring) }
    if !terms.delegates.isEmpty { insert(.delegates) }
    if policy.closeAfterAnswers > 0 { insert(.closeAfterAnswers) }
    if policy.forfeitMillionths > 0 { insert(.forfeit) }
    if policy.limitsNewcomers { insert(.limitsNewcomers) }
    if !terms.respondents.isEmpty { insert(.respondents) }
    if !labels.tagLines.isEmpty { insert(.tags) }
    if !labels.metadata.isEmpty { insert(.metadata) }
    if terms.rule != .weighted { insert(.rule) }
    if !terms.schema.isEmpty { insert(.schema) }
  }
}

/// The encoding of a question: its required fields, then the optional ones in the order of their
/// bits. A flag has only its bit.
extension QuestionPosting {
  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&question)
    try visitor.visit(&asker)
    guard var terms, terms.usesBitmap else { return try visitEarlierFields(&visitor) }
    var present = OptionalFields(of: terms, choices: choices)
    try visitor.visit(bitmap: &present.rawValue)
    try visitor.visit(&terms.form)
    try visitTextAndDeadline(&visitor)
    if present.contains(.choices) { try visitor.visit(choices: &choices, in: terms.form) }
    try terms.visit(present, &visitor)
    try visitor.expectCanonical(present == OptionalFields(of: terms, choices: choices))
    self.terms = terms
    try visitor.expectConsistent(terms)
    try visitor.expectDecidable(self)
    try visitor.expectTables(of: choices, by: terms)
  }

  mutating func visitTextAndDeadline<Visitor: FieldVisitor>(_ visitor: inout Visitor)
    throws(Visitor.Failure)
  {
    try visitor.visit(&text, "text", TextRule(OperationLimits.questionText, .multiline))
    try visitor.visit(&category)
    try visitor.visit(&deadlineMilliseconds, "deadline", OperationLimits.deadlineMilliseconds)
    try visitor.visit(&minimumAnswers, "minimumAnswers", OperationLimits.minimumAnswers)
  }
}

extension QuestionTerms {
  fileprivate mutating func visit<Visitor: FieldVisitor>(
    _ present: OptionalFields, _ visitor: inout Visitor
  ) throws(Visitor.Failure) {
    var policy = policy ?? QuestionPolicy()
    var labels = labels ?? QuestionLabels()
    if present.contains(.mode) { try visitor.visit(&mode) }
    if present.contains(.rounds) { try visitor.visit(&rounds, "rounds", OperationLimits.rounds) }
    if present.contains(.reward) {
      try visitor.visit(&rewardMillionths, "reward", OperationLimits.rewardMillionths)
    }
    isRecurring = present.contains(.recurring)
    if present.contains(.delegates) { try visitor.visit(&delegates) }
    if present.contains(.closeAfterAnswers) {
      try visitor.visit(
        &policy.closeAfterAnswers, "closeAfterAnswers", OperationLimits.closeAfterAnswers)
    }
    if present.contains(.forfeit) {
      try visitor.visit(&policy.forfeitMillionths, "forfeit", OperationLimits.forfeitMillionths)
    }
    policy.limitsNewcomers = present.contains(.limitsNewcomers)
    if present.contains(.respondents) { try visitor.visit(respondents: &respondents) }
    if present.contains(.tags) { try labels.visitTags(&visitor) }
    if present.contains(.metadata) { try labels.visitMetadata(&visitor) }
    if present.contains(.rule) { try rule.visit(&visitor) }
    if present.contains(.schema) {
      try visitor.visit(&schema, "schema", TextRule(bytes: OperationLimits.schemaBytes))
    }
    policy.isStrict = form.readsWholeAnswer
    self.policy = policy
    self.labels = labels == QuestionLabels() ? nil : labels
  }
}
