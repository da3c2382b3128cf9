internal import AnswerCore
internal import Primitives
internal import Records

/// The encodings of a question before protocol version 10, with a tag for each combination of
/// fields. Stored lanes have them, and version 9 and signing clients of release 0.10 write them.
extension QuestionPosting {
  /// One empty question for each earlier tag.
  static let earlierBlanks: [QuestionPosting] = {
    let form = AnswerFormat(.short)
    var allTerms = [nil, QuestionTerms(form), QuestionTerms(form, policy: QuestionPolicy())]
    for labels in [nil, QuestionLabels()] {
      for respondents in [[], [AgentID(high: 0, low: 0)]] {
        var terms = QuestionTerms(form, policy: QuestionPolicy(boundsWeights: true))
        terms.labels = labels
        terms.respondents = respondents
        allTerms.append(terms)
      }
    }
    return allTerms.map { QuestionPosting(terms: $0) }
  }()

  /// The question as its asker signs it. An earlier encoding has `isStrict`, which the node adds.
  package var asSigned: QuestionPosting {
    guard let terms, !terms.usesBitmap else { return self }
    var posting = self
    posting.terms?.policy?.isStrict = false
    return posting
  }

  var earlierTag: UInt8 {
    guard let terms else { return 2 }
    precondition(
      terms.rule == .weighted && terms.schema.isEmpty, "no earlier tag has a rule or a schema")
    guard let policy = terms.policy else { return 24 }
    if terms.labels != nil { return terms.respondents.isEmpty ? 97 : 98 }
    if !terms.respondents.isEmpty { return 47 }
    return policy.boundsWeights ? 46 : 32
  }

  /// Visits the fields after the asker. The tag determines which are present.
  mutating func visitEarlierFields<Visitor: FieldVisitor>(_ visitor: inout Visitor)
    throws(Visitor.Failure)
  {
    try terms?.visitEarlierFields(&visitor)
    try visitTextAndDeadline(&visitor)
    try visitor.visit(choices: &choices, in: form)
    try visitor.expectTables(of: choices, by: terms)
  }
}

extension QuestionTerms {
  fileprivate mutating func visitEarlierFields<Visitor: FieldVisitor>(_ visitor: inout Visitor)
    throws(Visitor.Failure)
  {
    try visitor.visit(&form)
    try visitor.visit(&mode)
    try visitor.visit(&rounds, "rounds", OperationLimits.rounds)
    try visitor.visit(&rewardMillionths, "reward", OperationLimits.rewardMillionths)
    try visitor.visit(&isRecurring)
    try visitor.visit(&delegates)
    if var visited = policy {
      try visitor.visit(
        &visited.closeAfterAnswers, "closeAfterAnswers", OperationLimits.closeAfterAnswers)
      try visitor.visit(&visited.forfeitMillionths, "forfeit", OperationLimits.forfeitMillionths)
      if visited.boundsWeights { try visitor.visit(flags: &visited.flags) }
      policy = visited
    }
    if !respondents.isEmpty { try visitor.visit(respondents: &respondents) }
    try labels?.visitTags(&visitor)
    try labels?.visitMetadata(&visitor)
    try visitor.expectConsistent(self)
  }
}
