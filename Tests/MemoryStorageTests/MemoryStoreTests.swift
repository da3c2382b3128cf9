import Crypto
import MemoryStorage
import Primitives
import Records
import Testing

struct MemoryStoreTests {
  private static let space = SpaceID(high: 1, low: 1)
  private static let other = SpaceID(high: 1, low: 2)

  private func text(_ name: UInt64, in space: SpaceID = space) -> EncryptedContent {
    EncryptedContent(memory: MemoryID(high: 0, low: name), space: space, bytes: [UInt8(name), 9])
  }

  @Test func `texts and keys are there after a restart, and keys only for the same node`() throws {
    let place = try StoreDirectory()
    let secret = SpaceSecret(seed: Digest(words: 7, 7, 7, 7))
    do {
      let store = try place.open()
      try store.keep([text(1), text(2), text(3, in: Self.other)])
      try store.keep(secret, of: Self.space)
    }
    let store = try place.open()
    #expect(try store.text(of: text(2).memory) == text(2))
    #expect(try store.spaces() == [Self.space, Self.other])
    #expect(try store.memories(of: Self.space, limit: 9) == [text(1).memory, text(2).memory])
    #expect(try store.names(after: text(1).memory, limit: 1).map(\.0) == [text(2).memory])
    #expect(try store.secrets(of: Self.space).map(\.seed) == [secret.seed])
    #expect(try store.secrets(of: Self.other).isEmpty)
    #expect(try place.open(2).secrets(of: Self.space).isEmpty)
  }

  @Test func `what is missing is missed until it comes`() throws {
    let directory = try StoreDirectory()
    let store = try directory.open()
    let place = ScanCheckpoint(row: 5, fingerprint: [1])
    try store.note(place, missing: [(text(1).memory, Self.space), (text(2).memory, Self.space)])
    #expect(try store.place() == place)
    #expect(
      try store.missing(after: nil, limit: 9).map(\.memory) == [1, 2].map { text($0).memory })
    #expect(try store.missing(after: text(1).memory, limit: 9).count == 1)
    try store.keep([text(1)])
    #expect(try store.missingCount() == 1)
    try store.drop([text(2).memory])
    #expect(try store.missingCount() == 0)
  }

  @Test func `secrets that were kept together are told as they are on the disk`() throws {
    let place = try StoreDirectory()
    let store = try place.open()
    let secrets = (1...3).map { SpaceSecret(seed: Digest(words: $0, 0, 0, 0)) }
    #expect(try store.secrets(of: Self.space).isEmpty)
    try store.keep([(secrets[0], Self.space), (secrets[1], Self.other), (secrets[2], Self.space)])
    try store.keep(secrets[1], of: Self.other)
    let anew = try place.open()
    for (space, count) in [(Self.space, 2), (Self.other, 1)] {
      let seeds = try anew.secrets(of: space).map(\.seed)
      #expect(seeds.count == count)
      #expect(try store.secrets(of: space).map(\.seed) == seeds)
    }
  }

  @Test func `erasing a space leaves the others`() throws {
    let directory = try StoreDirectory()
    let store = try directory.open()
    try store.keep([text(1), text(3, in: Self.other)])
    try store.keep(SpaceSecret(seed: .zero), of: Self.space)
    #expect(try store.erase(Self.space))
    #expect(try store.erase(Self.space) == false)
    #expect(try store.text(of: text(1).memory) == nil)
    #expect(try store.secrets(of: Self.space).isEmpty)
    #expect(try store.text(of: text(3).memory) == text(3, in: Self.other))
  }
}
