internal import EventService
internal import AgentService
internal import JSONText
internal import Primitives
internal import Records
internal import ServiceKit

/// A subscription to topics over server-sent events.
///
/// The last event of each delivery has the cursor as its ID, so a client that resumes from it
/// misses nothing. A slow reader is served at its own pace, and a stalled one is disconnected.
final class EventStream: EventSubscriber {
  /// The maximum idle time of a stream, minus the interval between checks.
  private static let keepAliveInterval = TimeSpan.seconds(11)

  /// Whether the client is still authorized.
  var isAllowed = { true }

  private unowned let hub: WatchHub
  private var subscription: EventSubscription?
  private var sink: (any EventSink)?
  private var writtenAt: Instant
  /// The start of a stall and the unread bytes at that time; `nil` while the client keeps up.
  private var stall: (since: Instant, byteCount: Int)?

  init(_ hub: WatchHub) {
    self.hub = hub
    writtenAt = hub.backend.now
  }

  func attach(_ subscription: EventSubscription) { self.subscription = subscription }

  /// Starts the stream with a bookmark of the initial cursor.
  func open(_ sink: any EventSink) {
    self.sink = sink
    hub.streams.append(self)
    sink.onClosed = { [weak self] _ in self?.end() }
    sink.onDrained = { [weak self] in self?.resume() }
    if let cursor = subscription?.cursor { write(EventText.bookmark(cursor)) }
    hub.scheduleKeepAlive()
  }

  func receive(_ batch: EventBatch) -> Bool {
    guard isAllowed() else {
      // The client learns the reason when it reconnects.
      close()
      return false
    }
    let text = hub.text(of: batch)
    if !text.isEmpty { write(text) }
    guard let sink, sink.pendingBytes >= WatchHub.pendingBytesMax else { return true }
    stall = (hub.backend.now, sink.pendingBytes)
    return false
  }

  func reset(_ topic: Topic, _ reason: String) { write(EventText.reset(topic, reason)) }

  private func resume() {
    guard stall != nil else { return }
    stall = nil
    subscription?.resume()
  }

  /// Writes a comment to an idle stream, which detects disconnected clients, and drops a stalled
  /// one.
  func keepAlive(at now: Instant) {
    guard isAllowed() else { return close() }
    if let stall, let sink {
      if sink.pendingBytes < stall.byteCount {
        self.stall = (now, sink.pendingBytes)
      } else if stall.since + WatchHub.stallTimeout <= now {
        end()
        sink.abandon()
      }
    } else if writtenAt + EventStream.keepAliveInterval <= now || hub.offer.isDegraded {
      announceOffer()
    }
  }

  /// Says what the node serves, unless the client has stopped reading.
  func announceOffer() {
    if stall == nil { write(hub.offer.comment) }
  }

  private func write(_ bytes: [UInt8]) {
    writtenAt = hub.backend.now
    if sink?.write(bytes) == false { end() }
  }

  /// Ends the stream, so that its client fails over.
  func close() {
    let sink = sink
    end()
    sink?.close()
  }

  /// Ends the subscription, even if the stream was never opened.
  func end() {
    subscription?.cancel()
    subscription = nil
    sink = nil
    hub.streams.removeAll { $0 === self }
  }
}

extension WatchHub {
  /// Returns the encoded batch, cached for all its recipients.
  fileprivate func text(of batch: EventBatch) -> [UInt8] {
    if let lastEncoding, lastEncoding.batch === batch { return lastEncoding.text }
    let text = EventText.text(of: batch)
    lastEncoding = (batch, text)
    return text
  }
}

extension EventText {
  /// Encodes a batch, with the cursor as the ID of its last event.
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

  /// Encodes a bookmark: all events through the cursor have been sent.
  static func bookmark(_ cursor: SwarmPosition) -> [UInt8] {
    let cursor = cursor.description
    var text: [UInt8] = []
    append("bookmark", id: cursor, data: event("bookmark", [("cursor", cursor)]), to: &text)
    return text
  }

  /// Encodes the event that tells a client to relist.
  static func reset(_ topic: Topic, _ reason: String) -> [UInt8] {
    var text: [UInt8] = []
    let data = event("reset", [("room", topic.name), ("reason", reason)])
    append("reset", id: nil, data: data, to: &text)
    return text
  }

  private static func event(_ type: String, _ fields: [(String, String)]) -> [UInt8] {
    var writer = JSONWriter(capacity: 128)
    writer.beginObject()
    for (name, value) in [("type", type)] + fields {
      writer.key(name)
      writer.string(value)
    }
    writer.endObject()
    return writer.bytes
  }
}
