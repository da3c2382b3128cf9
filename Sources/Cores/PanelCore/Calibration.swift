package import Wire

/// A count of graded answers.
package struct Accuracy: Hashable, Sendable {
  package private(set) var right = 0
  package private(set) var count = 0

  /// The smoothed odds of a right answer, in thousandths.
  package var weight: UInt32 { UInt32(1_000 * (right + 1) / (count - right + 1)) }
  /// The probability of a right answer by Laplace's rule, in millionths.
  package var probability: UInt32 { UInt32(1_000_000 * (right + 1) / (count + 2)) }

  mutating func add(isRight: Bool) {
    right += isRight ? 1 : 0
    count += 1
  }
}

extension Accuracy: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(count))
    writer.writeVariable(UInt64(right))
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    count = Int(try cursor.readVariable(span, limit: UInt64(TrackRecord.samplesMax)))
    right = Int(try cursor.readVariable(span, limit: UInt64(count)))
  }
}

/// The summary of a `TrackRecord` for one rule. A consultation copies it, so that its receipt can
/// be recounted offline.
package struct Calibration: Hashable, Sendable {
  /// The number of ground truths below which no confidence is reported.
  package static let truthsMin = 100

  /// The first drafts of each member, in panel order.
  package var members: [Accuracy]
  /// The results of the rule at each level of `Agreement`.
  package var levels = Agreement.allCases.map { _ in Accuracy() }

  init(memberCount: Int) { members = Array(repeating: Accuracy(), count: memberCount) }

  package var truthCount: Int { levels.reduce(0) { $0 + $1.count } }

  /// The members' positions by descending weight, and then in panel order.
  var order: [Int] {
    members.indices.sorted { (members[$1].weight, $0) < (members[$0].weight, $1) }
  }

  /// Returns the past results with some agreement; `nil` if there are too few ground truths.
  package func accuracy(at agreement: Agreement) -> Accuracy? {
    truthCount < Self.truthsMin ? nil : levels[agreement.rawValue]
  }
}
