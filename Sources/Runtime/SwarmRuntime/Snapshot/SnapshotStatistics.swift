internal import SnapshotCore

/// What a node did for those who join by a snapshot, in this run.
struct SnapshotStatistics: Hashable, Sendable {
  /// Snapshots that were written.
  private(set) var written: UInt64 = 0
  /// The rows in their new layers.
  private(set) var rowsWritten: UInt64 = 0
  /// Snapshots that should have been written and were not.
  private(set) var failures: UInt64 = 0
  /// Why the last one was not written; `nil` when it was.
  private(set) var lastFailure: String?
  /// Manifests that were given to peers.
  private(set) var manifests: UInt64 = 0
  /// Parts that were given to peers.
  private(set) var parts: UInt64 = 0
  /// Bytes of those manifests and parts.
  private(set) var bytes: UInt64 = 0
  /// Requests for which there was nothing here.
  private(set) var nothings: UInt64 = 0

  /// Counts a snapshot that was written.
  mutating func noteWritten(rows: Int) {
    rowsWritten += UInt64(rows)

    written += 1
    lastFailure = nil
  }

  /// Counts one that was not.
  mutating func noteFailure(_ error: any Error) {
    failures += 1
    lastFailure = "\(error)"
  }

  /// Counts an answer.
  mutating func note(_ answer: SnapshotResponse) {
    switch answer {
    case .notFound: nothings += 1
    case .offer: break
    case .manifest(let manifest):
      manifests += 1
      bytes += UInt64(manifest.count)
    case .part(let part):
      parts += 1
      bytes += UInt64(part.count)
    }
  }
}
