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
    case .stored(let stored): return try apply(some, to: stored, depth: depth)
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

  private mutating func apply(_ some: Range<Int>, to page: SparseMerkleTrie.Page, depth: Int)
    throws(TrieFault) -> Part
  {
    var (reader, edited) = (SectionReader(page), [(index: Int, part: Part)]())
    let amount = try apply(some, &reader, depth: depth, into: &edited)
    guard amount.before.hash == page.hash else { throw SectionReader.fault }
    if amount.after == amount.before { return .page(page) }
    let count = Int(page.count) + edits[some].count { $0.value != nil } - found[some].count { $0 }
    let next = SparseMerkleTrie.Page(
      page.extent, in: page.file, edited: edited, count: count, hash: amount.after.hash)
    return count > TrieSection.leavesMax ? .page(next) : try next.expanded()
  }

  /// Edits the next subtree of a page, and returns its hashes.
  private mutating func apply(
    _ some: Range<Int>, _ reader: inout SectionReader, depth: Int,
    into edited: inout [(index: Int, part: Part)]
  ) throws(TrieFault) -> (before: TriePart, after: TriePart) {
    if let entry = try reader.entry(depth: depth) {
      guard !some.isEmpty || entry.edited != nil else { return (entry.amount, entry.amount) }
      let before = try reader.part(of: entry)
      let after = try apply(some, to: before, depth: depth)
      edited.append((entry.index, after))
      return (before.amount, after.amount)
    }
    let middle = edits[some].split(at: depth)
    let left = try apply(some.lowerBound..<middle, &reader, depth: depth + 1, into: &edited)
    let right = try apply(middle..<some.upperBound, &reader, depth: depth + 1, into: &edited)
    let before = TriePart.joined(left.before, right.before)
    return (before, some.isEmpty ? before : TriePart.joined(left.after, right.after))
  }

  private mutating func apply(
    _ some: Range<Int>, to part: SparseMerkleTrie.Stored, depth: Int
  ) throws(TrieFault) -> Part {
    let written = try part.written()
    let leaves = merged(written[...], part.changes[...], TriePart.Leaf.init)
    try part.check(leaves, below: depth, beside: edits[some.lowerBound].key)
    let amount = compare(leaves[...], some, depth: depth)
    guard amount.before.hash == part.hash else { throw part.fault }
    if amount.after == amount.before { return .stored(part) }
    let changes = merged(part.changes[...], edits[some]) { $0 }
    return Part(
      written[...], changes[...], at: Int(part.first), in: part.file, below: depth,
      amountingTo: amount.after)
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
