internal import Configuration
internal import JSONText
internal import Platform

/// The file of `node join --settings`: a JSON merge patch (RFC 7396) for `node.json`.
struct SettingsPatch {
  /// The file in a node's directory with the patch that undoes the last one. A setting that is
  /// taken out of the file, as by a rollback, thus returns to its earlier value.
  static let undoFileName = "settings.undo"

  private let source: String
  private let patch: JSONValue

  init(contentsOf path: String) throws {
    source = path
    let text = HandwrittenJSON.strict(try Files.readText(path))
    do { patch = try JSONValue.parse(text) } catch {
      throw ConfigurationError(source: path, reason: "not valid JSON: \(error)")
    }
    guard patch.object != nil else {
      throw ConfigurationError(source: path, reason: "expected an object {…}")
    }
  }

  /// The name that it gives the node, if any.
  var name: String? { patch["name"]?.string }

  /// Returns the patched settings, or throws if they are invalid.
  func applied(to settings: NodeSettings) throws -> NodeSettings {
    let merged = Self.merge(patch, into: try JSONValue.parse(settings.json))
    return try NodeSettings(json: merged.compact, source: source)
  }

  /// Returns the patch that restores `settings` after this one has been applied to them.
  func undo(for settings: NodeSettings) throws -> [UInt8] {
    JSONLayout.bytes(Self.inverse(of: patch, in: try JSONValue.parse(settings.json)))
  }

  private static func inverse(of patch: JSONValue, in target: JSONValue?) -> JSONValue {
    guard let changes = patch.object, let target, target.object != nil else {
      return target ?? .null
    }
    return .object(
      changes.map { JSONMember(key: $0.key, value: inverse(of: $0.value, in: target[$0.key])) })
  }

  private static func merge(_ patch: JSONValue, into target: JSONValue?) -> JSONValue {
    guard let changes = patch.object else { return patch }
    var members = target?.object ?? []
    for change in changes {
      let old = members.first { $0.key == change.key }?.value
      members.removeAll { $0.key == change.key }
      guard !change.value.isNull else { continue }
      members.append(JSONMember(key: change.key, value: merge(change.value, into: old)))
    }
    return .object(members)
  }
}
