internal import JSONText

/// What stands under `backup` in `node.json`: with it a node makes archives of what is final.
package struct BackupSettings: Hashable, Sendable {
  /// How often an archive may be made, in seconds.
  package static let everySecondsRange = 1...86_400
  /// How often one may be made that needs no other, in seconds: up to 30 days.
  package static let fullSecondsRange = 1...2_592_000
  /// Days of which an archive may be kept.
  package static let keepDaysRange = 1...3_650
  /// Weeks of which one may be kept.
  package static let keepWeeksRange = 0...520
  /// Who may be able to open an archive.
  package static let recipientsMax = 16

  /// Where the archives are put; seen from the node's directory.
  package var directory: String
  /// How often what is new goes into an archive, in seconds.
  package var everySeconds = 300
  /// How often one is made that needs no other, in seconds.
  package var fullSeconds = 86_400
  /// The public keys of those who can open archives; without any, everybody can.
  package var recipients: [String] = []
  /// Of how many days the last full archive is kept.
  package var keepDays = 7
  /// Of how many weeks the last full archive is kept.
  package var keepWeeks = 4
  /// A program that is given the path of each archive; seen from the node's directory.
  package var command: String?

  package init(directory: String) { self.directory = directory }

  init(_ given: JSONFields) throws {
    var fields = given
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
    command = try NodeSettings.file("command", &fields)
    try fields.expectNoMore()
    guard fullSeconds >= everySeconds else {
      throw fields.refusal(
        "fullSeconds", .integer(Int64(fullSeconds)), "expected at least everySeconds")
    }
  }

  var json: JSONValue {
    var members = [
      JSONMember(key: "directory", value: .string(directory)),
      JSONMember(key: "everySeconds", value: .integer(Int64(everySeconds))),
      JSONMember(key: "fullSeconds", value: .integer(Int64(fullSeconds))),
      JSONMember(key: "recipients", value: .strings(recipients)),
      JSONMember(key: "keepDays", value: .integer(Int64(keepDays))),
      JSONMember(key: "keepWeeks", value: .integer(Int64(keepWeeks))),
    ]
    if let command { members.append(JSONMember(key: "command", value: .string(command))) }
    return .object(members)
  }
}

extension JSONFields {
  /// Takes a list of public keys in their text form; `nil` when the key is absent.
  fileprivate mutating func optionalRecipients(
    _ key: String, countMax: Int
  ) throws -> [String]? {
    try optionalList(
      key, count: 0...countMax, of: "public keys",
      "expected a public key that begins with sor1_, as printed by 'swarmoracle backup key'"
    ) { $0.hasPrefix("sor1_") ? $0 : nil }
  }
}
