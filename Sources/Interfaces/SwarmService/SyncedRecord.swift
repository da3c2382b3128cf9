internal import JSONText
internal import Operations
internal import Primitives
internal import RecordService
internal import Records
internal import ServiceKit
internal import SwarmState

/// A register's state as a `sync` sends it.
struct SyncedRecord {
  struct Write {
    let origin: RecordDot
    /// The fields of `SyncedRecord.fields(of:key:isCopy:)`.
    let fields: JSONValue

    /// The write without its context.
    var action: RecordAction {
      let priority = UInt8(clamping: fields["priority"]?.integer ?? 0)
      guard let value = fields["value"]?.string else {
        return .delete(priority: priority, observed: [])
      }
      let text = String(decoding: Base64.bytes(urlText: value) ?? [], as: UTF8.self)
      return .put(value: text, priority: priority, observed: [])
    }
  }

  let name: RecordName
  /// The live writes, oldest first.
  var writes: [Write]
  var superseded: [RecordDot]
  /// The operation IDs of the source's `earlierWrites`; see `adoptingEarlierCopies`.
  let history: [String]
  /// Whether `history` may be incomplete.
  let isPruned: Bool

  /// Encodes one write.
  static func fields(of write: WriteRow, key: String, isCopy: Bool) -> JSONValue {
    [
      "key": .string(key), "operation": .string("\(OperationID(write.stamp))"),
      "origin": .string(RecordContext(record: write.record, versions: [write.dot]).text),
      "priority": .integer(Int64(write.priority)), "copy": .bool(isCopy),
      "value": write.isDelete ? .null : .string(Base64.urlText(Array(write.value.utf8))),
    ]
  }

  var json: JSONValue {
    [
      "key": .string(name.key), "writes": .array(writes.map(\.fields)),
      "superseded": .string(RecordContext(record: name.record, versions: superseded).text),
      "history": .strings(history), "pruned": .bool(isPruned),
    ]
  }
}

extension SyncedRecord {
  init(_ json: JSONValue, in collection: String) throws(APIProblem) {
    let name = RecordName(collection: collection, key: json["key"]?.string ?? "")
    let invalid = APIProblem(
      .notReady, "the source sent a record without its origin; retry", retryAfterSeconds: 1)
    func dots(_ token: JSONValue?) -> [RecordDot]? {
      RecordContext(text: token?.string ?? "", record: name.record)?.versions
    }
    guard let superseded = dots(json["superseded"]) else { throw invalid }
    let writes = try (json["writes"]?.array ?? []).map { fields throws(APIProblem) in
      guard let origin = dots(fields["origin"])?.first else { throw invalid }
      return Write(origin: origin, fields: fields)
    }
    self.init(
      name: name, writes: writes, superseded: superseded,
      history: (json["history"]?.array ?? []).compactMap(\.string),
      isPruned: json["pruned"] == .bool(true))
  }
}
