internal import Configuration
package import ControlCore
internal import JSONText
internal import ServiceKit

extension Endpoint<ControlHandler> {
  static let settings: [Endpoint] = [
    Endpoint(
      "listSettings", .init(.get, "/v1/settings", sdk: "settings.list"),
      "Lists the cluster's settings.", .operator_, .control, policy: .read(of: .node),
      ControlHandler.listSettings),
    Endpoint(
      "putSetting", .init(.put, "/v1/settings/{setting}", sdk: "settings.put"),
      "Changes a cluster setting.", .operator_, .command,
      policy: .command(needing: .node, audit: .body), problems: [.confirmationRequired],
      ControlHandler.putSetting),
  ]
}

extension ControlSetting {
  /// The names of the settings that clients can see and change.
  package static let clientNames = clientVisible.map(\.name) + [RecipientSetting.name]
}

private struct SettingRequest: Request {
  /// JSON text, since its type depends on the setting.
  var value = ""
  var isConfirmed = false

  static var title: String? { "SettingValue" }
  static let fields: [Field<SettingRequest>] = [
    Field(
      "value", .json(1...4_096), \.value, isRequired: true,
      "The new value: a keyword for registration, reads and keys; a list of up to 16 recipients for"
        + " backupRecipients; otherwise an integer."),
    Field(
      "confirm", .flag, \.isConfirmed, defaultValue: "false",
      "Accepts a retentionSeconds or retentionScope that removes data within ten minutes."),
  ]

  /// Reads the value as a field of one kind.
  func read<Value: FieldReadable>(_ kind: FieldRule.Kind) throws(APIProblem) -> Value {
    // The text came from a parsed value, so it parses; null would fail validation anyway.
    let json = (try? JSONValue.parse(Array(value.utf8))) ?? .null
    switch FieldRule("value", kind, "").read(json) {
    case .success(let value): return Value(field: value)
    case .failure(let violation):
      throw APIProblem(field: "value", rule: violation.rule, violation.detail)
    }
  }
}

private struct SettingsView: DescribedObject {
  let settings: ControlSettings
  /// The restrictions that this node enforces regardless of the settings.
  let forcedSettings: Set<ControlSetting>
  let exposure: Exposure

  static var title: String? { "Settings" }
  static let properties: [Property<SettingsView>] = [
    Property(
      "settings",
      of: ControlSetting.clientVisible.map { setting in
        guard let keywords = setting.valueNames else {
          return Property(setting.name) { $0.settings[setting] }
        }
        return Property(setting.name, as: .choice(keywords)) {
          keywords[Int($0.settings[setting])]
        }
      } + [
        Property(RecipientSetting.name) {
          $0.settings.backupRecipients.map { ArchiveRecipient(key: $0).text }
        }
      ]),
    Property(
      optional: "closedAtNode",
      note:
        "The access restrictions that node.json or the access policy enforces on this node "
        + "regardless."
    ) {
      $0.forcedSettings.isEmpty ? nil : $0.forcedSettings.map(\.name).sorted()
    },
    Property(
      optional: "exposure",
      note:
        "Who can reach this node: loopback, network, or insecure if the operator chose to serve "
        + "the network without tokens or TLS."
    ) { Optional($0.exposure.rawValue) },
  ]
}

private struct ChangedSetting: DescribedObject {
  enum Value: Described {
    case number(UInt64)
    case keyword(String)
    case list([String])

    static var shape: Shape { .either(.count, .either(.text, .list(.text))) }

    func write(to writer: inout JSONWriter) {
      switch self {
      case .number(let number): number.write(to: &writer)
      case .keyword(let keyword): keyword.write(to: &writer)
      case .list(let texts): texts.write(to: &writer)
      }
    }
  }

  let name: String
  let value: Value

  static var title: String? { "SettingSet" }
  static let properties: [Property<ChangedSetting>] = [
    Property("setting", as: .choice(ControlSetting.clientNames)) { $0.name },
    Property("value") { $0.value },
  ]
}

extension ControlHandler {
  fileprivate func listSettings() throws(APIProblem) -> Deferred<Fresh<SettingsView>> {
    try query(.settings) { content in
      guard case .settings(let settings) = content else {
        preconditionFailure("expected settings")
      }
      return SettingsView(
        settings: settings, forcedSettings: plane.access.forcedSettings,
        exposure: plane.access.exposure)
    }
  }

  fileprivate func putSetting(
    _ request: SettingRequest
  ) throws(APIProblem) -> Deferred<Ordered<ChangedSetting>> {
    let name = context.pathParameters[0]
    let (operation, value) =
      name == RecipientSetting.name
      ? try Self.recipients(request) : try setting(request, named: name)
    guard plane.access.swarmID == nil || operation.isScopable else {
      throw APIProblem(.forbidden, "\(name) is a setting of the cluster; use /v1/settings")
    }
    let check = request.isConfirmed ? .now(()) : try requireNothingDue(after: operation)
    return try check.then { () throws(APIProblem) in
      try order(operation) { _ in ChangedSetting(name: name, value: value) }
    }
  }

  /// Refuses to open a cluster that would then stop serving other hosts.
  private func checkOpening(_ setting: ControlSetting) throws(APIProblem) {
    let isAccessSetting = setting == .registration || setting == .reads
    guard isAccessSetting, plane.access.swarmID == nil, plane.access.exposure == .network else {
      return
    }
    throw APIProblem(
      field: "value", rule: "conflict",
      "cannot be open on a network address; to admit anyone, first run 'swarmoracle operator "
        + "rotate-token --access open'")
  }

  private func setting(
    _ request: SettingRequest, named name: String
  ) throws(APIProblem) -> (ControlOperation, ChangedSetting.Value) {
    guard let setting = ControlSetting(name: name) else {
      let validNames = ControlSetting.clientNames.joined(separator: ", ")
      throw APIProblem(.notFound, "unknown setting; valid settings: \(validNames)")
    }
    if let keywords = setting.valueNames {
      let keyword: String = try request.read(.choice(keywords))
      guard keyword != keywords[0] || !plane.access.forcedSettings.contains(setting) else {
        throw APIProblem(
          field: "value", rule: "conflict",
          "cannot be \(keyword) while access.\(name) in this node's node.json or access "
            + "policy is \(keywords[1])"
        )
      }
      if keyword == keywords[0] { try checkOpening(setting) }
      return (.setSetting(setting, value: keyword == keywords[0] ? 0 : 1), .keyword(keyword))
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
    var unique: Set<ArchiveRecipient> = []
    for (index, text) in texts.enumerated() {
      do {
        unique.insert(try ArchiveRecipient(text: text))
      } catch {
        let reason = (error as? ConfigurationError)?.reason ?? "\(error)"
        throw APIProblem(
          field: "value[\(index)]", rule: "format", "is not a valid recipient: \(reason)")
      }
    }
    let recipients = unique.sorted()
    return (.setBackupRecipients(recipients.map(\.key)), .list(recipients.map(\.text)))
  }
}
