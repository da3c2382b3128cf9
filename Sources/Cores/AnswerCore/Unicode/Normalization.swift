internal import Primitives

/// Unicode normalization (UAX #15) and case folding from the tables in `UnicodeData`, so that
/// results do not depend on the Unicode version of a node's standard library.
package enum Normalization {
  /// A normalization form.
  package enum Form: Sendable {
    /// NFC: canonical composition.
    case nfc
    /// NFKC: also unifies characters that differ only in style.
    case nfkc
  }

  private static let decompositions = ScalarMap(UnicodeData.decompositions)
  private static let combiningClasses = ScalarMap(UnicodeData.combiningClasses)
  private static let foldings = ScalarMap(UnicodeData.foldings)
  private static let compositions = Compositions(decompositions)

  /// Normalizes `scalars`. O(n log n).
  ///
  /// One scalar can decompose into eighteen; the decomposition is truncated to `limit` scalars.
  package static func normalized(
    _ scalars: [UInt32], _ form: Form, limit: Int = .max
  ) -> [UInt32] {
    // Scalars below this neither change nor compose with their predecessor.
    let inertLimit: UInt32 = form == .nfc ? 0x300 : 0xa0
    if scalars.allSatisfy({ $0 < inertLimit }) { return scalars }
    var parts: [UInt32] = []
    parts.reserveCapacity(scalars.count * 2)
    for scalar in scalars where parts.count < limit { decompose(scalar, form, into: &parts) }
    if parts.count > limit { parts.removeSubrange(limit...) }
    reorderMarks(&parts)
    return compose(parts)
  }

  /// Case-folds `scalars`. The result is not normalized.
  package static func folded(_ scalars: [UInt32]) -> [UInt32] {
    var result: [UInt32] = []
    result.reserveCapacity(scalars.count)
    for scalar in scalars {
      if scalar < 0x80 {
        result.append(scalar >= 0x41 && scalar <= 0x5a ? scalar + 32 : scalar)
      } else if let index = foldings.index(of: scalar) {
        result += foldings.list(at: index)
      } else {
        result.append(scalar)
      }
    }
    return result
  }

  // MARK: Steps

  // A part is a scalar with its combining class in the high bits.
  private static let classShift: UInt32 = 21
  private static let scalarMask: UInt32 = 0x1f_ffff

  private static func decompose(_ scalar: UInt32, _ form: Form, into parts: inout [UInt32]) {
    if scalar < 0xa0 {
      parts.append(scalar)
    } else if let syllable = Hangul.parts(of: scalar) {
      parts += syllable
    } else if let index = decompositions.index(of: scalar),
      form == .nfkc || decompositions.kind(at: index) != 1
    {
      for part in decompositions.list(at: index) { decompose(part, form, into: &parts) }
    } else {
      parts.append((combiningClasses[scalar] ?? 0) << classShift | scalar)
    }
  }

  /// Sorts each run of combining marks by combining class (canonical ordering).
  private static func reorderMarks(_ parts: inout [UInt32]) {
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
        // Packing the index between class and scalar makes the sort stable.
        let run = parts[first..<end].enumerated().map { index, part in
          UInt64(part >> classShift) << 56 | UInt64(index) << 32 | UInt64(part)
        }
        for (index, part) in run.sorted().enumerated() {
          parts[first + index] = UInt32(truncatingIfNeeded: part)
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
        let composite = Hangul.composite(result[starter], scalar)
          ?? compositions[result[starter], scalar]
      {
        result[starter] = composite
        continue
      }
      if combiningClass == 0 { starter = result.count }
      lastClass = combiningClass
      result.append(scalar)
    }
    return result
  }
}

/// The table of scalar pairs that compose into one.
private struct Compositions {
  private var pairs: [UInt64] = []
  private var composites: [UInt32] = []

  init(_ decompositions: ScalarMap) {
    var entries: [(pair: UInt64, composite: UInt32)] = []
    for index in 0..<decompositions.count where decompositions.kind(at: index) == 0 {
      let list = decompositions.list(at: index)
      guard list.count == 2, let first = list.first, let second = list.last else { continue }
      entries.append((UInt64(first) << 32 | UInt64(second), decompositions.scalar(at: index)))
    }
    entries.sort { $0.pair < $1.pair }
    pairs = entries.map(\.pair)
    composites = entries.map(\.composite)
  }

  subscript(first: UInt32, second: UInt32) -> UInt32? {
    guard second >= 0x300 else { return nil }
    let pair = UInt64(first) << 32 | UInt64(second)
    return pairs.binarySearch(for: pair) { $0 }.map { composites[$0] }
  }
}

/// Korean syllables, which are composed algorithmically (The Unicode Standard, section 3.12).
private enum Hangul {
  private static let syllables: UInt32 = 0xac00
  private static let leads: UInt32 = 0x1100
  private static let vowels: UInt32 = 0x1161
  /// One before the first trailing consonant, since a syllable may have none.
  private static let tails: UInt32 = 0x11a7

  static func parts(of scalar: UInt32) -> [UInt32]? {
    guard scalar >= syllables, scalar < syllables + 11_172 else { return nil }
    let index = scalar - syllables
    let pair = [leads + index / 588, vowels + index % 588 / 28]
    return index.isMultiple(of: 28) ? pair : pair + [tails + index % 28]
  }

  static func composite(_ first: UInt32, _ second: UInt32) -> UInt32? {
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
