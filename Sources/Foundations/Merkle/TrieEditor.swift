internal import Crypto
internal import Primitives

/// One batch at work on a `SparseMerkleTrie`.
struct TrieEditor {
  typealias Part = SparseMerkleTrie.Part

  let edits: [TrieEdit]
  /// Whether the key of each edit had a value.
  private(set) var found: [Bool]
  /// The index of the first edit in the file's log, if they are there.
  private let logIndex: UInt32?

  init(edits: [TrieEdit], loggedAt logIndex: UInt32?) {
    (self.edits, self.logIndex) = (edits, logIndex)
    found = Array(repeating: false, count: edits.count)
  }

  /// Applies some edits, all of whose keys begin with the bits of the part.
  mutating func apply(
    _ some: Range<Int>, to part: Part, depth: Int
  ) throws(TrieFault) -> Part {
    if some.isEmpty { return part }
    switch part {
    case .empty: return build(some, beside: nil, depth: depth)
    case .leaf(let leaf): return build(some, beside: leaf, depth: depth)
    case .inner(let node):
      let middle = edits[some].split(at: depth)
      let left = try apply(some.lowerBound..<middle, to: node.left, depth: depth + 1)
      let right = try apply(middle..<some.upperBound, to: node.right, depth: depth + 1)
      if left.isIdentical(to: node.left) && right.isIdentical(to: node.right) { return part }
      return Part.joined(left, right)
    case .page(let page): return try apply(some, to: page, depth: depth)
    }
  }

  /// Makes a part of edits and a leaf that stands unless one of them says otherwise.
  private mutating func build(
    _ some: Range<Int>, beside leaf: SparseMerkleTrie.Leaf?, depth: Int
  ) -> Part {
    guard let first = some.first else { return leaf.map { .leaf($0) } ?? .empty }
    let edit = edits[first]
    if some.count == 1, leaf == nil || leaf?.key == edit.key {
      found[first] = leaf != nil
      guard let value = edit.value else { return .empty }
      if let leaf, leaf.value == value { return .leaf(leaf) }
      return .leaf(SparseMerkleTrie.Leaf(edit.key, value))
    }
    let middle = edits[some].split(at: depth)
    let goesRight = leaf?.key.bit(depth) ?? false
    return Part.joined(
      build(some.lowerBound..<middle, beside: goesRight ? nil : leaf, depth: depth + 1),
      build(middle..<some.upperBound, beside: goesRight ? leaf : nil, depth: depth + 1))
  }

  // MARK: Parts in a file

  private mutating func apply(_ some: Range<Int>, to page: TriePage, depth: Int)
    throws(TrieFault) -> Part
  {
    var (cursor, table) = (try SectionCursor(page, depth: depth), PageTable())
    table.sections.reserveCapacity(cursor.table.sections.count + 1)
    table.changes.reserveCapacity(page.changes.count + some.count)
    let hash = try apply(some, &cursor, depth: depth, into: &table).hash
    if hash == page.hash { return .page(page) }
    cursor = SectionCursor(table, replacing: page)
    return try cursor.takeSubtree(depth: depth, hash: hash)
  }

  /// Adds the next subtree of a page to a table, edited, and returns its hash.
  private mutating func apply(
    _ some: Range<Int>, _ cursor: inout SectionCursor, depth: Int, into table: inout PageTable
  ) throws(TrieFault) -> TriePart {
    if some.isEmpty { return try cursor.copySubtree(depth: depth, into: &table) }
    guard cursor.section.depth == depth else {
      let (middle, start) = (edits[some].split(at: depth), table.sections.count)
      let amount = try TriePart.joined(
        apply(some.lowerBound..<middle, &cursor, depth: depth + 1, into: &table),
        apply(middle..<some.upperBound, &cursor, depth: depth + 1, into: &table))
      table.join(from: start, hash: amount.hash)
      return amount
    }
    let (written, earlier, leaves) = try cursor.read(beside: edits[some.lowerBound].key)
    let amount = compare(leaves[...], some, depth: depth)
    guard amount.before.hash == cursor.section.hash else { throw cursor.fault }
    let keyed = zip(earlier, cursor.changes).map { KeyedChange(key: $0.key, change: $1) }
    let changes = merged(keyed, edits[some]) { index in
      let edit = edits[index]
      guard edit.value != nil || written.contains(where: { $0.key == edit.key }) else { return nil }
      return KeyedChange(
        key: edit.key, change: logIndex.map { .logged($0 + UInt32(index)) } ?? .resident(edit))
    }
    table.append(
      leaves.applying(edits[some])[...], written: written[...],
      changes: changes[...], depth: depth, hash: amount.after.hash)
    cursor.advance()
    return amount.after
  }

  /// What leaves amount to before and after some edits, with the hashes of what stays made once.
  private mutating func compare(
    _ leaves: ArraySlice<TriePart.Leaf>, _ some: Range<Int>, depth: Int
  ) -> (before: TriePart, after: TriePart) {
    guard let first = some.first else {
      let part = TriePart(of: leaves, below: depth)
      return (part, part)
    }
    let edit = edits[first]
    if some.count == 1, leaves.isEmpty || leaves.count == 1 && leaves.first?.key == edit.key {
      found[first] = !leaves.isEmpty
      let after = edit.value.map { TriePart.leaf(Blake2b.hash(edit.key, $0, .trieLeaf)) }
      return (TriePart(of: leaves, below: depth), after ?? .empty)
    }
    let middle = edits[some].split(at: depth)
    let place = leaves.split(at: depth)
    let left = compare(leaves[..<place], some.lowerBound..<middle, depth: depth + 1)
    let right = compare(leaves[place...], middle..<some.upperBound, depth: depth + 1)
    return (
      TriePart.joined(left.before, right.before), TriePart.joined(left.after, right.after)
    )
  }
}

// MARK: - Lists in order of key

/// What has a place in a trie.
protocol TrieEntry {
  var key: Digest { get }
}

extension TrieEdit: TrieEntry {}
extension TriePart.Leaf: TrieEntry {}

extension [TriePart.Leaf] {
  /// Whether the keys ascend and share their first `depth` bits, with `key` too.
  func areSubtree(at depth: Int, beside key: Digest?) -> Bool {
    indices.allSatisfy { index in
      self[index].key.bitsShared(with: key ?? self[0].key) >= depth
        && (index == 0 || self[index - 1].key < self[index].key)
    }
  }

  func applying(_ edits: ArraySlice<TrieEdit>) -> Self {
    merged(self, edits) { index in
      edits[index].value.map { TriePart.Leaf(key: edits[index].key, value: $0) }
    }
  }
}

extension ArraySlice where Element: TrieEntry {
  /// The place of the first entry whose key has a 1 at `depth`; they share all bits before.
  func split(at depth: Int) -> Int {
    partitionPoint { !$0.key.bit(depth) }
  }
}

/// Two lists in ascending order as one; where both have a key, the edit counts.
private func merged<Entry: TrieEntry>(
  _ entries: [Entry], _ edits: ArraySlice<TrieEdit>, _ entry: (_ index: Int) -> Entry?
) -> [Entry] {
  if edits.isEmpty { return entries }
  var result: [Entry] = []
  result.reserveCapacity(entries.count + edits.count)
  var next = entries.startIndex
  for (index, edit) in zip(edits.indices, edits) {
    while next < entries.endIndex, entries[next].key < edit.key {
      result.append(entries[next])
      next += 1
    }
    if next < entries.endIndex, entries[next].key == edit.key { next += 1 }
    if let entry = entry(index) { result.append(entry) }
  }
  result += entries[next...]
  return result
}
