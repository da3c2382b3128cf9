package import Crypto
package import Primitives
package import Records

/// The kind of identifier with which a validator unmasks its share of a key.
package enum SharePadKind: Sendable {}

/// Unmasks one share of the key of one answer. Only the answer's home node and the share's holder
/// can derive it.
package typealias SharePad = Identifier<SharePadKind>

/// A hidden answer, encrypted so that the validators together can open it when its home node is
/// lost, and no one of them alone.
///
/// ```
/// threshold 1 | holders 1 | for each: digest of its pad 16, share xor pad 16 | ciphertext
/// ```
///
/// It travels with the seal, so it is as durable as that, and holders need not be reachable when
/// the answer is given. All of it is derived from the home node's key: cores draw no random
/// numbers.
package struct AnswerEscrow: Hashable, Sendable {
  /// Texts are padded to a multiple of this, since the length would tell `yes` from `no`.
  private static let blockByteCount = 512
  private static let shareByteCount = 16
  /// Bytes by which a seal with an escrow is longer than the answer, at most.
  package static let extraByteCount = 128 + blockByteCount + 32 * ValidatorSet.countMax
  /// The bytes of the longest one.
  static let byteCountMax =
    4 * (OperationLimits.value.upperBound + OperationLimits.content.upperBound)
    + 4 * OperationLimits.reasoning.upperBound + 512 + extraByteCount

  /// Its form on the wire; whoever opens it checks that.
  var bytes: [UInt8] = []

  /// The number of shares that open an answer: more than the Byzantine validators have, and at
  /// least two.
  package static func threshold(among validators: ValidatorSet) -> Int {
    max(2, validators.faultsTolerated + 1)
  }

  init() {}

  /// Encrypts an answer.
  ///
  /// - Parameters:
  ///   - answer: the operation that opens it.
  ///   - key: the home node's.
  ///   - holders: the secret that the home node has with each holder.
  ///   - threshold: how many of them can open it.
  package init(_ answer: [UInt8], by key: SigningKey, holders: [Digest], threshold: Int) {
    precondition(
      (2...holders.count).contains(threshold), "\(threshold) of \(holders.count) shares open it")
    // With the holders, so that nobody gets two shares of one key when the validators change.
    let seed = Blake2b.hash(
      key.seed.bytes + [UInt8(threshold)] + holders.flatMap(\.bytes) + answer, .escrow)
    let coefficients = (0..<threshold).map { index in
      Array(Blake2b.hash(seed.bytes + [UInt8(index)], .escrow).bytes.prefix(Self.shareByteCount))
    }
    let padding = [UInt8](
      repeating: 0, count: Self.blockByteCount - 1 - answer.count % Self.blockByteCount)
    let text = SingleUseCipher.encrypt(
      answer + [1] + padding, by: Blake2b.hash(coefficients[0], .escrow))
    bytes = [UInt8(threshold), UInt8(holders.count)]
    for (index, secret) in holders.enumerated() {
      let pad = AnswerEscrow.pad(secret, text[...])
      bytes += AnswerEscrow.commitment(pad)
      bytes += zip(SecretSharing.share(index, of: coefficients), pad.bytes).map { $0 ^ $1 }
    }
    bytes += text
  }

  /// The number of pads that open it.
  package var threshold: Int { Int(bytes.first ?? 0) }

  private var holderCount: Int {
    min(Int(bytes.dropFirst().first ?? 0), max(bytes.count - 2, 0) / 32)
  }
  private var text: ArraySlice<UInt8> { bytes.dropFirst(2 + 32 * holderCount) }

  /// The pad of the holder that has a secret with the home node; see `index(of:)` whether it is
  /// one.
  package func pad(by secret: Digest) -> SharePad { AnswerEscrow.pad(secret, text) }

  /// Whose share a pad unmasks; `nil` for a wrong one.
  package func index(of pad: SharePad) -> Int? {
    let commitment = AnswerEscrow.commitment(pad)
    return (0..<holderCount).first { bytes[(2 + 32 * $0)...].starts(with: commitment) }
  }

  /// The operation that some different pads open; `nil` when they are too few, or the home node
  /// has lied.
  package func open(with pads: [SharePad]) -> [UInt8]? {
    let shares = pads.compactMap { pad in
      index(of: pad).map {
        (index: $0, bytes: zip(bytes[(18 + 32 * $0)...], pad.bytes).map { $0 ^ $1 })
      }
    }
    guard threshold > 0, shares.count >= threshold else { return nil }
    let secret = SecretSharing.secret(of: Array(shares.prefix(threshold)))
    guard let padded = SingleUseCipher.decrypt(Array(text), by: Blake2b.hash(secret, .escrow)),
      let end = padded.lastIndex(of: 1)
    else { return nil }
    return Array(padded[..<end])
  }

  private static func pad(_ secret: Digest, _ text: ArraySlice<UInt8>) -> SharePad {
    // The authentication code at its end tells a ciphertext from all others.
    SharePad(
      truncating: Blake2b.hash(secret.bytes + text.suffix(SingleUseCipher.overheadByteCount), .escrow))
  }

  private static func commitment(_ pad: SharePad) -> ArraySlice<UInt8> {
    Blake2b.hash([0] + pad.bytes, .escrow).bytes.prefix(16)
  }
}

/// A validator releases its share of the key of a hidden answer, since the question is being opened
/// and the answer's home node has not shown it. No table has it: other holders read it in the lane.
package struct ReleasedShare: OperationBody {
  /// The question.
  package var question = QuestionID(high: 0, low: 0)
  /// The agent that answered.
  package var agent = AgentID(high: 0, low: 0)
  /// The pad that unmasks the share.
  package var pad = SharePad(high: 0, low: 0)

  init() {}

  /// Releases a share.
  package init(of answer: AnswerCommitment, pad: SharePad) {
    (question, agent, self.pad) = (answer.question, answer.agent, pad)
  }

  var header: OperationHeader {
    OperationHeader(tag: 36, rules: QuestionPolicy.rules, author: nil)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&question)
    try visitor.visit(&agent)
    try visitor.visit(&pad)
  }
}
