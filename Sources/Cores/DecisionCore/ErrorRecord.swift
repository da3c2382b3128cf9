/// The errors of one agent in one topic: a sketch of its wrong answers, and the relative error of
/// its numeric answers.
///
/// An error is a wrong answer to one question. Its hash selects one of 1,024 sums and a sign: a
/// count sketch (Charikar, Chen and Farach-Colton 2002). Only sums that are not zero are kept, so
/// the sketch is nearly exact for the first hundreds of errors and never exceeds 4 KiB. All fields
/// are sums, so updates are reversible and commutative.
package struct ErrorRecord: Hashable, Sendable {
  /// The number of sums.
  static let width = 1 << indexBits
  private static let indexBits: UInt32 = 10
  private static let indexMask: UInt32 = 1 << indexBits - 1

  /// The sums that are not zero, by ascending index: the index in the lower 10 bits, and the sum in
  /// zigzag form above.
  package private(set) var cells: [UInt32] = []
  /// The number of answers to numeric questions.
  package private(set) var numberCount: UInt32 = 0
  /// The sum of their relative errors, in 1/65,536.
  package private(set) var relativeErrorSum: UInt64 = 0

  package init() {}

  /// Restores a stored record. The cells must be valid.
  package init(cells: [UInt32], numberCount: UInt32, relativeErrorSum: UInt64) {
    self.cells = cells
    self.numberCount = numberCount
    self.relativeErrorSum = relativeErrorSum
  }

  /// Whether stored cells are non-zero and strictly ascending by index.
  package static func areValid(_ cells: [UInt32]) -> Bool {
    cells.allSatisfy { $0 > indexMask }
      && zip(cells, cells.dropFirst()).allSatisfy { index(of: $0) < index(of: $1) }
  }

  package var isEmpty: Bool { cells.isEmpty && numberCount == 0 }

  /// Adds a wrong answer by its `ErrorSketch.hash`, or removes it if `times` is −1.
  package mutating func count(error hash: UInt64, times: Int64 = 1) {
    let index = Int(hash >> (64 - UInt64(ErrorRecord.indexBits)))
    let slot = cells.firstIndex { ErrorRecord.index(of: $0) >= index } ?? cells.count
    let exists = slot < cells.count && ErrorRecord.index(of: cells[slot]) == index
    let old = exists ? ErrorRecord.sum(of: cells.remove(at: slot)) : 0
    // A sum has 22 bits and wraps around, which keeps updates reversible.
    let sum = ((old + (hash & 1 == 1 ? -times : times)) << 42) >> 42
    guard sum != 0 else { return }
    let zigzag = UInt32(sum << 1 ^ sum >> 63)
    cells.insert(zigzag << ErrorRecord.indexBits | UInt32(index), at: slot)
  }

  /// Adds a numeric answer's relative error in 1/65,536, or removes it if `times` is −1.
  package mutating func count(relativeError: UInt32, times: Int64 = 1) {
    numberCount = UInt32(Int64(numberCount) + times)
    relativeErrorSum = UInt64(Int64(relativeErrorSum) + times * Int64(relativeError))
  }

  /// The agent's weight in a numeric estimate, in 1/65,536: the inverse of its mean error, as in
  /// the weighted median for Laplace-distributed errors. The prior is one answer that is off by a
  /// quarter, which gives a weight of 1. The mean is at least 1/64.
  var numericWeight: Int64 {
    let prior = Score.one / 4
    let mean = (Int64(relativeErrorSum) + prior) / (Int64(numberCount) + 1)
    return prior * Score.one / max(mean, Score.one / 64)
  }

  /// Calls `body` with each component of the error vector, normalized to length 4,096.
  func forEachComponent(_ body: (_ index: Int, _ part: Int64) -> Void) {
    let square = cells.reduce(Int64(0)) { $0 + ErrorRecord.sum(of: $1) * ErrorRecord.sum(of: $1) }
    guard square > 0 else { return }
    let scale = Score.root((1 << 56) / square)
    // Division rounds toward zero, so the signs of the hashes do not bias the result.
    for cell in cells {
      body(ErrorRecord.index(of: cell), ErrorRecord.sum(of: cell) * scale / 65_536)
    }
  }

  private static func index(of cell: UInt32) -> Int { Int(cell & indexMask) }

  private static func sum(of cell: UInt32) -> Int64 {
    Int64(cell >> (indexBits + 1)) ^ -Int64(cell >> indexBits & 1)
  }
}
