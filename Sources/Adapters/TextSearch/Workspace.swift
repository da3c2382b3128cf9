internal import CVectors
internal import Platform
internal import Retrieval

/// Scratch memory for searches, pooled across all indexes because most indexes are smaller than it.
/// It carries no state between searches.
// Safe: `Workspace.borrow` lends it to one search at a time.
final class Workspace: @unchecked Sendable {
  /// The maximum number of pooled workspaces.
  private static let poolSizeMax = 4
  private static let pool = Lock<[Workspace]>([])

  /// Runs a search with exclusive use of a workspace.
  static func borrow<Result>(_ search: (Workspace) -> Result) -> Result {
    let workspace = pool.withLock { $0.popLast() } ?? Workspace()
    defer { pool.withLock { if $0.count < poolSizeMax { $0.append(workspace) } } }
    return search(workspace)
  }

  /// The lexical score of each text.
  var scores = WordScores()

  private var capacity = 0
  private(set) var positions = UnsafeMutablePointer<UInt32>.allocate(capacity: 0)
  private(set) var estimates = UnsafeMutablePointer<UInt16>.allocate(capacity: 0)
  private(set) var products = UnsafeMutablePointer<Int32>.allocate(capacity: 0)
  private(set) var vectors = UnsafeMutablePointer<UnsafePointer<Int8>?>.allocate(capacity: 0)
  private let histogram = UnsafeMutablePointer<UInt32>.allocate(capacity: bucketCount)

  private static let bucketCount = Int(CVECTORS_WORTH_MAX) + 1

  deinit {
    free()
    histogram.deallocate()
  }

  /// Reserves capacity to compare `count` vectors. Untouched pages use no physical memory.
  func reserve(_ count: Int) {
    guard count > capacity else { return }
    free()
    // Rounded up to whole chunks, since estimates are written in blocks.
    capacity =
      (count + count / 4) / VectorChunk.maxCapacity * VectorChunk.maxCapacity
      + VectorChunk.maxCapacity
    positions = .allocate(capacity: capacity)
    estimates = .allocate(capacity: capacity)
    products = .allocate(capacity: capacity)
    vectors = .allocate(capacity: capacity)
  }

  private func free() {
    positions.deallocate()
    estimates.deallocate()
    products.deallocate()
    vectors.deallocate()
  }

  /// Returns an empty top-k selector that uses this workspace's score histogram.
  func shortlist(count: Int) -> cvectors_shortlist {
    histogram.update(repeating: 0, count: Self.bucketCount)
    func topK(_ count: Int) -> cvectors_level {
      cvectors_level(wanted: Int32(clamping: count), worth: 0, reaching: 0)
    }
    // With 4x oversampling, recall@100 is 96 % on 100,000 texts.
    let candidatesMin = max(Self.candidatesMin, 4 * count)
    return cvectors_shortlist(
      best: topK(min(Self.anchorRank, count)), few: topK(candidatesMin),
      many: Int32(clamping: max(Self.candidatesMax, candidatesMin)), slack: Self.slack,
      counts: histogram)
  }

  // A sketch's estimate is off by about 20. With this slack, recall@10 was 97 % on unstructured
  // vectors and 99.9 % on others, with few unnecessary comparisons.
  private static let anchorRank = 10
  private static let candidatesMin = 100
  private static let candidatesMax = 1_600
  private static let slack: Int32 = 40

  /// A head's estimate is off by about 10. With this slack, recall@10 was 99.9 % on clustered data.
  static let headSlack: Int32 = 24
  /// Up to this many candidates, exact comparison is faster than scanning full sketches.
  static let headCandidatesMax = 1_200
}
