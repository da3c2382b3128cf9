import Platform
import Archives
import Configuration
import Crypto
import Foundation
import MemoryStorage
import Primitives
import Records
import Testing
import Wire

/// Collecting texts and keys from a cluster, and getting them back.
@Suite struct MemoryBackupTests {
  @Test func `a backup has the spaces of all members, and an increment only what is new`() throws {
    let world = try MemoryWorld()
    let spaces = (0...2).map(world.makeSpace)
    var memories = try spaces.map { try world.remember(in: $0) }
    let full = try world.backUp()
    #expect(full.inventory.texts == 3 && full.inventory.keys == 3 && full.gaps.isEmpty)
    memories.append(try world.remember(in: spaces[2]))
    let increment = try world.backUp().inventory
    #expect(increment.texts == 1 && increment.keys == 0)
    let restored = try world.restore()
    #expect(restored.memories == memories && restored.spaces == spaces)
    #expect(restored.report.missing == 0 && restored.report.isIncluded)
  }

  @Test func `what an unreachable member has is a gap, which a later increment fills`() throws {
    let world = try MemoryWorld()
    let (near, far) = (world.makeSpace(at: 0), world.makeSpace(at: 2))
    var memories = [try world.remember(in: near), try world.remember(in: far)]
    world.down = [2]
    #expect(try world.backUp().gaps == [far])
    memories.append(try world.remember(in: far))
    let second = try world.backUp()
    #expect(second.gaps == [far] && second.inventory.lostTexts == 0)
    #expect(try world.restore().report.incompleteSpaces == [far])
    world.down = []
    let third = try world.backUp()
    #expect(third.gaps.isEmpty && third.inventory.texts == 2 && third.inventory.keys == 1)
    #expect(world.marks[2].link.height == world.marks[1].link.height)
    #expect(try ArchiveSet([world.folder.path]).marks == world.marks)
    #expect(try world.restore().memories == memories)
  }

  @Test func `a gap too long to list is copied again only when a member has returned`() throws {
    let world = try MemoryWorld()
    let space = world.makeSpace(at: 1)
    for _ in 0...65_536 { try world.remember(in: space) }
    world.down = [1, 2]
    try world.backUp()
    #expect(try world.marks[0].gaps().spaces[space].map { $0.texts == nil } == true)
    #expect(try world.backUp().gaps == [space])
    #expect(world.responseBytesMax < 100)
    world.down = [2]
    let filled = try world.backUp()
    #expect(filled.gaps.isEmpty && filled.inventory.texts == 65_537)
  }

  @Test func `lost texts are no gap, and older archives still restore them`() throws {
    let world = try MemoryWorld()
    let space = world.makeSpace(at: 1)
    let memory = try world.remember(in: space)
    try world.backUp()
    world.loseDisk(of: 1)
    (world.down, world.edges) = ([2], [2])
    try world.remember(in: world.makeSpace(at: 0))
    let full = try world.backUp(isFull: true)
    #expect(full.gaps.isEmpty && full.inventory.lostTexts == 1 && full.inventory.lostKeys == 1)
    let alone = try world.restore([world.marks[1]]).report
    #expect(alone.missingSpaces == [space] && alone.incompleteSpaces.isEmpty)
    #expect(try world.restore().memories.contains(memory))
  }

  @Test func `a text that does not match its card is not taken`() throws {
    let world = try MemoryWorld()
    world.corrupt(try world.remember(in: world.makeSpace(at: 1)), at: 1)
    let inventory = try world.backUp().inventory
    #expect(inventory.texts == 0 && inventory.lostTexts == 1)
  }

  @Test func `a key that its replica does not encrypt to the recipients is a gap`() throws {
    let world = try MemoryWorld()
    world.isSettingSet = false
    let (near, far) = (world.makeSpace(at: 0), world.makeSpace(at: 1))
    try world.remember(in: far)
    let made = try world.backUp()
    #expect(made.gaps == [far] && made.inventory.lostKeys == 0)
    let restored = try world.restore()
    #expect(restored.spaces == [near] && restored.memories.isEmpty)
  }

  @Test func `erasures count as far as the chain knows of them`() throws {
    let world = try MemoryWorld()
    let (kept, erased) = (world.makeSpace(at: 0), world.makeSpace(at: 1))
    let memories = try [kept, kept, erased].map { try world.remember(in: $0) }
    try world.remember(in: kept, expires: 1)
    #expect(try world.backUp().inventory.texts == 3)
    world.erase(memories[0], in: kept, by: AgentID(high: 9, low: 9))
    world.erase(memories[1], in: kept)
    world.erase(nil, in: erased)
    try world.backUp()
    let restored = try world.restore()
    #expect(restored.memories == [memories[0]] && restored.spaces == [kept])
    #expect(restored.report.missing == 0)
    #expect(try world.restore([world.marks[0]]).memories == memories)
    let full = try world.backUp(isFull: true).inventory
    #expect(full.texts == 1 && full.keys == 1 && full.lostTexts == 0)
    #expect(try world.restore().memories == [memories[0]])
  }

  @Test func `responses fit one frame, also for the longest texts`() throws {
    let world = try MemoryWorld()
    let space = world.makeSpace(at: 1)
    for _ in 0..<30 { try world.remember(in: space, bytes: 98_000) }
    #expect(try world.backUp().inventory.texts == 30)
    #expect(world.responseBytesMax <= 896 << 10)
  }

  @Test func `a changed or missing byte at the end is noticed`() throws {
    let world = try MemoryWorld()
    world.down = [1]
    try world.remember(in: world.makeSpace(at: 1))
    try world.backUp()
    let whole = try Files.read(world.marks[0].path)
    let path = world.folder.file("copy")
    for distance in 1...150 {
      var changed = whole
      changed[whole.count - distance] ^= 1
      for bytes in [changed, Array(whole.dropLast(distance))] {
        try Data(bytes).write(to: URL(filePath: path))
        #expect(throws: ArchiveError.self) { try ArchiveMark(path: path) }
      }
    }
  }

  @Test func `a store shares only what is asked for, and no seed in the clear`() throws {
    let folder = try Folder()
    let store = try MemoryStore(directory: folder.path, secret: .zero, reserve: nil)
    let (space, memory) = (SpaceID(high: 1, low: 1), MemoryID(high: 1, low: 2))
    let secret = SpaceSecret(seed: Digest(words: 5, 6, 7, 8))
    let text = EncryptedContent(memory: memory, space: space, bytes: [1, 2, 3])
    try store.insert([(secret, space), (SpaceSecret(seed: .zero), space)])
    try store.insert([text])
    var request = BackupRequest()
    request.keys = [SpaceKeyName(space: space, publicKey: secret.publicKey)]
    request.texts[memory] = text.digest
    let share = try BackupShare(for: request, from: store, to: [ArchiveSecret.make().recipient])
    #expect(share.texts == [text] && share.keys.map(\.name) == request.keys)
    #expect(share.encoded.firstRange(of: secret.seed.bytes) == nil)
    for count in share.encoded.indices {
      #expect(throws: WireError.self) { try BackupShare(decoding: Array(share.encoded[..<count])) }
    }
    request.keys = []
    request.texts[memory] = .zero
    #expect(try BackupShare(for: request, from: store, to: []) == BackupShare())
    #expect(request.encoded == [0, 0, 1] + memory.bytes + Digest.zero.bytes)
  }
}
