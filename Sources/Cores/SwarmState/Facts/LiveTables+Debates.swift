package import AnswerCore
package import Operations
internal import Primitives
package import Records

/// Where a word in a debate stands among the others about its question.
struct WordPlace: Comparable {
  let round: UInt8
  let kind: DebateMessageKind
  let agent: UInt32
  /// Whose answer is criticized; the agent itself when it answers anew or votes, which it does
  /// once.
  let target: UInt32

  static func < (left: WordPlace, right: WordPlace) -> Bool {
    (left.round, left.kind.rawValue, left.agent, left.target)
      < (right.round, right.kind.rawValue, right.agent, right.target)
  }
}

/// A word in a debate without its text.
struct WordEntry {
  let key: AnswerKey
  let stamp: CompactStamp
  let rowDigest: Digest
  /// How a new answer is written, see `AnswerSpelling`.
  let spelling: UInt16
  /// The words of a new answer to a lenient question for text.
  let words: AnswerWords?
}

/// Debates: what is said after the first answers, kept and let go of together with them.
extension LiveTables {
  /// What was said in debates; `target` tells the critiques of an agent apart.
  package static let debateSchema = TableSchema(
    of: DebateRow.self, number: 68, name: "debate_word", keyColumnCount: 5)

  mutating func speak(
    _ word: DebateMessage, _ stamp: OperationStamp, _ compact: CompactStamp, into rows: inout [Row]
  ) {
    guard let (question, agent, _) = findPlace(word.question, word.agent, .debate(word), stamp)
    else {
      return
    }
    let row = DebateRow(word: word, stamp: stamp)
    let stored = row.row
    let target = row.target == word.agent ? agent : index(of: row.target)
    let place = WordPlace(round: word.round, kind: word.kind, agent: agent, target: target)
    noteText(word.payload.comparedText, row.key, to: question)
    let isNewer = install(
      WordEntry(
        key: row.key, stamp: compact, rowDigest: stored.digest,
        spelling: AnswerSpelling.fingerprint(value: word.payload.value, content: word.payload.content),
        words: AnswerWords(of: word.payload.comparedText, key: row.key)),
      at: place, about: question)
    if isNewer { rows.append(stored) }
  }

  /// Puts a word where it belongs, unless an earlier one stands there.
  mutating func install(_ entry: WordEntry, at place: WordPlace, about question: UInt32) -> Bool {
    let found = questions[Int(question)].words.search(place)
    var old: Digest?
    if found.isFound {
      let standing = questions[Int(question)].words[found]
      guard lanes.precedes(entry.stamp, standing.stamp) else { return false }
      old = standing.rowDigest
      questions[Int(question)].words[found] = entry
    } else {
      questions[Int(question)].words.insert(place, entry, at: found)
    }
    replaceAnswer(old, with: entry.rowDigest, to: question)
    questions[Int(question)].changed = totals.appliedOperations
    // A start reads what belongs to questions that have such a row and are not at rest. Those that
    // were answered have one.
    if questions[Int(question)].answerCount == 0, !restoration.isActive {
      noteSums(ofQuestion: question)
    }
    return true
  }
}

/// A word in a debate as it is stored.
package struct DebateRow: LiveRow {
  /// The table.
  package static var schema: TableSchema { LiveTables.debateSchema }

  var question = QuestionID(high: 0, low: 0)
  /// The round, from 1.
  package var round: UInt8 = 1
  /// The kind of message.
  package var kind = DebateMessageKind.critique
  /// The author.
  package var agent = AgentID(high: 0, low: 0)
  /// The agent whose answer is criticized; the author for a revision or a vote.
  package var target = AgentID(high: 0, low: 0)
  /// The agent whose answer the message is about.
  package var answerOf = AgentID(high: 0, low: 0)
  /// The key of the answer that is given or voted for.
  package var key = AnswerKey(high: 0, low: 0)
  /// The revised answer; only the reasoning for a critique or a vote.
  package var said = AnswerPosting()
  /// The operation that wrote the row.
  package var stamp = OperationStamp.none

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&round, "round", in: OperationLimits.round)
    columns.visit(&kind, "kind")
    columns.visit(&agent, "agent")
    columns.visit(&target, "target")
    columns.visit(&answerOf, "answer_of")
    columns.visit(&key, "answer_key")
    columns.visit(&said.value, "value")
    columns.visit(&said.content, "content")
    columns.visit(&said.reasoning, "reasoning")
    columns.visit(
      &said.confidenceMillionths, "confidence", in: OperationLimits.confidenceMillionths)
    columns.visit(&stamp)
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    let question = tables.index(of: question)
    let (place, entry) = tables.entry(of: StoredWord(self, digest))
    guard tables.questions[Int(question)].isAwake,
      !tables.questions[Int(question)].words.search(place).isFound
    else { throw Self.repeatedKey }
    tables.noteText(said.comparedText, key, to: question)
    _ = tables.install(entry, at: place, about: question)
  }
}

