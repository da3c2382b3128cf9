internal import Primitives
package import Records

/// A data retention operation (docs/decisions/0043-retention.md). Only the ledger acts on it,
/// except for `redact`.
package enum RetentionOperation: OperationBody {
  /// The lane's node votes for a retention period; 0 keeps everything.
  case vote(seconds: UInt64, coversAll: Bool = false)
  /// Questions are proposed for removal. The ledger skips those that are not due.
  case expire([QuestionID])
  /// An exporter has exported every change below `height`, and thus every change before
  /// `milliseconds`.
  case report(exporter: String, height: UInt64, milliseconds: UInt64)
  /// An exporter is removed.
  case unregister(exporter: String)
  /// Rows that belong to no question are proposed for removal, by their encoded keys. None has
  /// changed above `height`.
  case purge([[UInt8]], height: UInt64)
  /// The operator erases a settled question.
  case erase(QuestionID)
  /// The operator replaces a profile, an answer or a debate message by this row without texts.
  case redact(QuestionID?, row: [UInt8])
  /// The operator erases an agent that only the sinks have, because a restore has lost it.
  case eraseLostAgent(AgentID)
  /// The live tables are to take the accepted ask of a question, of which they have refused a copy.
  case reinstate(QuestionID)

  /// The maximum number of keys per proposal.
  package static let keysMax = 256
  /// The maximum number of questions per proposal and per block.
  package static let questionsMax = 1_024
  /// The valid lengths of an exporter's name.
  package static let nameBytes = 1...64

  static let blanks: [RetentionOperation] = [
    .vote(seconds: 0), .expire([]), .report(exporter: "", height: 0, milliseconds: 0),
    .unregister(exporter: ""), .vote(seconds: 0, coversAll: true), .purge([], height: 0),
    .erase(QuestionID(high: 0, low: 0)), .redact(nil, row: []),
    .eraseLostAgent(AgentID(high: 0, low: 0)), .reinstate(QuestionID(high: 0, low: 0)),
  ]

  var header: OperationHeader {
    let tag: UInt8 =
      switch self {
      case .vote(_, let coversAll): coversAll ? 88 : 80
      case .expire: 81
      case .report: 82
      case .unregister: 83
      case .purge: 89
      case .erase: 90
      case .redact: 91
      case .eraseLostAgent: 92
      case .reinstate: 101
      }
    return OperationHeader(tag: tag, author: nil)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    switch self {
    case .vote(var seconds, let coversAll):
      try visitor.visit(&seconds, "seconds", 0...1 << 32)
      self = .vote(seconds: seconds, coversAll: coversAll)
    case .expire(var questions):
      var count = UInt64(questions.count)
      try visitor.visit(&count, "questions", 1...UInt64(Self.questionsMax))
      questions = (0..<min(Int(clamping: count), Self.questionsMax)).map {
        $0 < questions.count ? questions[$0] : QuestionID(high: 0, low: 0)
      }
      for index in questions.indices { try visitor.visit(&questions[index]) }
      self = .expire(questions)
    case .report(var exporter, var height, var milliseconds):
      try visitor.visit(&exporter, "name", TextRule(bytes: Self.nameBytes))
      try visitor.visit(&height, "height", 0...1 << 62)
      try visitor.visit(&milliseconds, "time", 0...CalendarTime.millisecondsMax)
      self = .report(exporter: exporter, height: height, milliseconds: milliseconds)
    case .unregister(var exporter):
      try visitor.visit(&exporter, "name", TextRule(bytes: Self.nameBytes))
      self = .unregister(exporter: exporter)
    case .purge(var keys, var height):
      var count = UInt64(keys.count)
      try visitor.visit(&count, "keys", 1...UInt64(Self.keysMax))
      keys = (0..<min(Int(clamping: count), Self.keysMax)).map { $0 < keys.count ? keys[$0] : [] }
      for index in keys.indices { try visitor.visit(&keys[index], limit: 127) }
      try visitor.visit(&height, "height", 0...1 << 62)
      self = .purge(keys, height: height)
    case .erase(var question):
      try visitor.visit(&question)
      self = .erase(question)
    case .redact(var question, var row):
      try visitor.visit(&question)
      try visitor.visit(&row, limit: 512)
      self = .redact(question, row: row)
    case .eraseLostAgent(var agent):
      try visitor.visit(&agent)
      self = .eraseLostAgent(agent)
    case .reinstate(var question):
      try visitor.visit(&question)
      self = .reinstate(question)
    }
  }
}
