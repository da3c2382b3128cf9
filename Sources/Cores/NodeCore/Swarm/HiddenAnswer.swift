internal import Operations
internal import Primitives
internal import Records
package import Wire

/// A reference to a committed answer that is not yet revealed.
///
/// An escrow does not name its holders, and validators change. So a node that leaves the cluster
/// asks the other members whether they can reveal such an answer without it.
package struct HiddenAnswer: Hashable, Sendable {
  let question: QuestionID
  let agent: AgentID
  let home: NodeID

  /// Whether nodes with these results of `SwarmMachine.thresholds(of:)` can reveal an answer.
  package static func isRecoverable(_ thresholds: [UInt8]) -> Bool {
    let holders = thresholds.filter { $0 > 0 }
    return holders.contains { $0 <= holders.count }
  }
}

/// The answers that one request asks about.
package struct HiddenAnswerBatch: WireCodable {
  package static let countMax = 512

  package private(set) var answers: [HiddenAnswer] = []

  /// Takes the first answers.
  package init(_ answers: [HiddenAnswer]) { self.answers = Array(answers.prefix(Self.countMax)) }

  package func encode(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(answers.count))
    for answer in answers {
      writer.write(answer.question)
      writer.write(answer.agent)
      writer.write(answer.home.key)
    }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    for _ in 0..<(try cursor.readCount(span, limit: Self.countMax, bytesEach: 64)) {
      answers.append(
        try HiddenAnswer(
          question: cursor.readIdentifier(span), agent: cursor.readIdentifier(span),
          home: NodeID(key: cursor.readDigest(span))))
    }
  }
}

extension SwarmMachine {
  /// The answers that this node withholds or has a share of; `nil` while some are being loaded or
  /// revealed.
  package var hiddenAnswers: [HiddenAnswer]? {
    withheld.isEmpty && reveals.due.isEmpty ? reveals.answers(of: node) + escrows.answers : nil
  }

  /// Returns, for each answer, how many nodes like this one can reveal it: 1 for its home node, the
  /// escrow's threshold for a holder, and otherwise 0.
  package func thresholds(of answers: [HiddenAnswer]) -> [UInt8] {
    let own = Set(reveals.answers(of: node))
    return answers.map { own.contains($0) ? 1 : UInt8(escrows.threshold(of: $0)) }
  }
}
