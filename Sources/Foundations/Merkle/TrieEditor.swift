internal import Crypto
internal import Primitives

/// One batch at work on a `SparseMerkleTrie`.
struct TrieEditor {
  typealias Part = SparseMerkleTrie.Part

  let edits: [TrieEdit]
  /// Whether the key of each edit had a value.
  private(set) var found: [Bool]

  init(edits: [TrieEdit]) {
    self.edits = edits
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
    let (written, leaves) = try cursor.read(beside: edits[some.lowerBound].key)
    let amount = compare(leaves[...], some, depth: depth)
    guard amount.before.hash == cursor.section.hash else { throw cursor.fault }
    let changes = merged(cursor.changes, edits[some]) { edit in
      edit.value != nil || written.contains { $0.key == edit.key } ? edit : nil
    }
    table.append(
      merged(leaves[...], edits[some], TriePart.Leaf.init)[...], written: written[...],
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

extension TriePart.Leaf {
  /// What an edit leaves of its key.
  init?(_ edit: TrieEdit) {
    guard let value = edit.value else { return nil }
    self.init(key: edit.key, value: value)
  }
}

extension ArraySlice where Element: TrieEntry {
  /// The place of the first entry whose key has a 1 at `depth`; they share all bits before.
  func split(at depth: Int) -> Int {
    partitionPoint { !$0.key.bit(depth) }
  }
}

/// Two lists in ascending order as one; where both have a key, the edit counts.
func merged<Entry: TrieEntry>(
  _ entries: ArraySlice<Entry>, _ edits: ArraySlice<TrieEdit>, _ entry: (TrieEdit) -> Entry?
) -> [Entry] {
  if edits.isEmpty { return Array(entries) }
  var result: [Entry] = []
  result.reserveCapacity(entries.count + edits.count)
  var next = entries.startIndex
  for edit in edits {
    while next < entries.endIndex, entries[next].key < edit.key {
      result.append(entries[next])
      next += 1
    }
    if next < entries.endIndex, entries[next].key == edit.key { next += 1 }
    if let entry = entry(edit) { result.append(entry) }
  }
  result += entries[next...]
  return result
}
