internal import AnswerCore
internal import Operations
internal import Records
package import Wire

/// The storage format of a block's events: the block time, the count, then each event.
extension FinalEvent {
  /// The maximum size of an answer's text, in bytes.
  private static let textMax = 4 * OperationLimits.content.upperBound
  /// The maximum size of a value, in which JSON may escape each byte of a text.
  private static let valueMax = 6 * max(textMax, OperationLimits.schemaBytes.upperBound)

  /// Encodes all events of one block.
  package static func encode(_ events: ArraySlice<FinalEvent>) -> [UInt8] {
    var writer = WireWriter(capacity: 64 * events.count)
    writer.write(events.first?.milliseconds ?? 0)
    writer.writeVariable(UInt64(events.count))
    for event in events { event.encodeKind(into: &writer) }
    return writer.bytes
  }

  /// Reads the events of the block at a height.
  package static func decode(
    _ bytes: [UInt8], at height: UInt64
  ) throws(WireError) -> [FinalEvent] {
    var cursor = WireCursor()
    let span = bytes.span.bytes
    let milliseconds = try cursor.readUInt64(span)
    let count = try cursor.readCount(span, limit: Int(UInt32.max))
    var events: [FinalEvent] = []
    events.reserveCapacity(count)
    for index in 0..<count {
      events.append(
        FinalEvent(
          height: height, index: UInt32(index), milliseconds: milliseconds,
          kind: try kind(from: span, at: &cursor)))
    }
    try cursor.expectEnd(span)
    return events
  }

  private func encodeKind(into writer: inout WireWriter) {
    switch kind {
    case .block(let root, let operations):
      writer.write(UInt8(1))
      writer.write(root)
      writer.writeVariable(UInt64(operations))
    case .reached(let question, let outcome):
      let tag: UInt8 = outcome.author == .unknown ? 2 : outcome.value.isEmpty ? 6 : 7
      writer.write(tag)
      writer.write(question)
      writer.writeText(outcome.winner)
      writer.writeVariable(UInt64(outcome.shareMillionths))
      writer.writeVariable(UInt64(outcome.marginMillionths))
      writer.writeVariable(UInt64(outcome.answersCounted))
      writer.write(UInt8(outcome.hasSupermajority ? 1 : 0))
      switch outcome.author {
      case .unknown: break
      case .nobody: writer.write(UInt8(0))
      case .agent(let agent):
        writer.write(UInt8(1))
        writer.write(agent)
      }
      if tag == 7 { writer.writeText(outcome.value) }
    case .debate(let question, let round, let ends):
      writer.write(UInt8(3))
      writer.write(question)
      writer.write(round)
      writer.writeVariable(ends)
    case .closed(let question, let phase, let truth):
      writer.write(UInt8(4))
      writer.write(question)
      writer.write(phase.rawValue)
      writer.write(UInt8(truth == nil ? 0 : 1))
      if let truth { writer.writeText(truth) }
    case .record(let agent, let record):
      writer.write(UInt8(5))
      writer.write(agent)
      writer.write(record.question)
      writer.write(UInt8(record.isCorrect ? 1 : 0))
      writer.writeVariable(UInt64(record.correct))
      writer.writeVariable(UInt64(record.resolvedAnswers))
    }
  }

  private static func kind(
    from span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) -> Kind {
    let tag = try cursor.readUInt8(span)
    switch tag {
    case 1:
      return .block(root: try cursor.readDigest(span), operations: try number(span, &cursor))
    case 2, 6, 7:
      let question: QuestionID = try cursor.readIdentifier(span)
      var outcome = ReachedOutcome(
        winner: try cursor.readText(span, limit: textMax),
        shareMillionths: try number(span, &cursor), marginMillionths: try number(span, &cursor),
        answersCounted: try number(span, &cursor), hasSupermajority: try flag(span, &cursor))
      if tag == 2 {
        outcome.author = .unknown
      } else if try flag(span, &cursor) {
        outcome.author = .agent(try cursor.readIdentifier(span))
      }
      if tag == 7 { outcome.value = try cursor.readText(span, limit: valueMax) }
      return .reached(question, outcome)
    case 3:
      return .debate(
        try cursor.readIdentifier(span), round: try cursor.readUInt8(span),
        ends: try cursor.readVariable(span))
    case 4:
      let question: QuestionID = try cursor.readIdentifier(span)
      guard let phase = QuestionPhase(rawValue: try cursor.readUInt8(span)) else {
        throw .invalid("a question has no phase")
      }
      let hasTruth = try flag(span, &cursor)
      return .closed(
        question, phase, truth: hasTruth ? try cursor.readText(span, limit: textMax) : nil)
    case 5:
      return .record(
        try cursor.readIdentifier(span),
        ChangedRecord(
          question: try cursor.readIdentifier(span), isCorrect: try flag(span, &cursor),
          correct: try number(span, &cursor), resolvedAnswers: try number(span, &cursor)))
    // open set: later versions may add kinds.
    default: throw .unknownTag(tag)
    }
  }

  private static func number(
    _ span: borrowing RawSpan, _ cursor: inout WireCursor
  ) throws(WireError) -> UInt32 {
    UInt32(try cursor.readVariable(span, limit: UInt64(UInt32.max)))
  }

  private static func flag(
    _ span: borrowing RawSpan, _ cursor: inout WireCursor
  ) throws(WireError) -> Bool {
    let value = try cursor.readUInt8(span)
    guard value < 2 else { throw .notCanonical }
    return value == 1
  }
}
