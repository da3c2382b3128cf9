internal import Operations
internal import Primitives
package import Records

/// The loading of evicted answers for a paused operation. Nothing else is applied while something
/// is `needed`, and what was read is accepted only if it matches the totals kept at eviction.
struct AnswerLoading {
  /// Evicted answers that must be loaded before the current operation resumes.
  var needed: AnswersWanted?
  /// The number of an agent's evicted answers, when the questions that it answered are needed.
  var evictedCount: UInt32 = 0
  /// Answers that were read and have not been needed yet. For lookup alone.
  var prefetched: [AnswersWanted: AnswersFound] = [:]
  var progress = Waking()
  var isDamaged = false
  /// An operation on an evicted answer, applied as soon as that is loaded.
  var delayed: (operation: SwarmOperation, stamp: OperationStamp)?
  /// The question whose answers were loaded for a review, and are evicted again after it.
  var visited = noIndex

  /// Drops a read that differs from what was evicted, so that it stays wanted; returns false.
  mutating func reject(_ found: AnswersWanted) -> Bool {
    prefetched[found] = nil
    progress = Waking()
    isDamaged = true
    return false
  }
}

/// How far answers that were read are taken back.
struct Waking {
  /// How many of those that were read are done with, words of debates after the answers.
  var next = 0
  var answers = ChunkedMap<UInt32, AnswerEntry>()
  var sealedCount: UInt32 = 0
  var words = ChunkedMap<WordPlace, WordEntry>()
  var texts = AnswerTexts()
  /// Questions that sleep, of those that an agent has answered.
  var sleeping: UInt32 = 0
}

/// Waking: answers at rest come back when an operation needs them.
///
/// The tables pause within the operation and say what they want, which is read together with what
/// follows will want. They take it back in steps; what nothing has needed yet stays as it was read.
/// Answers that sleep do not change, so that it is the same when its turn comes.
extension LiveTables {
  /// What is read ahead at most, in answers; each question counts as some more.
  private static var aheadMax: Int { 16_384 }
  private static var questionCost: Int { 8 }
  /// So many steps and operations are looked through for what is to be read ahead.
  private static var aheadStepsMax: Int { 4_096 }

  /// What the operation at work waits for; nothing else may be applied meanwhile.
  package var wanted: AnswersWanted? {
    loading.needed.flatMap { loading.prefetched[$0] == nil ? $0 : nil }
  }

  /// Whether the last read differs from what was evicted. It is `wanted` still.
  package var areAnswersDamaged: Bool { loading.isDamaged }

  /// What is `wanted`, and what the rest of the operation at work and the operations after it will
  /// want: those of `bundles`, of which the first is left to do from `next` on.
  package func wantedAhead(
    of bundles: some Sequence<SignedBundle>, from next: Int
  ) -> [AnswersWanted] {
    guard let wanted else { return [] }
    var list = ReadingList(wanted, room: LiveTables.aheadMax)
    if case .to(let question) = wanted { add(question, to: &list) }
    for case .answersToQuestion(let question, _) in work.updates.suffix(LiveTables.aheadStepsMax)
      .reversed()
    {
      add(questions[Int(question)].question, to: &list)
    }
    for tombstone in expiry.page?.tombstones.suffix(64).reversed() ?? [] {
      add(tombstone.question, to: &list)
    }
    var (first, steps) = (next, 0)
    for bundle in bundles {
      for operation in bundle.operations.dropFirst(first) {
        guard list.room > 0, steps < LiveTables.aheadStepsMax else { return list.wanted }
        steps += 1
        if let outline = SwarmOperation.peekAction(of: operation) { add(outline.question, to: &list) }
      }
      first = 0
    }
    return list.wanted
  }

  private func add(_ question: QuestionID, to list: inout ReadingList) {
    guard list.room > 0, list.questions.insert(question).inserted, !isAwake(question) else {
      return
    }
    list.room -= answerCount(of: question) + LiveTables.questionCost
    let wanted = AnswersWanted.to(question)
    // One too many for the room is left to be read by itself; the first one is wanted in any case.
    guard list.room >= 0, wanted != list.wanted[0], loading.prefetched[wanted] == nil else {
      return
    }
    list.wanted.append(wanted)
  }

  /// Takes what was read of answers at rest, to go on with it.
  package mutating func load(_ found: [AnswersFound]) {
    precondition(loading.needed != nil, "answers were read that nothing waits for")
    loading.isDamaged = false
    for answers in found { loading.prefetched[answers.wanted] = answers }
  }

  /// Takes back the answers to a question as storage has them; false, and nothing is done, when
  /// they are not those that it let go of. O(n log n) in the answers.
  package mutating func wake(_ question: QuestionID, with stored: StoredAnswers) -> Bool {
    guard let index = indexes.questions[question], !questions[Int(index)].isAwake else {
      preconditionFailure("answers to \(question) are woken that do not sleep")
    }
    // A copy may have been made while others were taken back.
    loading.progress = Waking()
    var effort = Int.max
    return isSleeping(stored, index) && wake(index, with: stored, within: &effort)
  }

  /// Whether the answers to a question are in memory, where it has any.
  package func isAwake(_ question: QuestionID) -> Bool {
    indexes.questions[question].map { questions[Int($0)].isAwake }
      ?? (stored(question)?.sums.answers ?? 0 == 0)
  }

  /// Whether these are the answers to a question that sleep.
  private func isSleeping(_ stored: StoredAnswers, _ question: UInt32) -> Bool {
    stored.list.count == Int(questions[Int(question)].answerCount)
      && stored.mark == questions[Int(question)].mark
  }

