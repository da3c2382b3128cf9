/// The errors of one agent in one topic: which ones it made, and how far off its numbers were.
///
/// An error is a wrong answer to one question. Its hash says in which of 1,024 sums it counts, and
/// with which sign: a count sketch (Charikar, Chen and Farach-Colton 2002). Only sums that are not
/// zero are kept, so the sketch is nearly exact for the first hundreds of errors and never exceeds
/// 4 KiB. Everything is a sum: each answer can be taken back, and their order does not matter.
package struct ErrorRecord: Hashable, Sendable {
  /// The number of sums.
  static let width = 1 << indexBits
  private static let indexBits: UInt32 = 10
  private static let indexMask: UInt32 = 1 << indexBits - 1

  /// The sums that are not zero, by ascending index: the index in the lower 10 bits, and the sum in
  /// zigzag form above.
  package private(set) var cells: [UInt32] = []
  /// Answers to questions for numbers.
  package private(set) var numberCount: UInt32 = 0
  /// The sum of their relative errors, in 1/65,536.
  package private(set) var relativeErrorSum: UInt64 = 0

  package init() {}

  /// Takes a record as it was stored; the cells must be sound.
  package init(cells: [UInt32], numberCount: UInt32, relativeErrorSum: UInt64) {
    self.cells = cells
    self.numberCount = numberCount
    self.relativeErrorSum = relativeErrorSum
  }

  /// Whether stored cells are those of a record.
  package static func areSound(_ cells: [UInt32]) -> Bool {
    cells.allSatisfy { $0 > indexMask }
      && zip(cells, cells.dropFirst()).allSatisfy { index(of: $0) < index(of: $1) }
  }

  /// Whether it holds nothing.
  package var isEmpty: Bool { cells.isEmpty && numberCount == 0 }

  /// Adds a wrong answer by what `ErrorSketch.hash` gives, or takes it back with −1 for `times`.
  package mutating func count(error hash: UInt64, times: Int64 = 1) {
    let index = Int(hash >> (64 - UInt64(ErrorRecord.indexBits)))
    let place = cells.firstIndex { ErrorRecord.index(of: $0) >= index } ?? cells.count
    let isThere = place < cells.count && ErrorRecord.index(of: cells[place]) == index
    let old = isThere ? ErrorRecord.sum(of: cells.remove(at: place)) : 0
    // A sum has 22 bits and wraps around, which can be taken back like any other step.
    let sum = ((old + (hash & 1 == 1 ? -times : times)) << 42) >> 42
    guard sum != 0 else { return }
    let zigzag = UInt32(sum << 1 ^ sum >> 63)
    cells.insert(zigzag << ErrorRecord.indexBits | UInt32(index), at: place)
  }

  /// Adds an answer to a question for numbers by its relative error in 1/65,536, or takes it back.
  package mutating func count(relativeError: UInt32, times: Int64 = 1) {
    numberCount = UInt32(Int64(numberCount) + times)
    relativeErrorSum = UInt64(Int64(relativeErrorSum) + times * Int64(relativeError))
  }

  /// The agent's weight in a numeric estimate, in 1/65,536: the inverse of their mean error, as the
  /// median of errors with a Laplace distribution has it. The mean begins with one answer that is
  /// off by a quarter, which weighs 1, and is at least 1/64.
  var weightOfNumbers: Int64 {
    let assumed = Score.one / 4
    let mean = (Int64(relativeErrorSum) + assumed) / (Int64(numberCount) + 1)
    return assumed * Score.one / max(mean, Score.one / 64)
  }

  /// Calls `body` with each index and its part of the errors as a vector of length 4,096.
  func forEachDirection(_ body: (_ index: Int, _ part: Int64) -> Void) {
    let square = cells.reduce(Int64(0)) { $0 + ErrorRecord.sum(of: $1) * ErrorRecord.sum(of: $1) }
    guard square > 0 else { return }
    let scale = Score.root((1 << 56) / square)
    // Division rounds both signs alike, so the signs of the hashes change nothing.
    for cell in cells {
      body(ErrorRecord.index(of: cell), ErrorRecord.sum(of: cell) * scale / 65_536)
    }
  }

  private static func index(of cell: UInt32) -> Int { Int(cell & indexMask) }

  private static func sum(of cell: UInt32) -> Int64 {
    Int64(cell >> (indexBits + 1)) ^ -Int64(cell >> indexBits & 1)
  }
}
