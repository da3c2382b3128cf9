import Synchronization
import Merkle
import Primitives
import Testing

/// File-backed tries, checked against in-memory tries.
@Suite struct StoredTrieTests {
  /// An edit log that fills quickly, so that pages have both logged and in-memory edits.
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

  /// An in-memory file with optional injected corruption.
  private final class File: TrieFile {
    enum Corruption: CaseIterable {
      case value, key, order, duplicate, missing, unreadable
    }

    let leaves: [TrieSummary.Leaf]
    let corruption: Corruption?
    let editLog: (any TrieEditLog)? = Log()
    var count: Int { leaves.count }
    let table: Mutex<[TrieSection]>
    var sectionCount: Int { table.withLock { $0.count } }

    /// The number of sections and leaves read.
    let reads = Mutex((sections: 0, leaves: 0))

    func sections(at indexes: Range<Int>) -> [TrieSection] {
      reads.withLock { $0.sections += indexes.count }
      return table.withLock { Array($0[indexes]) }
    }

    init(_ sections: [TrieSection], _ leaves: [TrieSummary.Leaf], _ corruption: Corruption? = nil) {
      table = Mutex(sections)
      self.leaves = leaves
      self.corruption = corruption
    }

    func leaves(at indexes: Range<Int>) throws(TrieFileError) -> [TrieSummary.Leaf] {
      reads.withLock { $0.leaves += indexes.count }
      var found = Array(leaves[indexes])
      switch corruption {
      case nil: break
      case .value: found[0] = TrieSummary.Leaf(key: found[0].key, value: Digest(words: 0, 0, 0, 9))
      case .key: found[0] = TrieSummary.Leaf(key: Digest(words: 1, 2, 3, 4), value: found[0].value)
      case .order: found.reverse()
      case .duplicate: found = Array(repeating: found[0], count: found.count)
      case .missing: found.removeLast()
      case .unreadable: throw TrieFileError("there is no disk")
      }
      return found
    }
  }

  /// Writes a trie to a file and reopens it from there.
  private static func reloaded(
    _ trie: SparseMerkleTrie, _ corruption: File.Corruption? = nil
  ) throws -> SparseMerkleTrie {
    var leaves: [TrieSummary.Leaf] = []
    var sections: [TrieSection] = []
    try trie.forEachSection { section, sectionLeaves in
      #expect(section.count == sectionLeaves.count && sectionLeaves.count <= TrieSection.leavesMax)
      sections.append(section)
      leaves += sectionLeaves
    }
    #expect(leaves.count == trie.count)
    #expect(zip(leaves, leaves.dropFirst()).allSatisfy { $0.key < $1.key })
    return try SparseMerkleTrie(in: File(sections, leaves, corruption))
  }

