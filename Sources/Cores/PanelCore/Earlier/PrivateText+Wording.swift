package import JSONText
package import Operations

extension PrivateText {
  /// Returns a draft's keys as releases up to 0.10 wrote them: with the hash of its exact text.
  package func exactKeys(of draft: JSONValue) -> Contribution.Keys {
    var keys = keys(of: draft)
    if draft["toolCalls"] == nil { keys.wording = value(of: draft["content"]?.compactText ?? "") }
    return keys
  }
}