  /// The order in which inserting answers moves none of the others.
  mutating func orderByAgent(_ answers: ArraySlice<StoredAnswer>) -> [(
    agent: UInt32, position: Int
  )] {
    answers.indices.map { UInt64(index(of: answers[$0].agent)) << 32 | UInt64($0) }.sorted()
      .map { (UInt32($0 >> 32), Int($0 & 0xffff_ffff)) }
  }

  /// Takes answers back as far as `effort` goes; they are there when all are.
  private mutating func wake(
    _ index: UInt32, with stored: StoredAnswers, within effort: inout Int
  ) -> Bool {
    let judgement = shownJudgement(of: index)
    while loading.progress.next < stored.list.count {
      guard effort > 0 else { return false }
      let next = stored.list[loading.progress.next...].prefix(max(1, effort / StepCost.review))
      for (agent, position) in orderByAgent(next) {
        let answer = stored.list[position]
        var entry = AnswerEntry(answer, lanes.compact(answer.stamp))
        entry.standing = shownStanding(of: answer, by: agent, under: judgement)
        loading.progress.answers[agent] = entry
        if let text = answer.text { loading.progress.texts[answer.key] = text }
        loading.progress.sealedCount += answer.isSealed ? 1 : 0
      }
      loading.progress.next += next.count
      effort -= next.count * StepCost.review
    }
    while loading.progress.next < stored.list.count + stored.words.count {
      guard effort > 0 else { return false }
      let word = stored.words[loading.progress.next - stored.list.count]
      let (place, entry) = entry(of: word)
      loading.progress.words[place] = entry
      if let text = word.text { loading.progress.texts[word.key] = text }
      loading.progress.next += 1
      effort -= StepCost.review
    }
    questions[Int(index)].answers = loading.progress.answers
    questions[Int(index)].words = loading.progress.words
    if !loading.progress.texts.isEmpty { texts[index] = loading.progress.texts }
    questions[Int(index)].sealedCount = loading.progress.sealedCount
    questions[Int(index)].isAwake = true
    work.earlier?.questions[index]?.answers = loading.progress.answers
    loading.progress = Waking()
    return true
  }
}

/// What is to be read in one go.
private struct ReadingList {
  var wanted: [AnswersWanted]
  /// How much more may be read.
  var room: Int
  /// For lookup alone.
  var questions: Set<QuestionID> = []

  init(_ first: AnswersWanted, room: Int) {
    wanted = [first]
    self.room = room
  }
}

// MARK: - Within an operation

extension LiveTables {
  /// Takes back what the operation at work needs, as far as it was read and `effort` goes; true
  /// when nothing is lacking.
  mutating func recall(within effort: inout Int) -> Bool {
    guard let needed = loading.needed else { return true }
    switch loading.prefetched[needed] {
    case .to(let question, let answers)?:
      guard let index = indexes.questions[question], isSleeping(answers, index) else {
        return loading.reject(needed)
      }
      guard wake(index, with: answers, within: &effort) else { return false }
      if loading.delayed == nil { loading.visited = index }
    case .by(_, let questions)?:
      guard considerAnswers(to: questions, within: &effort) else { return false }
      guard loading.progress.sleeping == loading.evictedCount else {
        work.updates.removeLast(Int(loading.progress.sleeping))
        return loading.reject(needed)
      }
      loading.progress = Waking()
    case .questions(_, let questions)?:
      while loading.progress.next < questions.count {
        guard effort > 0 else { return false }
        _ = loadedIndex(of: questions[loading.progress.next], within: &effort)
        loading.progress.next += 1
      }
      loading.progress = Waking()
    case .postponed(_, let operations)?: open(operations)
    case .requests(let questions, let rows)?: collect(requests: rows, about: questions)
    case nil: return false
    }
    loading.prefetched[needed] = nil
    loading.needed = nil
    return true
  }

  private mutating func loadedIndex(of question: QuestionID, within effort: inout Int) -> UInt32? {
    if indexes.questions[question] == nil, let stored = stored(question) {
      load(stored)
      effort -= StepCost.loadQuestion
    }
    return indexes.questions[question]
  }

  /// Leaves to review the answers to those questions that sleep.
  private mutating func considerAnswers(
    to found: [QuestionID], within effort: inout Int
  ) -> Bool {
    while loading.progress.next < found.count {
      guard effort > 0 else { return false }
      if let index = loadedIndex(of: found[loading.progress.next], within: &effort),
        !questions[Int(index)].isAwake
      {
        considerAnswers(to: index)
        loading.progress.sleeping += 1
      }
      loading.progress.next += 1
      effort -= StepCost.review
    }
    return true
  }

  /// Has the answers to a question woken, to be reviewed; unless the operation at work has done so.
  mutating func wakeToReview(_ question: UInt32) {
    precondition(work.earlier != nil, "an operation that cannot wait needs answers that sleep")
    if questions[Int(question)].changed == totals.appliedOperations { return }
    work.updates.append(.answersToQuestion(question, from: 0))
    loading.needed = .to(questions[Int(question)].question)
  }

  /// Ends a review of answers. Those that were woken for it sleep again, unless their question is
  /// open now: then it leaves rest when the operation is done.
  mutating func endReview(of question: UInt32) {
    let isVisit = loading.visited == question
    if isVisit {
      questions[Int(question)].changed = totals.appliedOperations
      loading.visited = noIndex
    }
    // A ground truth ends a question, also if it is younger than the horizon.
    let isResolved = isVisit && questions[Int(question)].effective != noIndex
    if questions[Int(question)].isEvicted, !isResolved, !isOver(question) {
      eviction.reopened.append(question)
    } else if isVisit {
      sleep(question)
    }
  }
}
