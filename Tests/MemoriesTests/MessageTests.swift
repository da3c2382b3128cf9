import Memories
import MemoryCore
import OperationCore
import Primitives
import Records
import Testing
import Wire

/// Messages between nodes about memories.
struct MessageTests {
  private static let memory = MemoryID(high: 1, low: 2)
  private static let space = SpaceID(high: 3, low: 4)

  private static var questions: [SpaceQuestion] {
    var filtered = SpaceQuestion(
      space, .recall("tea", vector: [1, -2]), atMilliseconds: 1_234_567)
    filtered.filter.forms = [.fact, .skill]
    filtered.filter.session = "s"
    filtered.filter.tags = ["a", "b"]
    filtered.filter.rewardMillionths = -5
    filtered.filter.isSuccess = false
    var positioned = filtered
    positioned.position.advance(Shelf.lane(1), to: 300)
    return [
      filtered, positioned,
      SpaceQuestion(space, .latest(before: 9, memory, count: 20), atMilliseconds: 1),
      SpaceQuestion(space, .texts([memory, memory]), atMilliseconds: 1),
      SpaceQuestion(space, .lost(among: [memory]), atMilliseconds: 0),
    ]
  }

  private func check<Message: WireCodable & Equatable>(_ message: Message) throws {
    let bytes = message.encoded
    #expect(try Message(decoding: bytes) == message)
    for count in bytes.indices {
      #expect(throws: WireError.self) { try Message(decoding: Array(bytes[..<count])) }
    }
    #expect(throws: WireError.trailingBytes) { try Message(decoding: bytes + [0]) }
  }

  @Test func `messages survive the wire, and no part of one is taken for it`() throws {
    for question in Self.questions { try check(question) }
    var answer = SpaceAnswer()
    var finding = SpaceFinding(memory: Self.memory, milliseconds: 77)
    (finding.words, finding.cosine, finding.text) = (9, -12, [1, 2, 3])
    answer.findings = [finding]
    (answer.searched, answer.missing, answer.omitted) = (1, 2, 3)
    try check(answer)
    answer.isBehind = true
    try check(answer)
    var parcel = Parcel()
    parcel.secrets = [Parcel.Key(space: Self.space, seed: Digest(words: 1, 2, 3, 4))]
    parcel.texts = [SealedText(memory: Self.memory, space: Self.space, bytes: [7, 8])]
    try check(parcel)
    var wants = Wants()
    (wants.spaces, wants.texts) = ([Self.space], [Self.memory])
    try check(wants)
  }

  @Test func `a parcel is cut into parts that fit a message`() {
    var parcel = Parcel()
    parcel.secrets = [Parcel.Key(space: Self.space, seed: .zero)]
    parcel.texts = (0..<40).map {
      SealedText(
        memory: MemoryID(high: 0, low: $0), space: Self.space,
        bytes: [UInt8](repeating: 1, count: 90_000))
    }
    let parts = parcel.parts
    #expect(parts.allSatisfy { $0.encoded.count < 1 << 20 })
    #expect(parts.flatMap(\.texts) == parcel.texts && parts.flatMap(\.secrets) == parcel.secrets)
  }

  @Test func `age takes off half of the preference in each half-life`() {
    func answer(_ milliseconds: UInt64, _ name: UInt64) -> SpaceFinding {
      var finding = SpaceFinding(memory: MemoryID(high: 0, low: name), milliseconds: milliseconds)
      (finding.words, finding.cosine) = (10, 500_000)
      return finding
    }
    var found = SpaceAnswer()
    found.findings = [answer(0, 1), answer(1_000, 2), answer(2_000, 3)]
    let ranked = RankedFinding.order([found], halfLifeMilliseconds: 1_000, atMilliseconds: 2_000)
    #expect(ranked.map(\.finding.memory.low) == [3, 2, 1])
    #expect(ranked.map(\.score) == [1_500_000, 1_350_000, 1_275_000])
    let plain = RankedFinding.order([found], halfLifeMilliseconds: nil, atMilliseconds: 2_000)
    #expect(plain.map(\.finding.memory.low) == [1, 2, 3])
  }
}
