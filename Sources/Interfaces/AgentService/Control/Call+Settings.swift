internal import Configuration
internal import ControlCore
internal import JSONText
internal import Primitives
internal import Records

extension Endpoint {
  static let settings: [Endpoint] = [
    Endpoint(
      "listSettings", "Lists the cluster's settings.", .operator_, .control, Call.listSettings),
    Endpoint(
      "putSetting", "Changes a setting of the cluster.", .operator_, .command, Call.putSetting),
  ]

  /// The names of the settings that clients can see and change.
  package static let settingNames = ControlSetting.ofClients.map(\.name) + [RecipientSetting.name]
}

private struct SettingRequest: Request {
  /// JSON text, since its type depends on the setting.
  var value = ""

  static var title: String? { "SettingValue" }
  static let fields: [Field<SettingRequest>] = [
    Field(
      "value", .json(1...4_096), \.value, isRequired: true,
      "The new value: a whole number, or for backupRecipients a list of up to 16 recipients.")
  ]

  /// Reads the value as a field of one kind.
  func read<Value: FieldReadable>(_ kind: FieldRule.Kind) throws(APIProblem) -> Value {
    // The text was written from a parsed value; null would break the rule of either kind.
    let json = (try? JSONValue.parse(Array(value.utf8))) ?? .null
    switch FieldRule("value", kind, "").read(json) {
    case .success(let value): return Value(field: value)
    case .failure(let broken): throw APIProblem(field: "value", rule: broken.rule, broken.detail)
    }
  }
}

private struct SettingsView: DescribedObject {
  let settings: ControlSettings

  static var title: String? { "Settings" }
  static let properties: [Property<SettingsView>] = [
    Property(
      "settings",
      of: ControlSetting.ofClients.map { setting in
        Property(setting.name) { $0.settings[setting] }
      } + [
        Property(RecipientSetting.name) {
          $0.settings.backupRecipients.map { ArchiveRecipient(key: $0).text }
        }
      ])
  ]
}

private struct ChangedSetting: DescribedObject {
  enum Value: Described {
    case number(UInt64)
    case list([String])

    static var shape: Shape { .either(.count, .list(.text)) }

    func write(to writer: inout JSONWriter) {
      switch self {
      case .number(let number): number.write(to: &writer)
      case .list(let texts): texts.write(to: &writer)
      }
    }
  }

  let name: String
  let value: Value

  static var title: String? { "SettingSet" }
  static let properties: [Property<ChangedSetting>] = [
    Property("setting", as: .word(Endpoint.settingNames)) { $0.name },
    Property("value") { $0.value },
  ]
}

extension Call {
  fileprivate func listSettings() throws(APIProblem) -> Eventual<Fresh<SettingsView>> {
    try query(.settings) { content in
      guard case .settings(let settings) = content else {
        preconditionFailure("settings were asked for")
      }
      return SettingsView(settings: settings)
    }
  }

  fileprivate func putSetting(
    _ request: SettingRequest
  ) throws(APIProblem) -> Eventual<Ordered<ChangedSetting>> {
    let name = names[0]
    let (operation, value) =
      name == RecipientSetting.name
      ? try Call.recipients(request) : try Call.number(request, of: name)
    guard backend.rules >= operation.rules else {
      throw APIProblem(
        .notReady,
        "\(name) can be set as soon as all members run version"
          + " \(ProtocolRules.version(knowing: operation.rules)) or a later one", pauseSeconds: 5)
    }
    return try order(operation) { _ in ChangedSetting(name: name, value: value) }
  }

  private static func number(
    _ request: SettingRequest, of name: String
  ) throws(APIProblem) -> (ControlOperation, ChangedSetting.Value) {
    guard let setting = ControlSetting(name: name) else {
      let known = Endpoint.settingNames.joined(separator: ", ")
      throw APIProblem(.notFound, "there is no such setting; there are \(known)")
    }
    let range = Int64(setting.range.lowerBound)...Int64(setting.range.upperBound)
    let value: UInt64 = try request.read(.integer(range))
    return (.setSetting(setting, value: value), .number(value))
  }

  private static func recipients(
    _ request: SettingRequest
  ) throws(APIProblem) -> (ControlOperation, ChangedSetting.Value) {
    let texts: [String] = try request.read(
      .lines(each: 1...256, count: 0...RecipientSetting.countMax))
    var found: Set<ArchiveRecipient> = []
    for (index, text) in texts.enumerated() {
      do {
        found.insert(try ArchiveRecipient(text: text))
      } catch {
        let reason = (error as? ConfigurationError)?.reason ?? "\(error)"
        throw APIProblem(field: "value[\(index)]", rule: "format", "is no recipient: \(reason)")
      }
    }
    let recipients = found.sorted()
    return (.setBackupRecipients(recipients.map(\.key)), .list(recipients.map(\.text)))
  }
}
