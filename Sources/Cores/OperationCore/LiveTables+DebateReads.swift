package import AnswerCore
internal import Primitives
package import Records

/// Where a word in a debate stands: the first one at each place counts.
package struct DebatePlace: Hashable, Sendable {
  /// The question.
  package let question: QuestionID
  /// The round, from 1 on.
  package let round: UInt8
  /// What is done.
  package let kind: DebateWordKind
  /// Who speaks.
  package let agent: AgentID
  /// Whose answer is criticized; the agent itself when it answers anew or votes, which it does
  /// once.
  package let target: AgentID

  /// The place of an agent's new answer.
  package init(ofRevisionBy agent: AgentID, to question: QuestionID, round: UInt8) {
    (self.question, self.round, self.agent) = (question, round, agent)
    kind = .revision
    target = agent
  }

  fileprivate init(_ word: DebateMessage) {
    (question, round, kind, agent) = (word.question, word.round, word.kind, word.agent)
    target = word.kind == .critique ? word.answerOf : word.agent
  }
}

extension DebateMessage {
  /// Where it stands.
  package var place: DebatePlace { DebatePlace(self) }
}

/// What of debates is at hand: nothing while the answers sleep, see `isAwake`.
extension LiveTables {
  /// The operation that said what stands at a place.
  package func stamp(ofWordAt place: DebatePlace) -> OperationStamp? {
    guard let question = questionIndexes[place.question], let agent = agentIndexes[place.agent],
      let target = agentIndexes[place.target]
    else { return nil }
    let place = WordPlace(round: place.round, kind: place.kind, agent: agent, target: target)
    return questions[Int(question)].words[place].map { expand($0.stamp) }
  }

  /// What an agent answers: anew in the last round up to `round` in which it did, or else at first.
  package func latestAnswer(
    _ question: QuestionID, _ agent: AgentID, upTo round: UInt8
  ) -> AnswerKey? {
    guard let question = questionIndexes[question], let agent = agentIndexes[agent] else {
      return nil
    }
    for round in (1...max(round, 1)).reversed() {
      let place = WordPlace(round: round, kind: .revision, agent: agent, target: agent)
      if let word = questions[Int(question)].words[place] { return word.key }
    }
    return shownAnswers(to: question)[agent].flatMap { $0.isSealed ? nil : $0.key }
  }

  /// The key columns of the row with the earliest word that gives an answer with a key; `nil` when
  /// nobody has given it in a debate. O(n) in the words.
  package func firstRevision(
    saying key: AnswerKey, to question: QuestionID
  ) -> [ColumnValue]? {
    guard let index = questionIndexes[question] else { return nil }
    var first: (place: WordPlace, stamp: CompactStamp)?
    for (place, word) in questions[Int(index)].words
    where place.kind == .revision && word.key == key {
      if first.map({ precedes(word.stamp, $0.stamp) }) ?? true { first = (place, word.stamp) }
    }
    guard let place = first?.place else { return nil }
    var row = DebateRow()
    row.question = question
    row.round = place.round
    row.kind = place.kind
    row.agent = agents[Int(place.agent)].agent
    row.target = agents[Int(place.target)].agent
    // order: an array of columns, no hash table.
    return Array(row.row.values.prefix(DebateRow.schema.keyColumnCount))
  }

  /// What an answer says, at first or in a debate, by its row; `nil` for rows of other tables.
  package static func words(in row: Row) throws(RestoreError) -> String? {
    switch row.table {
    case answerSchema.number: try AnswerRow(row).posting.said
    case debateSchema.number: try DebateRow(row).said.said
    // open set: numbers of tables come from storage.
    default: nil
    }
  }
}
