internal import SwarmBackend
internal import EventService
internal import AgentService
internal import ControlCore
internal import ControlService
internal import HTTPServer
internal import Primitives
internal import ServiceKit

/// The watches of the control state, and the streams of events, which share its places and its
/// time.
///
/// A watch is a place in the history of revisions and a stream. When there are events, or a stream
/// has room again, the watch pulls what it wants from its place on, in batches, until it has seen
/// everything or the stream holds enough; so a slow reader costs one batch, and a reader that comes
/// from far behind is served at its own pace. News of one turn of the loop wake all watches once.
///
/// Invariants:
/// - **W1** A watch shows every wanted event after its start exactly once, in order; the name of
///   the last event of a revision is the revision, so that whoever resumes after it lacks nothing.
/// - **W2** A bookmark's revision is one through which everything was shown.
/// - **W3** When the history does not reach back to a watch's place, it is told so and ends.
package final class WatchHub: ControlWatching {
  /// The media type of a watch (HTML, section 9.2).
  static let mediaType = "text/event-stream"
  /// Watches of one node; more are refused.
  static let watchesMax = 1_024
  /// How often every watch shows that it lives.
  static let bookmarkSpan = TimeSpan.seconds(4)
  /// Events that a watch takes at once.
  static let batchMax = 64
  /// Bytes that wait for a reader before its watch takes no more.
  static let pendingBytesMax = 64 * 1_024
  /// How long a reader may leave those bytes lying.
  static let stallSpan = TimeSpan.seconds(30)

  private unowned let service: AgentService
  /// Checks by which other streams end once their credentials are no longer valid. They run with
  /// the bookmarks.
  private var guards: [ObjectIdentifier: () -> Void] = [:]
  /// Streams of events that are open.
  var streams: [EventStream] = []
  /// The last batch that was written, with its text: all who follow the same get the same.
  var written: (batch: EventBatch, text: [UInt8])?
  private var watches: [Watch] = []
  private var hasNews = false
  private var bookmarksDue: Instant?
  /// Whether the node knew no leader when bookmarks were last due.
  private var wasLeaderless = false
  /// When the backend was asked to call.
  private var wakeAt: Instant?
  /// Whether the node is about to stop.
  private var isClosed = false
  private(set) var counters = WatchCounters()

  init(_ service: AgentService) {
    self.service = service
  }

  var backend: any AgentBackend { service.backend }

  /// Watches that are open.
  var watchCount: Int { watches.count }

  // MARK: What the state did

  package func eventsAdded() {
    guard !watches.isEmpty, !hasNews else { return }
    hasNews = true
    wake(at: backend.now)
  }

  package func restored() { eventsAdded() }

  package func timeReached() {
    wakeAt = nil
    let now = backend.now
    if hasNews {
      hasNews = false
      for watch in watches { pump(watch) }
    }
    if let due = bookmarksDue, due <= now { showLife(at: now) }
    plan()
  }

  private func plan() {
    if let due = hasNews ? backend.now : bookmarksDue { wake(at: due) }
  }

  private func wake(at instant: Instant) {
    if let wakeAt, wakeAt <= instant { return }
    wakeAt = instant
    backend.controlPlane.wakeControlWatch(at: instant)
  }

  // MARK: Watches

  /// Whether there is room for another watch; counts a refusal when there is none.
  func admit() -> Bool {
    guard watches.count + streams.count < WatchHub.watchesMax, !isClosed else {
      counters.refused += 1
      return false
    }
    return true
  }

  /// Shows what a filter wants after a revision until the client leaves.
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
    if !watch.isOver { writeBookmark(watch) }
    planSignsOfLife()
  }

  /// Runs a stream's check every few seconds; `nil` ends that.
  func setGuard(of stream: AnyObject, _ check: (() -> Void)?) {
    guards[ObjectIdentifier(stream)] = check
    if check != nil { planSignsOfLife() }
  }

  /// Has streams show that they live, as long as there are any.
  func planSignsOfLife() {
    if bookmarksDue == nil { bookmarksDue = backend.now + WatchHub.bookmarkSpan }
    plan()
  }

  /// Ends every watch, so that its client goes on at another node, and takes no more.
  func close() {
    isClosed = true
    for stream in streams { stream.close() }
    for watch in watches { close(watch) }
  }

  private func close(_ watch: Watch) {
    watch.sink.close()
    remove(watch)
  }

  /// Shows a watch's next events, as many as its stream has room for.
  private func pump(_ watch: Watch) {
    guard service.access.refusal(of: watch.credentials) == nil else { return close(watch) }
    watch.isBehind = false
    while !watch.isOver {
      guard watch.sink.pendingBytes < WatchHub.pendingBytesMax else {
        watch.isBehind = true
        if watch.stalledSince == nil { watch.stalledSince = backend.now }
        return
      }
      watch.stalledSince = nil
      let answer = backend.controlPlane.events(
        after: watch.position, watch.filter, limit: WatchHub.batchMax)
      guard case .events(let records, let through) = answer else {
        if case .compacted(let oldest) = answer { end(watch, compactedAt: oldest) }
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
  /// Bookmarks from a partitioned node would keep its clients from failing over, so its watches
  /// end too. Two checks without a leader tell that from an election.
  private func showLife(at now: Instant) {
    let isLeaderless = backend.controlPlane.controlStatus.leader == nil
    let isCutOff = isLeaderless && wasLeaderless
    wasLeaderless = isLeaderless
    for watch in watches {
      if service.access.refusal(of: watch.credentials) != nil || (isCutOff && !watch.isBehind) {
        close(watch)
      } else if let since = watch.stalledSince, since + WatchHub.stallSpan <= now {
        remove(watch)
        watch.sink.abandon()
      } else if !watch.isBehind {
        writeBookmark(watch)
      }
    }
    for stream in streams { stream.showLife(at: now) }
    for check in guards.values { check() }
    if watches.isEmpty { wasLeaderless = false }
    let isQuiet = watches.isEmpty && streams.isEmpty && guards.isEmpty
    bookmarksDue = isQuiet ? nil : now + WatchHub.bookmarkSpan
  }

  private func writeBookmark(_ watch: Watch) {
    write(EventText.bookmark(watch.position), to: watch)
  }

  private func write(_ bytes: [UInt8], to watch: Watch) {
    // Too slow, or gone: `onClosed` is told which.
    if !watch.isOver && !watch.sink.write(bytes) { remove(watch) }
  }

  private func remove(_ watch: Watch) {
    guard !watch.isOver else { return }
    watch.isOver = true
    watches.removeAll { $0 === watch }
  }
}

/// One open watch.
final class Watch {
  let filter: ControlFilter
  /// Everything through this revision was shown.
  var position: UInt64
  let credentials: Credentials
  let sink: any EventSink
  /// Whether it stopped for want of room on its stream.
  var isBehind = false
  /// Since when its stream has been full.
  var stalledSince: Instant?
  var isOver = false

  init(filter: ControlFilter, position: UInt64, credentials: Credentials, sink: any EventSink) {
    self.filter = filter
    self.position = position
    self.credentials = credentials
    self.sink = sink
  }
}

/// What the hub counted; for metrics.
struct WatchCounters {
  /// Watches opened.
  var opened: UInt64 = 0
  /// Watches refused for want of room.
  var refused: UInt64 = 0
  /// Events shown.
  var events: UInt64 = 0
  /// Watches ended because the history was gone.
  var compacted: UInt64 = 0
  /// Watches ended because their reader was too slow.
  var tooSlow: UInt64 = 0
}
