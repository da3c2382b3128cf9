internal import ControlCore
internal import ControlService
internal import ExecutionCore
internal import HandlerKit
internal import NodeCore
package import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import WebhookCore
internal import Wire

/// The dispatcher of the webhooks assigned to this node. It subscribes to their topics, posts
/// events, and saves progress in the control state so that another node can resume.
///
/// A reassigned webhook is released immediately, with a final progress update. The new node takes
/// over only after the set of live nodes has been stable long enough for that update to arrive.
/// Duplicates remain possible; receivers detect them by event ID.
///
/// Confined to the loop thread of the node.
package final class WebhookDispatcher {
  /// The time for which the set of live nodes must be stable before a takeover.
  private static let takeoverDelay = TimeSpan.seconds(5)
  /// The interval between progress saves.
  private static let saveInterval = TimeSpan.seconds(5)
  /// The save interval for webhooks that had no events.
  private static let idleSaveInterval = TimeSpan.seconds(60)
  /// The size limit of a command. Even with the last update's overshoot, it fits in a Raft log
  /// entry.
  private static let saveBytesMax = 65_536

  let events: EventFeed
  unowned let backend: any WebhookBackend
  var counters = WebhookCounters()
  private var subscriptions: [WebhookID: WebhookSubscription] = [:]
  private var eligibleNodes: [NodeID] = []
  private var stableAt = Instant.origin
  /// The inputs of the last assignment.
  private var lastAssignment: (revision: UInt64, isStable: Bool)?
  /// The unsaved progress of released webhooks.
  private var finalUpdates: [WebhookUpdate] = []
  private var isSaving = false
  private var savedAt = Instant.origin
  private var idleSavedAt = Instant.origin
  private var nextDeletionAt = Instant.origin
  private var isClosed = false
  /// The payloads of the latest batch, cached because many webhooks may share topics.
  private var payloadCache:
    (batch: EventBatch, payloads: [(type: String, payload: WebhookDeliveryQueue.Payload)])?

  package init(for events: EventFeed, at backend: any WebhookBackend) {
    self.events = events
    self.backend = backend
  }

  var shared: SharedServices { events.shared }

  /// Performs periodic work; call it about once a second.
  package func tick() {
    guard !isClosed else { return }
    let now = shared.backend.now
    let current = backend.eligibleNodes
    if current != eligibleNodes {
      eligibleNodes = current
      stableAt = now + WebhookDispatcher.takeoverDelay
      lastAssignment = nil
    }
    let revision = backend.webhooksRevision
    if lastAssignment?.revision != revision || lastAssignment?.isStable != (stableAt <= now) {
      lastAssignment = (revision, stableAt <= now)
      assignWebhooks()
    }
    for subscription in subscriptions.values { subscription.advance() }
    save(at: now)
    deleteAbandonedWebhook(at: now)
  }

  /// Whether the node may originate control commands. Progress stays unsaved until then.
  private var maySubmit: Bool {
    shared.backend.controlPlane.commandVersion >= ProtocolVersion.floor
  }

  /// Deletes one of this node's webhooks whose owner is erased or revoked. O(webhooks).
  private func deleteAbandonedWebhook(at now: Instant) {
    let summary = shared.backend.finalSummary
    guard maySubmit, summary.hasGoneAgents, nextDeletionAt <= now else { return }
    nextDeletionAt = now + WebhookDispatcher.saveInterval
    let abandoned = backend.webhooks.map(\.spec).first { spec in
      guard let owner = spec.owner, !summary.canAct(owner) else { return false }
      return WebhookAssignment.owner(of: spec.id, among: eligibleNodes) == backend.thisNode
    }
    guard let id = abandoned?.id else { return }
    shared.backend.controlPlane.request {
      .submit(
        $0, .deleteWebhook(id, by: nil), idempotencyKey: nil,
        deadline: now + WebhookDispatcher.saveInterval)
    } completion: { [weak self] _ in
      self?.nextDeletionAt = .origin
    }
  }

  /// Releases every webhook before the node stops.
  package func close() {
    isClosed = true
    for subscription in subscriptions.values { release(subscription) }
    subscriptions = [:]
    save(at: shared.backend.now)
  }

  /// Determines the webhooks assigned to this node, in O(webhooks × nodes).
  private func assignWebhooks() {
    var previous = subscriptions
    subscriptions = [:]
    for webhook in backend.webhooks where webhook.isOpen {
      let id = webhook.spec.id
      guard WebhookAssignment.owner(of: id, among: eligibleNodes) == backend.thisNode else {
        continue
      }
      if let subscription = previous.removeValue(forKey: id) {
        if subscription.synchronize(webhook) {
          subscriptions[id] = subscription
          continue
        }
        subscription.stop()
      }
      if let last = lastAssignment, last.isStable {
        subscriptions[id] = WebhookSubscription(webhook, at: self)
      }
    }
    for subscription in previous.values { release(subscription) }
  }

  private func release(_ subscription: WebhookSubscription) {
    if subscription.queue.needsReport || subscription.queue.hasCursorAdvanced {
      finalUpdates.append(subscription.reportProgress())
    }
    subscription.stop()
  }

  // MARK: Progress

  private func save(at now: Instant) {
    guard maySubmit, !isSaving,
      !finalUpdates.isEmpty || savedAt + WebhookDispatcher.saveInterval <= now
    else {
      return
    }
    let includesIdle = idleSavedAt + WebhookDispatcher.idleSaveInterval <= now
    let dueSubscriptions = subscriptions.values.filter {
      $0.queue.needsReport || includesIdle && $0.queue.hasCursorAdvanced
    }.sorted { $0.reportedAt < $1.reportedAt }
    var updates: [WebhookUpdate] = []
    var byteCount = 0
    var hasCapacity: Bool {
      byteCount < WebhookDispatcher.saveBytesMax && updates.count < ControlLimits.webhookUpdatesMax
    }
    while hasCapacity, let update = finalUpdates.popLast() {
      updates.append(update)
      byteCount += update.encoded.count
    }
    for subscription in dueSubscriptions where hasCapacity {
      let update = subscription.reportProgress()
      updates.append(update)
      byteCount += update.encoded.count
    }
    // Updates that did not fit go first on the next tick.
    if hasCapacity {
      savedAt = now
      if includesIdle { idleSavedAt = now }
    }
    if !updates.isEmpty { submit(updates, at: now) }
  }

  private func submit(_ updates: [WebhookUpdate], at now: Instant) {
    isSaving = true
    shared.backend.controlPlane.request {
      .submit(
        $0, .updateWebhooks(updates), idempotencyKey: nil,
        deadline: now + WebhookDispatcher.saveInterval)
    } completion: { [weak self] _ in
      guard let self else { return }
      // Regardless of the reply, the control state shows which updates were committed.
      isSaving = false
      for item in updates { reconcile(item.webhook) }
      if !finalUpdates.isEmpty { save(at: shared.backend.now) }
    }
  }

  private func reconcile(_ id: WebhookID) {
    guard let subscription = subscriptions[id] else { return }
    guard case .webhook(let webhook?) = shared.backend.controlPlane.readLocal(.webhook(id)).content,
      webhook.isOpen
    else {
      subscription.stop()
      subscriptions[id] = nil
      return
    }
    if !subscription.synchronize(webhook) {
      subscription.stop()
      subscriptions[id] = WebhookSubscription(webhook, at: self)
    }
  }

  // MARK: Events

  /// Returns the payloads of a batch's deliverable events.
  func payloads(of batch: EventBatch) -> [(type: String, payload: WebhookDeliveryQueue.Payload)] {
    if let payloadCache, payloadCache.batch === batch { return payloadCache.payloads }
    let payloads = batch.events.compactMap { event in
      event.payload.map { (type: event.type, payload: $0) }
    }
    payloadCache = (batch, payloads)
    return payloads
  }
}

