/// Why a file, a value or a text of the configuration is refused: what it is and what would do.
package struct ConfigurationError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The file, or the name of the text, that is refused.
  package let source: String
  /// The key inside it, such as `api.listen`; empty when the whole is refused.
  package let key: String
  /// The offending value as it was written; empty when there is none.
  package let value: String
  /// What is wrong and what would be right.
  package let reason: String

  package init(source: String, key: String = "", value: String = "", reason: String) {
    self.source = source
    self.key = key
    self.value = value
    self.reason = reason
  }

  /// One line: `node.json: api.listen is "x": expected …`.
  package var description: String {
    var text = source
    if !key.isEmpty { text += ": \(key)" }
    if !value.isEmpty { text += " is \(value)" }
    return "\(text): \(reason)"
  }
}
