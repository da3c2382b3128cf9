internal import Operations
internal import Primitives
package import Records

/// Settlement: what the facts together mean for answers and scores (I2 to I5).
///
/// Each answer remembers what it contributes, so a change of any fact takes the old contribution
/// away and adds the new one, and sums never have to be rebuilt.
extension LiveTables {
  /// Leaves to do what depends on capabilities of an agent that changed.
  mutating func considerDependents(of agent: UInt32, _ changed: Capabilities) {
    let entry = agents[Int(agent)]
    // The last one first: questions at rest are reviewed once, when the others have had their say.
    if changed.contains(.answer), entry.answerCount > 0 {
      work.updates.append(.answersOfAgent(agent, from: 0, awake: 0))
    }
    guard entry.hasQuestions, !changed.isDisjoint(with: [.ask, .resolve]) else { return }
    work.updates.append(.questionsOfAgent(agent, changed, from: 0))
    if hasUnloaded { work.updates.append(.loadQuestions(of: agent)) }
  }

  /// Leaves to review every answer to a question.
  mutating func considerAnswers(to question: UInt32) {
    if questions[Int(question)].answerCount > 0 {
      work.updates.append(.answersToQuestion(question, from: 0))
    } else {
      endLesson(of: question, with: judgement(of: question)?.lesson)
    }
  }

  /// Does what follows from the operation at work, as far as `effort` goes.
  mutating func review(within effort: inout Int) {
    while loading.needed == nil, !work.mayPause(effort), let consequence = work.updates.popLast() {
      switch consequence {
      case .loadQuestions(let agent): loading.needed = .questions(of: agents[Int(agent)].agent)
      case .questionsOfAgent(let agent, let changed, let question):
        guard question < questions.count else { continue }
        work.updates.append(.questionsOfAgent(agent, changed, from: question + 1))
        let isElected = changed.contains(.resolve) && electResolution(of: question)
        if isElected || changed.contains(.ask) && questions[Int(question)].posted?.asker == agent {
          considerAnswers(to: question)
        }
        effort -= StepCost.review
      case .answersOfAgent(let agent, let first, let awake):
        review(answersOfAgent: agent, from: first, awake, within: &effort)
      case .answersToQuestion(let question, let first):
        if questions[Int(question)].isAwake {
          review(answersToQuestion: question, from: first, within: &effort)
        } else {
          wakeToReview(question)
        }
      }
    }
  }

  /// Does all that follows from the operation at work.
  mutating func reviewAll() {
    var effort = Int.max
    review(within: &effort)
  }

  /// Reviews the answers of an agent as far as `effort` goes: those in memory, of which `awake` are
  /// to questions at rest, then those that sleep.
  private mutating func review(
    answersOfAgent agent: UInt32, from first: UInt32, _ awake: UInt32, within effort: inout Int
  ) {
    var awake = awake
    for question in first..<UInt32(questions.count) {
      guard !work.mayPause(effort) else {
        work.updates.append(.answersOfAgent(agent, from: question, awake: awake))
        return
      }
      // Most questions sleep, which is seen at once.
      if question.isMultiple(of: 64) { effort -= StepCost.review }
      let place = questions[Int(question)].answers.search(agent)
      guard place.isFound else { continue }
      if questions[Int(question)].isEvicted { awake += 1 }
      keepEarlier(question: question)
      review(
        at: place, by: agent, to: question, under: judgement(of: question),
        questions[Int(question)].lesson)
      effort -= StepCost.review
    }
    loading.evictedCount = agents[Int(agent)].atRest.answers - awake
    if loading.evictedCount > 0 { loading.needed = .by(agents[Int(agent)].agent) }
  }

  /// Reviews the answers to a question as far as `effort` goes.
  private mutating func review(
    answersToQuestion question: UInt32, from first: UInt32, within effort: inout Int
  ) {
    let judgement = judgement(of: question)
    let lesson = judgement?.lesson
    keepEarlier(question: question)
    var next = questions[Int(question)].answers.position(from: first)
    while let place = next {
      let agent = questions[Int(question)].answers.key(at: place)
      guard !work.mayPause(effort) else {
        work.updates.append(.answersToQuestion(question, from: agent))
        return
      }
      review(at: place, by: agent, to: question, under: judgement, lesson)
      next = questions[Int(question)].answers.position(after: place)
      effort -= StepCost.review
    }
    endLesson(of: question, with: lesson)
    endReview(of: question)
  }

