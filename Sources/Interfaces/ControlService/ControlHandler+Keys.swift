package import ControlCore
package import JSONText
internal import NodeCore
internal import Primitives
package import ServiceKit

extension Endpoint<ControlHandler> {
  static let keys: [Endpoint] = [
    Endpoint(
      "putKey", .init(.put, "/v1/kv/{key}...", sdk: "keys.put"),
      "Writes a key, optionally as a compare-and-set on its version.", .agentOrOperator, .command,
      policy: .command(needing: .node).needing(.state),
      problems: [.versionConflict, .limitReached], ControlHandler.putKey),
    Endpoint(
      "getKey", .init(.get, "/v1/kv/{key}...", sdk: "keys.get"),
      "Returns a key's value and version.", .agentOrOperator, .control,
      policy: .read(of: .node).needing(.state),
      ControlHandler.getKey),
    Endpoint(
      "deleteKey", .init(.delete, "/v1/kv/{key}...", sdk: "keys.delete"),
      "Deletes a key, optionally only if it has a given version.", .agentOrOperator, .command,
      policy: .command(needing: .node).needing(.state),
      problems: [.versionConflict], ControlHandler.deleteKey),
    Endpoint(
      "listKeys", .init(.get, "/v1/kv", sdk: "keys.list"),
      "Lists keys in byte order.", .agentOrOperator, .control,
      policy: .read(of: .node).needing(.state),
      ControlHandler.listKeys),
  ]
}

private struct PutRequest: Request {
  var value: String?
  var bytes: [UInt8]?
  var version: UInt64?
  var lease: LeaseID?

  static var title: String? { "KeyValue" }
  static let fields: [Field<PutRequest>] = [
    Field(
      "value", .bytes(0...ControlLimits.valueBytesMax), \.value,
      "The value as a UTF-8 string. Mutually exclusive with valueBase64."),
    Field(
      "valueBase64", .base64(0...ControlLimits.valueBytesMax), \.bytes,
      "The value as Base64-encoded bytes. Mutually exclusive with value."),
    Field(
      "ifVersion", .integer(0...Int64.max), \.version,
      "Write only if the key has this version. 0 requires that the key does not exist."),
    Field(
      "lease", .integer(1...Int64.max), \.lease,
      "The lease to attach. The key is deleted when the lease ends."),
  ]

  /// Returns the value from whichever of the two fields is set.
  func valueBytes() throws(APIProblem) -> [UInt8] {
    switch (value, bytes) {
    case (let text?, nil): return Array(text.utf8)
    case (nil, let bytes?): return bytes
    case (nil, nil):
      throw APIProblem(field: "value", rule: "required", "set value or valueBase64")
    case (_?, _?):
      throw APIProblem(
        field: "valueBase64", rule: "conflict", "set value or valueBase64, not both")
    }
  }
}

private struct PutKey: DescribedObject {
  let key: ControlName
  let version: UInt64
  let created: UInt64
  let formerVersion: UInt64

  static var title: String? { "KeyPut" }
  static let properties: [Property<PutKey>] = [
    Property("key") { $0.key },
    Property("version", note: "The revision of this write.") { $0.version },
    Property("created", note: "The revision that created the key.") { $0.created },
    Property("formerVersion", note: "The previous version; 0 if the key did not exist.") {
      $0.formerVersion
    },
  ]
}

private struct DeletionRequest: Request {
  var version: UInt64?

  static let fields: [Field<DeletionRequest>] = [
    Field(
      "ifVersion", .integer(1...Int64.max), \.version, "Delete the key only if it has this version."
    )
  ]
}

private struct DeletedKey: DescribedObject {
  let key: ControlName
  let formerVersion: UInt64

  static var title: String? { "KeyDeleted" }
  static let properties: [Property<DeletedKey>] = [
    Property("key") { $0.key }, Property("deleted") { $0.formerVersion != 0 },
    Property("formerVersion", note: "The deleted version; 0 if the key did not exist.") {
      $0.formerVersion
    },
  ]
}

private struct KeyRequest: Request {
  var after: UInt64?

