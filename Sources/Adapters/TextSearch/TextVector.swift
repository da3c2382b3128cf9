internal import CVectors
internal import Retrieval

/// A 384-dimensional int8 text embedding, compared by cosine similarity. Only vectors from the same
/// model are comparable.
package struct TextVector: Hashable, Sendable {
  package static var dimensions: Int { Int(CVECTORS_NUMBERS) }

  /// Values from -127 to 127, not all zero.
  package let components: [Int8]

  /// Fails unless there are 384 components, none is -128, and at least one is nonzero.
  package init?(_ components: [Int8]) {
    guard components.count == Self.dimensions, !components.contains(-128),
      components.contains(where: { $0 != 0 })
    else { return nil }
    self.components = components
  }

  /// Decodes `bytes`; `nil` if they are not a valid vector.
  package init?(bytes: [UInt8]) {
    let components = bytes.withUnsafeBytes { Array($0.assumingMemoryBound(to: Int8.self)) }
    self.init(components + repeatElement(0, count: max(0, Self.dimensions - components.count)))
  }

  /// The components without trailing zeros, for storage.
  package var bytes: [UInt8] {
    components[...(components.lastIndex { $0 != 0 } ?? 0)].withUnsafeBytes { Array($0) }
  }

  /// Quantizes a model's output: scales the largest magnitude to 127 and rounds half to even. Fails
  /// unless there are 384 finite components, not all zero.
  package init?(scaling components: [Float]) {
    let maxMagnitude = Double(components.reduce(0) { max($0, abs($1)) })
    guard maxMagnitude > 0, components.allSatisfy(\.isFinite) else { return nil }
    self.init(components.map { Int8((Double($0) * 127 / maxMagnitude).rounded(.toNearestOrEven)) })
  }

  /// Embeds a text with the built-in table; `nil` if none of its tokens is in the vocabulary.
  init?(of text: FoldedText) {
    guard let components = PieceTable.standard.vector(of: text) else { return nil }
    self.components = components
  }
}

/// Fixed-point cosine similarity.
enum Cosine {
  /// Returns 2^40 divided by a vector's norm.
  static func inverseNorm(_ squaredNorm: Int32) -> UInt64 {
    precondition(squaredNorm > 0, "a zero vector")
    // The norm has 16 fractional bits, and at most 28 bits in total.
    return (1 << 56) / squareRoot(UInt64(squaredNorm) << 32)
  }

  /// Returns the cosine in millionths from a dot product and both inverse norms, symmetrically. No
  /// intermediate exceeds 61 bits, since a dot product is at most the product of the norms.
  static func millionths(_ product: Int32, _ first: UInt64, _ second: UInt64) -> Int32 {
    let partial = (Int64(product) * Int64(min(first, second))) >> 20
    let cosine = (partial * Int64(max(first, second))) >> 20
    let rounded = Int32((cosine * 1_000_000 + 1 << 39) >> 40)
    return max(-1_000_000, min(1_000_000, rounded))
  }

  /// Returns the integer square root, rounded down.
  private static func squareRoot(_ number: UInt64) -> UInt64 {
    var remainder = number
    var squareRoot: UInt64 = 0
    var bit: UInt64 = 1 << 62
    while bit > number { bit >>= 2 }
    while bit > 0 {
      if remainder >= squareRoot + bit {
        remainder -= squareRoot + bit
        squareRoot = squareRoot >> 1 + bit
      } else {
        squareRoot >>= 1
      }
      bit >>= 2
    }
    return squareRoot
  }
}
