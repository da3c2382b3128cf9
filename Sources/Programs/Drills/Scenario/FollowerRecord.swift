/// The events that one follower of the topic `questions` has received. Instants are in nanoseconds.
package struct FollowerRecord: Sendable {
  /// The cursor from which it resumes.
  package var cursor = "0"
  /// The time at which each question first arrived.
  package private(set) var arrivals: [String: UInt64] = [:]
  /// The events that arrived a second time.
  package private(set) var duplicates: [String] = []
  /// The time and the reason of the last `reset`.
  package private(set) var lastReset: (at: UInt64, reason: String)?
  private var events: Set<String> = []

  package init() {}

  /// Records a `question:new`. A question that was retried at another node can have two events, and
  /// a node that lost its data can reuse an event's id, so only the pair must be unique.
  package mutating func receive(question: String, event id: String, at now: UInt64) {
    let event = "event \(id) of question \(question)"
    if !events.insert(event).inserted { duplicates.append(event) }
    if arrivals[question] == nil { arrivals[question] = now }
  }

  /// Records a `reset`, after which a stream owes nothing from before.
  package mutating func reset(because reason: String, at now: UInt64) {
    lastReset = (now, reason)
    events = []
  }

  /// Whether a question whose call began at `call` had not arrived by `deadline`, although no
  /// `reset` excuses that.
  package func lacks(_ question: String, askedAt call: UInt64, by deadline: UInt64 = .max) -> Bool {
    if let lastReset, call <= lastReset.at { return false }
    guard let arrival = arrivals[question] else { return true }
    return arrival > deadline
  }
}
