package import Histories

/// The result of checking one promise that holds without any option against a `DefaultsHistory`.
///
/// A check that the history has not exercised fails, so that none passes vacuously.
package struct DefaultsCheck: Sendable {
  /// The time within which a node that knows that it has no quorum must refuse.
  private static let refusalNanosecondsMax: UInt64 = 1_000_000_000
  /// The reads that must be exercised. MCP has no tools for the others.
  private static let readKinds: [(DefaultsHistory.Subject.Kind, DefaultsHistory.Interface)] = [
    (.question, .rest), (.answers, .rest), (.answers, .mcp), (.record, .rest), (.memory, .rest),
    (.memory, .mcp),
  ]

  package let claim: String
  /// The number of observations of each kind that the claim is about.
  package private(set) var counts: [(name: String, count: Int)] = []
  package private(set) var violations: [String] = []

  /// The kinds of observations that the history lacks.
  package var gaps: [String] { counts.filter { $0.count == 0 }.map(\.name) }

  /// The result as a line of a verdict.
  package var expectation: ControlVerdict.Expectation {
    let actual: String
    if !violations.isEmpty {
      actual = "\(violations.count) faults: " + violations.prefix(3).joined(separator: "; ")
    } else if !gaps.isEmpty {
      actual = "never exercised: " + gaps.joined(separator: ", ")
    } else {
      actual = counts.map { "\($0.name) \($0.count)" }.joined(separator: ", ")
    }
    return .init(claim, actual: actual, isMet: violations.isEmpty && gaps.isEmpty)
  }

  /// Checks that acknowledged writes had reached a quorum and are on every member, and that refused
  /// ones are on none.
  package static func durability(_ history: DefaultsHistory) -> Self {
    var check = Self(claim: "default writes are kept")
    let acknowledged = history.acknowledged
    let finalReads = Dictionary(grouping: history.finalReads, by: \.subject)
    for write in history.writes where write.outcome != .unknown {
      let mustBeShown = write.outcome == .acknowledged
      let reads = finalReads[write.subject] ?? []
      if reads.isEmpty { check.violations.append("\(write.subject) was not read back") }
      guard let read = reads.first(where: { $0.items.contains(write.item) != mustBeShown }) else {
        continue
      }
      let finding = mustBeShown ? "has lost an acknowledged" : "has a refused"
      check.violations.append("node \(read.node + 1) \(finding) write of \(write.subject)")
    }
    for write in acknowledged where write.reached != .quorum && write.reached != .final {
      check.violations.append("a write of \(write.subject) was acknowledged without a quorum")
    }
    check.counts = DefaultsHistory.Subject.Kind.allCases.map { kind in
      ("\(kind)", acknowledged.count { $0.subject.kind == kind })
    }
    return check
  }

  /// Checks that the ledger has counted the answers that were acknowledged before their deadline.
  package static func timeliness(_ history: DefaultsHistory) -> Self {
    var check = Self(claim: "default answers in time count")
    for (question, agent) in history.timelyAnswers {
      let counted = history.settlements[question]?.counted ?? []
      if !counted.contains(agent) {
        check.violations.append("question \(question) does not count the answer of \(agent)")
      }
    }
    check.counts = [("answers", history.timelyAnswers.count)]
    return check
  }

  /// Checks that every read shows the writes that were acknowledged before it began. Only reads
  /// that had such a write to show are counted.
  package static func freshness(_ history: DefaultsHistory) -> Self {
    var check = Self(claim: "default reads are fresh")
    let writes = Dictionary(grouping: history.acknowledged, by: \.subject)
    var exercised: [DefaultsHistory.Read] = []
    for read in history.reads {
      // In virtual time, a read can begin at the instant of the acknowledgement that precedes it.
      let earlier = (writes[read.subject] ?? []).filter { $0.end <= read.start }
      guard !earlier.isEmpty else { continue }
      exercised.append(read)
      if earlier.contains(where: { !read.items.contains($0.item) }) {
        check.violations.append(
          "node \(read.node + 1) missed a write of \(read.subject) in \(read.interface.rawValue)")
      }
    }
    check.counts = readKinds.map { kind, interface in
      let count = exercised.count { $0.subject.kind == kind && $0.interface == interface }
      return (interface == .rest ? "\(kind)" : "\(kind) by \(interface.rawValue)", count)
    }
    return check
  }

  /// Checks that an answer and the phases `CONSENSUS` and `CLOSED` are shown only as settled, and
  /// that whatever is shown as settled is the final outcome.
  package static func finality(_ history: DefaultsHistory) -> Self {
    var check = Self(claim: "shown outcomes are final")
    for view in history.views {
      let shown =
        "\(view.interface.rawValue) showed question \(view.question) with the phase "
        + "\(view.phase ?? "none") and the answer \(view.answer ?? "none")"
      if view.isPremature {
        check.violations.append("\(shown) before it was settled")
      } else if view.isSettled, !agrees(view, with: history.settlements[view.question]) {
        check.violations.append("\(shown), which is not its final outcome")
      }
    }
    let events = history.views.filter { $0.interface == .events }
    let reads = history.views.filter { $0.interface != .events }
    check.counts = [
      ("unsettled reads", reads.count { !$0.isSettled }),
      ("settled reads", reads.count { $0.isSettled && $0.answer != nil }),
      ("unsettled events", events.count { !$0.isSettled }),
      ("settled events", events.count { $0.isSettled && $0.answer != nil }),
    ]
    return check
  }

  /// Checks that the nodes that a split has cut off refuse promptly, once they have had the time to
  /// notice it. Returns `nil` if no request went to such a node.
  package static func refusals(_ history: DefaultsHistory, during splits: [NetworkSplit]) -> Self? {
    let calls = history.calls.filter { call in
      splits.contains { split in
        let couldRefuse = call.start + refusalNanosecondsMax < split.end
        return split.cutOff.contains(call.node) && call.start >= split.settledAt && couldRefuse
      }
    }
    guard !calls.isEmpty else { return nil }
    var check = Self(claim: "a minority refuses at once, and names local")
    for call in calls where call.status != 503 || call.end - call.start > refusalNanosecondsMax {
      let response = call.status.map(String.init) ?? "nothing"
      let milliseconds = (call.end - call.start) / 1_000_000
      check.violations.append("node \(call.node + 1) returned \(response) after \(milliseconds) ms")
    }
    check.counts = [("refusals", calls.count(where: \.namesLocal))]
    return check
  }

  /// Not every response and event has both a phase and an answer.
  private static func agrees(
    _ view: DefaultsHistory.View, with settlement: DefaultsHistory.Settlement?
  ) -> Bool {
    guard let settlement else { return false }
    let hasItsPhase = view.phase == nil || view.phase == settlement.phase
    let hasItsAnswer = view.answer == nil || view.answer == settlement.answer
    return hasItsPhase && hasItsAnswer
  }
}
