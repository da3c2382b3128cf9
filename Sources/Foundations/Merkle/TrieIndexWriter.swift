internal import Primitives
internal import Synchronization
internal import Wire

/// The encoder of a `TrieIndex`. It writes children before their parent, in O(depth) memory.
package final class TrieIndexWriter {
  package static let slotBytes = 65

  /// The number of edits among the slots.
  package private(set) var editCount = 0
  private var slotCount = 0
  private let output: ([UInt8]) throws -> Void

  /// `output` receives the slots in order.
  package init(output: @escaping ([UInt8]) throws -> Void) { self.output = output }

  /// Writes the index of a file-backed trie, with the edits that its file lacks.
  package func write(_ tree: SparseMerkleTrie) throws { try append(slot(of: tree.rootNode)) }

  /// Writes the index of a file.
  package func write(_ file: any TrieFile) throws {
    try append(slot(of: SectionScan.root(of: file, storing: store)))
  }

  private func store(_ node: SparseMerkleTrie.Node) throws -> SparseMerkleTrie.Node {
    guard case .inner(let inner) = node else { return node }
    return .stored(
      StoredNode(
        hash: node.hash, count: node.count(upTo: .max), childSlot: try append(inner), in: nil))
  }

  /// Writes all that is below a node, and returns the slot of its first child.
  private func append(_ node: SparseMerkleTrie.Inner) throws -> Int {
    try append(slot(of: node.left) + slot(of: node.right))
    return slotCount - 2
  }

  private func append(_ slots: [UInt8]) throws {
    try output(slots)
    slotCount += slots.count / Self.slotBytes
  }

  private func slot(of node: SparseMerkleTrie.Node) throws -> [UInt8] {
    var fields = WireWriter(capacity: Self.slotBytes)
    fields.write(node.hash)
    switch node {
    case .leaf(let leaf): return leaf.key.bytes + [SlotKind.leaf.rawValue] + leaf.value.bytes
    case .inner: return try slot(of: store(node))
    case .empty: fields.write(SlotKind.empty.rawValue)
    case .page(let page): try encode(page, into: &fields)
    case .stored(let node):
      fields.write(SlotKind.inner.rawValue)
      fields.write(UInt32(node.count))
      fields.write(UInt32(node.index == nil ? node.childSlot : try append(node.load(depth: .max))))
    }
    fields.writeRaw([UInt8](repeating: 0, count: SlotKind.checkedBytes - fields.bytes.count))
    fields.write(SlotKind.checksum(of: fields.bytes))
    return fields.bytes
  }

  private func encode(_ page: TriePage, into fields: inout WireWriter) throws {
    var sections = 0..<0
    if case .stored(let first, let count) = page.sections.withLock({ $0 }) {
      sections = Int(first)..<Int(first) + Int(count)
    }
    fields.write(SlotKind.page.rawValue)
    fields.write(UInt16(page.count))
    for range in [page.written, sections, slotCount..<slotCount + page.changes.count] {
      fields.write(UInt32(range.lowerBound))
      fields.write(UInt16(range.count))
    }
    var edits = WireWriter(capacity: page.changes.count * Self.slotBytes)
    for edit in try page.file.edits(of: page.changes[...]) {
      edits.write(edit.key)
      edits.write((edit.value == nil ? SlotKind.removal : .edit).rawValue)
      edits.write(edit.value ?? .zero)
    }
    try append(edits.bytes)
    editCount += page.changes.count
  }
}
