/// An invalid configuration file or value, with its location and the expected form.
package struct ConfigurationError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The path of the file, or the name of the input.
  package let source: String
  /// The key within the source, such as `api.listen`; empty if the error concerns the whole source.
  package let key: String
  /// The offending value as it was written; empty when there is none.
  package let value: String
  /// The problem and its remedy.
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