  static let fields: [Field<KeyRequest>] = [
    Field(
      "after", .integer(0...Int64.max), \.after,
      "With consistency=local, wait until this node has applied this revision.")
  ]
}

/// A key as one caller may see it.
package struct KeyView: ControlListed {
  let entry: ControlEntry
  /// `nil` if the caller may not read the key.
  let value: [UInt8]?

  package init(_ entry: ControlEntry, to credentials: Credentials, under access: AccessControl) {
    self.entry = entry
    value = access.isVisible(keyOf: entry.owner, to: credentials) ? entry.value : nil
  }

  package static var title: String? { "KeyEntry" }
  package static var standaloneTitle: String? { "Key" }
  package static var listTitle: String { "KeyList" }
  package static var plural: String { "entries" }
  package static let properties: [Property<KeyView>] = [
    Property("key") { $0.entry.key },
    // A string if the value is valid UTF-8, otherwise Base64.
    Property(optional: "value") { $0.value.flatMap { String(validating: $0, as: UTF8.self) } },
    Property(
      optional: "valueBase64", as: .base64, note: "The value in Base64, if it is not valid UTF-8."
    ) { view in
      view.value.flatMap { String(validating: $0, as: UTF8.self) == nil ? Base64.text($0) : nil }
    },
    Property("version", note: "The revision of the key's last write.") { $0.entry.version },
    Property("created", note: "The revision that created the key.") { $0.entry.created },
    Property(optional: "lease") { $0.entry.lease },
  ]

  /// Writes its fields into an enclosing object.
  package func writeFields(to writer: inout JSONWriter) { writeProperties(to: &writer) }
}

extension ControlHandler {
  fileprivate func putKey(_ request: PutRequest) throws(APIProblem) -> Deferred<Ordered<PutKey>> {
    let key = try context.controlName()
    let condition: ControlCondition =
      switch request.version {
      case nil: .none
      case 0?: .mustBeAbsent
      case let version?: .version(version)
      }
    let operation = ControlOperation.put(
      key: key, value: try request.valueBytes(), condition: condition, lease: request.lease)
    return try order(operation) { result in
      guard case .put(let created, let former) = result.outcome else {
        preconditionFailure("a put returned \(result.outcome)")
      }
      return PutKey(key: key, version: result.revision, created: created, formerVersion: former)
    }
  }

  fileprivate func deleteKey(
    _ request: DeletionRequest
  ) throws(APIProblem) -> Deferred<Ordered<DeletedKey>> {
    let key = try context.controlName()
    return try order(.delete(key: key, version: request.version)) { result in
      if case .deleted(let former) = result.outcome {
        DeletedKey(key: key, formerVersion: former)
      } else {
        DeletedKey(key: key, formerVersion: 0)
      }
    }
  }

  fileprivate func getKey(_ request: KeyRequest) throws(APIProblem) -> Deferred<Fresh<KeyView>> {
    let key = try context.controlName()
    guard request.after == nil || context.options.consistency == "local" else {
      throw APIProblem(
        field: "query.after", rule: "conflict",
        "requires consistency=local; a linearizable read already reflects every acknowledged"
          + " revision")
    }
    let level = request.after.map { ControlReadLevel.after(revision: $0) }
    let response = try query(.get(key: key), level, orElse: "key not found") { content in
      guard case .entry(let entry) = content else { preconditionFailure("expected a key") }
      return entry.map { KeyView($0, to: context.credentials, under: plane.access) }
    }
    return try response.map { response throws(APIProblem) in
      guard response.first.value != nil else { throw .notOwner }
      return response
    }
  }

  fileprivate func listKeys(
    _ request: NamesRequest
  ) throws(APIProblem) -> Deferred<Fresh<ControlList<KeyView>>> {
    let after = try request.afterName()
    return try query(.list(prefix: request.prefixBytes, after: after, limit: request.limit)) {
      guard case .entries(let entries, let more) = $0 else {
        preconditionFailure("expected keys")
      }
      return ControlList(
        elements: entries.map { KeyView($0, to: context.credentials, under: plane.access) },
        more: more)
    }
  }
}
