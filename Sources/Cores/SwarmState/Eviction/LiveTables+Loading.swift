internal import Operations
internal import Primitives
package import Records

/// The state of loading evicted (on-disk) answers for a paused operation. Nothing else is applied
/// while `request` is set, and a read is accepted only if it matches the totals kept at eviction.
struct AnswerLoading {
  /// Evicted answers that must be loaded before the current operation resumes.
  var request: LoadRequest?
  /// The expected number of evicted answers in the result of an `answeredBy` request.
  var evictedCount: UInt32 = 0
  /// Answers that were read ahead of need. Used only for lookup.
  var prefetched: [LoadRequest: LoadResult] = [:]
  var progress = LoadProgress()
  var isCorrupt = false
  /// An operation on an evicted answer, applied as soon as that is loaded.
  var pausedOperation: (operation: SwarmOperation, stamp: OperationStamp)?
  /// The question whose answers were loaded for a review (re-evaluation), and are evicted
  /// afterwards.
  var reviewedQuestion = noIndex

  /// Drops a read that differs from the evicted data, leaving the load pending. Returns `false`.
  mutating func reject(_ failedRequest: LoadRequest) -> Bool {
    prefetched[failedRequest] = nil
    progress = LoadProgress()
    isCorrupt = true
    return false
  }
}

/// The partial result of an incremental load.
struct LoadProgress {
  /// The number of items processed: answers first, then debate messages.
  var next = 0
  var answers = ChunkedMap<UInt32, AnswerEntry>()
  var unrevealedCount: UInt32 = 0
  var passCount: UInt32 = 0
  var messages = ChunkedMap<DebateEntryKey, DebateEntry>()
  var texts = AnswerTexts()
  /// The number of non-resident questions among those that the agent answered.
  var evictedCount: UInt32 = 0
}

/// On-demand loading of evicted answers.
///
/// The tables pause the operation and request a read, batched with prefetches for later work.
/// Results are installed incrementally, and prefetched ones only when needed. Answers cannot change
/// while they are out of memory, so prefetched results stay valid.
extension LiveTables {
  /// The prefetch limit in answers; each question also costs `questionCost`.
  private static var prefetchMax: Int { 16_384 }
  private static var questionCost: Int { 8 }
  /// The maximum number of updates, and of operations, scanned for prefetching.
  private static var prefetchScanMax: Int { 4_096 }

  /// The read that the current operation awaits; nothing else may be applied meanwhile.
  package var pendingLoad: LoadRequest? {
    loading.request.flatMap { loading.prefetched[$0] == nil ? $0 : nil }
  }

  /// Whether the last read differs from the evicted data. The load is then still pending.
  package var areAnswersCorrupt: Bool { loading.isCorrupt }

  /// Returns the pending load, plus prefetches for the rest of the current operation and for
  /// `bundles`, starting at operation `next` of the first.
  package func loadRequests(
    of bundles: some Sequence<SignedBundle>, from next: Int
  ) -> [LoadRequest] {
    guard let pendingLoad else { return [] }
    var list = PrefetchList(pendingLoad, capacity: LiveTables.prefetchMax)
    if case .answersTo(let question) = pendingLoad { add(question, to: &list) }
    for case .answersToQuestion(let question, _) in work.updates.suffix(LiveTables.prefetchScanMax)
      .reversed()
    {
      add(questions[Int(question)].question, to: &list)
    }
    for tombstone in expiry.page?.tombstones.suffix(64).reversed() ?? [] {
      add(tombstone.question, to: &list)
    }
    for ruling in expiry.page?.rulings.suffix(64).reversed() ?? [] {
      add(ruling.slot.question, to: &list)
    }
    var (first, steps) = (next, 0)
    for bundle in bundles {
      for operation in bundle.payloads.dropFirst(first) {
        guard list.capacity > 0, steps < LiveTables.prefetchScanMax else { return list.requests }
        steps += 1
        if let header = SwarmOperation.peekAction(of: operation) { add(header.question, to: &list) }
      }
      first = 0
    }
    return list.requests
  }

