internal import Primitives

/// The names that people give to clusters and nodes.
package enum Name {
  /// Bytes of the longest name.
  package static let bytesMax = 64

  /// Whether a name is neither empty nor long, and made of letters, digits, `-`, `_` and `.`.
  package static func isValid(_ name: String) -> Bool {
    name.utf8.allSatisfy(\.isPortableNameByte) && (1...bytesMax).contains(name.utf8.count)
  }

  /// Refuses a name that is not valid.
  package static func check(_ name: String, key: String, source: String) throws {
    guard isValid(name) else {
      throw ConfigurationError(
        source: source, key: key, value: "\"\(name.prefix(80))\"",
        reason: "expected 1 to \(bytesMax) letters, digits, '-', '_' or '.'")
    }
  }
}
