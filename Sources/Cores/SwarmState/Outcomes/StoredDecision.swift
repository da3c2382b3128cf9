internal import AnswerCore
internal import Primitives
package import Records
package import Wire

/// The outcome of a question, as the ledger stores it: in parts, so that no read and no row grows
/// with the answers.
///
/// ```
/// part 0:  summary | the first agent of each further part | weights
/// part n:  the weights of 256 agents, ordered by ID
/// ```
///
/// Numbers are base-128 varints. An optional is 0 when absent, and otherwise its value plus one.
package struct StoredDecision: Sendable {
  package static let agentsPerPart = 256

  /// The outcome.
  package let summary: OutcomeSummary
  /// The first agent of each part from 1 on.
  private let partStarts: [AgentID]
  /// The weights in part 0.
  package let firstWeights: [AgentWeight]

  /// Encodes a decision into parts.
  package static func parts(of summary: OutcomeSummary, _ weights: [AgentWeight]) -> [[UInt8]] {
    let partStarts = Array(stride(from: 0, to: max(weights.count, 1), by: agentsPerPart))
    return partStarts.map { start in
      var writer = WireWriter()
      if start == 0 {
        writer.write(summary)
        writer.writeVariable(UInt64(partStarts.count - 1))
        for partStart in partStarts.dropFirst() { writer.write(weights[partStart].agent) }
      }
      let part = weights.dropFirst(start).prefix(agentsPerPart)
      writer.writeVariable(UInt64(part.count))
      for weight in part { writer.write(weight) }
      return writer.bytes
    }
  }

  /// Reads part 0.
  package init(_ bytes: [UInt8]) throws(WireError) {
    var reader = DecisionReader(bytes)
    summary = try reader.summary()
    partStarts = try reader.list { reader throws(WireError) in try reader.identifier() }
    firstWeights = try reader.weights()
  }

  /// Reads a later part.
  package static func weights(in bytes: [UInt8]) throws(WireError) -> [AgentWeight] {
    var reader = DecisionReader(bytes)
    return try reader.weights()
  }

  /// Returns the parts that cover a range of agents.
  package func parts(after first: AgentID? = nil, through last: AgentID? = nil) -> ClosedRange<Int>
  {
    let lower = first.map { first in partStarts.count { $0 <= first } } ?? 0
    return
      lower...max(lower, last.map { last in partStarts.count { $0 <= last } } ?? partStarts.count)
  }
}

extension WireWriter {
  private mutating func write(optional number: (some BinaryInteger)?) {
    writeVariable(number.map { UInt64($0) + 1 } ?? 0)
  }

  fileprivate mutating func write(_ summary: OutcomeSummary) {
    writeVariable(UInt64(summary.groups.count))
    for group in summary.groups {
      write(group.key)
      write(group.representative)
      for number in [group.count, Int(group.weight.raw), Int(group.shareMillionths)] {
        writeVariable(UInt64(number))
      }
      for share in [group.byRecords, group.byTables] { write(optional: share) }
    }
    for number in [summary.groupCount, summary.answersCounted, Int(summary.marginMillionths)] {
      writeVariable(UInt64(number))
    }
    for key in [summary.winner, summary.plurality] {
      write(optional: summary.groups.firstIndex { $0.key == key })
    }
    let flags: UInt64 = (summary.usedEqualVotes ? 1 : 0) | (summary.isInferred ? 2 : 0)
    writeVariable(UInt64(summary.guessedCount) << 2 | flags)
    write(optional: summary.weightOfTables)
    write(optional: summary.capChangedWinner.map { $0 ? 1 : 0 })
    let numbers =
      summary.estimate.map { [$0.median, $0.low, $0.high, $0.trimmedMean].compactMap(\.self) } ?? []
    writeVariable(UInt64(numbers.count))
    for number in numbers { writeVariable(number.bits) }
  }