  private func add(_ question: QuestionID, to list: inout PrefetchList) {
    guard list.capacity > 0, list.questions.insert(question).inserted, !isResident(question) else {
      return
    }
    list.capacity -= answerCount(of: question) + LiveTables.questionCost
    let request = LoadRequest.answersTo(question)
    // A question that exceeds the capacity is read later; the first request is always included.
    guard list.capacity >= 0, request != list.requests[0], loading.prefetched[request] == nil else {
      return
    }
    list.requests.append(request)
  }

  /// Accepts the results of a read, so that the paused operation can resume.
  package mutating func load(_ results: [LoadResult]) {
    precondition(loading.request != nil, "answers were loaded without a request")
    loading.isCorrupt = false
    for answers in results { loading.prefetched[answers.request] = answers }
  }

  /// Installs a question's stored answers. Returns `false` and installs nothing if they differ from
  /// those evicted. O(n log n) in the answers.
  package mutating func loadAnswers(_ question: QuestionID, with stored: StoredAnswers) -> Bool {
    guard let index = indexes.questions[question], !questions[Int(index)].isResident else {
      preconditionFailure("answers to \(question) are reloaded but were not evicted")
    }
    // These tables may be a copy made during another load.
    loading.progress = LoadProgress()
    var budget = Int.max
    return matchesEvicted(stored, index) && loadAnswers(index, with: stored, within: &budget)
  }

  /// Whether a question's answers, if any, are in memory.
  package func isResident(_ question: QuestionID) -> Bool {
    if let index = indexes.questions[question] { return questions[Int(index)].isResident }
    let answerCount = stored(question)?.totals.answers ?? 0
    return answerCount == 0
  }

  /// Whether stored answers match the count and checksum kept at eviction.
  private func matchesEvicted(_ stored: StoredAnswers, _ question: UInt32) -> Bool {
    stored.list.count == Int(questions[Int(question)].answerCount)
      && stored.checksum == questions[Int(question)].checksum
  }

  /// Sorts answers by agent index, so that inserting one moves none of the others.
  mutating func orderByAgent(_ answers: ArraySlice<StoredAnswer>) -> [(
    agent: UInt32, position: Int
  )] {
    answers.indices.map { UInt64(index(of: answers[$0].agent)) << 32 | UInt64($0) }.sorted()
      .map { (UInt32($0 >> 32), Int($0 & 0xffff_ffff)) }
  }

  /// Loads answers within `budget`, and installs them only once all are loaded.
  private mutating func loadAnswers(
    _ index: UInt32, with stored: StoredAnswers, within budget: inout Int
  ) -> Bool {
    let judgement = visibleJudgement(of: index)
    while loading.progress.next < stored.list.count {
      guard budget > 0 else { return false }
      let next = stored.list[loading.progress.next...].prefix(max(1, budget / StepCost.review))
      for (agent, position) in orderByAgent(next) {
        let answer = stored.list[position]
        var entry = AnswerEntry(answer, lanes.compact(answer.stamp))
        entry.standing = visibleStanding(of: answer, by: agent, under: judgement)
        loading.progress.answers[agent] = entry
        if let text = answer.text { loading.progress.texts.keep(text, for: answer.key) }
        loading.progress.unrevealedCount += entry.awaitsReveal ? 1 : 0
        loading.progress.passCount += entry.isPass ? 1 : 0
      }
      loading.progress.next += next.count
      budget -= next.count * StepCost.review
    }
    while loading.progress.next < stored.list.count + stored.messages.count {
      guard budget > 0 else { return false }
      let message = stored.messages[loading.progress.next - stored.list.count]
      let (key, entry) = entry(of: message)
      loading.progress.messages[key] = entry
      if let text = message.text { loading.progress.texts.keep(text, for: message.key) }
      loading.progress.next += 1
      budget -= StepCost.review
    }
    questions[Int(index)].answers = loading.progress.answers
    questions[Int(index)].messages = loading.progress.messages
    if !loading.progress.texts.isEmpty { texts[index] = loading.progress.texts }
    questions[Int(index)].unrevealedCount = loading.progress.unrevealedCount
    questions[Int(index)].passCount = loading.progress.passCount
    questions[Int(index)].isResident = true
    work.readSnapshot?.questions[index]?.answers = loading.progress.answers
    loading.progress = LoadProgress()
    return true
  }
}