  /// Returns random edits: some keys share long prefixes, and many are spread evenly.
  private static func batch(_ random: inout Xoshiro256, removing percent: UInt64) -> [TrieEdit] {
    var edits = SortedMap<Digest, TrieEdit>()
    for edit in SparseMerkleTrieTests.batch(&random, upTo: 10, removing: percent) {
      edits[edit.key] = edit
    }
    for _ in 0..<(random.next() % 200) {
      let key = Digest(words: (random.next() % 512) << 55, (random.next() % 4) << 60, 0, 0)
      let value = Digest(words: random.next() % 8, 7, 7, 7)
      edits[key] = TrieEdit(key: key, value: random.next() % 100 < percent ? nil : value)
    }
    return edits.entries.map(\.value)
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `file backing changes no root, value or proof, even in copies`(
    seed: UInt64
  ) throws {
    var random = Xoshiro256(seed: seed)
    var reference = SparseMerkleTrie()
    var stored = SparseMerkleTrie()
    var copies: [(reference: SparseMerkleTrie, stored: SparseMerkleTrie)] = []
    func compare(_ reference: SparseMerkleTrie, _ stored: SparseMerkleTrie, _ key: Digest) throws {
      #expect(try reference.value(of: key) == stored.value(of: key))
      #expect(try reference.proof(of: key) == stored.proof(of: key))
    }
    for step in 0..<60 {
      copies.append((reference, stored))
      let edits = StoredTrieTests.batch(&random, removing: step % 20 < 14 ? 20 : 90)
      #expect(try reference.apply(edits) == stored.apply(edits))
      #expect(reference.root == stored.root)
      if step % 3 == 0 { stored.evictCaches() }
      for edit in edits.prefix(20) { try compare(reference, stored, edit.key) }
      try compare(reference, stored, SparseMerkleTrieTests.key(&random))
      try expectLeaves(of: edits, in: [reference, stored])
      if random.next() % 4 == 0 {
        stored = try StoredTrieTests.reloaded(stored)
        #expect(stored.root == reference.root && stored.count == reference.count)
      }
      let copy = copies[Int(random.next() % UInt64(copies.count))]
      #expect(copy.reference.root == copy.stored.root)
      for edit in edits.prefix(5) { try compare(copy.reference, copy.stored, edit.key) }
      if random.next() % 10 == 0 { (reference, stored) = copy }
    }
  }

  @Test func `an edit reads one section`() throws {
    var random = Xoshiro256(seed: 1)
    let keys = (0..<2_000).map { _ in Digest(words: random.next(), 0, 0, 0) }.sorted()
    var reference = SparseMerkleTrie(keys.map { TrieSummary.Leaf(key: $0, value: $0) })
    var stored = try StoredTrieTests.reloaded(reference)
    let file = try #require(stored.file as? File)
    for round in 0..<12 {
      file.reads.withLock { $0 = (0, 0) }
      let edits = [TrieEdit(key: keys[700], value: keys[round])]
      #expect(try reference.apply(edits) == stored.apply(edits) && reference.root == stored.root)
      let reads = file.reads.withLock { $0 }
      #expect(reads.sections <= (round == 0 ? 64 : 0) && reads.leaves <= TrieSection.leavesMax)
    }
    stored.evictCaches()
    file.reads.withLock { $0 = (0, 0) }
    #expect(try stored.value(of: keys[700]) == keys[11])
    #expect((33...136).contains(file.reads.withLock { $0.leaves }))
    #expect(try StoredTrieTests.reloaded(stored).root == reference.root)
  }

  @Test func `a page grows by a large batch, and shrinks to nothing`() throws {
    var random = Xoshiro256(seed: 2)
    let keys = (0..<1_000).map { _ in Digest(words: random.next(), 0, 0, 0) }
    var reference = SparseMerkleTrie(
      keys[..<40].sorted().map { TrieSummary.Leaf(key: $0, value: $0) })
    var stored = try StoredTrieTests.reloaded(reference)
    let growth = keys[20...].sorted().map { TrieEdit(key: $0, value: keys[0]) }
    for edits in [growth] + keys.reversed().map({ [TrieEdit(key: $0, value: nil)] }) {
      #expect(try reference.apply(edits) == stored.apply(edits) && reference.root == stored.root)
      #expect(try reference.proof(of: keys[0]) == stored.proof(of: keys[0]))
      if reference.count < 70 { try StoredTrieTests.reloaded(stored).checkFile() }
    }
    #expect(stored.root == .zero)
  }

  /// Checks that each trie has the leaves that `edits` set, and no wrong or removed ones.
  private func expectLeaves(of edits: [TrieEdit], in tries: [SparseMerkleTrie]) throws {
    let leaves = edits.compactMap { edit in
      edit.value.map { TrieSummary.Leaf(key: edit.key, value: $0) }
    }
    for trie in tries {
      #expect(try trie.contains(leaves))
      for index in leaves.indices.prefix(5) {
        var others = leaves
        others[index] = TrieSummary.Leaf(key: leaves[index].key, value: .zero)
        #expect(try trie.contains(others) == false)
      }
      for edit in edits.filter({ $0.value == nil }).prefix(5) {
        #expect(try trie.contains([TrieSummary.Leaf(key: edit.key, value: .zero)]) == false)
      }
    }
  }

  @Test(arguments: [0, 1, 2, 31, 32, 33, 3_000], [true, false])
  func `a bulk-loaded trie equals one built by edits`(count: Int, isPacked: Bool) throws {
    var random = Xoshiro256(seed: 7)
    let keys = (0..<count).map { _ in Digest(words: random.next(), 0, 0, 0) }.sorted()
    let leaves = keys.map { TrieSummary.Leaf(key: $0, value: $0) }
    var grown = SparseMerkleTrie()
    _ = try grown.apply(keys.map { TrieEdit(key: $0, value: $0) })
    let trie = SparseMerkleTrie(leaves, isPacked: isPacked)
    #expect(trie.root == grown.root && trie.count == count)
    #expect(TrieSummary(of: leaves[...], below: 0).hash == trie.root)
    for key in keys.prefix(40) { #expect(try trie.proof(of: key) == grown.proof(of: key)) }
  }

  @Test func `with sequential edits, the last edit of each key wins`() throws {
    let keys = (0..<4).map { Digest(words: $0 << 60, 0, 0, 0) }
    var trie = SparseMerkleTrie()
    try trie.apply(inOrder: [
      TrieEdit(key: keys[2], value: keys[0]), TrieEdit(key: keys[1], value: keys[0]),
      TrieEdit(key: keys[2], value: keys[3]), TrieEdit(key: keys[1], value: nil),
    ])
    #expect(trie.root == SparseMerkleTrie([TrieSummary.Leaf(key: keys[2], value: keys[3])]).root)
  }

  @Test(arguments: File.Corruption.allCases)
  private func `every operation that reads corrupt leaves throws and changes nothing`(
    corruption: File.Corruption
  ) throws {
    let keys = (0..<600 as Range<UInt64>).map { Digest(words: $0 << 54, $0, 0, 0) }
    let intact = SparseMerkleTrie(keys.map { TrieSummary.Leaf(key: $0, value: $0) })
    var trie = try StoredTrieTests.reloaded(intact, corruption)
    #expect(trie.root == intact.root)
    #expect(throws: TrieFileError.self) { try trie.checkFile() }
    #expect(throws: Never.self) { try StoredTrieTests.reloaded(intact).checkFile() }
    for key in keys.prefix(100) {
      #expect(throws: TrieFileError.self) { try trie.proof(of: key) }
      #expect(throws: TrieFileError.self) { try trie.value(of: key) }
      #expect(throws: TrieFileError.self) { try trie.apply([TrieEdit(key: key, value: .zero)]) }
      #expect(trie.root == intact.root)
    }
  }

  @Test(arguments: [false, true])
  func `a corrupt logged edit fails every use of its section`(isEvicted: Bool) throws {
    let keys = (0..<600 as Range<UInt64>).map { Digest(words: $0 << 54, $0, 0, 0) }
    var trie = try StoredTrieTests.reloaded(
      SparseMerkleTrie(keys.map { TrieSummary.Leaf(key: $0, value: $0) }))
    _ = try trie.apply([TrieEdit(key: keys[300], value: keys[1])])
    if isEvicted { trie.evictCaches() }
    let log = try #require(trie.file?.editLog as? Log)
    for (key, value) in [(300, keys[2]), (300, nil), (0, nil), (9, keys[1])] as [(Int, Digest?)] {
      log.edits.withLock { $0[0] = TrieEdit(key: keys[key], value: value) }
      #expect(throws: TrieFileError.self) { try trie.proof(of: keys[300]) }
      #expect(throws: TrieFileError.self) { try trie.apply([TrieEdit(key: keys[301], value: nil)]) }
      #expect(throws: TrieFileError.self) { try trie.checkFile() }
    }
  }

  @Test func `sections that do not form a tree are rejected`() throws {
    let keys = (0..<600 as Range<UInt64>).map { Digest(words: $0 << 54, $0, 0, 0) }
    let leaves = keys.map { TrieSummary.Leaf(key: $0, value: $0) }
    var sections: [TrieSection] = []
    try SparseMerkleTrie(leaves).forEachSection { section, _ in sections.append(section) }

    func expectRejected(_ change: (inout [TrieSection]) -> Void) {
      var changed = sections
      change(&changed)
      #expect(throws: TrieFileError.self) { try SparseMerkleTrie(in: File(changed, leaves)) }
    }
    expectRejected { $0.removeLast() }
    expectRejected { $0.append($0[0]) }
    expectRejected { $0 = [] }
    expectRejected { $0[3] = TrieSection(depth: 257, count: 9, hash: .zero) }
    expectRejected { $0[3] = TrieSection(depth: $0[3].depth, count: 65_535, hash: .zero) }
    expectRejected { $0[3] = TrieSection(depth: 0, count: $0[3].count, hash: .zero) }
  }

  @Test func `a section of an earlier release is read, and split by its first edit`() throws {
    let leaves = (0..<UInt64(32)).map {
      TrieSummary.Leaf(key: Digest(words: $0 << 59, 0, 0, 0), value: Digest(words: $0, 1, 1, 1))
    }
    var reference = SparseMerkleTrie(leaves)
    var stored = try SparseMerkleTrie(
      in: File([TrieSection(depth: 0, count: 32, hash: reference.root)], leaves))
    #expect(try stored.proof(of: leaves[7].key) == reference.proof(of: leaves[7].key))
    let edit = [TrieEdit(key: Digest(words: 1, 0, 0, 0), value: leaves[0].value)]
    #expect(try stored.apply(edit) == reference.apply(edit))
    #expect(try StoredTrieTests.reloaded(stored).root == reference.root)
  }

  @Test func `a section that is corrupted after opening fails every use of its page`() throws {
    let keys = (0..<600 as Range<UInt64>).map { Digest(words: $0 << 54, $0, 0, 0) }
    var trie = try StoredTrieTests.reloaded(
      SparseMerkleTrie(keys.map { TrieSummary.Leaf(key: $0, value: $0) }))
    let file = try #require(trie.file as? File)
    file.table.withLock { $0[3] = TrieSection(depth: $0[3].depth, count: $0[3].count, hash: .zero) }
    #expect(throws: TrieFileError.self) { try trie.proof(of: keys[0]) }
    #expect(throws: TrieFileError.self) { try trie.apply([TrieEdit(key: keys[0], value: nil)]) }
    #expect(throws: TrieFileError.self) { try trie.checkFile() }
    #expect(try trie.value(of: keys[599]) == keys[599])
  }
}