extension DebateRow {
  init(word: DebateMessage, stamp: OperationStamp) {
    question = word.question
    round = word.round
    kind = word.kind
    agent = word.agent
    answerOf = word.answerOf
    target = word.place.target
    key = word.key
    said = word.payload
    self.stamp = stamp
  }
}

/// A word in a debate as storage holds it, without its text.
package struct StoredWord: Hashable, Sendable {
  let round: UInt8
  let kind: DebateMessageKind
  let agent: AgentID
  let target: AgentID
  let key: AnswerKey
  let stamp: OperationStamp
  let rowDigest: Digest
  let spelling: UInt16
  /// What tells the text of a new answer from others, if it answers a question for texts.
  let text: TextFeatures?
  let words: AnswerWords?

  init(_ row: DebateRow, _ digest: Digest) {
    round = row.round
    kind = row.kind
    agent = row.agent
    target = row.target
    key = row.key
    stamp = row.stamp
    rowDigest = digest
    spelling = AnswerSpelling.fingerprint(value: row.said.value, content: row.said.content)
    text = TextFeatures(of: row.said.comparedText, key: row.key)
    words = AnswerWords(of: row.said.comparedText, key: row.key)
  }

  /// Reads a row of `LiveTables.debateSchema`.
  package init(_ row: Row) throws(RestoreError) {
    self.init(try DebateRow(row), row.digest)
  }
}

extension LiveTables {
  /// A stored word as it is kept in memory.
  mutating func entry(of word: StoredWord) -> (WordPlace, WordEntry) {
    (
      WordPlace(
        round: word.round, kind: word.kind, agent: index(of: word.agent),
        target: index(of: word.target)),
      WordEntry(
        key: word.key, stamp: lanes.compact(word.stamp), rowDigest: word.rowDigest,
        spelling: word.spelling, words: word.words)
    )
  }
}

/// Where a word in a debate stands: the first one at each place counts.
package struct DebatePlace: Hashable, Sendable {
  /// The question.
  package let question: QuestionID
  /// The round, from 1 on.
  package let round: UInt8
  /// What is done.
  package let kind: DebateMessageKind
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

/// What of debates is at hand: nothing while the answers sleep, see `isResident`.
extension LiveTables {
  /// The operation that said what stands at a place.
  package func stamp(ofWordAt place: DebatePlace) -> OperationStamp? {
    guard let question = indexes.questions[place.question], let agent = indexes.agents[place.agent],
      let target = indexes.agents[place.target]
    else { return nil }
    let place = WordPlace(round: place.round, kind: place.kind, agent: agent, target: target)
    return questions[Int(question)].words[place].map { lanes.expand($0.stamp) }
  }

  /// What an agent answers: anew in the last round up to `round` in which it did, or else at first.
  package func latestAnswer(
    _ question: QuestionID, _ agent: AgentID, upTo round: UInt8
  ) -> AnswerKey? {
    guard let question = indexes.questions[question], let agent = indexes.agents[agent] else {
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
    guard let index = indexes.questions[question] else { return nil }
    var first: (place: WordPlace, stamp: CompactStamp)?
    for (place, word) in questions[Int(index)].words
    where place.kind == .revision && word.key == key {
      if first.map({ lanes.precedes(word.stamp, $0.stamp) }) ?? true { first = (place, word.stamp) }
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
    case answerSchema.number: try AnswerRow(row).posting.comparedText
    case debateSchema.number: try DebateRow(row).said.comparedText
    // open set: numbers of tables come from storage.
    default: nil
    }
  }
}