/// A batch of load requests.
private struct PrefetchList {
  var requests: [LoadRequest]
  /// The remaining prefetch allowance, in answers.
  var capacity: Int
  /// Used only for lookup.
  var questions: Set<QuestionID> = []

  init(_ first: LoadRequest, capacity: Int) {
    requests = [first]
    self.capacity = capacity
  }
}

// MARK: - Within an operation

extension LiveTables {
  /// Installs, within `budget`, the data read for the current operation. Returns `true` when
  /// nothing is missing.
  mutating func resumeLoading(within budget: inout Int) -> Bool {
    guard let request = loading.request else { return true }
    switch loading.prefetched[request] {
    case .answersTo(let question, let answers)?:
      guard let index = indexes.questions[question], matchesEvicted(answers, index) else {
        return loading.reject(request)
      }
      guard loadAnswers(index, with: answers, within: &budget) else { return false }
      if loading.pausedOperation == nil { loading.reviewedQuestion = index }
    case .answeredBy(_, let questions)?:
      guard scheduleReviews(to: questions, within: &budget) else { return false }
      guard loading.progress.evictedCount == loading.evictedCount else {
        work.updates.removeLast(Int(loading.progress.evictedCount))
        return loading.reject(request)
      }
      loading.progress = LoadProgress()
    case .questions(_, let questions)?:
      while loading.progress.next < questions.count {
        guard budget > 0 else { return false }
        _ = loadedIndex(of: questions[loading.progress.next], within: &budget)
        loading.progress.next += 1
      }
      loading.progress = LoadProgress()
    case .postponed(_, let operations)?: loadPostponed(operations)
    case .expiring(let subjects, let rows)?: collect(rows, about: subjects)
    case nil: return false
    }
    loading.prefetched[request] = nil
    loading.request = nil
    return true
  }

  private mutating func loadedIndex(of question: QuestionID, within budget: inout Int) -> UInt32? {
    if indexes.questions[question] == nil, let stored = stored(question) {
      load(stored)
      budget -= StepCost.loadQuestion
    }
    return indexes.questions[question]
  }

  /// Queues a review of the answers to each non-resident question in `questionIDs`.
  private mutating func scheduleReviews(
    to questionIDs: [QuestionID], within budget: inout Int
  ) -> Bool {
    while loading.progress.next < questionIDs.count {
      guard budget > 0 else { return false }
      if let index = loadedIndex(of: questionIDs[loading.progress.next], within: &budget),
        !questions[Int(index)].isResident
      {
        scheduleReview(of: index)
        loading.progress.evictedCount += 1
      }
      loading.progress.next += 1
      budget -= StepCost.review
    }
    return true
  }

  /// Requests a question's answers for a review, unless the current operation already reviewed
  /// them.
  mutating func loadForReview(_ question: UInt32) {
    precondition(work.readSnapshot != nil, "an operation that cannot wait needs evicted answers")
    if questions[Int(question)].version == totals.appliedOperations { return }
    work.updates.append(.answersToQuestion(question, from: 0))
    loading.request = .answersTo(questions[Int(question)].question)
  }

  /// Ends a review and releases the answers that were loaded for it. A question that is open again
  /// instead becomes resident when the operation completes.
  mutating func endReview(of question: UInt32) {
    let wasLoadedForReview = loading.reviewedQuestion == question
    if wasLoadedForReview {
      questions[Int(question)].version = totals.appliedOperations
      loading.reviewedQuestion = noIndex
    }
    // A ground truth ends a question even if it is newer than the eviction cutoff.
    let isResolved = wasLoadedForReview && questions[Int(question)].effective != noIndex
    if questions[Int(question)].isEvicted, !isResolved, !hasEnded(question) {
      eviction.reopened.append(question)
    } else if wasLoadedForReview {
      releaseAnswers(question)
    }
  }
}
