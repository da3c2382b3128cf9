internal import Primitives

/// What an agent has still to answer, and which question comes next.
///
/// The nodes say what is open; the agenda adds what they do not know: what is being asked at the
/// moment, and which questions wait after a failure. Those that failed least come first, then those
/// that end first. Times are milliseconds of any one clock.
package struct Agenda: Sendable {
  /// A question on it.
  package struct Item: Hashable, Sendable {
    /// The question.
    package let question: AskedQuestion
    /// When the question ends; `nil` when that is not known.
    package let end: Int?
    /// When it may be asked next.
    var due: Int
    /// Requests that failed in a row.
    var failures = 0
    /// Those of them that the server had begun to work on.
    var tries = 0
  }

  private let plan: RetryPlan
  private var generator: Xoshiro256
  private var waiting: [Item] = []
  private var asked: [Item] = []

  package init(_ plan: RetryPlan, seed: UInt64) {
    self.plan = plan
    generator = Xoshiro256(seed: seed)
  }

  /// Questions that were taken and are not settled yet.
  package var askedCount: Int { asked.count }

  /// Takes what the nodes list as open now; what they list no longer is not asked any more.
  ///
  /// - Parameters:
  ///   - questions: What is open.
  ///   - now: The clock.
  ///   - wall: The same moment in milliseconds since 1970.
  package mutating func list(_ questions: [AskedQuestion], at now: Int, wall: Int) {
    waiting = questions.compactMap { question in
      if asked.contains(where: { $0.question.task == question.task }) { return nil }
      if let known = waiting.first(where: { $0.question.task == question.task }) { return known }
      // A node that lists a question which is over here has another time: the node decides.
      let end = question.endsMilliseconds.flatMap { $0 > wall ? now + $0 - wall : nil }
      return Item(question: question, end: end, due: now)
    }
  }

  /// When a question may be asked next, at `now` or later; `nil` when none waits.
  package func nextDue(at now: Int) -> Int? {
    waiting.filter { $0.end.map { $0 > now } ?? true }.map { max($0.due, now) }.min()
  }

  /// Takes the next question to ask, which must be settled.
  package mutating func next(at now: Int) -> Item? {
    let places = waiting.indices.filter { index in
      waiting[index].due <= now && waiting[index].end.map { $0 > now } ?? true
    }
    let next = places.min { left, right in
      (waiting[left].failures, waiting[left].end ?? .max, left)
        < (waiting[right].failures, waiting[right].end ?? .max, right)
    }
    guard let next else { return nil }
    let item = waiting.remove(at: next)
    asked.append(item)
    return item
  }

  /// Takes a question off: it is answered, or never will be.
  package mutating func settle(_ item: Item) {
    asked.removeAll { $0.question.task == item.question.task }
  }

  /// Puts a question back that a request failed for; false when it is not worth another one, and
  /// the question is settled.
  package mutating func putBack(_ item: Item, after fault: ModelFault, at now: Int) -> Bool {
    settle(item)
    var item = item
    switch fault.consequence {
    case .unanswered, .rejected: return false
    // The server is at fault, and its breaker says when it is asked again.
    case .gone, .blocked, .abandoned: item.due = now
    case .passing(let isCostly):
      item.failures += 1
      item.tries += isCostly ? 1 : 0
      item.due = now + plan.pause(after: item.failures, &generator)
    }
    guard item.tries < plan.triesMax, item.end.map({ $0 > item.due }) ?? true else { return false }
    waiting.append(item)
    return true
  }
}
