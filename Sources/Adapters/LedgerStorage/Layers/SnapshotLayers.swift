package import Primitives
package import Merkle
package import Records
package import Wire
package import Platform

/// The rows of a snapshot as layers, like an LSM tree: a base and deltas, one immutable file each,
/// which successive snapshots share through hard links. For each key the last sorted run wins.
///
/// A layer has `SnapshotRun`s from record 1 on. It ends with record 0: the total size of the live
/// rows and their index entries.
package struct SnapshotLayers: Sendable {
  private static let namePrefix = "layer."
  private static let layersMax = 64

  let directory: String
  private(set) var files: [SnapshotFile] = []
  private(set) var runs: [SnapshotRun] = []

  /// Opens the layers in a snapshot's directory, of which there may be none.
  package init(reading directory: String) throws(IOError) {
    self.directory = directory
    while Files.exists(path(files.count)) {
      let file = try SnapshotFile(reading: path(files.count))
      files.append(file)
      runs += stride(from: 1, to: file.indexes.count, by: SnapshotRun.recordCount).map {
        SnapshotRun(file: file, firstRecord: $0)
      }
    }
  }

  /// The number of layers.
  package var count: Int { files.count }

  /// Whether a file is truncated, which writing a delta would not detect.
  package var isTruncated: Bool { files.contains { $0.part(0) == nil } }

  /// Whether another delta is better than a new base: less than half of the files is obsolete.
  package var prefersDelta: Bool {
    guard files.count < SnapshotLayers.layersMax, let size = files.last?.part(0), size.count == 8
    else { return false }
    return files.reduce(0) { $0 + $1.byteCount } / 2
      <= size.reversed().reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
  }

  /// The rows whose trie keys begin with the `depth` bits of `prefix`, in order and unchecked.
  package func rows(under prefix: Int, depth: Int) throws(WireError) -> [[UInt8]] {
    var latestRows: [Digest: [UInt8]] = [:]
    for run in runs {
      let entries = try run.entries(under: prefix, depth: depth)
      for (entry, row) in zip(entries, try run.rows(of: entries)) {
        latestRows[entry.key] = row.isEmpty ? nil : row
      }
    }
    return latestRows.sorted { $0.key < $1.key }.map(\.value)
  }

  func path(_ layer: Int) -> String { "\(directory)/\(SnapshotLayers.namePrefix)\(layer)" }
}

/// Writes the next layer of a snapshot, with one run in memory at a time.
package struct SnapshotLayerWriter {
  /// The error for layers that lack a row of the trie, or have another version of it.
  package struct Mismatch: Error {}

  private static let runBytes = 8 << 20

  private let file: SnapshotFile
  private var runs: [SnapshotRun]
  private var nextRecord = 1
  private var pending: [(key: Digest, row: Row?)] = []
  private var pendingBytes = 0
  /// The number of rows added.
  package private(set) var rowCount = 0

  /// Starts a layer in an empty directory: a delta on the `parent` snapshot, or a base if there is
  /// none.
  package init(in directory: String, after parent: SnapshotLayers?) throws(IOError) {
    let newLayers = try SnapshotLayers(reading: directory)
    if let parent {
      for layer in 0..<parent.count {
        try Files.link(parent.path(layer), to: newLayers.path(layer))
      }
    }
    file = try SnapshotFile(path: newLayers.path(parent?.count ?? 0), isNew: true)
    runs = parent?.runs ?? []
  }

  /// Adds an unabridged row under its trie key.
  package mutating func add(_ row: Row, at key: Digest) throws(IOError) {
    precondition(!row.isAbridged, "a snapshot takes whole rows")
    pending.append((key, row))
    rowCount += 1
    pendingBytes += row.memoryByteCount
    if pendingBytes >= SnapshotLayerWriter.runBytes { try endRun() }
  }

  /// Compares the entries of all layers with a trie of `count` leaves, writes removals for keys
  /// that the trie lacks, and syncs. `visit` receives each key and the size of its row.
  package mutating func finish(
    as tree: SparseMerkleTrie, count: Int, visit: (Digest, Int) throws -> Void
  ) throws {
    try endRun()
    let depth = min(SnapshotRun.depth, Int.bitWidth - (count / 16_384).leadingZeroBitCount)
    var byteCount = 0
    for prefix in 0..<1 << depth {
      let leaves = try tree.leaves(under: prefix, depth: depth)
      var sizes = [Int](repeating: 0, count: leaves.count)
      var removedKeys = Set<Digest>()
      for run in runs {
        var index = 0
        let entries = try run.entries(under: prefix, depth: depth)
        let gap = leaves.count / (entries.count + 1) + 1
        for entry in entries {
          index = SnapshotLayerWriter.position(of: entry.key, in: leaves, from: index, gap: gap)
          if index < leaves.count, leaves[index].key == entry.key {
            sizes[index] = leaves[index].value.words.0 == entry.fingerprint ? entry.bytes.count : 0
          } else if entry.bytes.isEmpty {
            removedKeys.remove(entry.key)
          } else {
            removedKeys.insert(entry.key)
          }
        }
      }
      guard !sizes.contains(0) else { throw Mismatch() }
      for (leaf, size) in zip(leaves, sizes) { try visit(leaf.key, size) }
      byteCount += sizes.reduce(SnapshotRun.entryBytes * sizes.count, +)
      pending += removedKeys.map { ($0, nil) }
    }
    try endRun()
    var size = WireWriter()
    size.write(UInt64(byteCount))
    try file.append(0, size.bytes)
    try file.sync()
  }

  /// Returns the index of the first leaf at or above `key`. The index is expected about `gap` after
  /// `start`.
  private static func position(
    of key: Digest, in leaves: [TrieSummary.Leaf], from start: Int, gap: Int
  ) -> Int {
    var (index, step) = (start, gap)
    while step > 0 {
      if index + step <= leaves.count, leaves[index + step - 1].key < key {
        index += step
      } else {
        step /= 2
      }
    }
    return index
  }

  private mutating func endRun() throws(IOError) {
    guard !pending.isEmpty else { return }
    let run = SnapshotRun(file: file, firstRecord: nextRecord)
    try run.write(pending)
    runs.append(run)
    nextRecord += SnapshotRun.recordCount
    (pending, pendingBytes) = ([], 0)
  }
}
