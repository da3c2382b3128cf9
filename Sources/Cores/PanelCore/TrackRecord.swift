internal import Operations
internal import Primitives
package import Records
package import Wire

/// A panel's latest resolved consultations that asked everyone, each reduced to its grades and
/// answer groups, which suffice to replay a voting rule with any weights.
package struct TrackRecord: Hashable, Sendable {
  /// The size of the window, which bounds the cost and lets weights follow a changing model.
  package static let samplesMax = 1_000

  /// The grades of a first draft. Wrong answers are numbered from `wrong`, and equal ones alike.
  enum Grade {
    /// The agent was not a member.
    static let absent: UInt8 = 0
    /// Prose without a short answer, or a pass for lack of budget.
    static let ungraded: UInt8 = 1
    static let unanswered: UInt8 = 2
    static let right: UInt8 = 3
    static let wrong: UInt8 = 4
    /// Answers that are right by an alias are numbered from here, since they do not agree.
    static let rightByAlias: UInt8 = 128

    static func isRight(_ grade: UInt8) -> Bool { grade == right || grade >= rightByAlias }
  }

  package private(set) var members: [AgentID] = []
  /// One grade per member, oldest sample first.
  var samples: [[UInt8]] = []

  package init() {}

  /// Returns the record of other members. Those that stay keep their grades.
  package func projected(onto agents: [AgentID]) -> TrackRecord {
    guard agents != members else { return self }
    let columns = agents.map(members.firstIndex)
    var record = TrackRecord()
    record.members = agents
    record.samples = samples.map { sample in columns.map { $0.map { sample[$0] } ?? Grade.absent } }
    return record
  }

  /// Returns the latest samples of both records, which have the same members.
  func followed(by later: TrackRecord) -> TrackRecord {
    precondition(members == later.members, "the records are of different members")
    var record = later
    record.samples = (samples + later.samples).suffix(Self.samplesMax)
    return record
  }

  /// Adds a consultation that `isSample`, given the panel's current members.
  package mutating func add(_ consultation: Consultation, among current: [AgentID]) {
    precondition(consultation.isSample, "\(consultation.request.id) would bias the record")
    // A panel that is down has no members.
    self = projected(onto: [current, members].first { !$0.isEmpty } ?? consultation.panel.members)
    let step = consultation.steps[0]
    let values = step.contributions.map { $0?.value }
    let sample = members.map { member in
      guard step.members.contains(member) else { return Grade.absent }
      guard let draft = step[member], draft.kind.isDraft else {
        return step[member]?.kind == .budget ? Grade.ungraded : Grade.unanswered
      }
      if draft.value == consultation.resolution?.value { return Grade.right }
      let group = UInt8(values.firstIndex(of: draft.value) ?? 0)
      if consultation.aliases.contains(draft.value) { return Grade.rightByAlias + group }
      return draft.kind == .prose ? Grade.ungraded : Grade.wrong + group
    }
    samples = samples.suffix(Self.samplesMax - 1) + [sample]
  }
}

extension TrackRecord: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(members.count))
    for member in members { writer.write(member) }
    writer.writeVariable(UInt64(samples.count))
    for sample in samples { writer.writeRaw(sample) }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    for _ in 0..<(try cursor.readCount(span, limit: PanelLimits.members.upperBound)) {
      members.append(try cursor.readIdentifier(span))
    }
    for _ in 0..<(try cursor.readCount(span, limit: Self.samplesMax)) {
      samples.append(try cursor.readRaw(span, count: members.count))
    }
  }
}
