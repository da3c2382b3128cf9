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

  private static var queries: [SpaceQuery] {
    var filtered = SpaceQuery(
      space, .recall("tea", Embedding(numbers: [1, -2], model: 7)), atMilliseconds: 1_234_567)
    filtered.filter.forms = [.fact, .skill]
    filtered.filter.session = "s"
    filtered.filter.tags = ["a", "b"]
    filtered.filter.rewardMillionths = -5
    filtered.filter.isSuccess = false
    var positioned = filtered
    positioned.position.advance(EngineNode.lane(1), to: 300)
    (positioned.filter.key, positioned.filter.author) = ("k", MemoryWriter.ann)
    positioned.filter.metadata =
      (try? MetadataFilter(json: Array(#"{"n":{"$gt":1}}"#.utf8))) ?? MetadataFilter()
    let position = ListPosition(time: -9, sequence: 1, tiebreaker: -2)
    let kinds: [SpaceQuery.Kind] = [
      .page(beyond: position, count: 20, isAscending: true),
      .page(beyond: nil, count: 1, isAscending: false), .sessions(beyond: position, count: 3),
      .texts([memory, memory]), .lost(among: [memory]), .versions(ofKeys: ["a", "b"]),
      .hidden(by: [memory]),
    ]
    return [filtered, positioned] + kinds.map { SpaceQuery(space, $0, atMilliseconds: 1) }
  }

  private func check<Message: WireCodable & Equatable>(_ message: Message) throws {
    let bytes = message.encoded
    #expect(try Message(decoding: bytes) == message)
    for count in bytes.indices {
      #expect(throws: WireError.self) { try Message(decoding: Array(bytes[..<count])) }
    }
    #expect(throws: WireError.trailingBytes) { try Message(decoding: bytes + [0]) }
  }

  @Test func `messages round-trip, and truncated ones are rejected`() throws {
    for query in Self.queries { try check(query) }
    var result = SpaceResponse()
    var finding = SpaceHit(Self.memory, at: ListPosition(time: -77, sequence: 1, tiebreaker: 2))
    (finding.number, finding.text) = (9, [1, 2, 3])
    result.hits = [finding]
    (result.searched, result.missing, result.omitted) = (1, 2, 3)
    try check(result)
    (result.isBehind, result.awaitsVectors, result.unembedded) = (true, true, 4)
    result.scannedThrough = finding.position
    try check(result)
    var batch = ReplicaBatch()
    batch.secrets = [ReplicaBatch.Key(space: Self.space, seed: Digest(words: 1, 2, 3, 4))]
    batch.texts = [EncryptedContent(memory: Self.memory, space: Self.space, bytes: [7, 8])]
    try check(batch)
    var fetch = ReplicaFetch()
    (fetch.spaces, fetch.texts) = ([Self.space], [Self.memory])
    try check(fetch)
  }

  @Test func `a query and a response are marked with their format, and need the mark`() {
    var query = SpaceQuery(Self.space, .texts([]), atMilliseconds: 1).encoded
    #expect(query[24...27] == [5, 0, 3, 0])
    query[24] = 3
    #expect(throws: WireError.unknownTag(3)) { try SpaceQuery(decoding: query) }
    var response = SpaceResponse().encoded
    #expect(response[4...7] == [0, 0, 0, 0x80])
    response[7] = 0
    #expect(throws: WireError.self) { try SpaceResponse(decoding: response) }
  }

  @Test func `a batch is split into parts that fit in a message`() {
    var batch = ReplicaBatch()
    batch.secrets = [ReplicaBatch.Key(space: Self.space, seed: .zero)]
    batch.texts = (0..<40).map {
      EncryptedContent(
        memory: MemoryID(high: 0, low: $0), space: Self.space,
        bytes: [UInt8](repeating: 1, count: 90_000))
    }
    let parts = batch.parts
    #expect(parts.allSatisfy { $0.encoded.count < 1 << 20 })
    #expect(parts.flatMap(\.texts) == batch.texts && parts.flatMap(\.secrets) == batch.secrets)
  }

  @Test func `the recency boost halves with each half-life`() {
    var found = SpaceResponse()
    found.hits = (0...2).map { number in
      let position = ListPosition(time: 1_000 * Int64(number), sequence: 0, tiebreaker: 0)
      var finding = SpaceHit(MemoryID(high: 0, low: UInt64(number)), at: position)
      finding.number = 500_000
      return finding
    }
    let ranked = SpaceHit.ranked([found], halfLifeMilliseconds: 1_000, atMilliseconds: 2_000)
    #expect(ranked.map(\.memory.low) == [2, 1, 0])
    #expect(ranked.map(\.number) == [500_000, 425_000, 387_500])
    let plain = SpaceHit.ranked([found], halfLifeMilliseconds: nil, atMilliseconds: 2_000)
    #expect(plain.allSatisfy { $0.number == 500_000 })
  }
}
