internal import Crypto
internal import Primitives
package import Records

/// The schedule by which answers to ended questions leave memory. A question is in `schedule`
/// exactly when its `restsAfter` is set, and no operation is applied while there is a `current`
/// one.
struct Eviction {
  /// Questions with answers in memory, by the time after which they may be evicted.
  var schedule = ChunkedMap<EvictionDue, Void>()
  /// The question that is being evicted or made resident again, and the next agent to do.
  var current: (question: UInt32, next: UInt32)?
  /// Evicted questions that the current operation has opened again.
  var reopened: [UInt32] = []
  /// The time before which ended questions were last evicted.
  var horizon: UInt64 = 0
  /// The entry of `schedule` that `noteSettled` looked at last.
  var swept = EvictionDue(time: 0, question: 0)
  /// Evicted totals whose rows are to be written.
  var dirtySums: (questions: [UInt32], agents: [UInt32]) = ([], [])
}

/// When a question may rest, in the order in which they may.
struct EvictionDue: Comparable {
  let time: UInt64
  let question: UInt32

  static func < (left: EvictionDue, right: EvictionDue) -> Bool {
    left.time != right.time ? left.time < right.time : left.question < right.question
  }
}

/// Rest: answers to questions that are over leave the memory.
///
/// ```
///  answered ──► restless ── over, stored ──► at rest: sums stay, answers sleep
///                   ▲                          │ ▲
///                   │     something needs them ▼ │ done
///                   └──────── open again ─── awake
/// ```
///
/// Of a question at rest a start reads the sums instead of the answers. They follow whatever its
/// answers do, awake or not. While answers sleep, what they were judged by stays as it is, so that
/// their standings are found again when they wake. A question is at rest only when it is over.
extension LiveTables {
  /// How long answers stay for a question that is not posted yet, in milliseconds.
  private static var patienceMilliseconds: UInt64 { 60_000 }
  /// How long answers stay after one that came when their question was over, in milliseconds.
  private static var lingerMilliseconds: UInt64 { 10_000 }

  /// Lets the answers to a question go, all of which must be in storage, and keeps their sums.
  /// O(answers).
  package mutating func rest(_ question: QuestionID) {
    guard let index = indexes.questions[question] else { return }
    var effort = Int.max
    beginRest(of: index)
    _ = finishRest(within: &effort)
  }

  /// Lets the answers go to questions that ended before a time, in milliseconds since 1970, as far
  /// as `effort` goes; those stay of which one came after the first `stored` operations. True when
  /// none is left that could go.
  package mutating func rest(
    endedBefore milliseconds: UInt64, stored operations: Int, within effort: inout Int
  ) -> Bool {
    precondition(
      work.earlier == nil && loading.needed == nil, "answers are let go of within an operation")
    eviction.horizon = milliseconds
    expiry.recentRequests.removeAll { $0.operation <= operations }
    guard finishRest(within: &effort) else { return false }
    while let due = eviction.schedule.first?.key, due.time < milliseconds {
      guard effort > 0 else { return false }
      effort -= StepCost.review
      if questions[Int(due.question)].changed > operations {
        scheduleRest(of: due.question, after: milliseconds)
      } else {
        beginRest(of: due.question)
        guard finishRest(within: &effort) else { return false }
      }
    }
    return true
  }

  /// Ends, at a time, some of the questions that the ledger has settled: the tables know nothing of
  /// a closing, and would keep their answers until the deadline. Successive calls visit all.
  package mutating func noteSettled(_ phases: FinalPhases, at milliseconds: UInt64) {
    let next = eviction.schedule.entries(after: eviction.swept).prefix(512).map(\.key)
    eviction.swept = next.count < 512 ? EvictionDue(time: 0, question: 0) : next[next.count - 1]
    for due in next
    where due.time > milliseconds && questions[Int(due.question)].settledAt == .max
      && phases.isSettled(questions[Int(due.question)].question)
    {
      questions[Int(due.question)].settledAt = milliseconds
      scheduleRest(of: due.question, after: milliseconds)
    }
  }

  private mutating func beginRest(of index: UInt32) {
    precondition(eviction.current == nil, "two questions are laid to rest at once")
    // Answers that were read ahead may have changed since they woke.
    loading.prefetched = [:]
    scheduleRest(of: index, after: nil)
    guard questions[Int(index)].isAwake, questions[Int(index)].answerCount > 0 else { return }
    if questions[Int(index)].isEvicted { sleep(index) } else { eviction.current = (index, 0) }
  }

  /// Has a question leave rest, whose answers are awake.
  mutating func beginRise(of index: UInt32) {
    precondition(eviction.current == nil, "a question rises while another one is laid to rest")
    // It may have been opened twice.
    guard questions[Int(index)].isEvicted else { return }
    precondition(questions[Int(index)].isAwake, "an open question sleeps")
    scheduleRest(of: index)
    eviction.current = (index, 0)
  }

