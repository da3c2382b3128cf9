internal import Primitives

/// Leaves of a trie in ascending order of key that are not in memory: a file that never changes.
package protocol TrieLeaves: AnyObject, Sendable {
  /// The number of leaves.
  var count: Int { get }

  /// The leaves at some places, counted from zero; whoever asks checks them.
  func leaves(at places: Range<Int>) throws(TrieFault) -> [TriePart.Leaf]
}

/// Why leaves that are not in memory could not be had.
package struct TrieFault: Error, Hashable, Sendable, CustomStringConvertible {
  /// What is wrong.
  package let description: String

  package init(_ description: String) {
    self.description = description
  }
}

extension SparseMerkleTrie {
  /// A few leaves in a file, with what changed since it was written (T3).
  final class Stored: Sendable {
    let file: any TrieLeaves
    /// The place of the first of them in the file.
    let first: UInt32
    /// How many there are in the file.
    let writtenCount: UInt32
    /// How many there are.
    let count: UInt32
    /// In ascending order of key.
    let changes: [TrieEdit]
    let hash: Digest

    init(
      _ places: Range<Int>, in file: any TrieLeaves, _ changes: [TrieEdit], count: Int,
      hash: Digest
    ) {
      precondition(
        (2...TrieSection.legacyLeavesMax).contains(count), "T3: \(count) leaves in a part in a file"
      )
      self.file = file
      first = UInt32(places.lowerBound)
      writtenCount = UInt32(places.count)
      self.count = UInt32(count)
      self.changes = changes
      self.hash = hash
    }

    /// The leaves as they stand in the file.
    func written() throws(TrieFault) -> [TriePart.Leaf] {
      let places = Int(first)..<(Int(first) + Int(writtenCount))
      let leaves = try file.leaves(at: places)
      guard leaves.count == places.count else { throw fault }
      return leaves
    }

    /// The leaves, not compared with the hash.
    func unchecked() throws(TrieFault) -> [TriePart.Leaf] {
      let leaves = merged(try written()[...], changes[...], TriePart.Leaf.init)
      guard leaves.count == count else { throw fault }
      return leaves
    }

    /// The leaves, all of whose keys begin with the first `depth` bits of `key`.
    func leaves(below depth: Int, beside key: Digest) throws(TrieFault) -> [TriePart.Leaf] {
      let leaves = try unchecked()
      try check(leaves, below: depth, beside: key)
      guard TriePart(of: leaves[...], below: depth).hash == hash else { throw fault }
      return leaves
    }

    /// Checks that leaves can be hashed as a part in this place: keys that ascend and begin alike.
    func check(
      _ leaves: [TriePart.Leaf], below depth: Int, beside key: Digest
    ) throws(TrieFault) {
      guard let first = leaves.first, let last = leaves.last,
        first.key.bitsShared(with: key) >= depth, last.key.bitsShared(with: key) >= depth,
        zip(leaves, leaves.dropFirst()).allSatisfy({ $0.key < $1.key })
      else { throw fault }
    }

    var fault: TrieFault {
      TrieFault("the leaves from index \(first) on differ from those written")
    }
  }
}

extension SparseMerkleTrie.Part {
  /// Cuts what stands in a file from a place on, and what changed since, into parts that are small
  /// enough; `amount` is what all that amounts to, when it is known.
  init(
    _ written: ArraySlice<TriePart.Leaf>, _ changes: ArraySlice<TrieEdit>, at place: Int,
    in file: any TrieLeaves, below depth: Int, amountingTo amount: TriePart? = nil
  ) {
    // Without changes this is asked for whole trees.
    let leaves =
      changes.isEmpty ? written : merged(written, changes, TriePart.Leaf.init)[...]
    switch leaves.count {
    case 0: self = .empty
    case 1: self = .leaf(SparseMerkleTrie.Leaf(leaves[leaves.startIndex]))
    case 2...TrieSection.leavesMax:
      self = .stored(
        SparseMerkleTrie.Stored(
          place..<(place + written.count), in: file, Array(changes), count: leaves.count,
          hash: (amount ?? TriePart(of: leaves, below: depth)).hash))
    default:
      let middle = written.split(at: depth)
      let changed = changes.split(at: depth)
      self = .joined(
        Self(written[..<middle], changes[..<changed], at: place, in: file, below: depth + 1),
        Self(
          written[middle...], changes[changed...], at: place + middle - written.startIndex,
          in: file, below: depth + 1))
    }
  }
}

extension SparseMerkleTrie.Leaf {
  convenience init(_ leaf: TriePart.Leaf) { self.init(leaf.key, leaf.value) }
}
