package import ControlCore
package import Operations

/// The delivery queue of one webhook: events in order, one at a time, each retried until it is
/// accepted or abandoned.
///
/// ```
/// events ─► waiting ─► in flight ─► accepted: next event
///              ▲           ├──────► failed: retried 5 s, 5 min, 30 min, 2 h, 5 h, 10 h later
///              └───────────┤                  then dead-lettered: next event
///                          └──────► 410: delivery stops
/// ```
///
/// `progress` holds the state that another node needs to take over. That node resumes after the
/// cursor, which lies between batches, so a partly delivered batch is delivered again.
///
/// Invariants:
/// - **W1** The cursor passes an event only once it is accepted or dead-lettered.
/// - **W2** One delivery is in flight at a time, and none starts before it is due.
/// - **W3** Consecutive failures are counted across nodes, so failover neither resets the backoff
///   nor skips a delay.
/// - **W4** A node with a stale version stops: another node has delivered since.
///
/// `WebhookDeliveryQueueTests` checks W3 and W4 across failovers.
package struct WebhookDeliveryQueue: Sendable {
  /// The delay after each consecutive failure, in milliseconds. One more dead-letters the event.
  package static let retryDelays: [UInt64] = [
    5_000, 300_000, 1_800_000, 7_200_000, 18_000_000, 36_000_000,
  ]
  /// The longest `Retry-After` that is honoured, in milliseconds.
  package static let delayMax: UInt64 = 3_600_000
  /// The number of queued events at which backpressure starts.
  package static let eventsMax = 64
  /// The number of queued bytes at which backpressure starts.
  package static let bytesMax = 16_384

  /// An event as it is posted.
  package struct Payload: Hashable, Sendable {
    /// The event's ID, which is the same in every delivery attempt.
    package let event: String
    package let body: [UInt8]
    /// The owner of its texts, which may be erased while it waits.
    package let textOwner: TextOwner?

    package init(event: String, body: [UInt8], textOwner: TextOwner? = nil) {
      self.event = event
      self.body = body
      self.textOwner = textOwner
    }
  }

  /// The result of a delivery attempt.
  package enum Outcome: Hashable, Sendable {
    /// The receiver accepted the event.
    case accepted
    /// The receiver wants no more events (410 Gone).
    case gone
    /// The receiver did not acknowledge the event.
    case failed(WebhookReason)
    /// The attempt failed, and the receiver sent `Retry-After`.
    case deferred(WebhookReason, milliseconds: UInt64)
  }

  private enum Item: Sendable {
    case payload(Payload)
    case cursor(String)
  }

  /// The webhook's configuration.
  package let spec: WebhookSpec
  package private(set) var progress: WebhookProgress
  /// Whether progress must be reported now, because a failover would need it.
  package private(set) var needsReport = false
  private var items: [Item] = []
  /// The number and size of queued events.
  package private(set) var backlog = (count: 0, bytes: 0)
  private var inFlight: (payload: Payload, isDead: Bool)?
  /// The version that this node builds on, and the progress that it last reported.
  private var version: UInt64
  private var reportedProgress: WebhookProgress
  /// The redelivery request being served, and the dead events still to be looked up for it.
  private var redeliveryRequested: UInt64
  private var pendingRedeliveries: [String] = []
  private var redelivery: Payload?

  /// Resumes from the progress in the control state.
  package init(_ webhook: Webhook) {
    spec = webhook.spec
    progress = webhook.progress
    version = webhook.version
    reportedProgress = webhook.progress
    redeliveryRequested = webhook.progress.redeliveryCompleted
    requestRedelivery(webhook.redeliveryRequested)
  }

  // MARK: Events

  /// Enqueues events and the cursor after them, if any. Returns false if the caller must wait for
  /// `hasCapacity`.
  package mutating func enqueue(_ payloads: [Payload], cursor: String?) -> Bool {
    for payload in payloads where !progress.dead.contains(where: { $0.event == payload.event }) {
      items.append(.payload(payload))
      backlog.count += 1
      backlog.bytes += payload.body.count
    }
    if let cursor {
      // Without events in between, only the latest cursor matters.
      if case .cursor? = items.last { items.removeLast() }
      items.append(.cursor(cursor))
    }
    advanceCursor()
    return hasCapacity
  }

  /// Whether more events may be enqueued.
  package var hasCapacity: Bool {
    backlog.count < WebhookDeliveryQueue.eventsMax && backlog.bytes < WebhookDeliveryQueue.bytesMax
  }

  /// Returns the payload to post now, if any; the caller must report its outcome.
  package mutating func next(at milliseconds: UInt64) -> Payload? {
    guard inFlight == nil, !progress.isEnded else { return nil }
    if let redelivery {
      self.redelivery = nil
      inFlight = (redelivery, true)
      return redelivery
    }
    guard progress.failure?.retryMilliseconds ?? 0 <= milliseconds,
      case .payload(let payload)? = items.first
    else { return nil }
    inFlight = (payload, false)
    return payload
  }

  /// Records the outcome of the delivery in flight.
  package mutating func complete(_ outcome: Outcome, at milliseconds: UInt64) {
    guard let (payload, isDead) = inFlight else {
      preconditionFailure("W2: a delivery of \(spec.id) ended that was not in flight")
    }
    inFlight = nil
    switch outcome {
    case .gone:
      progress.isEnded = true
      progress.redeliveryCompleted = redeliveryRequested
      pendingRedeliveries = []
      redelivery = nil
    case .accepted where isDead:
      progress.dead.removeAll { $0.event == payload.event }
      // The receiver is reachable, so retry the queued events now.
      progress.failure?.retryMilliseconds = 0
      finishRedelivery(for: payload.event)
    case .accepted:
      progress.failure = nil
      dequeue()
    case .failed(let reason) where isDead, .deferred(let reason, _) where isDead:
      failRedelivery(payload.event, reason, at: milliseconds)
    case .failed(let reason): fail(payload.event, reason, at: milliseconds)
    case .deferred(let reason, let delay):
      fail(payload.event, reason, at: milliseconds, delay: delay)
    }
    // Deliveries in the middle of a batch need no report.
    if progress != reportedProgress { needsReport = true }
  }

  private mutating func fail(
    _ event: String, _ reason: WebhookReason, at milliseconds: UInt64, delay: UInt64? = nil
  ) {
    let count = progress.failure?.count ?? 0
    guard Int(count) < WebhookDeliveryQueue.retryDelays.count else {
      progress.failure = nil
      markDead(event, reason, at: milliseconds)
      dequeue()
      return
    }
    let backoff = WebhookDeliveryQueue.retryDelays[Int(count)]
    let retryAfter = delay.map { min(max($0, 1_000), WebhookDeliveryQueue.delayMax) }
    // From the third failure on, a receiver can only lengthen the delay: one that always requests
    // one second would otherwise exhaust an event's attempts in seconds.
    let retryDelay = count < 2 ? retryAfter ?? backoff : max(retryAfter ?? 0, backoff)
    progress.failure = WebhookProgress.Failure(
      event: event, count: count + 1, retryMilliseconds: milliseconds + retryDelay, reason: reason)
  }

  /// Removes the first event, and advances to any cursor that follows it.
  private mutating func dequeue() {
    guard case .payload(let payload)? = items.first else {
      preconditionFailure("W1: nothing to pass for \(spec.id)")
    }
    items.removeFirst()
    backlog.count -= 1
    backlog.bytes -= payload.body.count
    advanceCursor()
  }

  private mutating func advanceCursor() {
    while case .cursor(let cursor)? = items.first {
      progress.cursor = cursor
      items.removeFirst()
    }
  }

  // MARK: Dead events

  /// The next dead event to look up for redelivery.
  package var nextLookup: String? {
    guard redelivery == nil, !progress.isEnded else { return nil }
    if let inFlight, inFlight.isDead { return nil }
    return pendingRedeliveries.first
  }

  /// Accepts the result of a dead event's lookup; `nil` if the event no longer exists.
  package mutating func completeLookup(
    _ event: String, _ payload: Payload?, at milliseconds: UInt64
  ) {
    // The lookup may be stale.
    guard event == nextLookup else { return }
    redelivery = payload
    if payload == nil {
      needsReport = true
      failRedelivery(event, .eventExpired, at: milliseconds)
    }
  }

  /// Records that a dead event has failed again.
  private mutating func failRedelivery(
    _ event: String, _ reason: WebhookReason, at milliseconds: UInt64
  ) {
    progress.dead.removeAll { $0.event == event }
    markDead(event, reason, at: milliseconds)
    finishRedelivery(for: event)
  }

  private mutating func markDead(_ event: String, _ reason: WebhookReason, at milliseconds: UInt64)
  {
    if progress.dead.count == ControlLimits.webhookDeadMax { progress.dead.removeFirst() }
    progress.dead.append(
      WebhookProgress.DeadEvent(event: event, milliseconds: milliseconds, reason: reason))
  }

  private mutating func finishRedelivery(for event: String) {
    pendingRedeliveries.removeAll { $0 == event }
    if pendingRedeliveries.isEmpty { progress.redeliveryCompleted = redeliveryRequested }
  }

  /// Handles a request to redeliver failed events.
  private mutating func requestRedelivery(_ request: UInt64) {
    guard request > redeliveryRequested else { return }
    redeliveryRequested = request
    progress.isEnded = false
    progress.failure?.retryMilliseconds = 0
    pendingRedeliveries = progress.dead.map(\.event)
    if pendingRedeliveries.isEmpty { progress.redeliveryCompleted = redeliveryRequested }
    needsReport = true
  }

  // MARK: Progress reports

  /// Returns the progress update to replicate, and marks it as reported.
  package mutating func reportProgress() -> WebhookUpdate {
    reportedProgress = progress
    needsReport = false
    return .progress(spec.id, since: version, progress)
  }

  /// Whether the cursor has changed since the last report.
  package var hasCursorAdvanced: Bool { progress.cursor != reportedProgress.cursor }

  /// Reconciles with the control state. Returns false if another node has delivered since (W4).
  package mutating func reconcile(_ webhook: Webhook) -> Bool {
    if webhook.version != version {
      guard webhook.progress == reportedProgress else { return false }
      version = webhook.version
    } else if webhook.progress != reportedProgress {
      // The last report was lost or is not committed yet.
      needsReport = true
    }
    requestRedelivery(webhook.redeliveryRequested)
    return true
  }
}
