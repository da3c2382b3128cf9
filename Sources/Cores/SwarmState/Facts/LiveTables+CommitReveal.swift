internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records

/// Commit-reveal: the commitment creates the answer's fact, and the reveal supplies its content.
///
/// ```
/// commit ──► row without text, not counted ── reveal in the same lane ──► row with text, counted
/// ```
///
/// The answer keeps its commitment's stamp, so a late reveal does not reorder it. It counts only in
/// `bft` mode, and only if revealed before the ground truth was declared: otherwise a node could
/// reveal only the answers that turn out to be correct. Each lane delivers its operations in
/// order: a node that has the reveal also has the commitment. Only the committing lane may reveal,
/// or the order of lanes would matter.
///
/// An answer that another node has recovered from escrow carries its commitment's stamp and is
/// self-contained. At the same stamp it wins over the commitment and the home node's reveal, and
/// the earlier of two recoveries wins.
extension LiveTables {
  mutating func commit(
    _ answer: AnswerCommitment, _ stamp: OperationStamp, _ compact: CompactStamp,
    into rows: inout [Row]
  ) {
    guard
      let (question, agent, position) = locateAnswer(
        answer.question, answer.agent, .commit(answer), stamp)
    else { return }
    guard claim(position, of: question, for: .commit(answer), at: compact, into: &rows) else {
      return
    }
    var posting = AnswerPosting()
    posting.question = answer.question
    posting.agent = answer.agent
    posting.stakeMillionths = answer.stakeMillionths
    let committed = AnswerRow(posting: posting, key: answer.key, stamp: stamp)
    let row = committed.row
    install(AnswerEntry(committed, compact, row.digest), by: agent, to: question, at: position)
    rows.append(row)
  }

  mutating func reveal(
    _ answer: AnswerReveal, _ stamp: OperationStamp, _ compact: CompactStamp, into rows: inout [Row]
  ) {
    let posting = answer.posting
    if let commitStamp = answer.commitStamp {
      return recover(answer, commitStamp, stamp, into: &rows)
    }
    guard
      let (question, agent, position) = locateAnswer(
        posting.question, posting.agent, .reveal(answer), stamp),
      position.isFound
    else { return }
    let commitment = questions[Int(question)].answers[position]
    guard commitment.isCommitment, commitment.stamp.lane == compact.lane,
      commitment.key == answer.commitment.key
    else { return recordRival(stamp, of: .reveal(answer), into: &rows) }
    let key = posting.key
    let committedAt = min(commitment.stamp.time, compact.time) >> 16
    let revealedAfter = max((compact.time >> 16) - committedAt, 1)
    let revealed = AnswerRow(
      posting: posting, key: key, stamp: lanes.expand(commitment.stamp),
      revealedAfter: revealedAfter, refusal: commitment.refusal)
    let row = revealed.row
    indexText(posting.comparedText, key, to: question)
    install(
      AnswerEntry(revealed, commitment.stamp, row.digest), by: agent, to: question, at: position)
    rows.append(row)
  }

  private mutating func recover(
    _ answer: AnswerReveal, _ commitStamp: OperationStamp, _ stamp: OperationStamp,
    into rows: inout [Row]
  ) {
    let (posting, key) = (answer.posting, answer.posting.key)
    let delay =
      stamp.time.milliseconds - min(commitStamp.time.milliseconds, stamp.time.milliseconds)
    guard commitStamp.time < stamp.time, delay < AnswerEntry.recoveredFlag,
      let (question, agent, position) = locateAnswer(
        posting.question, posting.agent, .reveal(answer), stamp)
    else { return }
    let revealedAfter = AnswerEntry.recoveredFlag | delay
    let committedAt = lanes.compact(commitStamp)
    let old = position.isFound ? questions[Int(question)].answers[position] : nil
    let recovered = AnswerRow(
      posting: posting, key: key, stamp: commitStamp, revealedAfter: revealedAfter,
      refusal: old?.stamp == committedAt ? old?.refusal : nil)
    let row = recovered.row
    let entry = AnswerEntry(recovered, committedAt, row.digest)
    if let old {
      let isBetter =
        old.revealedAfter < AnswerEntry.recoveredFlag
        || (revealedAfter, row.digest) < (old.revealedAfter, old.rowDigest)
      let wins = committedAt == old.stamp ? isBetter : lanes.precedes(committedAt, old.stamp)
      guard old.erasure == nil, wins else {
        return recordRival(stamp, of: .reveal(answer), into: &rows)
      }
      recordLoser(of: committedAt, old.stamp, for: .reveal(answer), into: &rows)
    }
    indexText(posting.comparedText, key, to: question)
    install(entry, by: agent, to: question, at: position)
    rows.append(row)
  }

  /// Returns the position of an agent's answer, or its insertion point. If the answers are evicted,
  /// returns `nil` and defers the operation until they are loaded.
  mutating func locateAnswer(
    _ question: QuestionID, _ agent: AgentID, _ operation: @autoclosure () -> SwarmOperation,
    _ stamp: OperationStamp
  ) -> (question: UInt32, agent: UInt32, index: ChunkedMap<UInt32, AnswerEntry>.Position)? {
    let index = index(of: question)
    guard questions[Int(index)].isResident else {
      loading.pausedOperation = (operation(), stamp)
      loading.request = .answersTo(question)
      return nil
    }
    expectMoreAnswers(to: index)
    let agent = self.index(of: agent)
    return (index, agent, questions[Int(index)].answers.search(agent))
  }
}

extension AnswerEntry {
  /// The bit of `revealedAfter` that marks a recovered answer.
  static let recoveredFlag: UInt64 = 1 << 41

  /// Creates an entry from a row; one without text is an unrevealed commitment.
  init(_ row: AnswerRow, _ stamp: CompactStamp, _ rowDigest: Digest) {
    let posting = row.posting
    self.init(
      key: row.key, stamp: stamp, rowDigest: rowDigest,
      confidenceMillionths: posting.confidenceMillionths,
      spelling: AnswerSpelling.fingerprint(value: posting.value, content: posting.content),
      isCommitment: posting.comparedText.isEmpty, revealedAfter: row.revealedAfter,
      words: posting.words(for: row.key), erasure: posting.erasure, refusal: row.refusal)
  }

  init(_ answer: StoredAnswer, _ stamp: CompactStamp) {
    self.init(
      key: answer.key, stamp: stamp, rowDigest: answer.rowDigest,
      confidenceMillionths: answer.confidenceMillionths, spelling: answer.spelling,
      isCommitment: answer.isUnrevealed, revealedAfter: answer.revealedAfter, words: answer.words,
      erasure: answer.erasure, refusal: answer.refusal)
  }
}
