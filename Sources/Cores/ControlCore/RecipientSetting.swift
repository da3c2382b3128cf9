package import Primitives
internal import Wire

/// The setting `backupRecipients`, which is a list of public keys and therefore not a
/// `ControlSetting`.
package enum RecipientSetting {
  /// The name in the API.
  package static let name = "backupRecipients"
  /// The maximum number of recipients.
  package static let countMax = 16
  /// Its tag among the settings of a snapshot.
  static let tag: UInt8 = 5
}

extension ControlCoder {
  /// Encodes or decodes the value of `backupRecipients`.
  mutating func recipients(_ keys: [Digest], _ span: borrowing RawSpan) throws(Failure) -> [Digest]
  {
    let limit = RecipientSetting.countMax
    precondition(
      keys.count <= limit && zip(keys, keys.dropFirst()).allSatisfy(<),
      "\(keys.count) recipients that are too many, or not ascending")
    var list: [Digest] = []
    for index in 0..<(try count(keys.count, limit: limit, bytesEach: Digest.byteCount, span)) {
      let key = try digest(keys.isEmpty ? .zero : keys[index], span)
      try require(list.last.map { $0 < key } ?? true, .notCanonical)
      list.append(key)
    }
    return list
  }
}

extension ControlState {
  /// Adds a recipient to an initial state, before any Raft log exists. In a full list, it replaces
  /// the last one.
  package mutating func addInitialRecipient(_ key: Digest) {
    let others = settings.backupRecipients.filter { $0 != key }
    settings.backupRecipients = (others.prefix(RecipientSetting.countMax - 1) + [key]).sorted()
  }

  mutating func setBackupRecipients(_ keys: [Digest]) -> ControlOutcome {
    if settings.backupRecipients == keys { return .unchanged }
    advance()
    settings.backupRecipients = keys
    return .settingChanged
  }
}
