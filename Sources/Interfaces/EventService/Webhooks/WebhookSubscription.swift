internal import ControlCore
internal import ExecutionCore
internal import HandlerKit
internal import JSONText
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmState
internal import WebhookCore

/// A webhook that this node delivers. It subscribes to the webhook's topics and posts their events.
final class WebhookSubscription: EventSubscriber {
  private unowned let dispatcher: WebhookDispatcher
  private(set) var queue: WebhookDeliveryQueue
  /// The time of the last progress report.
  private(set) var reportedAt = Instant.origin
  private var subscription: EventSubscription?
  private var search: EventSearch?
  /// Whether the feed is paused because the queue is full.
  private var isFull = false
  private var isStopped = false

  init(_ webhook: Webhook, at dispatcher: WebhookDispatcher) {
    self.dispatcher = dispatcher
    queue = WebhookDeliveryQueue(webhook)
  }

  private var shared: SharedServices { dispatcher.shared }
  private var milliseconds: UInt64 { shared.backend.wallMilliseconds }
  private var topics: [Topic] { queue.spec.topics.compactMap { Topic($0) } }

  /// The owner's credentials; `nil` while this node does not know the agent.
  private var credentials: Credentials? {
    guard let owner = queue.spec.owner else { return Credentials(isOperator: true) }
    return shared.backend.lookUp { $0.agent(owner) }.map { Credentials(agent: $0) }
  }

  /// Adopts the webhook's control plane state. Returns false if another node has delivered since.
  func synchronize(_ webhook: Webhook) -> Bool { queue.reconcile(webhook) }

  /// Returns a progress report and records its time.
  func reportProgress() -> WebhookUpdate {
    reportedAt = shared.backend.now
    return queue.reportProgress()
  }

  /// Stops delivering. A request in flight may still arrive.
  func stop() {
    isStopped = true
    subscription?.cancel()
    search?.stop()
  }

  /// Subscribes if necessary, and starts any delivery or search that is due.
  func advance() {
    guard !isStopped else { return }
    // Deliveries continue from their cursor when the suspension is lifted.
    if let owner = queue.spec.owner {
      guard !shared.backend.isSuspended(owner), shared.backend.canAct(owner) else { return }
    }
    if subscription == nil, let credentials {
      // The error may be transient, such as too many subscribers; the next call retries.
      subscription = try? dispatcher.events.subscribe(
        topics, after: SwarmPosition(queue.progress.cursor), by: credentials, self)
    }
    if let payload = nextPayload() { post(payload) }
    resumeIfRoom()
    findDeadLetter()
  }

  /// Returns the event to post now, and passes over those that were erased while they waited.
  private func nextPayload() -> WebhookDeliveryQueue.Payload? {
    while let queued = queue.next(at: milliseconds) {
      if let payload = shared.backend.finalSummary.erasures.applied(to: queued) { return payload }
      queue.complete(.accepted, at: milliseconds)
    }
    return nil
  }

  private func resumeIfRoom() {
    guard isFull, queue.hasCapacity else { return }
    isFull = false
    subscription?.resume()
  }

  private func post(_ payload: WebhookDeliveryQueue.Payload) {
    let spec = queue.spec
    guard let url = WebhookURL(spec.url),
      url.isEncrypted || shared.webhookHosts.isAllowlisted(url.host)
    else {
      // The webhook was created on a node whose operator allows more hosts.
      queue.complete(.failed(.addressRefused), at: milliseconds)
      return
    }
    let message = WebhookMessage(payload, for: spec, to: url.host, at: milliseconds / 1_000)
    dispatcher.backend.post(message) { [weak self] in self?.completeDelivery($0) }
  }

  private func completeDelivery(_ outcome: WebhookDeliveryQueue.Outcome) {
    guard !isStopped else { return }
    dispatcher.counters.count(outcome)
    queue.complete(outcome, at: milliseconds)
    advance()
  }

  /// Searches for a dead-lettered event that is to be redelivered.
  private func findDeadLetter() {
    if let search {
      search.checkTimeout()
      return
    }
    guard let event = queue.nextLookup, let credentials else { return }
    let search = EventSearch(event) { [weak self] payload in
      guard let self, !self.isStopped else { return }
      self.search = nil
      queue.completeLookup(event, payload, at: milliseconds)
      // Deferred to a later iteration, because the feed may be the caller.
      shared.backend.later { [weak self] in self?.advance() }
    }
    self.search = search
    search.begin(in: topics, by: credentials, at: dispatcher.events)
  }

  // MARK: Events

  func receive(_ batch: EventBatch) -> Bool {
    let types = queue.spec.types
    let matches = dispatcher.payloads(of: batch).filter { types.isEmpty || types.contains($0.type) }
    isFull = !queue.enqueue(matches.map(\.payload), cursor: batch.cursor?.description)
    advance()
    return !isFull
  }

  /// Notifies the receiver, like any other subscriber, that events were lost.
  func reset(_ topic: Topic, _ reason: String) {
    var writer = JSONWriter()
    writer.beginObject()
    writer.key("type")
    writer.string("reset")
    writer.key("timestamp")
    writer.timestamp(milliseconds)
    writer.key("data")
    writer.value(["room": .string(topic.name), "reason": .string(reason)])
    writer.endObject()
    let eventID = "reset-\(topic.name)-\(milliseconds)"
    // The feed continues even if the queue is full: this event replaces all that were missed.
    _ = queue.enqueue(
      [WebhookDeliveryQueue.Payload(event: eventID, body: writer.bytes)], cursor: nil)
    advance()
  }
}
