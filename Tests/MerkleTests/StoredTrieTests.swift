import Synchronization
import Merkle
import Primitives
import Testing

/// Trees of which parts stand outside of memory, against trees that are all in memory.
@Suite struct StoredTrieTests {
  /// A log that is soon full, so that pages have both kinds of changes.
  private final class Log: TrieEditLog {
    let edits = Mutex<[TrieEdit]>([])

    func append(_ batch: [TrieEdit]) -> UInt32? {
      edits.withLock { edits in
        guard edits.count < 400 else { return nil }
        edits += batch
        return UInt32(edits.count - batch.count)
      }
    }

    func edit(at index: UInt32) -> TrieEdit { edits.withLock { $0[Int(index)] } }
  }

  /// A file in memory, with what can go wrong with one.
  private final class File: TrieFile {
    enum Damage: CaseIterable {
      case value, key, order, place, missing, unreadable
    }

    let leaves: [TriePart.Leaf]
    let damage: Damage?
    let editLog: (any TrieEditLog)? = Log()
    var count: Int { leaves.count }
    let table: Mutex<[TrieSection]>
    var sectionCount: Int { table.withLock { $0.count } }

    /// The sections and the leaves that were read.
    let reads = Mutex((sections: 0, leaves: 0))

    func sections(at indexes: Range<Int>) -> [TrieSection] {
      reads.withLock { $0.sections += indexes.count }
      return table.withLock { Array($0[indexes]) }
    }

    init(_ sections: [TrieSection], _ leaves: [TriePart.Leaf], _ damage: Damage? = nil) {
      table = Mutex(sections)
      self.leaves = leaves
      self.damage = damage
    }

    func leaves(at places: Range<Int>) throws(TrieFault) -> [TriePart.Leaf] {
      reads.withLock { $0.leaves += places.count }
      var found = Array(leaves[places])
      switch damage {
      case nil: break
      case .value: found[0] = TriePart.Leaf(key: found[0].key, value: Digest(words: 0, 0, 0, 9))
      case .key: found[0] = TriePart.Leaf(key: Digest(words: 1, 2, 3, 4), value: found[0].value)
      case .order: found.reverse()
      case .place: found = Array(repeating: found[0], count: found.count)
      case .missing: found.removeLast()
      case .unreadable: throw TrieFault("there is no disk")
      }
      return found
    }
  }

  /// Writes a tree and takes it up again.
  private static func moved(
    _ trie: SparseMerkleTrie, _ damage: File.Damage? = nil
  ) throws -> SparseMerkleTrie {
    var leaves: [TriePart.Leaf] = []
    var sections: [TrieSection] = []
    try trie.forEachSection { section, some in
      #expect(section.count == some.count && some.count <= TrieSection.leavesMax)
      sections.append(section)
      leaves += some
    }
    #expect(leaves.count == trie.count)
    #expect(zip(leaves, leaves.dropFirst()).allSatisfy { $0.key < $1.key })
    return try SparseMerkleTrie(in: File(sections, leaves, damage))
  }

