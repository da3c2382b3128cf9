internal import CVectors
internal import Retrieval

/// 384 numbers of 8 bits that say what a text means: the closer the directions of two vectors, the
/// closer their texts. Made by a model; only vectors of one model can be compared.
package struct TextVector: Hashable, Sendable {
  /// How many numbers a vector has.
  package static var count: Int { Int(CVECTORS_NUMBERS) }

  /// The numbers, from -127 to 127, not all of them 0.
  package let numbers: [Int8]

  /// Takes 384 numbers; `nil` for another count, for -128, and for zeros alone, which have no
  /// direction.
  package init?(_ numbers: [Int8]) {
    guard numbers.count == Self.count, !numbers.contains(-128), numbers.contains(where: { $0 != 0 })
    else { return nil }
    self.numbers = numbers
  }

  /// Takes `bytes`; `nil` if they are no vector.
  package init?(bytes: [UInt8]) {
    let numbers = bytes.withUnsafeBytes { Array($0.assumingMemoryBound(to: Int8.self)) }
    self.init(numbers + repeatElement(0, count: max(0, Self.count - numbers.count)))
  }

  /// The numbers without the zeros at their end, for storage.
  package var bytes: [UInt8] {
    numbers[...(numbers.lastIndex { $0 != 0 } ?? 0)].withUnsafeBytes { Array($0) }
  }

  /// Scales what a model says so that the greatest number becomes 127 or -127, and rounds, halves
  /// to even; `nil` for another count than 384, for zeros alone, and for what is no number.
  package init?(scaling numbers: [Float]) {
    let greatest = Double(numbers.reduce(0) { max($0, abs($1)) })
    guard greatest > 0, numbers.allSatisfy(\.isFinite) else { return nil }
    self.init(numbers.map { Int8((Double($0) * 127 / greatest).rounded(.toNearestOrEven)) })
  }

  /// What the built-in table says about a text; `nil` if it knows no piece of it.
  init?(of text: FoldedText) {
    guard let numbers = PieceTable.standard.vector(of: text) else { return nil }
    self.numbers = numbers
  }
}

/// How near vectors are, in integers.
enum Cosine {
  /// 2^40 divided by the length of a vector, of which its product with itself is given.
  static func inverse(_ square: Int32) -> UInt64 {
    precondition(square > 0, "a vector without direction")
    // The length has 16 bits behind the point, and at most 28 in all.
    return (1 << 56) / root(UInt64(square) << 32)
  }

  /// The cosine of two vectors in millionths, from their product and the inverses of their lengths;
  /// the same for both orders. No step exceeds 61 bits, since no product exceeds that of the
  /// lengths.
  static func millionths(_ product: Int32, _ first: UInt64, _ second: UInt64) -> Int32 {
    let part = (Int64(product) * Int64(min(first, second))) >> 20
    let cosine = (part * Int64(max(first, second))) >> 20
    let rounded = Int32((cosine * 1_000_000 + 1 << 39) >> 40)
    return max(-1_000_000, min(1_000_000, rounded))
  }

  /// The square root, rounded down, bit by bit.
  private static func root(_ number: UInt64) -> UInt64 {
    var rest = number
    var root: UInt64 = 0
    var bit: UInt64 = 1 << 62
    while bit > number { bit >>= 2 }
    while bit > 0 {
      if rest >= root + bit {
        rest -= root + bit
        root = root >> 1 + bit
      } else {
        root >>= 1
      }
      bit >>= 2
    }
    return root
  }
}