  fileprivate mutating func write(_ weight: AgentWeight) {
    write(weight.agent)
    for vote in [weight.answer, weight.finalVote] {
      write(optional: vote?.group)
      guard let vote else { continue }
      let reasons = vote.reasons
      for number in [reasons.resolvedAnswers, reasons.correct, reasons.independence] {
        writeVariable(UInt64(number))
      }
      writeVariable(UInt64(reasons.weight.raw))
      write(optional: reasons.share)
      write(optional: vote.similarityMillionths)
    }
  }
}

private struct DecisionReader {
  /// Copied to a local before each read: a span of the property would also borrow the cursor.
  private let buffer: [UInt8]
  private var cursor = WireCursor()

  init(_ bytes: [UInt8]) { buffer = bytes }

  mutating func identifier<Kind>() throws(WireError) -> Identifier<Kind> {
    let bytes = buffer
    return try cursor.readIdentifier(bytes.span.bytes)
  }

  private mutating func number<Number: FixedWidthInteger>() throws(WireError) -> Number {
    let bytes = buffer
    return Number(try cursor.readVariable(bytes.span.bytes, limit: UInt64(Number.max)))
  }

  private mutating func optional<Number: FixedWidthInteger>() throws(WireError) -> Number? {
    let number: Number = try number()
    return number == 0 ? nil : number - 1
  }

  mutating func list<Item>(
    _ item: (inout DecisionReader) throws(WireError) -> Item
  ) throws(WireError) -> [Item] {
    // Each item is at least one byte, so the input length bounds a corrupt count.
    var items: [Item] = []
    for _ in 0..<(try number() as Int) { items.append(try item(&self)) }
    return items
  }

  mutating func summary() throws(WireError) -> OutcomeSummary {
    let groups = try list { reader throws(WireError) in
      let (key, agent): (AnswerKey, AgentID) = try (reader.identifier(), reader.identifier())
      return try OutcomeSummary.Group(
        key: key, count: reader.number(), weight: FixedPoint(raw: reader.number()),
        shareMillionths: reader.number(), representative: agent, byRecords: reader.optional(),
        byTables: reader.optional())
    }
    let (count, answers, margin): (Int, Int, UInt32) = try (number(), number(), number())
    let key = { (rank: Int?) in rank.flatMap { groups.dropFirst($0).first?.key } }
    let (winner, plurality, flags) = try (key(optional()), key(optional()), number() as Int)
    return try OutcomeSummary(
      groups: groups, groupCount: count, answersCounted: answers, winner: winner,
      plurality: plurality, marginMillionths: margin, usedEqualVotes: flags & 1 != 0,
      weightOfTables: optional(), capChangedWinner: (optional() as Int?).map { $0 == 1 },
      estimate: estimate(), isInferred: flags & 2 != 0, guessedCount: flags >> 2)
  }

  private mutating func estimate() throws(WireError) -> NumericEstimate? {
    let bits = try list { reader throws(WireError) in try reader.number() as UInt64 }
    if bits.isEmpty { return nil }
    let numbers = bits.compactMap { RoundedNumber(bits: $0) }
    guard numbers.count == bits.count, (3...4).contains(bits.count) else {
      throw .invalid("no estimate")
    }
    return NumericEstimate(
      median: numbers[0], low: numbers[1], high: numbers[2], trimmedMean: numbers.dropFirst(3).first
    )
  }

  /// Reads the weights that a part ends with.
  mutating func weights() throws(WireError) -> [AgentWeight] {
    let weights = try list { reader throws(WireError) in
      try AgentWeight(agent: reader.identifier(), answer: reader.vote(), finalVote: reader.vote())
    }
    try cursor.expectEnd(buffer.span.bytes)
    return weights
  }

  private mutating func vote() throws(WireError) -> AgentWeight.Vote? {
    guard let group: Int = try optional() else { return nil }
    let reasons = try AnswerReasons(
      resolvedAnswers: number(), correct: number(), independence: number(),
      weight: FixedPoint(raw: number()), share: optional())
    return AgentWeight.Vote(group: group, reasons: reasons, similarityMillionths: try optional())
  }
}
