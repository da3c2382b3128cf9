package import AnswerCore
package import Operations
internal import Primitives
package import Records

/// The sort key of a debate message within its question.
struct DebateEntryKey: Comparable {
  let round: UInt8
  let kind: DebateMessageKind
  let agent: UInt32
  /// The agent whose answer is criticized; the author for a revision or a vote, each allowed once
  /// per round.
  let target: UInt32

  static func < (left: DebateEntryKey, right: DebateEntryKey) -> Bool {
    (left.round, left.kind.rawValue, left.agent, left.target)
      < (right.round, right.kind.rawValue, right.agent, right.target)
  }
}

/// A debate message without its text.
struct DebateEntry {
  let key: AnswerKey
  let stamp: CompactStamp
  let rowDigest: Digest
  /// A fingerprint of a revision's spelling; see `AnswerSpelling`.
  let spelling: UInt16
  /// The words of a revised answer to a lenient text question.
  let words: AnswerWords?
  var isErased = false
  /// The code with which the ledger has refused it.
  var refusal: UInt8?
}

/// Debate messages, which follow the initial answers and are loaded and evicted with them.
extension LiveTables {
  /// The debate messages; `target` distinguishes an agent's critiques.
  package static let debateSchema = TableSchema(
    of: DebateRow.self, number: 68, name: "debate_word", keyColumnCount: 5, residency: .evictable,
    lifetime: .question)

  mutating func postMessage(
    _ message: DebateMessage, _ stamp: OperationStamp, _ compact: CompactStamp,
    into rows: inout [Row]
  ) {
    guard
      let (question, agent, _) = locateAnswer(
        message.question, message.agent, .debate(message), stamp)
    else {
      return
    }
    let row = DebateRow(message: message, stamp: stamp)
    let stored = row.row
    let target = row.target == message.agent ? agent : index(of: row.target)
    let slot = DebateEntryKey(
      round: message.round, kind: message.kind, agent: agent, target: target)
    indexText(message.payload.comparedText, row.key, to: question)
    if let old = questions[Int(question)].messages[slot] {
      recordLoser(of: compact, old.stamp, for: .debate(message), into: &rows)
    }
    let isInstalled = install(
      DebateEntry(
        key: row.key, stamp: compact, rowDigest: stored.digest,
        spelling: AnswerSpelling.fingerprint(
          value: message.payload.value, content: message.payload.content),
        words: AnswerWords(of: message.payload.comparedText, key: row.key)),
      at: slot, about: question)
    if isInstalled { rows.append(stored) }
  }

  /// Installs a message unless its slot holds an earlier one.
  mutating func install(_ entry: DebateEntry, at slot: DebateEntryKey, about question: UInt32)
    -> Bool
  {
    if let existing = questions[Int(question)].messages[slot] {
      let wins =
        existing.isErased
        ? entry.isErased && entry.rowDigest < existing.rowDigest
        : entry.isErased || lanes.precedes(entry.stamp, existing.stamp)
      guard wins else { return false }
    }
    store(entry, at: slot, about: question)
    return true
  }

  /// Puts a message into its slot.
  mutating func store(_ entry: DebateEntry, at slot: DebateEntryKey, about question: UInt32) {
    let old = questions[Int(question)].messages[slot]?.rowDigest
    questions[Int(question)].messages[slot] = entry
    replaceAnswer(old, with: entry.rowDigest, to: question)
    questions[Int(question)].version = totals.appliedOperations
    // Startup reads the rows of questions that have a totals row and are not evicted. Answered
    // questions already have one.
    if questions[Int(question)].answerCount == 0, !restoration.isActive {
      markTotalsDirty(ofQuestion: question)
    }
  }
}

