import Glibc
import LedgerStorage
import Merkle
import Platform
import Primitives
import Records
import StorageTestKit
import Testing

/// Incremental snapshots, checked against a dictionary model.
struct SnapshotLayersTests {
  private let directory: TemporaryDirectory
  private var model: [Digest: Row] = [:]
  private var layers: SnapshotLayers?

  init() throws { directory = try TemporaryDirectory() }

  private func note(_ number: Int, _ version: Int) -> (key: Digest, row: Row) {
    let row = TestTables.note(Int64(number), [], String(repeating: "\(version)", count: 200))
    return (row.trieKey(TestTables.notes), row)
  }

  /// Writes the next snapshot and removes the previous one.
  private mutating func write(_ changed: [Digest: Row]) throws -> SparseMerkleTrie {
    let number = layers?.count ?? 0
    let path = "\(directory.path)/\(number)"
    try Files.makeDirectory(path)
    var writer = try SnapshotLayerWriter(in: path, after: layers)
    for (key, row) in changed { try writer.add(row, at: key) }
    let tree = SparseMerkleTrie(
      model.map { TrieSummary.Leaf(key: $0, value: $1.digest) }.sorted { $0.key < $1.key },
      isPacked: true)
    var sizes: [Digest: Int] = [:]
    try writer.finish(as: tree, count: model.count) { sizes[$0] = $1 }
    #expect(sizes == model.mapValues(\.encoded.count))
    if number > 0 { try Files.removeTree("\(directory.path)/\(number - 1)") }
    layers = try SnapshotLayers(reading: path)
    return tree
  }

  @Test(arguments: UInt64(0)..<3) mutating func `deltas yield the rows of the tree at any depth`(
    seed: UInt64
  ) throws {
    var random = Xoshiro256(seed: seed)
    for (version, depth) in [0, 3, 13, 5, 1, 8].enumerated() {
      var changed: [Digest: Row] = [:]
      for _ in 0..<1_000 {
        let (key, row) = note(random.next(below: 2_000), version)
        changed[key] = random.next(below: 4) == 0 ? nil : row
        model[key] = changed[key]
      }
      let (tree, layers) = (try write(changed), try #require(layers))
      let expected = Dictionary(grouping: model.sorted { $0.key < $1.key }) {
        $0.key.leadingBits(depth)
      }
      for prefix in 0..<1 << depth {
        let rows = expected[prefix] ?? []
        try #require(layers.rows(under: prefix, depth: depth) == rows.map(\.value.encoded))
        let leaves = rows.map { TrieSummary.Leaf(key: $0.key, value: $0.value.digest) }
        try #require(
          tree.hash(under: prefix, depth: depth) == TrieSummary(of: leaves[...], below: depth).hash)
      }
      if version == 0 || version == 5 { #expect(layers.prefersDelta == (version == 0)) }
    }
  }

  @Test mutating func `a truncated base is detected under its deltas`() throws {
    let changed = Dictionary(uniqueKeysWithValues: (0..<1_000).map { note($0, 0) })
    model = changed
    _ = try write(changed)
    _ = try write([:])
    #expect(layers?.isTruncated == false)
    let base = "\(directory.path)/1/layer.0"
    try #require(truncate(base, Int(Files.byteCount(of: base)) - 1) == 0)
    #expect(layers?.isTruncated == true)
  }

  @Test(arguments: [1, 2]) mutating func `a changed or new row that is in no layer is detected`(
    number: Int
  ) throws {
    let first = note(1, 0)
    model[first.key] = first.row
    _ = try write(model)
    let (key, row) = note(number, 1)
    model[key] = row
    #expect(throws: SnapshotLayerWriter.Mismatch.self) { _ = try write([:]) }
  }
}
