internal import AgentService
internal import ControlCore
internal import ControlService
internal import EventService
internal import HTTPServer
internal import Platform
internal import Primitives
internal import ServiceKit
internal import SwarmBackend

/// The watches of the control state, and the event streams, which share their limit and timer.
///
/// A watch is a position in the revision history and a stream. When events arrive or the stream
/// drains, the watch pulls matching events in batches until it is caught up or the stream is full.
/// So a slow reader costs one batch, and a lagging one is served at its own pace. All events of one
/// loop iteration wake the watches once.
///
/// Invariants:
/// - **W1** A watch delivers every matching event after its start exactly once, in order. The last
///   event of a revision has the revision as its ID, so a client that resumes from it misses
///   nothing.
/// - **W2** All events through a bookmark's revision have been delivered.
/// - **W3** If the history does not reach back to a watch's position, the watch reports that and
///   ends.
package final class WatchHub: ControlObserver {
  /// The media type of a watch (HTML, section 9.2).
  static let mediaType = "text/event-stream"
  /// The maximum number of watches and event streams per node.
  static let watchesMax = 1_024
  /// The interval between keep-alive bookmarks.
  static let bookmarkInterval = TimeSpan.seconds(4)
  /// The number of events that a watch pulls at a time.
  static let batchMax = 64
  /// The number of unread bytes at which a watch pauses.
  static let pendingBytesMax = 64 * 1_024
  /// The time after which a stalled reader is disconnected.
  static let stallTimeout = TimeSpan.seconds(30)

  let offer: NodeOffer
  private unowned let service: AgentService
  /// The authorization checks of other streams, run at each keep-alive. A check closes its stream
  /// if the credentials are no longer valid.
  private var authChecks = ObjectMap<() -> Void>()
  /// The open event streams.
  var streams: [EventStream] = []
  /// The last batch and its encoding, shared by streams with the same topics.
  var lastEncoding: (batch: EventBatch, text: [UInt8])?
  private var watches: [Watch] = []
  private var hasNewEvents = false
  private var bookmarksDue: Instant?
  /// Whether the node knew no leader when bookmarks were last due.
  private var wasLeaderless = false
  /// The deadline of the backend's timer, if set.
  private var wakeAt: Instant?
  /// Whether the node is about to stop.
  private var isClosed = false
  private(set) var counters = WatchCounters()

  init(_ service: AgentService, _ offer: NodeOffer) {
    self.service = service
    self.offer = offer
    offer.onChange = { [weak self] in self?.announceOffer() }
  }

  var backend: any AgentBackend { service.backend }

  var watchCount: Int { watches.count }

  // MARK: Control state changes

  package func eventsAdded() {
    guard !watches.isEmpty, !hasNewEvents else { return }
    hasNewEvents = true
    wake(at: backend.now)
  }

  package func restored() { eventsAdded() }

  package func timeReached() {
    wakeAt = nil
    let now = backend.now
    if hasNewEvents {
      hasNewEvents = false
      for watch in watches { pump(watch) }
    }
    if let due = bookmarksDue, due <= now { keepAlive(at: now) }
    scheduleTimer()
  }

  private func scheduleTimer() {
    if let due = hasNewEvents ? backend.now : bookmarksDue { wake(at: due) }
  }

  private func wake(at instant: Instant) {
    if let wakeAt, wakeAt <= instant { return }
    wakeAt = instant
    backend.controlPlane.scheduleControlTimer(at: instant)
  }

  // MARK: Watches

  /// Returns whether another watch fits under the limit, and counts a rejection if not.
  func admit() -> Bool {
    guard watches.count + streams.count < WatchHub.watchesMax, !isClosed else {
      counters.refused += 1
      return false
    }
    return true
  }

  /// Streams the matching events after a revision until the client disconnects.
  func watch(
    _ filter: ControlFilter, after revision: UInt64, by credentials: Credentials,
    on sink: any EventSink
  ) {
    let watch = Watch(filter: filter, position: revision, credentials: credentials, sink: sink)
    watches.append(watch)
    counters.opened += 1
    sink.onClosed = { [weak self, weak watch] end in
      guard let self, let watch else { return }
      if end == .tooSlow { counters.tooSlow += 1 }
      remove(watch)
    }
    sink.onDrained = { [weak self, weak watch] in
      guard let self, let watch, watch.isBehind else { return }
      pump(watch)
    }
    pump(watch)
    if !watch.isEnded { writeBookmark(watch) }
    scheduleKeepAlive()
  }

  /// Runs a stream's check every few seconds; `nil` removes it.
  func setAuthCheck(of stream: AnyObject, _ check: (() -> Void)?) {
    authChecks[ObjectIdentifier(stream)] = check
    if check != nil { scheduleKeepAlive() }
  }

  /// Schedules keep-alives, which repeat while any stream is open.
  func scheduleKeepAlive() {
    if bookmarksDue == nil { bookmarksDue = backend.now + WatchHub.bookmarkInterval }
    scheduleTimer()
  }

  /// Ends every watch, so that its client fails over, and rejects new ones.
  func close() {
    isClosed = true
    for stream in streams { stream.close() }
    for watch in watches { close(watch) }
  }

  private func close(_ watch: Watch) {
    watch.sink.close()
    remove(watch)
  }

  /// Sends a watch's next events until its stream is full.
  private func pump(_ watch: Watch) {
    guard service.access.refusal(of: watch.credentials) == nil else { return close(watch) }
    watch.isBehind = false
    while !watch.isEnded {
      guard watch.sink.pendingBytes < WatchHub.pendingBytesMax else {
        watch.isBehind = true
        if watch.stalledSince == nil { watch.stalledSince = backend.now }
        return
      }
      watch.stalledSince = nil
      let result = backend.controlPlane.events(
        after: watch.position, watch.filter, limit: WatchHub.batchMax)
      guard case .events(let records, let through) = result else {
        if case .compacted(let oldest) = result { end(watch, compactedAt: oldest) }
        return
      }
      precondition(through >= watch.position, "W1: \(through) before \(watch.position)")
      watch.position = through
      let text = EventText.text(of: records) {
        KeyView($0, to: watch.credentials, under: service.access)
      }
      if !records.isEmpty { write(text, to: watch) }
      counters.events += UInt64(records.count)
      if through >= backend.controlPlane.controlRevision { return }
    }
  }

  private func end(_ watch: Watch, compactedAt oldest: UInt64) {
    counters.compacted += 1
    write(EventText.compacted(oldest: oldest), to: watch)
    close(watch)
  }

  /// Sends every watch a bookmark, and ends those whose reader is stalled.
  ///
  /// Bookmarks from a partitioned node would keep its clients from failing over, so its watches end
  /// too. Two checks without a leader distinguish a partition from an election.
  private func keepAlive(at now: Instant) {
    let isLeaderless = backend.controlPlane.controlStatus.leader == nil
    let isPartitioned = isLeaderless && wasLeaderless
    wasLeaderless = isLeaderless
    for watch in watches {
      if service.access.refusal(of: watch.credentials) != nil || (isPartitioned && !watch.isBehind)
      {
        close(watch)
      } else if let since = watch.stalledSince, since + WatchHub.stallTimeout <= now {
        remove(watch)
        watch.sink.abandon()
      } else if !watch.isBehind {
        write(offer.comment, to: watch)
        writeBookmark(watch)
      }
    }
    for stream in streams { stream.keepAlive(at: now) }
    for check in authChecks.values { check() }
    if watches.isEmpty { wasLeaderless = false }
    let isIdle = watches.isEmpty && streams.isEmpty && authChecks.isEmpty
    bookmarksDue = isIdle ? nil : now + WatchHub.bookmarkInterval
  }

  /// Tells all clients at once that the node serves other levels now.
  private func announceOffer() {
    for watch in watches where !watch.isBehind { write(offer.comment, to: watch) }
    for stream in streams { stream.announceOffer() }
  }

  private func writeBookmark(_ watch: Watch) {
    write(EventText.bookmark(watch.position), to: watch)
  }

  private func write(_ bytes: [UInt8], to watch: Watch) {
    // The client is too slow or disconnected; `onClosed` receives the reason.
    if !watch.isEnded && !watch.sink.write(bytes) { remove(watch) }
  }

  private func remove(_ watch: Watch) {
    guard !watch.isEnded else { return }
    watch.isEnded = true
    watches.removeAll { $0 === watch }
  }
}

/// One open watch.
final class Watch {
  let filter: ControlFilter
  /// The revision through which all events have been delivered.
  var position: UInt64
  let credentials: Credentials
  let sink: any EventSink
  /// Whether it is paused because its stream is full.
  var isBehind = false
  /// The time at which its stream became full.
  var stalledSince: Instant?
  var isEnded = false

  init(filter: ControlFilter, position: UInt64, credentials: Credentials, sink: any EventSink) {
    self.filter = filter
    self.position = position
    self.credentials = credentials
    self.sink = sink
  }
}

/// The counters behind the hub's metrics.
struct WatchCounters {
  var opened: UInt64 = 0
  /// Watches rejected at the limit.
  var refused: UInt64 = 0
  /// Events delivered.
  var events: UInt64 = 0
  /// Watches ended because the history was compacted.
  var compacted: UInt64 = 0
  /// Watches ended because their reader was too slow.
  var tooSlow: UInt64 = 0
}