/// The row of a debate message.
package struct DebateRow: LiveRow {
  package static var schema: TableSchema { LiveTables.debateSchema }

  var question = QuestionID(high: 0, low: 0)
  /// The round, from 1.
  package var round: UInt8 = 1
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
  package var posting = AnswerPosting()
  /// The operation that wrote the row.
  package var stamp = OperationStamp.none
  /// The code with which the ledger has refused it; only a live row has one.
  package internal(set) var refusal: UInt8?

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&round, "round", in: OperationLimits.round)
    columns.visit(&kind, "kind")
    columns.visit(&agent, "agent")
    columns.visit(&target, "target")
    columns.visit(&answerOf, "answer_of")
    columns.visit(&key, "answer_key")
    columns.visit(&posting.value, "value")
    columns.visit(&posting.content, "content")
    columns.visit(&posting.reasoning, "reasoning")
    columns.visit(
      &posting.confidenceMillionths, "confidence", in: OperationLimits.confidenceMillionths)
    columns.visit(&stamp, refusal: &refusal)
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    let question = tables.index(of: question)
    let (slot, entry) = tables.entry(of: StoredDebateMessage(self, digest))
    guard tables.questions[Int(question)].isResident,
      !tables.questions[Int(question)].messages.search(slot).isFound
    else { throw Self.repeatedKey }
    if !entry.isErased { tables.indexText(posting.comparedText, key, to: question) }
    _ = tables.install(entry, at: slot, about: question)
  }
}

extension DebateRow {
  init(message: DebateMessage, stamp: OperationStamp) {
    question = message.question
    round = message.round
    kind = message.kind
    agent = message.agent
    answerOf = message.answerOf
    target = message.slot.target
    key = message.key
    posting = message.payload
    self.stamp = stamp
  }
}

/// A stored debate message, without its text.
package struct StoredDebateMessage: Hashable, Sendable {
  let round: UInt8
  let kind: DebateMessageKind
  let agent: AgentID
  let target: AgentID
  let key: AnswerKey
  let stamp: OperationStamp
  let rowDigest: Digest
  let spelling: UInt16
  /// The features of a revision.
  let text: AnswerFeatures?
  let words: AnswerWords?
  let isErased: Bool
  let refusal: UInt8?

  init(_ row: DebateRow, _ digest: Digest) {
    round = row.round
    kind = row.kind
    agent = row.agent
    target = row.target
    key = row.key
    stamp = row.stamp
    rowDigest = digest
    spelling = AnswerSpelling.fingerprint(value: row.posting.value, content: row.posting.content)
    text = row.posting.features(for: row.key)
    words = row.posting.words(for: row.key)
    isErased = row.posting.erasure != nil
    refusal = row.refusal
  }

  /// Returns a revision or a vote as a decision reads it, which is without its stamp.
  func position(of author: UInt32) -> (key: DebateEntryKey, entry: DebateEntry) {
    (
      DebateEntryKey(round: round, kind: kind, agent: author, target: author),
      DebateEntry(
        key: key, stamp: CompactStamp(time: 0, number: 0, lane: 0, index: 0),
        rowDigest: rowDigest, spelling: spelling, words: words, refusal: refusal)
    )
  }

  /// Reads a row of `LiveTables.debateSchema`.
  package init(_ row: Row) throws(RestoreError) {
    self.init(try DebateRow(row), row.digest)
  }
}

extension LiveTables {
  /// Converts a stored message to its in-memory key and entry.
  mutating func entry(of message: StoredDebateMessage) -> (DebateEntryKey, DebateEntry) {
    (
      DebateEntryKey(
        round: message.round, kind: message.kind, agent: index(of: message.agent),
        target: index(of: message.target)),
      DebateEntry(
        key: message.key, stamp: lanes.compact(message.stamp), rowDigest: message.rowDigest,
        spelling: message.spelling, words: message.words, isErased: message.isErased,
        refusal: message.refusal)
    )
  }
}

