internal import Primitives
internal import Synchronization

/// A subtree whose leaves are adjacent in a file. It is divided into sections, small subtrees that
/// are verified separately. *Written* leaves are the file's; *changes* are later edits.
///
/// Only the page's hash is resident until it is edited, which adds a machine word per change. Its
/// sections are then cached, since computing them takes a hash or two per leaf.
final class TriePage: Sendable {
  /// A `TrieSection` with its share of the page's written leaves and changes.
  struct Section {
    let hash: Digest
    let depth: UInt16
    let count: UInt16
    let writtenCount: UInt16
    let changeCount: UInt16

    var summary: TrieSummary {
      if count == 0 { return .empty }
      return count == 1 ? .leaf(hash) : .inner(hash)
    }
    var stored: TrieSection { TrieSection(depth: Int(depth), count: Int(count), hash: hash) }
  }

  enum Sections {
    /// A range of section indexes in the file.
    case stored(first: UInt32, count: UInt16)
    case cached([Section])
    case evicted
  }

  /// The maximum number of leaves per page. An edit hashes each of the page's sections once.
  static let leavesMax = 128
  /// Only pages within this many leaves of the file's start cache their sections, in about 40 MB.
  /// Keys are hashes, so no other policy would have a better hit rate.
  static let cachedLeavesMax: UInt32 = 1 << 22

  let file: any TrieFile
  let hash: Digest
  let changes: [PageChange]
  let sections: Mutex<Sections>
  let count: UInt8
  private let writtenCount: UInt8
  let firstLeaf: UInt32

  init(
    _ written: Range<Int>, in file: any TrieFile, _ sections: Sections, changes: [PageChange],
    count: Int, hash: Digest
  ) {
    precondition((2...Self.leavesMax).contains(count), "T3: a page of \(count) leaves")
    (self.file, self.changes, self.hash) = (file, changes, hash)
    self.sections = Mutex(sections)
    (firstLeaf, writtenCount) = (UInt32(written.lowerBound), UInt8(written.count))
    self.count = UInt8(count)
    if firstLeaf >= Self.cachedLeavesMax { evictSections() }
  }

  var written: Range<Int> { Int(firstLeaf)..<Int(firstLeaf) + Int(writtenCount) }

  /// Caches verified sections, if they had to be recomputed.
  func cache(_ verifiedSections: [Section]) {
    guard firstLeaf < Self.cachedLeavesMax else { return }
    sections.withLock { if case .evicted = $0 { $0 = .cached(verifiedSections) } }
  }

  func evictSections() {
    sections.withLock { if case .cached = $0 { $0 = .evicted } }
  }

  /// Computes the sections from the leaves, without verifying the page's hash.
  func computeSections(depth: Int) throws(TrieFileError) -> [Section] {
    let (writtenLeaves, edits) = try (file.leaves(at: written), file.edits(of: changes[...]))
    let leaves = writtenLeaves.applying(edits[...])
    guard leaves.areSubtree(at: depth, near: nil) else { throw .leaves(from: Int(firstLeaf)) }
    var table = PageTable()
    let keyedChanges = zip(edits, changes).map { KeyedChange(key: $0.key, change: $1) }
    table.append(leaves[...], written: writtenLeaves[...], changes: keyedChanges[...], depth: depth)
    return table.sections
  }

  /// Reads all leaves, without verifying the page's hash.
  func uncheckedLeaves() throws(TrieFileError) -> [TrieSummary.Leaf] {
    let leaves = try file.leaves(at: written).applying(file.edits(of: changes[...])[...])
    guard leaves.count == count else { throw .leaves(from: Int(firstLeaf)) }
    return leaves
  }
}

extension SparseMerkleTrie {
  /// Frees the cached sections of edited pages, also for copies that share the pages. O(pages).
  package func evictCaches() {
    var stack = file == nil ? [] : [rootNode]
    while let subtree = stack.popLast() {
      switch subtree {
      case .empty, .leaf: break
      case .inner(let node): stack += [node.right, node.left]
      case .stored(let node): node.evictChildren()
      case .page(let page):
        page.evictSections()
      }
    }
  }
}

/// The sections of a subtree and their changes, both in key order. A removal is recorded only for a
/// leaf that is in the file.
struct PageTable {
  var sections: [TriePage.Section] = []
  var changes: [PageChange] = []

  /// Adds the sections of a subtree, whose `leaves` result from `written` and `changes`.
  mutating func append(
    _ leaves: ArraySlice<TrieSummary.Leaf>, written: ArraySlice<TrieSummary.Leaf>,
    changes: ArraySlice<KeyedChange>, depth: Int, hash: Digest? = nil
  ) {
    guard leaves.count > TrieSection.leavesMax else {
      sections.append(
        TriePage.Section(
          hash: hash ?? TrieSummary(of: leaves, below: depth).hash, depth: UInt16(depth),
          count: UInt16(leaves.count), writtenCount: UInt16(written.count),
          changeCount: UInt16(changes.count)))
      return self.changes += changes.lazy.map(\.change)
    }
    let leafSplit = leaves.split(at: depth)
    let writtenSplit = written.split(at: depth)
    let changeSplit = changes.split(at: depth)
    append(
      leaves[..<leafSplit], written: written[..<writtenSplit], changes: changes[..<changeSplit],
      depth: depth + 1)
    append(
      leaves[leafSplit...], written: written[writtenSplit...], changes: changes[changeSplit...],
      depth: depth + 1)
  }

  /// Merges the sections from `index` on, which form a subtree, if there are exactly two and their
  /// leaves fit in one section.
  mutating func join(from index: Int, hash: Digest) {
    guard sections.count == index + 2 else { return }
    let (left, right) = (sections[index], sections[index + 1])
    guard left.count + right.count <= TrieSection.leavesMax else { return }
    sections.removeLast()
    sections[index] = TriePage.Section(
      hash: hash, depth: left.depth - 1, count: left.count + right.count,
      writtenCount: left.writtenCount + right.writtenCount,
      changeCount: left.changeCount + right.changeCount)
  }
}
