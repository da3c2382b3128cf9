internal import JSONText

/// Writes a history as JSON lines, one operation per line; the format is in the reference.
package struct HistoryWriter: Sendable {
  private var writer = JSONWriter()

  /// Creates a writer that reuses its buffer between lines.
  package init() {}

  /// Serializes a history.
  package mutating func text(of history: History) -> [UInt8] {
    var text: [UInt8] = []
    text.reserveCapacity(history.records.count * 128)
    for record in history.records { append(record, to: &text) }
    return text
  }

  /// Appends one operation and a newline.
  package mutating func append(_ record: HistoryRecord, to text: inout [UInt8]) {
    writer.reset()
    writer.beginObject()
    writer.key("client")
    writer.unsigned(record.client)
    writer.key("op")
    writer.string(record.operation.name)
    writer.key("key")
    writer.string(record.key)
    writer.key("args")
    arguments(record.operation)
    writer.key("result")
    result(record.result)
    writer.key("call")
    writer.unsigned(record.call)
    writer.key("return")
    if let returned = record.returned { writer.unsigned(returned) } else { writer.null() }
    writer.endObject()
    text.append(contentsOf: writer.bytes)
    text.append(UInt8(ascii: "\n"))
  }

  private mutating func arguments(_ operation: HistoryOperation) {
    writer.beginObject()
    switch operation {
    case .get, .lock: break
    case .put(let value): field("value", value)
    case .compareAndSet(let expected, let value):
      field("expected", expected)
      field("value", value)
    case .delete(let expected):
      if let expected { field("expected", expected) }
    case .unlock(let token): field("token", token)
    case .watch(let after): field("after", after)
    }
    writer.endObject()
  }

  private mutating func result(_ result: HistoryResult) {
    writer.beginObject()
    field("status", result.status)
    switch result {
    case .unknown, .refused, .absent, .held, .released, .lost, .deleted(nil): break
    case .written(let version), .conflict(let version), .deleted(let version?):
      field("version", version)
    case .value(let value, let version):
      field("value", value)
      field("version", version)
    case .acquired(let token): field("token", token)
    case .observed(let through, let events):
      field("through", through)
      writer.key("events")
      writer.beginArray()
      for event in events { self.event(event) }
      writer.endArray()
    }
    writer.endObject()
  }

  private mutating func event(_ event: WatchEvent) {
    writer.beginObject()
    field("revision", event.revision)
    field("key", event.key)
    writer.key("value")
    if let value = event.value { writer.string(value) } else { writer.null() }
    writer.endObject()
  }

  private mutating func field(_ key: String, _ text: String) {
    writer.key(key)
    writer.string(text)
  }

  private mutating func field(_ key: String, _ number: UInt64) {
    writer.key(key)
    writer.unsigned(number)
  }
}
