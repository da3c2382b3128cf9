package import AnswerCore
internal import Crypto
package import Primitives
package import Records

/// The kind of identifier that stands for an answer which nobody sees yet.
package enum AnswerSealKind: Sendable {}

/// The kind of identifier without which a seal tells nothing.
package enum AnswerSaltKind: Sendable {}

/// Stands for an answer that nobody sees yet.
package typealias AnswerSeal = Identifier<AnswerSealKind>

/// What has to be known besides an answer to find it by its seal.
package typealias AnswerSalt = Identifier<AnswerSaltKind>

/// An answer that nobody sees yet: its node opens it when the others can no longer follow it.
package struct AnswerCommitment: OperationBody {
  /// The question.
  package var question = QuestionID(high: 0, low: 0)
  /// Who answers.
  package var agent = AgentID(high: 0, low: 0)
  /// Stands for the answer.
  package var seal = AnswerSeal(high: 0, low: 0)
  /// What the agent puts at stake, in millionths of a unit, as the answer says, too.
  package var stakeMillionths: UInt64 = 0
  /// The answer for the validators, should its node be lost. No row has it.
  package var escrow: AnswerEscrow?

  init(escrow: AnswerEscrow? = nil) {
    self.escrow = escrow
  }

  package init(question: QuestionID, agent: AgentID, seal: AnswerSeal, stakeMillionths: UInt64) {
    self.question = question
    self.agent = agent
    self.seal = seal
    self.stakeMillionths = stakeMillionths
  }

  /// The seal as the key of an answer: it is equal to no other, since nothing is known to say it.
  package var key: AnswerKey { AnswerKey(high: seal.high, low: seal.low) }

  var header: OperationHeader {
    OperationHeader(
      tag: escrow == nil ? 27 : 35,
      rules: escrow == nil ? AnswerFormat.protocolVersion : QuestionPolicy.rules, author: agent, deed: .answer
    )
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&question)
    try visitor.visit(&agent)
    try visitor.visit(&seal)
    try visitor.visit(&stakeMillionths, "stake", OperationLimits.stakeMillionths)
    // The tag of the operation says whether there is one.
    if var given = escrow {
      try visitor.visit(&given.bytes, limit: AnswerEscrow.byteCountMax)
      escrow = given
    }
  }
}

/// What a sealed answer says.
package struct AnswerReveal: OperationBody {
  /// The answer.
  package var posting: AnswerPosting
  /// What was hashed with it: without this anybody could try all answers.
  package var salt: AnswerSalt
  /// The stamp of the seal, when another node than the one that sealed the answer has recovered it
  /// from its escrow.
  package var sealStamp: OperationStamp?

  package init(_ posting: AnswerPosting, salt: AnswerSalt, sealStamp: OperationStamp? = nil) {
    self.sealStamp = sealStamp
    self.posting = posting
    self.salt = salt
  }

  /// The same answer as nobody sees what it says.
  package var sealed: AnswerCommitment {
    let bytes = SwarmOperation.open(AnswerReveal(posting, salt: salt)).encoded
    return AnswerCommitment(
      question: posting.question, agent: posting.agent,
      seal: AnswerSeal(truncating: Blake2b.hash(bytes, .answerCommitment)),
      stakeMillionths: posting.stakeMillionths)
  }

  var header: OperationHeader {
    var header = posting.header(
      tag: sealStamp == nil ? 28 : 37,
      rules: sealStamp == nil ? AnswerFormat.protocolVersion : QuestionPolicy.rules, deed: .answer)
    // A node opens it, not the agent.
    header.isRateLimited = false
    return header
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try posting.visit(&visitor)
    try visitor.visit(&salt)
    guard let stamp = sealStamp else { return }
    var (time, lane, number) = (stamp.time.raw, stamp.lane.digest, stamp.number)
    var index = UInt64(stamp.index)
    try visitor.visit(&time, "seal", 0...UInt64(Int64.max))
    try visitor.visit(&lane)
    try visitor.visit(&number, "seal", 0...UInt64(Int64.max))
    try visitor.visit(&index, "seal", 0...UInt64(BundleLimits.operationsMax))
    sealStamp = OperationStamp(
      time: HybridTime(raw: time), lane: LaneID(digest: lane), number: number, index: Int(index))
  }
}
