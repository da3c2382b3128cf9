package import ControlCore

/// The delivery queue of one webhook: events in order, one at a time, each retried until it is
/// accepted or abandoned.
///
/// ```
/// events ─► waiting ─► under way ─► taken: the next one
///              ▲           ├──────► failed: again 5 s, 5 min, 30 min, 2 h, 5 h, 10 h later
///              └───────────┤                  and then dead: listed, and the next one
///                          └──────► 410: nothing more
/// ```
///
/// What another node has to know to go on is in `progress`. It begins behind the cursor there,
/// which stands between batches of events: those that were delivered of a batch are delivered
/// again.
///
/// Invariants:
/// - **W1** The cursor passes an event only when that was taken or is listed as dead.
/// - **W2** One delivery is under way at a time, and none before the time for which it is due.
/// - **W3** Failures are counted in a row whoever delivers, so that the loss of a node neither
///   begins the pauses anew nor skips one.
/// - **W4** Who continues from an outdated version stops: somebody else has delivered since.
///
/// `WebhookDeliveryQueueTests` checks W3 and W4 across failovers.
package struct WebhookDeliveryQueue: Sendable {
  /// Milliseconds from each failure in a row to the next try; after one more an event is dead.
  package static let pauses: [UInt64] = [
    5_000, 300_000, 1_800_000, 7_200_000, 18_000_000, 36_000_000,
  ]
  /// The longest `Retry-After` that is honoured, in milliseconds.
  package static let delayMax: UInt64 = 3_600_000
  /// Events that wait at which no more are taken, and their bytes.
  package static let eventsMax = 64
  /// See `eventsMax`.
  package static let bytesMax = 16_384

  /// An event as it is posted.
  package struct Payload: Hashable, Sendable {
    /// The event's name: the same in every delivery of it.
    package let event: String
    /// What it says.
    package let body: [UInt8]

    package init(event: String, body: [UInt8]) {
      self.event = event
      self.body = body
    }
  }

  /// What came of a delivery.
  package enum Outcome: Hashable, Sendable {
    /// The receiver has it.
    case taken
    /// The receiver wants nothing more.
    case unwanted
    /// The receiver does not have it, as far as anybody knows.
    case failed(WebhookReason)
    /// The same, and the receiver has said in `Retry-After` when to try again.
    case deferred(WebhookReason, milliseconds: UInt64)
  }

  private enum Load: Sendable {
    case parcel(Payload)
    case cursor(String)
  }

  /// What is wanted.
  package let terms: WebhookSpec
  /// How far it is.
  package private(set) var progress: WebhookProgress
  /// Whether there is something to say that another node would have to know at once.
  package private(set) var hasNews = false
  private var loads: [Load] = []
  /// Events that wait, and their bytes.
  package private(set) var waiting = (count: 0, bytes: 0)
  private var underWay: (parcel: Payload, isDead: Bool)?
  /// The version that this node builds on, and what it has said last.
  private var version: UInt64
  private var told: WebhookProgress
  /// The wish that is being fulfilled, and the dead events that are still to be found for it.
  private var asked: UInt64
  private var lost: [String] = []
  private var found: Payload?

  /// Goes on from where the control state is.
  package init(_ webhook: Webhook) {
    terms = webhook.spec
    progress = webhook.progress
    version = webhook.version
    told = webhook.progress
    asked = webhook.progress.redeliveryCompleted
    hear(webhook.redeliveryRequested)
  }

  // MARK: Events

  /// Takes events with what comes after them, if something is said of that. False: no more until
  /// `hasRoom`.
  package mutating func take(_ parcels: [Payload], cursor: String?) -> Bool {
    for parcel in parcels where !progress.dead.contains(where: { $0.event == parcel.event }) {
      loads.append(.parcel(parcel))
      waiting.count += 1
      waiting.bytes += parcel.body.count
    }
    if let cursor {
      // Where nothing happens only the latest place counts.
      if case .cursor? = loads.last { loads.removeLast() }
      loads.append(.cursor(cursor))
    }
    passCursors()
    return hasRoom
  }

  /// Whether more events may come.
  package var hasRoom: Bool {
    waiting.count < WebhookDeliveryQueue.eventsMax && waiting.bytes < WebhookDeliveryQueue.bytesMax
  }

  /// What is to be posted now; its outcome must follow.
  package mutating func next(at milliseconds: UInt64) -> Payload? {
    guard underWay == nil, !progress.isEnded else { return nil }
    if let found {
      self.found = nil
      underWay = (found, true)
      return found
    }
    guard progress.failure?.retryMilliseconds ?? 0 <= milliseconds,
      case .parcel(let parcel)? = loads.first
    else { return nil }
    underWay = (parcel, false)
    return parcel
  }

  /// Takes note of what came of the delivery that was under way.
  package mutating func end(_ outcome: Outcome, at milliseconds: UInt64) {
    guard let (parcel, isDead) = underWay else {
      preconditionFailure("W2: a delivery of \(terms.id) ends that was not under way")
    }
    underWay = nil
    switch outcome {
    case .unwanted:
      progress.isEnded = true
      progress.redeliveryCompleted = asked
      lost = []
      found = nil
    case .taken where isDead:
      progress.dead.removeAll { $0.event == parcel.event }
      // The receiver is there: what waits is worth a try.
      progress.failure?.retryMilliseconds = 0
      endSearch(for: parcel.event)
    case .taken:
      progress.failure = nil
      pass()
    case .failed(let reason) where isDead, .deferred(let reason, _) where isDead:
      bury(parcel.event, reason, at: milliseconds)
    case .failed(let reason): fail(parcel.event, reason, at: milliseconds)
    case .deferred(let reason, let delay):
      fail(parcel.event, reason, at: milliseconds, delay: delay)
    }
    // Nobody needs to hear of events in the middle of a batch.
    if progress != told { hasNews = true }
  }

  private mutating func fail(
    _ event: String, _ reason: WebhookReason, at milliseconds: UInt64, delay: UInt64? = nil
  ) {
    let count = progress.failure?.count ?? 0
    guard Int(count) < WebhookDeliveryQueue.pauses.count else {
      progress.failure = nil
      list(event, reason, at: milliseconds)
      pass()
      return
    }
    let usual = WebhookDeliveryQueue.pauses[Int(count)]
    let asked = delay.map { min(max($0, 1_000), WebhookDeliveryQueue.delayMax) }
    // From the third failure on a receiver can only lengthen the pause: one that always asks for a
    // second would otherwise use up the tries of an event in seconds.
    let pause = count < 2 ? asked ?? usual : max(asked ?? 0, usual)
    progress.failure = WebhookProgress.Failure(
      event: event, count: count + 1, retryMilliseconds: milliseconds + pause, reason: reason)
  }

  /// Lets the first event go, and what is said of the place behind it.
  private mutating func pass() {
    guard case .parcel(let parcel)? = loads.first else {
      preconditionFailure("W1: nothing to pass for \(terms.id)")
    }
    loads.removeFirst()
    waiting.count -= 1
    waiting.bytes -= parcel.body.count
    passCursors()
  }

  private mutating func passCursors() {
    while case .cursor(let cursor)? = loads.first {
      progress.cursor = cursor
      loads.removeFirst()
    }
  }

  // MARK: Dead events

  /// The dead event that is to be found next, to be sent again.
  package var sought: String? {
    found == nil && underWay?.isDead != true && !progress.isEnded ? lost.first : nil
  }

  /// Takes what was found of an event that was sought; `nil`: it is nowhere any more.
  package mutating func find(_ event: String, _ parcel: Payload?, at milliseconds: UInt64) {
    // Another one may be sought by now, or none.
    guard event == sought else { return }
    found = parcel
    if parcel == nil {
      hasNews = true
      bury(event, .eventExpired, at: milliseconds)
    }
  }

  /// A dead event has failed again.
  private mutating func bury(_ event: String, _ reason: WebhookReason, at milliseconds: UInt64) {
    progress.dead.removeAll { $0.event == event }
    list(event, reason, at: milliseconds)
    endSearch(for: event)
  }

  private mutating func list(_ event: String, _ reason: WebhookReason, at milliseconds: UInt64) {
    if progress.dead.count == ControlLimits.webhookDeadMax { progress.dead.removeFirst() }
    progress.dead.append(
      WebhookProgress.DeadEvent(event: event, milliseconds: milliseconds, reason: reason))
  }

  private mutating func endSearch(for event: String) {
    lost.removeAll { $0 == event }
    if lost.isEmpty { progress.redeliveryCompleted = asked }
  }

  /// Hears of a wish to send again what has failed.
  private mutating func hear(_ wish: UInt64) {
    guard wish > asked else { return }
    asked = wish
    progress.isEnded = false
    progress.failure?.retryMilliseconds = 0
    lost = progress.dead.map(\.event)
    if lost.isEmpty { progress.redeliveryCompleted = asked }
    hasNews = true
  }

  // MARK: What others have to know

  /// Says how far it is.
  package mutating func tell() -> WebhookUpdate {
    told = progress
    hasNews = false
    return .progress(terms.id, since: version, progress)
  }

  /// Whether the place has changed since that was said last.
  package var hasMoved: Bool { progress.cursor != told.cursor }

  /// Compares with what the control state has. False: somebody else has delivered since (W4).
  package mutating func follow(_ webhook: Webhook) -> Bool {
    if webhook.version != version {
      guard webhook.progress == told else { return false }
      version = webhook.version
    } else if webhook.progress != told {
      // What was said last has not come there, or not yet.
      hasNews = true
    }
    hear(webhook.redeliveryRequested)
    return true
  }
}