  /// Goes on with the question that is being laid to rest or rises, if any, as far as `effort`
  /// goes; true when that is done. Until then nothing is applied and no sums are written.
  package mutating func finishRest(within effort: inout Int) -> Bool {
    guard let (index, first) = eviction.current else { return true }
    let place = Int(index)
    let isRising = questions[place].isEvicted
    var next = questions[place].answers.position(from: first)
    while let position = next {
      let agent = questions[place].answers.key(at: position)
      guard effort > 0 else {
        eviction.current = (index, agent)
        return false
      }
      effort -= StepCost.review
      let isCounted = questions[place].answers[position].standing.contains(.counted)
      if isRising {
        agents[Int(agent)].atRest.answers -= 1
        agents[Int(agent)].atRest.answersCounted -= isCounted ? 1 : 0
      } else {
        agents[Int(agent)].atRest.answers += 1
        agents[Int(agent)].atRest.answersCounted += isCounted ? 1 : 0
      }
      noteSums(by: agent, to: index)
      next = questions[place].answers.position(after: position)
    }
    eviction.current = nil
    questions[place].isEvicted = !isRising
    let mark = rowHash.isEnabled ? questions[place].mark : 0
    if isRising {
      rowHash.startMark &+= mark
    } else {
      rowHash.startMark &-= mark
      sleep(index)
    }
    return true
  }

  mutating func sleep(_ index: UInt32) {
    questions[Int(index)].answers = ChunkedMap()
    questions[Int(index)].words = ChunkedMap()
    texts[index] = nil
    questions[Int(index)].sealedCount = 0
    questions[Int(index)].isAwake = false
    work.earlier?.questions[index]?.answers = nil
  }
}

// MARK: - Sums at rest

extension LiveTables {
  /// Replaces the row of an answer in the hashes.
  mutating func replaceAnswer(_ old: Digest?, with new: Digest, to question: UInt32) {
    rowHash.replace(old, with: new)
    let change = new.words.0 &- (old?.words.0 ?? 0)
    questions[Int(question)].mark &+= change
    guard questions[Int(question)].isEvicted else { return }
    if rowHash.isEnabled { rowHash.startMark &-= change }
    noteSums(ofQuestion: question)
  }

  /// Counts an answer that was not there.
  mutating func countAnswer(by agent: UInt32, to question: UInt32) {
    totals.answers += 1
    questions[Int(question)].answerCount += 1
    agents[Int(agent)].answerCount += 1
    if questions[Int(question)].isEvicted {
      agents[Int(agent)].atRest.answers += 1
      noteSums(by: agent, to: question)
    } else if questions[Int(question)].answerCount == 1, !restoration.isActive {
      // A start reads the answers to questions that have such a row and are not at rest.
      noteSums(ofQuestion: question)
      scheduleRest(of: question)
    }
  }

  /// When a question is over: at its deadline or with its true answer; `nil` when it is not posted.
  func end(of question: UInt32) -> UInt64? {
    guard let deadline = questions[Int(question)].posted?.deadlineMilliseconds else { return nil }
    let effective = questions[Int(question)].effective
    return effective == noIndex
      ? deadline : min(deadline, resolutions[Int(effective)].stamp.time >> 16)
  }

  /// The same for a question whose answers are awake; one that is not posted is over when it will
  /// hardly be.
  private func expectedEnd(of question: UInt32) -> UInt64 {
    if let end = end(of: question) { return min(end, questions[Int(question)].settledAt) }
    let answered = (questions[Int(question)].answers.first?.value.stamp.time ?? 0) >> 16
    return answered + LiveTables.patienceMilliseconds
  }

  /// Whether a question whose answers are awake was over when answers were last let go of.
  func isOver(_ question: UInt32) -> Bool { expectedEnd(of: question) < eviction.horizon }

  /// Has a question rest when it is over. When it is already, others may still answer it: a node
  /// that catches up hears the past, where each answer would wake all before it.
  mutating func scheduleRest(of question: UInt32) {
    let end = expectedEnd(of: question)
    scheduleRest(
      of: question,
      after: end < eviction.horizon ? eviction.horizon + LiveTables.lingerMilliseconds : end)
  }

  /// Takes note that a question gets an answer while the others are awake.
  mutating func expectMoreAnswers(to question: UInt32) {
    // The first one is taken care of when it is counted.
    guard questions[Int(question)].answerCount > 0 else { return }
    if isOver(question) {
      scheduleRest(of: question)
    } else if questions[Int(question)].isEvicted {
      // By a wrong clock it came to rest too early.
      eviction.reopened.append(question)
    }
  }