  /// Keys some of which share long beginnings, and many of which are spread.
  private static func batch(_ random: inout Xoshiro256, removing share: UInt64) -> [TrieEdit] {
    var edits = SortedMap<Digest, TrieEdit>()
    for edit in SparseMerkleTrieTests.batch(&random, upTo: 10, removing: share) {
      edits[edit.key] = edit
    }
    for _ in 0..<(random.next() % 200) {
      let key = Digest(words: (random.next() % 512) << 55, (random.next() % 4) << 60, 0, 0)
      let value = Digest(words: random.next() % 8, 7, 7, 7)
      edits[key] = TrieEdit(key: key, value: random.next() % 100 < share ? nil : value)
    }
    return edits.entries.map(\.value)
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `where parts stand changes no root, no value and no proof, of copies neither`(
    seed: UInt64
  ) throws {
    var random = Xoshiro256(seed: seed)
    var plain = SparseMerkleTrie()
    var stored = SparseMerkleTrie()
    var copies: [(plain: SparseMerkleTrie, stored: SparseMerkleTrie)] = []
    func compare(_ plain: SparseMerkleTrie, _ stored: SparseMerkleTrie, _ key: Digest) throws {
      #expect(try plain.value(of: key) == stored.value(of: key))
      #expect(try plain.proof(of: key) == stored.proof(of: key))
    }
    for step in 0..<60 {
      copies.append((plain, stored))
      let edits = StoredTrieTests.batch(&random, removing: step % 20 < 14 ? 20 : 90)
      #expect(try plain.apply(edits) == stored.apply(edits))
      #expect(plain.root == stored.root)
      if step % 3 == 0 { stored.evictCaches() }
      for edit in edits.prefix(20) { try compare(plain, stored, edit.key) }
      try compare(plain, stored, SparseMerkleTrieTests.key(&random))
      try expectLeaves(of: edits, in: [plain, stored])
      if random.next() % 4 == 0 {
        stored = try StoredTrieTests.moved(stored)
        #expect(stored.root == plain.root && stored.count == plain.count)
      }
      let copy = copies[Int(random.next() % UInt64(copies.count))]
      #expect(copy.plain.root == copy.stored.root)
      for edit in edits.prefix(5) { try compare(copy.plain, copy.stored, edit.key) }
      if random.next() % 10 == 0 { (plain, stored) = copy }
    }
  }

  @Test func `an edit reads one section`() throws {
    var random = Xoshiro256(seed: 1)
    let keys = (0..<2_000).map { _ in Digest(words: random.next(), 0, 0, 0) }.sorted()
    var plain = SparseMerkleTrie(keys.map { TriePart.Leaf(key: $0, value: $0) })
    var stored = try StoredTrieTests.moved(plain)
    let file = try #require(stored.file as? File)
    for round in 0..<12 {
      file.reads.withLock { $0 = (0, 0) }
      let edits = [TrieEdit(key: keys[700], value: keys[round])]
      #expect(try plain.apply(edits) == stored.apply(edits) && plain.root == stored.root)
      let reads = file.reads.withLock { $0 }
      #expect(reads.sections <= (round == 0 ? 64 : 0) && reads.leaves <= TrieSection.leavesMax)
    }
    stored.evictCaches()
    file.reads.withLock { $0 = (0, 0) }
    #expect(try stored.value(of: keys[700]) == keys[11])
    #expect((33...136).contains(file.reads.withLock { $0.leaves }))
    #expect(try StoredTrieTests.moved(stored).root == plain.root)
  }

  @Test func `a page grows by a large batch, and shrinks to nothing`() throws {
    var random = Xoshiro256(seed: 2)
    let keys = (0..<1_000).map { _ in Digest(words: random.next(), 0, 0, 0) }
    var plain = SparseMerkleTrie(keys[..<40].sorted().map { TriePart.Leaf(key: $0, value: $0) })
    var stored = try StoredTrieTests.moved(plain)
    let growth = keys[20...].sorted().map { TrieEdit(key: $0, value: keys[0]) }
    for edits in [growth] + keys.reversed().map({ [TrieEdit(key: $0, value: nil)] }) {
      #expect(try plain.apply(edits) == stored.apply(edits) && plain.root == stored.root)
      #expect(try plain.proof(of: keys[0]) == stored.proof(of: keys[0]))
      if plain.count < 70 { try StoredTrieTests.moved(stored).checkFile() }
    }
    #expect(stored.root == .zero)
  }

  /// Asks trees for what edits have left, and for what they have not.
  private func expectLeaves(of edits: [TrieEdit], in tries: [SparseMerkleTrie]) throws {
    let leaves = edits.compactMap { edit in
      edit.value.map { TriePart.Leaf(key: edit.key, value: $0) }
    }
    for trie in tries {
      #expect(try trie.has(leaves))
      for place in leaves.indices.prefix(5) {
        var others = leaves
        others[place] = TriePart.Leaf(key: leaves[place].key, value: .zero)
        #expect(try trie.has(others) == false)
      }
      for edit in edits.filter({ $0.value == nil }).prefix(5) {
        #expect(try trie.has([TriePart.Leaf(key: edit.key, value: .zero)]) == false)
      }
    }
  }

  @Test(arguments: [0, 1, 2, 31, 32, 33, 3_000], [true, false])
  func `a tree of a list is the one that grows of its leaves`(count: Int, isPacked: Bool) throws {
    var random = Xoshiro256(seed: 7)
    let keys = (0..<count).map { _ in Digest(words: random.next(), 0, 0, 0) }.sorted()
    let leaves = keys.map { TriePart.Leaf(key: $0, value: $0) }
    var grown = SparseMerkleTrie()
    _ = try grown.apply(keys.map { TrieEdit(key: $0, value: $0) })
    let trie = SparseMerkleTrie(leaves, isPacked: isPacked)
    #expect(trie.root == grown.root && trie.count == count)
    #expect(TriePart(of: leaves[...], below: 0).hash == trie.root)
    for key in keys.prefix(40) { #expect(try trie.proof(of: key) == grown.proof(of: key)) }
  }

  @Test func `edits in turn are the last ones of their keys`() throws {
    let keys = (0..<4).map { Digest(words: $0 << 60, 0, 0, 0) }
    var trie = SparseMerkleTrie()
    try trie.apply(inTurn: [
      TrieEdit(key: keys[2], value: keys[0]), TrieEdit(key: keys[1], value: keys[0]),
      TrieEdit(key: keys[2], value: keys[3]), TrieEdit(key: keys[1], value: nil),
    ])
    #expect(trie.root == SparseMerkleTrie([TriePart.Leaf(key: keys[2], value: keys[3])]).root)
  }

  @Test(arguments: File.Damage.allCases)
  private func `damage is told whoever meets it, and changes nothing`(
    damage: File.Damage
  ) throws {
    let keys = (0..<600 as Range<UInt64>).map { Digest(words: $0 << 54, $0, 0, 0) }
    let sound = SparseMerkleTrie(keys.map { TriePart.Leaf(key: $0, value: $0) })
    var trie = try StoredTrieTests.moved(sound, damage)
    #expect(trie.root == sound.root)
    #expect(throws: TrieFault.self) { try trie.checkFile() }
    #expect(throws: Never.self) { try StoredTrieTests.moved(sound).checkFile() }
    for key in keys.prefix(100) {
      #expect(throws: TrieFault.self) { try trie.proof(of: key) }
      #expect(throws: TrieFault.self) { try trie.value(of: key) }
      #expect(throws: TrieFault.self) { try trie.apply([TrieEdit(key: key, value: .zero)]) }
      #expect(trie.root == sound.root)
    }
  }

  @Test(arguments: [false, true])
  func `a corrupt logged edit fails every use of its section`(isEvicted: Bool) throws {
    let keys = (0..<600 as Range<UInt64>).map { Digest(words: $0 << 54, $0, 0, 0) }
    var trie = try StoredTrieTests.moved(
      SparseMerkleTrie(keys.map { TriePart.Leaf(key: $0, value: $0) }))
    _ = try trie.apply([TrieEdit(key: keys[300], value: keys[1])])
    if isEvicted { trie.evictCaches() }
    let log = try #require(trie.file?.editLog as? Log)
    for (key, value) in [(300, keys[2]), (300, nil), (0, nil), (9, keys[1])] as [(Int, Digest?)] {
      log.edits.withLock { $0[0] = TrieEdit(key: keys[key], value: value) }
      #expect(throws: TrieFault.self) { try trie.proof(of: keys[300]) }
      #expect(throws: TrieFault.self) { try trie.apply([TrieEdit(key: keys[301], value: nil)]) }
      #expect(throws: TrieFault.self) { try trie.checkFile() }
    }
  }

  @Test func `sections that are no tree are refused`() throws {
    let keys = (0..<600 as Range<UInt64>).map { Digest(words: $0 << 54, $0, 0, 0) }
    let leaves = keys.map { TriePart.Leaf(key: $0, value: $0) }
    var sections: [TrieSection] = []
    try SparseMerkleTrie(leaves).forEachSection { section, _ in sections.append(section) }

    func expectRefusal(_ change: (inout [TrieSection]) -> Void) {
      var changed = sections
      change(&changed)
      #expect(throws: TrieFault.self) { try SparseMerkleTrie(in: File(changed, leaves)) }
    }
    expectRefusal { $0.removeLast() }
    expectRefusal { $0.append($0[0]) }
    expectRefusal { $0 = [] }
    expectRefusal { $0[3] = TrieSection(depth: 257, count: 9, hash: .zero) }
    expectRefusal { $0[3] = TrieSection(depth: $0[3].depth, count: 65_535, hash: .zero) }
    expectRefusal { $0[3] = TrieSection(depth: 0, count: $0[3].count, hash: .zero) }
  }

  @Test func `a section of an earlier release is read, and split by its first edit`() throws {
    let leaves = (0..<UInt64(32)).map {
      TriePart.Leaf(key: Digest(words: $0 << 59, 0, 0, 0), value: Digest(words: $0, 1, 1, 1))
    }
    var plain = SparseMerkleTrie(leaves)
    var stored = try SparseMerkleTrie(
      in: File([TrieSection(depth: 0, count: 32, hash: plain.root)], leaves))
    #expect(try stored.proof(of: leaves[7].key) == plain.proof(of: leaves[7].key))
    let edit = [TrieEdit(key: Digest(words: 1, 0, 0, 0), value: leaves[0].value)]
    #expect(try stored.apply(edit) == plain.apply(edit))
    #expect(try StoredTrieTests.moved(stored).root == plain.root)
  }

  @Test func `a section that is corrupted after opening fails every use of its page`() throws {
    let keys = (0..<600 as Range<UInt64>).map { Digest(words: $0 << 54, $0, 0, 0) }
    var trie = try StoredTrieTests.moved(
      SparseMerkleTrie(keys.map { TriePart.Leaf(key: $0, value: $0) }))
    let file = try #require(trie.file as? File)
    file.table.withLock { $0[3] = TrieSection(depth: $0[3].depth, count: $0[3].count, hash: .zero) }
    #expect(throws: TrieFault.self) { try trie.proof(of: keys[0]) }
    #expect(throws: TrieFault.self) { try trie.apply([TrieEdit(key: keys[0], value: nil)]) }
    #expect(throws: TrieFault.self) { try trie.checkFile() }
    #expect(try trie.value(of: keys[599]) == keys[599])
  }
}
