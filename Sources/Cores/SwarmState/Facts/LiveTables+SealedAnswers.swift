internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records

/// Sealed answers: the fact is made when an answer is sealed, and what it says comes later.
///
/// ```
/// sealed ──► row without text, counts nowhere ── opened by the same lane ──► row with text, counts
/// ```
///
/// The answer keeps the stamp with which it was sealed, so that opening it late does not change its
/// place. It counts in the mode `bft` alone, and when it was opened before the true answer was
/// declared: a node could open what proves right, and nothing else. A lane brings its operations in
/// order: whoever knows what was opened knows what was sealed. So only the lane that sealed an
/// answer can open it, or the order of lanes would matter.
///
/// An answer that another node has recovered from its escrow names the stamp of its seal, and so
/// says everything by itself. At one stamp it wins over the seal and over the home node's opening,
/// and of two recoveries the earlier one wins.
extension LiveTables {
  mutating func seal(
    _ answer: AnswerCommitment, _ stamp: OperationStamp, _ compact: CompactStamp,
    into rows: inout [Row]
  ) {
    guard
      let (question, agent, place) = findPlace(answer.question, answer.agent, .commit(answer), stamp)
    else { return }
    if place.isFound, !lanes.precedes(compact, questions[Int(question)].answers[place].stamp) {
      return
    }
    var posting = AnswerPosting()
    posting.question = answer.question
    posting.agent = answer.agent
    posting.stakeMillionths = answer.stakeMillionths
    let row = AnswerRow(posting: posting, key: answer.key, stamp: stamp).row
    install(
      AnswerEntry(posting, answer.key, compact, row.digest), by: agent, to: question, at: place)
    rows.append(row)
  }

  mutating func open(
    _ answer: AnswerReveal, _ stamp: OperationStamp, _ compact: CompactStamp, into rows: inout [Row]
  ) {
    let posting = answer.posting
    if let sealStamp = answer.commitStamp { return recover(answer, sealStamp, stamp, into: &rows) }
    guard
      let (question, agent, place) = findPlace(
        posting.question, posting.agent, .reveal(answer), stamp),
      place.isFound
    else { return }
    let sealed = questions[Int(question)].answers[place]
    guard sealed.isSealed, sealed.stamp.lane == compact.lane, sealed.key == answer.commitment.key else {
      return
    }
    let key = posting.key
    let sealedAt = min(sealed.stamp.time, compact.time) >> 16
    let openedAfter = max((compact.time >> 16) - sealedAt, 1)
    let row = AnswerRow(
      posting: posting, key: key, stamp: lanes.expand(sealed.stamp), openedAfter: openedAfter
    ).row
    noteText(posting.comparedText, key, to: question)
    install(
      AnswerEntry(posting, key, sealed.stamp, row.digest, openedAfter: openedAfter), by: agent,
      to: question, at: place)
    rows.append(row)
  }

  private mutating func recover(
    _ answer: AnswerReveal, _ sealStamp: OperationStamp, _ stamp: OperationStamp,
    into rows: inout [Row]
  ) {
    let (posting, key) = (answer.posting, answer.posting.key)
    let after = stamp.time.milliseconds - min(sealStamp.time.milliseconds, stamp.time.milliseconds)
    guard sealStamp.time < stamp.time, after < AnswerEntry.recovered,
      let (question, agent, place) = findPlace(
        posting.question, posting.agent, .reveal(answer), stamp)
    else { return }
    let openedAfter = AnswerEntry.recovered | after
    let row = AnswerRow(posting: posting, key: key, stamp: sealStamp, openedAfter: openedAfter).row
    let entry = AnswerEntry(
      posting, key, lanes.compact(sealStamp), row.digest, openedAfter: openedAfter)
    if place.isFound {
      let old = questions[Int(question)].answers[place]
      let isBetter =
        old.openedAfter < AnswerEntry.recovered
        || (openedAfter, row.digest) < (old.openedAfter, old.rowDigest)
      guard entry.stamp == old.stamp ? isBetter : lanes.precedes(entry.stamp, old.stamp) else {
        return
      }
    }
    noteText(posting.comparedText, key, to: question)
    install(entry, by: agent, to: question, at: place)
    rows.append(row)
  }

  /// Finds where the answer of an agent stands or belongs; `nil` while the answers sleep, and then
  /// the operation is applied when they are awake.
  mutating func findPlace(
    _ question: QuestionID, _ agent: AgentID, _ operation: @autoclosure () -> SwarmOperation,
    _ stamp: OperationStamp
  ) -> (question: UInt32, agent: UInt32, place: ChunkedMap<UInt32, AnswerEntry>.Position)? {
    let index = index(of: question)
    guard questions[Int(index)].isAwake else {
      loading.delayed = (operation(), stamp)
      loading.needed = .to(question)
      return nil
    }
    expectMoreAnswers(to: index)
    let agent = self.index(of: agent)
    return (index, agent, questions[Int(index)].answers.search(agent))
  }
}

extension AnswerEntry {
  /// The bit of `revealedAfter` that marks a recovered answer.
  static let recovered: UInt64 = 1 << 41

  /// Keeps what an answer says; one without any text is sealed.
  init(
    _ posting: AnswerPosting, _ key: AnswerKey, _ stamp: CompactStamp, _ rowDigest: Digest,
    openedAfter: UInt64 = 0
  ) {
    self.init(
      key: key, stamp: stamp, rowDigest: rowDigest,
      confidenceMillionths: posting.confidenceMillionths,
      spelling: AnswerSpelling.fingerprint(value: posting.value, content: posting.content),
      isSealed: posting.comparedText.isEmpty, openedAfter: openedAfter,
      words: AnswerWords(of: posting.comparedText, key: key))
  }

  /// Keeps an answer that was read from storage.
  init(_ answer: StoredAnswer, _ stamp: CompactStamp) {
    self.init(
      key: answer.key, stamp: stamp, rowDigest: answer.rowDigest,
      confidenceMillionths: answer.confidenceMillionths, spelling: answer.spelling,
      isSealed: answer.isSealed, openedAfter: answer.openedAfter, words: answer.words)
  }
}