/// The slot of a debate message. The earliest message in each slot wins.
package struct DebateSlot: Hashable, Sendable {
  package let question: QuestionID
  /// The round, from 1.
  package let round: UInt8
  package let kind: DebateMessageKind
  /// The author.
  package let agent: AgentID
  /// The agent whose answer is criticized; the author for a revision or a vote, each allowed once
  /// per round.
  package let target: AgentID

  /// Creates the slot of an agent's revision.
  package init(ofRevisionBy agent: AgentID, to question: QuestionID, round: UInt8) {
    (self.question, self.round, self.agent) = (question, round, agent)
    kind = .revision
    target = agent
  }

  /// Creates the slot of an agent's vote.
  package init(ofVoteBy agent: AgentID, to question: QuestionID, round: UInt8) {
    self.question = question
    self.round = round
    self.agent = agent
    kind = .vote
    target = agent
  }

  package init(_ row: DebateRow) {
    question = row.question
    round = row.round
    kind = row.kind
    agent = row.agent
    target = row.target
  }

  fileprivate init(_ message: DebateMessage) {
    question = message.question
    round = message.round
    kind = message.kind
    agent = message.agent
    target = message.kind == .critique ? message.answerOf : message.agent
  }
}

extension DebateMessage {
  package var slot: DebateSlot { DebateSlot(self) }
}

/// Debate queries. They find nothing while the answers are evicted; see `isResident`.
extension LiveTables {
  /// Returns the stamp of the message in a slot.
  package func stamp(ofMessageAt slot: DebateSlot) -> OperationStamp? {
    guard let question = indexes.questions[slot.question], let agent = indexes.agents[slot.agent],
      let target = indexes.agents[slot.target]
    else { return nil }
    let slot = DebateEntryKey(round: slot.round, kind: slot.kind, agent: agent, target: target)
    return questions[Int(question)].messages[slot].map { lanes.expand($0.stamp) }
  }

  /// Returns an agent's latest revision up to `round`, or else its initial answer.
  package func latestAnswer(
    _ question: QuestionID, _ agent: AgentID, upTo round: UInt8
  ) -> AnswerKey? {
    guard let question = indexes.questions[question], let agent = indexes.agents[agent] else {
      return nil
    }
    for round in (1...max(round, 1)).reversed() {
      let slot = DebateEntryKey(round: round, kind: .revision, agent: agent, target: agent)
      if let message = questions[Int(question)].messages[slot] { return message.key }
    }
    return visibleAnswers(to: question)[agent].flatMap { $0.isCommitment ? nil : $0.key }
  }

  /// Returns the key columns of the earliest revision with an answer key; `nil` if there is none.
  /// O(messages).
  package func firstRevision(
    matching key: AnswerKey, to question: QuestionID
  ) -> [ColumnValue]? {
    guard let index = indexes.questions[question] else { return nil }
    var earliest: (index: DebateEntryKey, stamp: CompactStamp)?
    for (slot, message) in questions[Int(index)].messages
    where slot.kind == .revision && message.key == key && message.refusal == nil {
      if earliest.map({ lanes.precedes(message.stamp, $0.stamp) }) ?? true {
        earliest = (slot, message.stamp)
      }
    }
    guard let slot = earliest?.index else { return nil }
    var row = DebateRow()
    row.question = question
    row.round = slot.round
    row.kind = slot.kind
    row.agent = agents[Int(slot.agent)].agent
    row.target = agents[Int(slot.target)].agent
    // order: an array of columns, no hash table.
    return Array(row.row.values.prefix(DebateRow.schema.keyColumnCount))
  }

  /// Returns the answer text and the author of an answer or debate row; `nil` for other rows.
  package static func answerText(in row: Row) throws(RestoreError) -> (
    text: String, author: AgentID
  )? {
    switch row.table {
    case answerSchema.number:
      let posting = try AnswerRow(row).posting
      return (posting.comparedText, posting.agent)
    case debateSchema.number:
      let message = try DebateRow(row)
      return (message.posting.comparedText, message.agent)
    // open set: numbers of tables come from storage.
    default: return nil
    }
  }
}
