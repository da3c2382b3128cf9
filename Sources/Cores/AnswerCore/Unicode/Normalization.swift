internal import Primitives

/// Unicode normalization (UAX #15) and case folding by the tables of `UnicodeData`: the same on
/// every node, whatever its standard library knows.
package enum Normalization {
  /// A form of text.
  package enum Form: Sendable {
    /// NFC: one spelling for what is the same character.
    case composed
    /// NFKC: the same, and one character for those that differ in style alone.
    case compatible
  }

  private static let decompositions = ScalarMap(UnicodeData.decompositions)
  private static let combiningClasses = ScalarMap(UnicodeData.combiningClasses)
  private static let foldings = ScalarMap(UnicodeData.foldings)
  private static let compositions = Compositions(decompositions)

  /// The scalars in a form. O(n log n).
  ///
  /// Some scalars stand for eighteen others; of what they come to `limit` are looked at.
  package static func normalized(
    _ scalars: [UInt32], _ form: Form, limit: Int = .max
  ) -> [UInt32] {
    // Nothing below changes or composes with what stands before it.
    let inert: UInt32 = form == .composed ? 0x300 : 0xa0
    if scalars.allSatisfy({ $0 < inert }) { return scalars }
    var parts: [UInt32] = []
    parts.reserveCapacity(scalars.count * 2)
    for scalar in scalars where parts.count < limit { decompose(scalar, form, into: &parts) }
    if parts.count > limit { parts.removeSubrange(limit...) }
    order(&parts)
    return compose(parts)
  }

  /// The scalars without differences of case; not in any form of normalization.
  package static func folded(_ scalars: [UInt32]) -> [UInt32] {
    var result: [UInt32] = []
    result.reserveCapacity(scalars.count)
    for scalar in scalars {
      if scalar < 0x80 {
        result.append(scalar >= 0x41 && scalar <= 0x5a ? scalar + 32 : scalar)
      } else if let place = foldings.place(of: scalar) {
        result += foldings.list(at: place)
      } else {
        result.append(scalar)
      }
    }
    return result
  }

  // MARK: Steps

  // A part is a scalar with its combining class above it.
  private static let classShift: UInt32 = 21
  private static let scalarMask: UInt32 = 0x1f_ffff

  private static func decompose(_ scalar: UInt32, _ form: Form, into parts: inout [UInt32]) {
    if scalar < 0xa0 {
      parts.append(scalar)
    } else if let syllable = Hangul.parts(of: scalar) {
      parts += syllable
    } else if let place = decompositions.place(of: scalar),
      form == .compatible || decompositions.kind(at: place) != 1
    {
      for part in decompositions.list(at: place) { decompose(part, form, into: &parts) }
    } else {
      parts.append((combiningClasses[scalar] ?? 0) << classShift | scalar)
    }
  }

  /// Puts marks that follow one another into the order of their classes.
  private static func order(_ parts: inout [UInt32]) {
    var first = 0
    while first < parts.count {
      var end = first + 1
      var isOrdered = true
      if parts[first] > scalarMask {
        while end < parts.count, parts[end] > scalarMask {
          if parts[end - 1] >> classShift > parts[end] >> classShift { isOrdered = false }
          end += 1
        }
      }
      if !isOrdered {
        // The place stands between class and scalar: marks of one class keep their order.
        let run = parts[first..<end].enumerated().map { place, part in
          UInt64(part >> classShift) << 56 | UInt64(place) << 32 | UInt64(part)
        }
        for (place, part) in run.sorted().enumerated() {
          parts[first + place] = UInt32(truncatingIfNeeded: part)
        }
      }
      first = end
    }
  }

  private static func compose(_ parts: [UInt32]) -> [UInt32] {
    var result: [UInt32] = []
    result.reserveCapacity(parts.count)
    var starter: Int?
    var lastClass: UInt32 = 0
    for part in parts {
      let (combiningClass, scalar) = (part >> classShift, part & scalarMask)
      if let starter, lastClass == 0 || lastClass < combiningClass,
        let whole = Hangul.whole(result[starter], scalar) ?? compositions[result[starter], scalar]
      {
        result[starter] = whole
        continue
      }
      if combiningClass == 0 { starter = result.count }
      lastClass = combiningClass
      result.append(scalar)
    }
    return result
  }
}

/// Pairs of scalars that are written as one.
private struct Compositions {
  private var pairs: [UInt64] = []
  private var wholes: [UInt32] = []

  init(_ decompositions: ScalarMap) {
    var found: [(pair: UInt64, whole: UInt32)] = []
    for place in 0..<decompositions.count where decompositions.kind(at: place) == 0 {
      let list = decompositions.list(at: place)
      guard list.count == 2, let first = list.first, let second = list.last else { continue }
      found.append((UInt64(first) << 32 | UInt64(second), decompositions.scalar(at: place)))
    }
    found.sort { $0.pair < $1.pair }
    pairs = found.map(\.pair)
    wholes = found.map(\.whole)
  }

  subscript(first: UInt32, second: UInt32) -> UInt32? {
    guard second >= 0x300 else { return nil }
    let pair = UInt64(first) << 32 | UInt64(second)
    return pairs.binarySearch(for: pair) { $0 }.map { wholes[$0] }
  }
}

/// Syllables of Korean, which are composed by arithmetic (The Unicode Standard, section 3.12).
private enum Hangul {
  private static let syllables: UInt32 = 0xac00
  private static let leads: UInt32 = 0x1100
  private static let vowels: UInt32 = 0x1161
  /// One before the first: a syllable need not have a tail.
  private static let tails: UInt32 = 0x11a7

  static func parts(of scalar: UInt32) -> [UInt32]? {
    guard scalar >= syllables, scalar < syllables + 11_172 else { return nil }
    let index = scalar - syllables
    let pair = [leads + index / 588, vowels + index % 588 / 28]
    return index.isMultiple(of: 28) ? pair : pair + [tails + index % 28]
  }

  static func whole(_ first: UInt32, _ second: UInt32) -> UInt32? {
    if first >= leads, first < leads + 19, second >= vowels, second < vowels + 21 {
      return syllables + ((first - leads) * 21 + second - vowels) * 28
    }
    if first >= syllables, first < syllables + 11_172, (first - syllables).isMultiple(of: 28),
      second > tails, second < tails + 28
    {
      return first + second - tails
    }
    return nil
  }
}
