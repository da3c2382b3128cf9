import AgentAPI
import HTTPServer
import JSONText

/// A mock event stream client whose reads a test controls.
final class RecordingSink: EventSink {
  /// An event as a client sees it.
  struct Event: Equatable, CustomStringConvertible {
    let name: String
    let id: UInt64?
    /// The raw event id, for streams whose ids are cursors.
    let cursor: String?
    let data: JSONValue

    var description: String {
      var writer = JSONWriter()
      writer.value(data)
      let id = id.map { "\($0) " } ?? ""
      return id + name + " " + String(decoding: writer.bytes, as: UTF8.self)
    }
  }

  var isOpen = true
  var onClosed: ((HTTPStream.End) -> Void)?
  var onDrained: (() -> Void)?
  /// Whether written bytes are consumed immediately.
  var readsEagerly = true
  var bytesMax = 8 << 20
  private(set) var end: HTTPStream.End?
  private(set) var writeCount = 0
  private var pending: [UInt8] = []
  private var text: [UInt8] = []

  var pendingBytes: Int { pending.count }

  /// The comments among the events that have not been taken.
  var comments: [Substring] {
    String(decoding: text, as: UTF8.self).split(separator: "\n").filter { $0.hasPrefix(":") }
  }

  func write(_ bytes: [UInt8]) -> Bool {
    guard isOpen else { return false }
    writeCount += 1
    guard pending.count + bytes.count <= bytesMax else {
      abandon()
      return false
    }
    if readsEagerly { text += bytes } else { pending += bytes }
    return true
  }

  func close() { finish(.finished) }
  func abandon() { finish(.tooSlow) }

  func disconnect() { finish(.clientLeft) }

  private func finish(_ end: HTTPStream.End) {
    guard isOpen else { return }
    isOpen = false
    self.end = end
    let callback = onClosed
    onClosed = nil
    callback?(end)
  }

  /// Consumes part of the pending bytes.
  func read(_ count: Int) {
    precondition(count < pending.count, "that would be everything")
    text += pending.prefix(count)
    pending.removeFirst(count)
  }

  /// Drains the pending bytes until the stream writes no more.
  func readAll() {
    while !pending.isEmpty {
      text += pending
      pending = []
      onDrained?()
    }
  }

  /// Returns the events received since the last call.
  func takeEvents() -> [Event] {
    defer { text = [] }
    let lines = String(decoding: text, as: UTF8.self).split(
      separator: "\n", omittingEmptySubsequences: false)
    let events = lines.filter { !$0.hasPrefix(":") }.joined(separator: "\n")
    return events.split(separator: "\n\n").map { block in
      var name = ""
      var cursor: String?
      var data = JSONValue.null
      for line in block.split(separator: "\n") {
        guard let colon = line.firstIndex(of: ":") else { continue }
        let value = line[colon...].dropFirst(2)
        switch line[..<colon] {
        case "event": name = String(value)
        case "id": cursor = String(value)
        case "data": data = (try? JSONValue.parse(Array(value.utf8))) ?? .null
        default: break
        }
      }
      return Event(name: name, id: cursor.flatMap { UInt64($0) }, cursor: cursor, data: data)
    }
  }
}