  mutating func scheduleRest(of question: UInt32, after time: UInt64?) {
    if let old = questions[Int(question)].restsAfter {
      eviction.schedule[EvictionDue(time: old, question: question)] = nil
    }
    questions[Int(question)].restsAfter = time
    if let time { eviction.schedule[EvictionDue(time: time, question: question)] = () }
  }

  /// Has the sums written that an answer to a question at rest is part of.
  mutating func noteSums(by agent: UInt32, to question: UInt32) {
    noteSums(ofQuestion: question)
    if !rowHash.isEnabled || agents[Int(agent)].atRest.areDirty { return }
    agents[Int(agent)].atRest.areDirty = true
    eviction.dirtySums.agents.append(agent)
  }

  mutating func noteSums(ofQuestion question: UInt32) {
    // Who commits to the rows in another way keeps no sums.
    if !rowHash.isEnabled || questions[Int(question)].areSumsDirty { return }
    questions[Int(question)].areSumsDirty = true
    eviction.dirtySums.questions.append(question)
  }

  /// Whether rows of sums are to be written.
  package var hasUnwrittenSums: Bool {
    !eviction.dirtySums.questions.isEmpty || !eviction.dirtySums.agents.isEmpty
  }

  /// Writes rows of sums at rest that changed, as far as `effort` goes; true when none is left.
  package mutating func writeSums(within effort: inout Int, into rows: inout [Row]) -> Bool {
    while effort > 0, let index = eviction.dirtySums.questions.popLast() {
      questions[Int(index)].areSumsDirty = false
      questions[Int(index)].batch = unloading.batch
      rows.append(LiveTables.sumsRow(of: questions[Int(index)]))
      effort -= StepCost.sumsRow
    }
    while effort > 0, let index = eviction.dirtySums.agents.popLast() {
      agents[Int(index)].atRest.areDirty = false
      rows.append(LiveTables.sumsRow(of: agents[Int(index)]))
      effort -= StepCost.sumsRow
    }
    return !hasUnwrittenSums
  }

  /// Completes a step that changes rows with what a start needs beside them: the sums at rest, the
  /// mark over what it reads, and the hash over all rows.
  package mutating func complete(_ batch: inout StorageBatch) {
    precondition(eviction.current == nil, "a step is completed while a question is laid to rest")
    loading.prefetched = [:]
    writeScores(into: &batch.rows)
    var effort = Int.max
    _ = writeSums(within: &effort, into: &batch.rows)
    unloading.batch = batch.sequence + 1
    guard !batch.rows.isEmpty else { return }
    batch.rows.append(markRow)
    batch.rowSet = rowHash.set.bytes
  }
}

/// Forgetting: for who commits to the rows in another way and takes answers to questions that are
/// over for what they are, as the final ledger does.
///
/// Of answers that are forgotten only the scores of their agents stay. So tables that forgot
/// answers are those of a start that did not read them.
extension LiveTables {
  /// Forgets the answers to a question. O(answers).
  package mutating func forget(answersTo question: QuestionID) {
    precondition(!rowHash.isEnabled, "the hash over all rows is over answers that are forgotten")
    guard let index = indexes.questions[question] else { return }
    let place = Int(index)
    for (agent, answer) in questions[place].answers {
      agents[Int(agent)].answerCount -= 1
      if answer.standing.contains(.counted) { agents[Int(agent)].answersCounted -= 1 }
    }
    if let time = questions[place].restsAfter {
      eviction.schedule[EvictionDue(time: time, question: index)] = nil
    }
    totals.answers -= Int(questions[place].answerCount)
    questions[place].answers = ChunkedMap()
    questions[place].words = ChunkedMap()
    texts[index] = nil
    questions[place].sealedCount = 0
    questions[place].answerCount = 0
    questions[place].answersCounted = 0
    questions[place].mark = 0
    questions[place].restsAfter = nil
  }

  /// Takes back answers to a question without a true answer; those that are known stay. Of what was
  /// said in debates only the texts come back: the true answer is compared with them, too.
  package mutating func remember(_ stored: StoredAnswers, to question: QuestionID) {
    precondition(!rowHash.isEnabled, "the hash over all rows is over answers that come back")
    let question = index(of: question)
    for word in stored.words { keep(word.text, word.key, to: question) }
    for answer in stored.list where answer.text != nil {
      keep(answer.text, answer.key, to: question)
    }
    let order = orderByAgent(stored.list[...])
    let judgement = judgement(of: question)
    for (agent, position) in order {
      let answer = stored.list[position]
      let place = questions[Int(question)].answers.search(agent)
      if place.isFound { continue }
      install(
        AnswerEntry(answer, lanes.compact(answer.stamp)), by: agent, to: question, at: place,
        under: judgement)
    }
  }
}
