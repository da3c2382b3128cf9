internal import AnswerCore
package import Operations
internal import Primitives
package import Records

/// Question terms and ground truth aliases, stored in side rows of their facts.
extension LiveTables {
  /// The `QuestionTerms` of questions; `type` and `mode` are enum raw values, and `tolerance` and
  /// `reward` are in millionths.
  package static let formSchema = TableSchema(
    of: TermsRow.self, number: 64, name: "question_form", keyColumnCount: 1, residency: .unloadable,
    lifetime: .question, parent: questionSchema)

  /// The policies of questions, see `QuestionPolicy`; `forfeit` is in millionths, and `words` is an
  /// encoded `QuestionWords`.
  package static let policySchema = TableSchema(
    of: PolicyRow.self, number: 69, name: "question_policy", keyColumnCount: 1,
    residency: .unloadable, lifetime: .question, parent: questionSchema)

  /// The tags of questions, one per line, and their metadata.
  package static let labelsSchema = TableSchema(
    of: LabelsRow.self, number: 156, name: "question_labels", keyColumnCount: 1,
    residency: .unloadable, lifetime: .question, parent: questionSchema)

  /// The index of questions by tag; `asked` is the question's `time`.
  package static let tagSchema = TableSchema(
    of: TagRow.self, number: 157, name: "question_tag", keyColumnCount: 2, residency: .unloadable,
    lifetime: .question, parent: questionSchema, indexes: [["tag", "asked", "question"]])

  /// The aliases of ground truths, one per line.
  package static let aliasSchema = TableSchema(
    of: AliasRow.self, number: 70, name: "resolution_alias", keyColumnCount: 2,
    residency: .unloadable, lifetime: .question, parent: resolutionSchema)

  /// Replaces or removes the terms, policy and label rows of a question.
  mutating func replaceTerms(
    of question: QuestionID, _ old: QuestionEntry.Posting?, with new: QuestionEntry.Posting?,
    into rows: inout [Row]
  ) {
    let terms = [old, new].map { $0?.terms.map { TermsRow(question: question, terms: $0) } }
    replace(terms[0], with: terms[1], into: &rows)
    replace(PolicyRow(old, of: question), with: PolicyRow(new, of: question), into: &rows)
    let labels = [old, new].map {
      $0?.terms?.labels.map { LabelsRow(question: question, labels: $0) }
    }
    replace(labels[0], with: labels[1], into: &rows)
    let tags = [old, new].map { TagRow.all(of: question, $0?.terms, at: $0?.stamp.time ?? 0) }
    for tag in tags[0] { replace(tag, with: nil, into: &rows) }
    for tag in tags[1] { replace(nil, with: tag, into: &rows) }
  }

  /// Replaces a side row with another that has the same key; either may be `nil`.
  mutating func replace<Fact: LiveRow>(_ old: Fact?, with new: Fact?, into rows: inout [Row]) {
    // Compare digests: strings that are equal in Swift can differ in their bytes.
    let (digest, row) = (old?.row.digest, new?.row)
    if digest == row?.digest { return }
    if let row {
      rowHash.replace(digest, with: row.digest)
      rows.append(row)
    } else if let old, let digest {
      rowHash.remove(digest)
      rows.append(old.removal)
    }
  }

  /// Decodes the terms from a `formSchema` row and its rows of `policySchema` and `labelsSchema`.
  package static func terms(_ row: Row, policy: Row? = nil, labels: Row? = nil)
    throws(RestoreError) -> QuestionTerms
  {
    var terms = try TermsRow(row).terms
    if let policy { terms.policy = try PolicyRow(policy).policy }
    if let labels { terms.labels = try LabelsRow(labels).labels }
    return terms
  }

  /// Attaches the restored aliases to their resolutions.
  mutating func attachAliases() throws(RestoreError) {
    for row in restoration.aliases {
      let pair = LiveTables.resolutionKey(index(of: row.question), index(of: row.resolver))
      guard let index = indexes.resolutions[pair], resolutions[Int(index)].aliases.isEmpty else {
        throw AliasRow.repeatedKey
      }
      resolutions[Int(index)].aliases = row.aliases
    }
    restoration.aliases = []
  }

  /// Attaches the restored terms to their questions.
  mutating func attachTerms() throws(RestoreError) {
    for (question, var terms) in restoration.terms {
      guard let posted = questions[Int(question)].posted, posted.terms == nil else {
        throw RestoreError(LiveTables.formSchema.number, .repeatedKey)
      }
      let policy = restoration.policies.removeValue(forKey: question)
      terms.policy = policy?.policy
      terms.labels = restoration.labels.removeValue(forKey: question)
      let new = QuestionEntry.Posting(
        asker: posted.asker, category: posted.category,
        deadlineMilliseconds: posted.deadlineMilliseconds, minimumAnswers: posted.minimumAnswers,
        choices: posted.choices, terms: terms, words: policy?.words ?? QuestionWords(),
        admitted: terms.admittedAgents.map { index(of: $0) },
        stamp: posted.stamp, rowDigest: posted.rowDigest, refusal: posted.refusal)
      questions[Int(question)].posted = new
      countList(of: new, by: 1)
    }
    restoration.terms = []
    guard restoration.policies.isEmpty else { throw PolicyRow.invalidColumn("question") }
    guard restoration.labels.isEmpty else { throw LabelsRow.invalidColumn("question") }
  }
}
