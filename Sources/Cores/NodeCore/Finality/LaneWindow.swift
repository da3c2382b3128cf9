package import Primitives
package import Records

/// The summary of a bundle that cuts need: its digest and causal dependencies.
package struct BundleOutline: Hashable, Sendable {
  /// The header's digest.
  package let digest: Digest
  /// The lanes that advanced since the lane's previous bundle, with their positions.
  package let context: [LanePosition]
  package let operationCount: Int
  /// The total size of its operations' bodies.
  package let byteCount: Int
  /// The number of answers that the bundle's ground truths score, according to this node's live
  /// tables; 0 if the outline was read from the log.
  package let load: Int

  package init(_ header: SignedHeader, load: Int = 0) {
    self.load = load
    digest = header.digest
    context = header.header.context
    operationCount = header.header.operationCount
    byteCount = header.header.bodyByteCount
  }
}

/// The remaining budget for the bundles of a cut.
package struct CutBudget: Sendable {
  /// Operations that are left.
  package private(set) var operations: Int
  /// Bytes of bodies that are left.
  package private(set) var bytes: Int

  package init(operations: Int, bytes: Int) {
    self.operations = operations
    self.bytes = bytes
  }

  /// Like `deduct`, with each scored answer as an operation. Nodes differ in that count, so it
  /// limits only what they propose.
  mutating func deductWithLoad(_ outline: BundleOutline) -> Bool {
    operations -= outline.load
    return deduct(outline)
  }

  /// Deducts a bundle; returns false if that exceeds the budget.
  package mutating func deduct(_ outline: BundleOutline) -> Bool {
    operations -= outline.operationCount
    bytes -= outline.byteCount
    return operations >= 0 && bytes >= 0
  }
}

/// The in-memory outlines of one lane's unfinalized bundles, oldest first.
package struct LaneWindow: Sendable {
  /// The limit on outlines; later ones are read from the log as the cut approaches.
  package static let countMax = 4_096

  /// The last bundle that is final.
  package private(set) var final: UInt64 = 0
  private var outlines: [BundleOutline] = []
  /// The number of leading outlines that are already final; they are removed in bulk.
  private var finalCount = 0
  /// Whether a read of outlines is in flight.
  var isLoading = false

  package init() {}

  /// The last bundle that is in memory.
  package var last: UInt64 { final + UInt64(outlines.count - finalCount) }

  /// The number of outlines in memory.
  package var count: Int { outlines.count - finalCount }

  /// The outline of a bundle; `nil` when it is final or not in memory.
  package subscript(number: UInt64) -> BundleOutline? {
    guard number > final, number <= last else { return nil }
    return outlines[finalCount + Int(number - final - 1)]
  }

  /// Returns the end of the longest run of bundles after `from`, up to `through`, that fits
  /// `budget`. The first bundle is always included.
  package func end(after from: UInt64, through: UInt64, budget: CutBudget) -> UInt64 {
    var end = from
    var remaining = budget
    while end < through, let outline = self[end + 1] {
      guard remaining.deductWithLoad(outline) || end == from else { break }
      end += 1
    }
    return end
  }

  /// Appends the next bundle in order; any other is ignored and loaded later.
  package mutating func append(_ outline: BundleOutline, at number: UInt64) {
    guard number == last + 1, count < LaneWindow.countMax else { return }
    outlines.append(outline)
  }

  /// Marks the bundles through `number` as final.
  package mutating func finalize(through number: UInt64) {
    guard number > final else { return }
    if number >= last {
      outlines.removeAll(keepingCapacity: true)
      finalCount = 0
    } else {
      finalCount += Int(number - final)
      if finalCount * 2 > outlines.count {
        outlines.removeFirst(finalCount)
        finalCount = 0
      }
    }
    final = number
  }
}
