internal import JSONText

/// The `backup` object of `node.json`, which enables backups of finalized state.
package struct BackupSettings: Hashable, Sendable {
  package static let everySecondsRange = 1...86_400
  /// Up to 30 days.
  package static let fullSecondsRange = 1...2_592_000
  package static let keepDaysRange = 1...3_650
  package static let keepWeeksRange = 0...520
  package static let recipientsMax = 16

  /// The schedule of planned and invited nodes. The node's directory is writable however it is
  /// deployed. Since the archives share the disk of the data, none is kept for more than a week
  /// after it has been superseded.
  package static var standard: BackupSettings {
    var settings = BackupSettings(directory: "backups")
    settings.keepWeeks = 0
    settings.keepsRemovedSwarms = false
    return settings
  }

  /// The destination of archives, relative to the node's directory.
  package var directory: String
  /// The interval between incremental backups.
  package var everySeconds = 300
  /// The interval between full backups.
  package var fullSeconds = 86_400
  /// The public keys that archives are encrypted to; empty for no encryption.
  package var recipients: [String] = []
  /// The number of days for which each day's last full archive is retained.
  package var keepDays = 7
  /// The number of weeks for which each week's last full archive is retained.
  package var keepWeeks = 4
  /// Whether a swarm's archives stay once its files have left the node's trash.
  package var keepsRemovedSwarms = true
  /// An executable that is run with the path of each archive; relative to the node's directory.
  package var command: String?

  package init(directory: String) { self.directory = directory }

  init(_ object: JSONFields) throws {
    var fields = object
    guard let directory = try NodeSettings.file("directory", &fields) else {
      throw fields.missing("directory")
    }
    self.directory = directory
    everySeconds =
      try fields.optionalInteger("everySeconds", in: Self.everySecondsRange) ?? everySeconds
    fullSeconds =
      try fields.optionalInteger("fullSeconds", in: Self.fullSecondsRange) ?? fullSeconds
    recipients = try fields.optionalRecipients("recipients", countMax: Self.recipientsMax) ?? []
    keepDays = try fields.optionalInteger("keepDays", in: Self.keepDaysRange) ?? keepDays
    keepWeeks = try fields.optionalInteger("keepWeeks", in: Self.keepWeeksRange) ?? keepWeeks
    keepsRemovedSwarms = try fields.optionalFlag("keepRemovedSwarms") ?? keepsRemovedSwarms
    command = try NodeSettings.file("command", &fields)
    try fields.expectNoMore()
    guard fullSeconds >= everySeconds else {
      throw fields.refusal(
        "fullSeconds", .integer(Int64(fullSeconds)), "expected at least everySeconds")
    }
  }

  var json: JSONValue {
    var fields = [
      JSONMember(key: "directory", value: .string(directory)),
      JSONMember(key: "everySeconds", value: .integer(Int64(everySeconds))),
      JSONMember(key: "fullSeconds", value: .integer(Int64(fullSeconds))),
      JSONMember(key: "recipients", value: .strings(recipients)),
      JSONMember(key: "keepDays", value: .integer(Int64(keepDays))),
      JSONMember(key: "keepWeeks", value: .integer(Int64(keepWeeks))),
    ]
    if !keepsRemovedSwarms {
      fields.append(JSONMember(key: "keepRemovedSwarms", value: .bool(false)))
    }
    if let command { fields.append(JSONMember(key: "command", value: .string(command))) }
    return .object(fields)
  }
}

extension JSONFields {
  /// Reads a list of public keys in their text form; `nil` when the key is absent.
  fileprivate mutating func optionalRecipients(
    _ key: String, countMax: Int
  ) throws -> [String]? {
    try optionalList(
      key, count: 0...countMax, of: "public keys",
      "expected a public key that begins with sor1_, as printed by 'swarmoracle backup key'"
    ) { $0.hasPrefix("sor1_") ? $0 : nil }
  }
}
