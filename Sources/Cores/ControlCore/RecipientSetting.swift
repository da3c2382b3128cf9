internal import Primitives
internal import Wire

/// The setting `backupRecipients`, which is a list of public keys and therefore no
/// `ControlSetting`.
package enum RecipientSetting {
  /// The name in the API.
  package static let name = "backupRecipients"
  /// The protocol version that brought it.
  package static let rules: UInt16 = 7
  /// The greatest number of recipients.
  package static let countMax = 16
  /// Its tag among the settings of a snapshot.
  static let tag: UInt8 = 5

  static func write(_ keys: [Digest], into writer: inout WireWriter) {
    precondition(
      keys.count <= countMax && zip(keys, keys.dropFirst()).allSatisfy(<),
      "\(keys.count) recipients that are too many, or not ascending")
    writer.writeVariable(UInt64(keys.count))
    // order: an array, checked above.
    for key in keys { writer.write(key) }
  }
}

extension WireCursor {
  /// Reads the value of `backupRecipients`.
  mutating func readRecipients(_ span: borrowing RawSpan) throws(WireError) -> [Digest] {
    let limit = RecipientSetting.countMax
    var keys: [Digest] = []
    for _ in 0..<(try readCount(span, limit: limit, bytesEach: Digest.byteCount)) {
      let key = try readDigest(span)
      if let last = keys.last, last >= key { throw .notCanonical }
      keys.append(key)
    }
    return keys
  }
}

extension ControlState {
  mutating func setBackupRecipients(_ keys: [Digest]) -> ControlOutcome {
    if settings.backupRecipients == keys { return .unchanged }
    advance()
    settings.backupRecipients = keys
    return .settingChanged
  }
}
