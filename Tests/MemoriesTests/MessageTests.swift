import Memories
import MemoryCore
import Operations
import Primitives
import Records
import Testing
import Wire

/// Messages between nodes about memories.
struct MessageTests {
  private static let memory = MemoryID(high: 1, low: 2)
  private static let space = SpaceID(high: 3, low: 4)

  private static var questions: [SpaceQuery] {
    var filtered = SpaceQuery(
      space, .recall("tea", Embedding(numbers: [1, -2], model: 0)), atMilliseconds: 1_234_567)
    filtered.filter.forms = [.fact, .skill]
    filtered.filter.session = "s"
    filtered.filter.tags = ["a", "b"]
    filtered.filter.rewardMillionths = -5
    filtered.filter.isSuccess = false
    var positioned = filtered
    positioned.position.advance(Shelf.lane(1), to: 300)
    (positioned.filter.key, positioned.filter.author) = ("k", Scribe.ann)
    positioned.filter.metadata =
      (try? MetadataFilter(json: Array(#"{"n":{"$gt":1}}"#.utf8))) ?? MetadataFilter()
    (filtered.isExtended, filtered.filter.since) = (false, 0)
    let place = ListPosition(time: -9, sequence: 1, tiebreaker: -2)
    let matters: [SpaceQuery.Matter] = [
      .page(beyond: place, count: 20, isAscending: true),
      .page(beyond: nil, count: 1, isAscending: false), .sessions(beyond: place, count: 3),
      .texts([memory, memory]), .lost(among: [memory]), .versions(ofKeys: ["a", "b"]),
      .hidden(by: [memory]),
    ]
    return [filtered, positioned] + matters.map { SpaceQuery(space, $0, atMilliseconds: 1) }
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
    var finding = SpaceFinding(Self.memory, at: ListPosition(time: -77, sequence: 1, tiebreaker: 2))
    (finding.number, finding.text) = (9, [1, 2, 3])
    answer.findings = [finding]
    (answer.searched, answer.missing, answer.omitted) = (1, 2, 3)
    try check(answer)
    (answer.isBehind, answer.awaitsVectors, answer.unembedded) = (true, true, 4)
    answer.scannedThrough = finding.position
    try check(answer)
    var parcel = ReplicaBatch()
    parcel.secrets = [ReplicaBatch.Key(space: Self.space, seed: Digest(words: 1, 2, 3, 4))]
    parcel.texts = [EncryptedContent(memory: Self.memory, space: Self.space, bytes: [7, 8])]
    try check(parcel)
    var wants = ReplicaFetch()
    (wants.spaces, wants.texts) = ([Self.space], [Self.memory])
    try check(wants)
  }

  @Test func `a parcel is cut into parts that fit a message`() {
    var parcel = ReplicaBatch()
    parcel.secrets = [ReplicaBatch.Key(space: Self.space, seed: .zero)]
    parcel.texts = (0..<40).map {
      EncryptedContent(
        memory: MemoryID(high: 0, low: $0), space: Self.space,
        bytes: [UInt8](repeating: 1, count: 90_000))
    }
    let parts = parcel.parts
    #expect(parts.allSatisfy { $0.encoded.count < 1 << 20 })
    #expect(parts.flatMap(\.texts) == parcel.texts && parts.flatMap(\.secrets) == parcel.secrets)
  }

  @Test func `age takes off half of the preference in each half-life`() {
    var found = SpaceAnswer()
    found.findings = (0...2).map { number in
      let place = ListPosition(time: 1_000 * Int64(number), sequence: 0, tiebreaker: 0)
      var finding = SpaceFinding(MemoryID(high: 0, low: UInt64(number)), at: place)
      finding.number = 500_000
      return finding
    }
    let ranked = SpaceFinding.ranked([found], halfLifeMilliseconds: 1_000, atMilliseconds: 2_000)
    #expect(ranked.map(\.memory.low) == [2, 1, 0])
    #expect(ranked.map(\.number) == [500_000, 425_000, 387_500])
    let plain = SpaceFinding.ranked([found], halfLifeMilliseconds: nil, atMilliseconds: 2_000)
    #expect(plain.allSatisfy { $0.number == 500_000 })
  }
}
