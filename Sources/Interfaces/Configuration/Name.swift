internal import Primitives

/// Validation of the display names of clusters and nodes.
package enum Name {
  package static let bytesMax = 64

  /// Whether a name consists of 1 to `bytesMax` letters, digits, `-`, `_` and `.`.
  package static func isValid(_ name: String) -> Bool {
    name.utf8.allSatisfy(\.isPortableNameByte) && (1...bytesMax).contains(name.utf8.count)
  }

  /// Throws if a name is invalid.
  package static func check(_ name: String, key: String, source: String) throws {
    guard isValid(name) else {
      throw ConfigurationError(
        source: source, key: key, value: "\"\(name.prefix(80))\"",
        reason: "expected 1 to \(bytesMax) letters, digits, '-', '_' or '.'")
    }
  }
}