  /// Finds the effective resolution of a question (I2); says whether it is another than before.
  @discardableResult
  mutating func electResolution(of question: UInt32) -> Bool {
    let best = bestResolution(of: question) { [agents] in agents[Int($0)].may(.resolve) }
    guard questions[Int(question)].effective != best else { return false }
    keepEarlier(question: question)
    questions[Int(question)].effective = best
    if questions[Int(question)].restsAfter != nil { scheduleRest(of: question) }
    return true
  }

  /// The earliest resolution of a question that names a choice, by an agent that `mayResolve`.
  func bestResolution(of question: UInt32, mayResolve: (UInt32) -> Bool) -> UInt32 {
    var (best, next) = (noIndex, questions[Int(question)].firstResolution)
    guard next != noIndex, let posted = questions[Int(question)].posted else { return noIndex }
    while next != noIndex {
      let entry = resolutions[Int(next)]
      if mayResolve(entry.resolver), posted.offers(entry.key),
        best == noIndex || lanes.precedes(entry.stamp, resolutions[Int(best)].stamp)
      {
        best = next
      }
      next = entry.nextOfQuestion
    }
    return best
  }

  /// Replaces an answer's contribution by what the facts now say.
  private mutating func review(
    at place: ChunkedMap<UInt32, AnswerEntry>.Position, by agent: UInt32, to question: UInt32,
    under judgement: Judgement?, _ lesson: Lesson?
  ) {
    let answer = questions[Int(question)].answers[place]
    let new = standing(of: answer, by: agent, under: judgement)
    teach(
      new.taught(answer.key, under: lesson),
      insteadOf: answer.standing.taught(answer.key, under: questions[Int(question)].lesson),
      by: agent, to: question)
    if answer.standing == new { return }
    questions[Int(question)].answers[place].standing = new
    questions[Int(question)].changed = totals.appliedOperations
    settle(by: agent, to: question, from: answer.standing, to: new)
  }

  /// Takes what an answer contributed away and adds what it contributes.
  mutating func settle(
    by agent: UInt32, to question: UInt32, from old: AnswerStanding, to new: AnswerStanding
  ) {
    if old == new { return }
    keepEarlier(agent: agent)
    if old.contains(.counted) != new.contains(.counted) {
      LiveTables.move(&questions[Int(question)].answersCounted, .counted, from: old, to: new)
      if questions[Int(question)].isEvicted {
        LiveTables.move(&agents[Int(agent)].atRest.answersCounted, .counted, from: old, to: new)
        noteSums(by: agent, to: question)
      }
    }
    LiveTables.move(&agents[Int(agent)].answersCounted, .counted, from: old, to: new)
    LiveTables.move(&agents[Int(agent)].resolvedAnswers, .resolved, from: old, to: new)
    LiveTables.move(&agents[Int(agent)].correct, .correct, from: old, to: new)
    // The row holds the sums over resolved questions only, so that an answer writes one row.
    if old.subtracting(.counted) == new.subtracting(.counted) { return }
    markScore(of: agent)
    grounds.records += 1
  }

  private static func move(
    _ sum: inout UInt32, _ bit: AnswerStanding, from old: AnswerStanding, to new: AnswerStanding
  ) {
    switch (old.contains(bit), new.contains(bit)) {
    case (false, true): sum += 1
    case (true, false): sum -= 1
    case (true, true), (false, false): break
    }
  }

  mutating func markScore(of agent: UInt32) {
    if agents[Int(agent)].isScoreDirty { return }
    agents[Int(agent)].isScoreDirty = true
    work.dirtyScores.append(agent)
  }

  /// Whether scores or lessons have changed since their rows were written.
  package var hasUnwrittenScores: Bool { !work.dirtyScores.isEmpty || !work.changedLessons.isEmpty }

  /// Writes the rows of scores and lessons that changed (I5, I10).
  package mutating func writeScores(into rows: inout [Row]) {
    var effort = Int.max
    writeDeferredScores(within: &effort, into: &rows)
  }

  /// Writes rows of scores and lessons that changed, as far as `effort` goes.
  package mutating func writeDeferredScores(within effort: inout Int, into rows: inout [Row]) {
    while effort > 0, let index = work.dirtyScores.popLast() {
      agents[Int(index)].isScoreDirty = false
      // A placeholder has no counted answers: no row until it is registered.
      guard agents[Int(index)].registration != nil else { continue }
      effort -= StepCost.scoreRow
      let row = ScoreRow(agents[Int(index)]).row
      let digest = row.digest
      let old = agents[Int(index)].scoreDigest
      if old == digest { continue }
      rowHash.replace(old, with: digest)
      agents[Int(index)].scoreDigest = digest
      rows.append(row)
    }
    writeLessons(within: &effort, into: &rows)
  }
}
