internal import CVectors
internal import Retrieval
internal import Synchronization

/// Memory that searches write to, kept from one to the next, for all indexes together: most of them
/// are smaller than it. It holds nothing that lasts.
// Safe: `Workspace.borrow` gives it to one search at a time.
final class Workspace: @unchecked Sendable {
  /// How many are kept for searches to come.
  private static let limit = 4
  private static let idle = Mutex<[Workspace]>([])

  /// Does a search with memory that no other one has meanwhile.
  static func borrow<Result>(_ search: (Workspace) -> Result) -> Result {
    let workspace = idle.withLock { $0.popLast() } ?? Workspace()
    defer { idle.withLock { if $0.count < limit { $0.append(workspace) } } }
    return search(workspace)
  }

  /// What words say about each text.
  var scores = WordScores()

  private var capacity = 0
  private(set) var places = UnsafeMutablePointer<UInt32>.allocate(capacity: 0)
  private(set) var worths = UnsafeMutablePointer<UInt16>.allocate(capacity: 0)
  private(set) var products = UnsafeMutablePointer<Int32>.allocate(capacity: 0)
  private(set) var vectors = UnsafeMutablePointer<UnsafePointer<Int8>?>.allocate(capacity: 0)
  private let counts = UnsafeMutablePointer<UInt32>.allocate(capacity: countCount)

  private static let countCount = Int(CVECTORS_WORTH_MAX) + 1

  deinit {
    free()
    counts.deallocate()
  }

  /// Makes room to compare so many vectors. What is never written takes no memory.
  func reserve(_ count: Int) {
    guard count > capacity else { return }
    free()
    // Whole chunks, since worths are written in blocks.
    capacity = (count + count / 4) / VectorChunk.limit * VectorChunk.limit + VectorChunk.limit
    places = .allocate(capacity: capacity)
    worths = .allocate(capacity: capacity)
    products = .allocate(capacity: capacity)
    vectors = .allocate(capacity: capacity)
  }

  private func free() {
    places.deallocate()
    worths.deallocate()
    products.deallocate()
    vectors.deallocate()
  }

  /// An empty list that uses this memory.
  func shortlist(wanted: Int) -> cvectors_shortlist {
    counts.update(repeating: 0, count: Self.countCount)
    func level(_ wanted: Int) -> cvectors_level {
      cvectors_level(wanted: Int32(clamping: wanted), worth: 0, reaching: 0)
    }
    // Of a hundred nearest among 100,000 texts 96 % are found among four times as many.
    let few = max(Self.few, 4 * wanted)
    return cvectors_shortlist(
      best: level(min(Self.best, wanted)), few: level(few),
      many: Int32(clamping: max(Self.many, few)), slack: Self.slack, counts: counts)
  }

  // What a sketch is worth is off by some 20. With this slack the nearest ten were found to 97 % of
  // vectors without any structure, 99.9 % of others, and few more were looked at than had to be.
  private static let best = 10
  private static let few = 100
  private static let many = 1_600
  private static let slack: Int32 = 40

  /// The score of a head is off by about 10. With this slack 99.9 % of the nearest ten were among
  /// the candidates in clustered data.
  static let headSlack: Int32 = 24
  /// Up to so many candidates, comparing them exactly is faster than scanning whole sketches.
  static let standingOut = 1_200
}
