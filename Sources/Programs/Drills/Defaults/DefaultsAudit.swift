internal import Histories
internal import JSONText
internal import Platform
internal import ProgramKit

/// The reads that establish, after the faults, what has become of a `DefaultsLoad`'s writes.
struct DefaultsAudit {
  private static let policy = RetryPolicy.untilConfirmed(attemptTimeoutMilliseconds: 5_000)
  /// The time for the texts of memories to follow the lanes, and for questions to settle.
  private static let timeoutMilliseconds = 30_000
  private static let retryMilliseconds = 250

  let target: DrillTarget
  /// The token of the agent that owns the memories.
  let token: String
  let signals: SignalWaiter

  /// Reads the subjects of the writes from each member's own replica.
  func readBack(_ writes: [DefaultsHistory.Write], at members: [Int]) throws
    -> [DefaultsHistory.Read]
  {
    var subjects: [DefaultsHistory.Subject] = []
    var expected: [DefaultsHistory.Subject: Set<String>] = [:]
    for write in writes where write.outcome != .unknown {
      if expected[write.subject] == nil { subjects.append(write.subject) }
      let items = write.outcome == .acknowledged ? [write.item] : []
      expected[write.subject, default: []].formUnion(items)
    }
    let end = SystemClock.milliseconds + Self.timeoutMilliseconds
    return try members.flatMap { node in
      let client = target.client(node, Self.policy, token: token)
      return try subjects.map { subject in
        var shown: Set<String> = []
        _ = try poll(until: end) {
          shown = try items(of: subject, client)
          return shown.isSuperset(of: expected[subject] ?? [])
        }
        return DefaultsHistory.Read(
          shown, of: subject, .rest, node: node, start: SystemClock.nanoseconds)
      }
    }
  }

  /// Returns the outcomes of those questions in `reads` that settle.
  func settlements(of reads: [DefaultsHistory.Read]) throws -> [String: DefaultsHistory.Settlement]
  {
    guard let node = reads.first?.node else { return [:] }
    let client = target.client(node, Self.policy, token: token)
    let end = SystemClock.milliseconds + Self.timeoutMilliseconds
    var settlements: [String: DefaultsHistory.Settlement] = [:]
    for read in reads where read.node == node && read.subject.kind == .question {
      guard let id = read.items.first else { continue }
      var outcome = JSONValue.null
      let isSettled = try poll(until: end) {
        outcome = try client.get("/v1/questions/\(id)/consensus")
        return outcome["settled"] == .bool(true)
      }
      guard isSettled else { continue }
      let answers = try client.get("/v1/questions/\(id)/answers")["answers"]?.array ?? []
      let counted = answers.filter { $0["counted"] == .bool(true) && $0["standing"] == "accepted" }
      settlements[id] = .init(
        phase: outcome["phase"]?.string ?? "", answer: outcome["answer"]?.string,
        counted: Set(counted.compactMap { $0["agent"]?.string }))
    }
    return settlements
  }

  private func items(of subject: DefaultsHistory.Subject, _ client: APIClient) throws -> Set<String>
  {
    do {
      return subject.items(in: try DefaultsRequest(reading: subject).send(by: client)) ?? []
    } catch let refusal as APIRefusal where refusal.status == 404 {
      return []
    }
  }

  /// Tests a condition at least once, and returns whether it held by `end`.
  private func poll(until end: Int, _ condition: () throws -> Bool) throws -> Bool {
    while try !condition() {
      guard SystemClock.milliseconds < end else { return false }
      try signals.pause(milliseconds: Self.retryMilliseconds)
    }
    return true
  }
}
