package import JSONText

/// The availability and question statistics that both the simulator and drills report.
package struct WorkloadReport: Equatable, Sendable {
  /// The limit on sides in a table; random partitions over many seeds produce hundreds.
  private static let sidesShownMax = 12

  package private(set) var availability = Availability()
  package private(set) var asked = 0
  package private(set) var settled = 0
  /// The questions whose final outcome differs from a tentative one.
  package private(set) var changed = 0
  package private(set) var answers = 0
  package private(set) var refused = 0
  /// The answers that were acknowledged at `quorum` before their deadline.
  package private(set) var timely = 0
  package private(set) var timelyRefused = 0
  /// The longest time from a deadline to its settlement.
  package private(set) var settleMaxNanoseconds: UInt64 = 0

  package init() {}

  package init(_ availability: Availability, _ questions: [QuestionRecord]) {
    self.availability = availability
    let submitted = questions.flatMap(\.answers)
    let excluded = questions.flatMap(\.refused)
    asked = questions.count
    settled = questions.count { $0.settlement != nil }
    changed = questions.count(where: \.hasChanged)
    answers = submitted.count(where: \.isWritten)
    timely = submitted.count(where: \.isTimely)
    refused = excluded.count
    timelyRefused = excluded.count(where: \.isTimely)
    settleMaxNanoseconds = questions.compactMap(\.delay).max() ?? 0
  }

  /// Merges the statistics of another run.
  package mutating func add(_ other: WorkloadReport) {
    for cell in other.availability.cells { availability.add(cell) }
    availability.recoveryNanoseconds = [availability, other.availability].compactMap(
      \.recoveryNanoseconds
    ).max()
    for count in [
      \Self.asked, \.settled, \.changed, \.answers, \.refused, \.timely, \.timelyRefused,
    ] {
      self[keyPath: count] += other[keyPath: count]
    }
    settleMaxNanoseconds = max(settleMaxNanoseconds, other.settleMaxNanoseconds)
  }

  /// The fields for a JSON report. Node numbers start at 1.
  package var json: [JSONMember] {
    let cells: [JSONValue] = availability.cells.map {
      [
        "side": $0.side.isEmpty ? .null : .array($0.side.map { .number($0 + 1) }),
        "tier": .string($0.tier.rawValue), "attempted": .number($0.attempted),
        "acknowledged": .number($0.acknowledged),
      ]
    }
    let questions: JSONValue = [
      "asked": .number(asked), "settled": .number(settled), "outcomesChanged": .number(changed),
      "settleMaxNanoseconds": .number(settleMaxNanoseconds), "answers": .number(answers),
      "answersRefused": .number(refused), "timelyAnswers": .number(timely),
      "timelyAnswersRefused": .number(timelyRefused),
    ]
    return [
      JSONMember(key: "availability", value: .array(cells)),
      JSONMember(key: "questions", value: questions),
      JSONMember(
        key: "recoveryNanoseconds",
        value: availability.recoveryNanoseconds.map { .number($0) } ?? .null),
    ]
  }

  /// The report as text.
  package var lines: [String] { TextTable.lines(availabilityRows) + summaryLines }

  /// A header and a row per side; nothing without writes.
  var availabilityRows: [[String]] {
    let cells = availability.cells
    guard !cells.isEmpty else { return [] }
    let tiers = WriteTier.allCases.filter { tier in cells.contains { $0.tier == tier } }
    let sides = Set(cells.map(\.side)).sorted { $0.lexicographicallyPrecedes($1) }
    var rows = [["availability"] + tiers.map(\.rawValue)]
    for side in sides.prefix(Self.sidesShownMax) {
      let name =
        side.isEmpty ? "no partition" : "side " + side.map { "\($0 + 1)" }.joined(separator: ",")
      let shares = tiers.map { tier in
        cells.first { $0.side == side && $0.tier == tier }
          .map { "\(100 * $0.acknowledged / $0.attempted)% of \(Grouped.text($0.attempted))" }
          ?? "–"
      }
      rows.append([name] + shares)
    }
    let hidden = sides.count - Self.sidesShownMax
    return rows + (hidden > 0 ? [["\(hidden) more sides"]] : [])
  }

  var summaryLines: [String] {
    let recovery =
      availability.recoveryNanoseconds.map {
        ["recovery: every level was available \(Milliseconds.brief($0)) after the partition healed"]
      } ?? []
    guard asked > 0 else { return recovery }
    return recovery + [
      "questions: \(settled) of \(asked) settled, at most "
        + "\(Milliseconds.brief(settleMaxNanoseconds)) "
        + "after the deadline; \(changed) tentative outcomes changed",
      "answers: \(refused) of \(answers) refused; \(timelyRefused) of the \(timely) acknowledged "
        + "at quorum before the deadline",
    ]
  }
}
