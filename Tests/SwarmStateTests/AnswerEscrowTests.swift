import Crypto
import Operations
import Primitives
import Records
import Testing

@Suite struct AnswerEscrowTests {
  private static let home = SigningKey(seed: Digest(words: 3, 3, 3, 3))
  private static let secrets = (1...6).map { Digest(words: 4, 4, 4, UInt64($0)) }
  private static let answer = SwarmOperation.reveal(Samples.hidden).encoded

  private static func escrow(_ answer: [UInt8] = answer, threshold: Int = 3) -> AnswerEscrow {
    AnswerEscrow(answer, by: home, holders: secrets, threshold: threshold)
  }

  private static func sealed(_ escrow: AnswerEscrow) -> [UInt8] {
    var sealed = Samples.hidden.commitment
    sealed.escrow = escrow
    return SwarmOperation.commit(sealed).encoded
  }

  @Test(arguments: 2...4)
  func `the threshold of holders opens an answer, and fewer do not`(threshold: Int) {
    let escrow = Self.escrow(threshold: threshold)
    let pads = Self.secrets.map(escrow.pad)
    #expect(pads.map(escrow.index) == Array(0..<6))
    for subset in 0..<64 {
      let given = pads.indices.filter { subset >> $0 & 1 == 1 }.map { pads[$0] }
      #expect(escrow.open(with: given) == (given.count >= threshold ? Self.answer : nil))
    }
  }

  @Test func `the pads of strangers and of other answers open nothing`() {
    let (escrow, other) = (Self.escrow(), Self.escrow(Self.answer + [0]))
    let pads = Self.secrets.map(other.pad) + [escrow.pad(by: .zero)]
    #expect(pads.allSatisfy { escrow.index(of: $0) == nil })
    #expect(escrow.open(with: pads + Self.secrets.prefix(2).map(escrow.pad)) == nil)
  }

  @Test func `a seal shows neither the text nor its length`() {
    let seals = ["yes", "no", "It is Paris."].map { value in
      let posting = Samples.answer(value: value, form: Samples.hidden.posting.form)
      return Self.sealed(
        Self.escrow(SwarmOperation.reveal(AnswerReveal(posting, salt: Samples.hidden.salt)).encoded))
    }
    #expect(Set(seals.map(\.count)).count == 1)
    #expect(seals.allSatisfy { $0.firstRange(of: Array("Paris".utf8)) == nil })
  }

  @Test func `a changed escrow opens to its answer or to nothing`() throws {
    let bytes = Self.sealed(Self.escrow())
    for index in bytes.indices {
      var changed = bytes
      changed[index] ^= 0xff
      guard case .commit(let seal)? = SwarmOperation.escrowOperation(changed), let escrow = seal.escrow
      else { continue }
      #expect([nil, Self.answer].contains(escrow.open(with: Self.secrets.map(escrow.pad))))
    }
  }

  @Test(arguments: [(1, 2), (3, 2), (4, 2), (7, 3), (10, 4)])
  func `the threshold exceeds one node and all Byzantine ones`(count: Int, threshold: Int) throws {
    let nodes = (0..<count).map { NodeID(key: Digest(words: 1, 1, 1, UInt64($0))) }
    #expect(AnswerEscrow.threshold(among: try #require(ValidatorSet(nodes))) == threshold)
  }
}
