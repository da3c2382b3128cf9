package import Operations
internal import Primitives
package import Records

/// Applying in steps: the tables pause within an operation, and readers see it whole or not at all.
///
/// They also pause where an operation needs answers that sleep: `wanted` says which, and `goOn`
/// goes on once they were given to `take`.
extension LiveTables {
  /// Applies the operations of a bundle from `next` on, as far as `effort` goes, which is counted
  /// in about microseconds; true when all are applied.
  ///
  /// The rows are those of applying the bundle at once, whatever the effort of each call. Nothing
  /// else may be applied before the bundle is.
  package mutating func apply(
    _ bundle: SignedBundle, from next: inout Int, within effort: inout Int,
    into rows: inout [Row]
  ) -> Bool {
    var prepared: [PreparedOperation] = []
    return apply(bundle, from: &next, within: &effort, into: &rows, prepared: &prepared)
  }

  /// The same, and appends each operation to `prepared`.
  package mutating func apply(
    _ bundle: SignedBundle, from next: inout Int, within effort: inout Int, into rows: inout [Row],
    prepared: inout [PreparedOperation]
  ) -> Bool {
    if next == 0 { note(bundle.header.node, of: bundle.header.lane) }
    var isWhole = goOn(within: &effort, into: &rows)
    while isWhole, next < bundle.operations.count, effort > 0 {
      let operation = PreparedOperation(
        bundle.operations[next], at: bundle.stamp(ofOperation: next)
      ) { canonicalForms.entry(for: $0) }
      prepared.append(operation)
      isWhole = apply(operation, within: &effort, into: &rows)
      next += 1
    }
    return isWhole && next == bundle.operations.count
  }

  /// Applies every operation of a bundle at once, and reads the answers at rest that they need: for
  /// who may wait.
  package mutating func apply(
    _ bundle: SignedBundle, into rows: inout [Row], reading source: some RowSource
  ) throws {
    var next = 0
    var effort = Int.max
    while !apply(bundle, from: &next, within: &effort, into: &rows) {
      guard let wanted else { preconditionFailure("applying a bundle stops for nothing") }
      guard !loading.isDamaged else {
        throw RestoreError(LiveTables.answerSchema.number, .wrongHash)
      }
      load(try source.find([wanted]))
    }
  }

  /// Applies an operation as far as `effort` goes. When that is not all of it, `goOn` does the
  /// rest, after what is `wanted`, and before anything else is applied.
  package mutating func apply(
    _ operation: [UInt8], at stamp: OperationStamp, within effort: inout Int,
    into rows: inout [Row]
  ) -> Bool {
    apply(PreparedOperation(operation, at: stamp), within: &effort, into: &rows)
  }

  private mutating func apply(
    _ operation: PreparedOperation, within effort: inout Int, into rows: inout [Row]
  ) -> Bool {
    work.isStepwise = true
    effort -= begin(operation, into: &rows)
    work.isStepwise = false
    return goOn(within: &effort, into: &rows)
  }

  /// Does what is left of the operation at work, as far as `effort` goes; true when nothing is.
  package mutating func goOn(within effort: inout Int, into rows: inout [Row]) -> Bool {
    guard finishRest(within: &effort) else { return false }
    repeat {
      guard recall(within: &effort) else { return false }
      if let (operation, stamp) = loading.delayed.take() {
        dispatch(operation, at: stamp, into: &rows)
      }
      review(within: &effort)
    } while loading.needed != nil
    guard work.updates.isEmpty else { return false }
    if !defersScores, hasUnwrittenScores {
      if work.earlier == nil {
        writeScores(into: &rows)
      } else {
        writeDeferredScores(within: &effort, into: &rows)
      }
      if hasUnwrittenScores { return false }
    }
    if let fact = work.earlier?.fact {
      work.earlier = nil
      complete(fact)
    }
    while let question = eviction.reopened.popLast() {
      beginRise(of: question)
      guard finishRest(within: &effort) else { return false }
    }
    return true
  }

  /// Notes that an operation replaced a fact from which `isLong` much follows.
  mutating func replaced(_ fact: ReplacedFact, isLong: Bool) {
    if isLong && work.isStepwise {
      precondition(work.earlier == nil, "I9: an operation was applied within another one")
      work.earlier = EarlierView(fact, lessons, grounds)
    } else {
      complete(fact)
    }
  }

  /// Makes a fact count wherever it is looked for.
  private mutating func complete(_ fact: ReplacedFact) {
    switch fact {
    case .registration(let index, let old):
      if old == nil { totals.registeredAgents += 1 }
      totals.registeredAnswerers += agents[Int(index)].may(.answer) ? 1 : 0
      totals.registeredAnswerers -= old?.capabilities.contains(.answer) == true ? 1 : 0
      moveToken(of: index, from: old?.tokenDigest)
    case .posting(_, let old): if old == nil { totals.postedQuestions += 1 }
    case .resolution, .expiry: break
    }
  }
}

// MARK: - What readers see

extension LiveTables {
  func shownRegistration(of agent: UInt32) -> AgentEntry.Registered? {
    if case .registration(agent, let old)? = work.earlier?.fact { return old }
    return agents[Int(agent)].registration
  }

  func shownPosting(of question: UInt32) -> QuestionEntry.Posted? {
    if case .posting(question, let old)? = work.earlier?.fact { return old }
    return questions[Int(question)].posted
  }

  func shownResolution(_ resolution: UInt32) -> ResolutionEntry {
    if case .resolution(resolution, let old?)? = work.earlier?.fact { return old }
    return resolutions[Int(resolution)]
  }

  var shownResolutions: Int {
    if case .resolution(_, nil)? = work.earlier?.fact { return totals.resolutions - 1 }
    return totals.resolutions
  }

  func shownScore(of agent: UInt32) -> Score {
    if work.earlier != nil, let score = work.earlier?.scores[agent] { return score }
    return agents[Int(agent)].score
  }

  func shownSums(of question: UInt32) -> EarlierView.Question {
    if work.earlier != nil, let sums = work.earlier?.questions[question] { return sums }
    return questions[Int(question)].sums
  }

  /// The answers to a question that are in memory.
  func shownAnswers(to question: UInt32) -> ChunkedMap<UInt32, AnswerEntry> {
    if work.earlier != nil, let answers = work.earlier?.questions[question]?.answers {
      return answers
    }
    return questions[Int(question)].answers
  }

  /// Keeps what is about to change, as it was before the operation.
  mutating func keepEarlier(agent: UInt32) {
    work.earlier?.keep(agents[Int(agent)].score, of: agent)
  }

  mutating func keepEarlier(question: UInt32) {
    guard work.earlier != nil, work.earlier?.questions[question] == nil else { return }
    work.earlier?.questions[question] = questions[Int(question)].sums
  }
}
