internal import EventService
internal import AgentService
internal import JSONText
internal import Primitives
internal import Records
internal import ServiceKit

/// A client that follows rooms over server-sent events.
///
/// The last event of what belongs together names the cursor, so that whoever comes again with it
/// lacks nothing. A reader that does not keep up is served at its own pace, and one that does not
/// read is cut off.
final class EventStream: EventFollower {
  /// How long a stream may be quiet, less the time between two looks.
  private static let quietSpan = TimeSpan.seconds(11)

  /// Whether the client may still follow its rooms.
  var isAllowed = { true }

  private unowned let hub: WatchHub
  private var subscription: EventSubscription?
  private var sink: (any EventSink)?
  private var writtenAt: Instant
  /// Since when the client has left lying so much of what was written; `nil` while it keeps up.
  private var stalled: (since: Instant, byteCount: Int)?

  init(_ hub: WatchHub) {
    self.hub = hub
    writtenAt = hub.backend.now
  }

  /// Takes the subscription that it shows.
  func show(_ subscription: EventSubscription) { self.subscription = subscription }

  /// Begins to write; the first thing is where the client is.
  func open(_ sink: any EventSink) {
    self.sink = sink
    hub.streams.append(self)
    sink.onClosed = { [weak self] _ in self?.end() }
    sink.onDrained = { [weak self] in self?.goOn() }
    if let cursor = subscription?.cursor { write(EventText.bookmark(cursor)) }
    hub.planSignsOfLife()
  }

  func take(_ batch: EventBatch) -> Bool {
    guard isAllowed() else {
      // It comes again, and is told why not.
      close()
      return false
    }
    write(hub.text(of: batch))
    guard let sink, sink.pendingBytes >= WatchHub.pendingBytesMax else { return true }
    stalled = (hub.backend.now, sink.pendingBytes)
    return false
  }

  func reset(_ room: Room, _ reason: String) { write(EventText.reset(room, reason)) }

  private func goOn() {
    guard stalled != nil else { return }
    stalled = nil
    subscription?.resume()
  }

  /// Writes a comment when nothing else was written for long: that finds clients that left.
  func showLife(at now: Instant) {
    guard isAllowed() else { return close() }
    if let stalled, let sink {
      if sink.pendingBytes < stalled.byteCount {
        self.stalled = (now, sink.pendingBytes)
      } else if stalled.since + WatchHub.stallSpan <= now {
        end()
        sink.abandon()
      }
    } else if writtenAt + EventStream.quietSpan <= now {
      // Without an empty line behind it, which some readers take for an event.
      write(Array(":\n".utf8))
    }
  }

  private func write(_ bytes: [UInt8]) {
    writtenAt = hub.backend.now
    if sink?.write(bytes) == false { end() }
  }

  /// Ends the stream, so that its client goes on at another node.
  func close() {
    let sink = sink
    end()
    sink?.close()
  }

  /// Ends the subscription; also of a stream that was never opened.
  func end() {
    subscription?.cancel()
    subscription = nil
    sink = nil
    hub.streams.removeAll { $0 === self }
  }
}

extension WatchHub {
  /// The text of a batch, made once for all who get it.
  fileprivate func text(of batch: EventBatch) -> [UInt8] {
    if let written, written.batch === batch { return written.text }
    let text = EventText.text(of: batch)
    written = (batch, text)
    return text
  }
}

extension EventText {
  /// The text of a batch, whose last event names the cursor.
  static func text(of batch: EventBatch) -> [UInt8] {
    var text: [UInt8] = []
    for (index, event) in batch.events.enumerated() {
      let isLast = index + 1 == batch.events.count
      append(
        event.type, id: isLast ? batch.cursor?.description : nil, data: event.json, to: &text)
    }
    if batch.events.isEmpty, let cursor = batch.cursor { text = bookmark(cursor) }
    return text
  }

  /// The text of a bookmark: everything through the cursor was shown.
  static func bookmark(_ cursor: SwarmPosition) -> [UInt8] {
    let cursor = cursor.description
    var text: [UInt8] = []
    append("bookmark", id: cursor, data: event("bookmark", [("cursor", cursor)]), to: &text)
    return text
  }

  /// The text that says that a client has to list anew.
  static func reset(_ room: Room, _ reason: String) -> [UInt8] {
    var text: [UInt8] = []
    let data = event("reset", [("room", room.name), ("reason", reason)])
    append("reset", id: nil, data: data, to: &text)
    return text
  }

  private static func event(_ type: String, _ members: [(String, String)]) -> [UInt8] {
    var writer = JSONWriter(capacity: 128)
    writer.beginObject()
    for (name, value) in [("type", type)] + members {
      writer.key(name)
      writer.string(value)
    }
    writer.endObject()
    return writer.bytes
  }
}