/// The outcomes of webhook deliveries since the node started.
struct WebhookCounters {
  var delivered: UInt64 = 0
  var failed: UInt64 = 0
  var unwanted: UInt64 = 0

  mutating func count(_ outcome: WebhookDeliveryQueue.Outcome) {
    switch outcome {
    case .accepted: delivered += 1
    case .failed, .deferred: failed += 1
    case .gone: unwanted += 1
    }
  }
}

extension WebhookDispatcher: MetricSource {
  package static let metrics: Metrics<WebhookDispatcher> = [
    "swarmoracle_webhooks": Metric("Webhooks delivered by this node.") { $0.subscriptions.count },
    "swarmoracle_webhook_deliveries_total": Metric(
      "Webhook delivery attempts, by result.", by: "outcome",
      ("taken", \.counters.delivered), ("failed", \.counters.failed),
      ("unwanted", \.counters.unwanted)),
    "swarmoracle_webhook_events_waiting": Metric(
      "Events queued for webhook delivery."
    ) { dispatcher in
      dispatcher.subscriptions.values.reduce(0) { $0 + $1.queue.backlog.count }
    },
    "swarmoracle_webhook_events_dead": Metric(
      "Dead-lettered events of the webhooks that this node delivers."
    ) { dispatcher in
      dispatcher.subscriptions.values.reduce(0) { $0 + $1.queue.progress.dead.count }
    },
  ]
}
