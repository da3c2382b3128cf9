internal import Operations
internal import Primitives
internal import Records
internal import SwarmState
internal import Wire

/// The validator sets for which the answers to each open question were escrowed.
///
/// An escrow does not name its holders, and validators change. A node that leaves the cluster
/// consults this to learn whether its hidden answers can be recovered without it.
struct EscrowHolders: Sendable {
  /// One validator set of one question.
  struct Entry: Equatable, Sendable {
    /// No operation has this tag.
    private static let tag = UInt8.max

    let question: QuestionID
    let threshold: Int
    let validators: [NodeID]

    var stored: WithheldOperation {
      var writer = WireWriter()
      writer.write(Self.tag)
      writer.write(question)
      writer.write(UInt8(threshold))
      for validator in validators { writer.write(validator.key) }
      return WithheldOperation(writer.bytes)
    }
  }

  private var questions = ChunkedMap<QuestionID, (deadline: UInt64, entries: [Entry])>()

  func contains(_ question: QuestionID) -> Bool { questions[question] != nil }

  /// Adds an entry for a question with a deadline; returns whether it is new.
  mutating func insert(_ entry: Entry, until deadline: UInt64) -> Bool {
    let entries = questions[entry.question]?.entries ?? []
    guard !entries.contains(entry) else { return false }
    questions[entry.question] = (deadline, entries + [entry])
    return true
  }

  /// Whether `nodes` are known to hold enough shares of every escrow of a question.
  func canOpen(_ question: QuestionID, by nodes: [NodeID]) -> Bool {
    questions[question]?.entries.allSatisfy {
      $0.validators.count(where: nodes.contains) >= $0.threshold
    } ?? false
  }

  /// Drops the entries of the questions that have ended, and returns their storage digests.
  mutating func applyPhases(_ phases: FinalPhases) -> [Digest] {
    let ended = questions.filter { phases.isOver($0.key, until: $0.value.deadline) }
    for (question, _) in ended { questions[question] = nil }
    return ended.flatMap(\.value.entries).map(\.stored.digest)
  }
}

extension EscrowHolders.Entry {
  /// Without validators, the entry marks a question with an answer that has no known escrow.
  init(_ question: QuestionID, among set: ValidatorSet?) {
    self.init(
      question: question, threshold: set.map(AnswerEscrow.threshold) ?? 1,
      validators: set?.members ?? [])
  }

  /// Decodes the on-disk form; `nil` if the bytes are something else.
  init?(stored bytes: [UInt8]) {
    var cursor = WireCursor()
    let span = bytes.span.bytes
    do throws(WireError) {
      guard try cursor.readUInt8(span) == Self.tag else { return nil }
      let question: QuestionID = try cursor.readIdentifier(span)
      let threshold = Int(try cursor.readUInt8(span))
      var validators: [NodeID] = []
      while cursor.offset < bytes.count {
        validators.append(NodeID(key: try cursor.readDigest(span)))
      }
      self.init(question: question, threshold: threshold, validators: validators)
    } catch {
      return nil
    }
  }
}
