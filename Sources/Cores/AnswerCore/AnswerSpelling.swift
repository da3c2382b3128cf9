/// A 16-bit fingerprint that distinguishes spellings of equivalent answers.
///
/// It affects only display: spellings whose fingerprints collide count as one.
package enum AnswerSpelling {
  /// Returns the fingerprint of an answer's short value, or of its content if the value is empty.
  package static func fingerprint(value: String, content: String) -> UInt16 {
    // FNV-1a (Fowler, Noll and Vo), folded in half.
    var hash: UInt32 = 0x811c_9dc5
    for byte in (value.isEmpty ? content : value).utf8 {
      hash = (hash ^ UInt32(byte)) &* 0x0100_0193
    }
    return UInt16(truncatingIfNeeded: hash ^ hash >> 16)
  }
}
