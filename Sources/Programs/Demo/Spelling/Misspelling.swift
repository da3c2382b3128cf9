internal import Platform
internal import Configuration
internal import Primitives

/// A misspelling and its only correction.
package struct Misspelling: Hashable, Sendable {
  /// The misspelt word.
  package let word: String
  package let correction: String

  package init(word: String, correction: String) {
    self.word = word
    self.correction = correction
  }
}

/// The misspellings in codespell's dictionary that have exactly one correction.
package struct MisspellingDictionary: Sendable {
  /// The dictionary's path in Debian's codespell package.
  package static let path = "/usr/lib/python3/dist-packages/codespell_lib/data/dictionary.txt"
  /// Debian's package.
  package static let packageName = "codespell"

  /// The maximum size of a dictionary.
  private static let bytesMax = 64 << 20

  /// The misspellings in the order of the file.
  package let entries: [Misspelling]

  /// Reads a file of lines `wrong->right`.
  package init(reading path: String = path) throws {
    self.init(text: try Files.read(path, limit: MisspellingDictionary.bytesMax))
  }

  /// Parses lines of the form `wrong->right`.
  ///
  /// A line with several corrections or a reason contains a comma, and is skipped as ambiguous. So
  /// is any entry with characters other than lowercase ASCII letters.
  package init(text: [UInt8]) {
    let text = TextDecoder.text(text)
    entries = text.split(separator: UInt8(ascii: "\n")).compactMap { line in
      guard let dash = line.firstIndex(of: UInt8(ascii: "-")) else { return nil }
      let word = line[..<dash]
      let rest = line[line.index(after: dash)...]
      guard rest.first == UInt8(ascii: ">") else { return nil }
      var correction = rest.dropFirst()
      while correction.last == UInt8(ascii: " ") { correction.removeLast() }
      guard MisspellingDictionary.isPlain(word), MisspellingDictionary.isPlain(correction) else {
        return nil
      }
      return Misspelling(
        word: String(decoding: word, as: UTF8.self),
        correction: String(decoding: correction, as: UTF8.self))
    }
  }

  /// Samples up to `count` distinct entries, deterministically from the seed.
  package func choose(_ count: Int, seed: UInt64) -> [Misspelling] {
    var random = Xoshiro256(seed: seed, purpose: "demo questions")
    var pool = entries
    let count = min(count, pool.count)
    for index in 0..<count {
      pool.swapAt(index, index + random.next(below: pool.count - index))
    }
    return Array(pool.prefix(count))
  }

  private static func isPlain(_ bytes: ArraySlice<UInt8>) -> Bool {
    (1...SpellingQuestion.lettersMax).contains(bytes.count)
      && bytes.allSatisfy { $0 >= UInt8(ascii: "a") && $0 <= UInt8(ascii: "z") }
  }
}
