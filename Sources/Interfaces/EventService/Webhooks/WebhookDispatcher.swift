internal import SwarmBackend
internal import HandlerKit
internal import ControlCore
internal import ControlService
internal import NodeCore
package import Primitives
internal import Records
internal import ServiceKit
internal import WebhookCore
internal import Wire

/// Delivers the webhooks that fall to this node: follows their rooms, posts what comes, and keeps
/// in the control state how far each is, so that another node goes on from there.
///
/// A webhook that falls to another node is left at once, with a last word on how far it is, and
/// taken over only when the same nodes have lived for a while: then that word has come. A receiver
/// that gets an event twice all the same knows it by its name.
///
/// Confined to the loop thread of the node.
package final class WebhookDispatcher {
  /// For how long the nodes that live must be the same before their work is taken over.
  private static let calmSpan = TimeSpan.seconds(5)
  /// How often it is said how far webhooks are.
  private static let saveSpan = TimeSpan.seconds(5)
  /// How often that is said of those for which nothing has happened.
  private static let restSpan = TimeSpan.seconds(60)
  /// Bytes of one command, with what the last webhook adds less than an entry of the log has.
  private static let saveBytesMax = 65_536

  let events: EventFeed
  unowned let backend: any WebhookBackend
  var counters = WebhookCounters()
  private var errands: [WebhookID: WebhookSubscription] = [:]
  private var holders: [NodeID] = []
  private var calmAt = Instant.origin
  /// What the webhooks were shared out by last.
  private var assigned: (revision: UInt64, isCalm: Bool)?
  /// Last words on webhooks that were left.
  private var parting: [WebhookUpdate] = []
  private var isSaving = false
  private var savedAt = Instant.origin
  private var restedAt = Instant.origin
  private var isClosed = false
  /// The latest batch as it is posted: many webhooks may follow the same rooms.
  private var latest:
    (batch: EventBatch, parcels: [(type: String, parcel: WebhookDeliveryQueue.Payload)])?

  package init(for events: EventFeed, at backend: any WebhookBackend) {
    self.events = events
    self.backend = backend
  }

  var shared: SharedServices { events.shared }

  /// Does what time brings; to be called about once a second.
  package func look() {
    guard !isClosed else { return }
    let now = shared.backend.now
    let present = backend.holders
    if present != holders {
      holders = present
      calmAt = now + WebhookDispatcher.calmSpan
      assigned = nil
    }
    let revision = backend.webhooksChanged
    if assigned?.revision != revision || assigned?.isCalm != (calmAt <= now) {
      assigned = (revision, calmAt <= now)
      share()
    }
    for errand in errands.values { errand.goOn() }
    save(at: now)
  }

  /// Leaves every webhook, because the node is about to stop.
  package func close() {
    isClosed = true
    for errand in errands.values { leave(errand) }
    errands = [:]
    save(at: shared.backend.now)
  }

  /// Finds out which webhooks are this node's. Takes time in proportion to all webhooks and nodes.
  private func share() {
    var former = errands
    errands = [:]
    for webhook in backend.webhooks where webhook.isOpen {
      let id = webhook.spec.id
      guard WebhookAssignment.owner(of: id, among: holders) == backend.thisNode else { continue }
      if let errand = former.removeValue(forKey: id) {
        if errand.follow(webhook) {
          errands[id] = errand
          continue
        }
        errand.stop()
      }
      if assigned?.isCalm == true { errands[id] = WebhookSubscription(webhook, at: self) }
    }
    for errand in former.values { leave(errand) }
  }

  private func leave(_ errand: WebhookSubscription) {
    if errand.courier.needsReport || errand.courier.hasCursorAdvanced { parting.append(errand.tell()) }
    errand.stop()
  }

  // MARK: How far webhooks are

  private func save(at now: Instant) {
    guard !isSaving, !parting.isEmpty || savedAt + WebhookDispatcher.saveSpan <= now else { return }
    let isResting = restedAt + WebhookDispatcher.restSpan <= now
    let waiting = errands.values.filter {
      $0.courier.needsReport || isResting && $0.courier.hasCursorAdvanced
    }.sorted { $0.toldAt < $1.toldAt }
    var news: [WebhookUpdate] = []
    var byteCount = 0
    var hasRoom: Bool {
      byteCount < WebhookDispatcher.saveBytesMax && news.count < ControlLimits.webhookUpdatesMax
    }
    while hasRoom, let word = parting.popLast() {
      news.append(word)
      byteCount += word.encoded.count
    }
    for errand in waiting where hasRoom {
      let word = errand.tell()
      news.append(word)
      byteCount += word.encoded.count
    }
    // What has found no room comes first the next time, which is soon.
    if hasRoom {
      savedAt = now
      if isResting { restedAt = now }
    }
    if !news.isEmpty { submit(news, at: now) }
  }

  private func submit(_ news: [WebhookUpdate], at now: Instant) {
    isSaving = true
    shared.backend.controlPlane.request {
      .submit($0, .updateWebhooks(news), idempotencyKey: nil, deadline: now + WebhookDispatcher.saveSpan)
    } completion: { [weak self] _ in
      guard let self else { return }
      // Whatever the answer is, the control state shows what has come there.
      isSaving = false
      for item in news { compare(item.webhook) }
      if !parting.isEmpty { save(at: shared.backend.now) }
    }
  }

  private func compare(_ id: WebhookID) {
    guard let errand = errands[id] else { return }
    guard case .webhook(let webhook?) = shared.backend.controlPlane.readLocal(.webhook(id)).content,
      webhook.isOpen
    else {
      errand.stop()
      errands[id] = nil
      return
    }
    if !errand.follow(webhook) {
      errand.stop()
      errands[id] = WebhookSubscription(webhook, at: self)
    }
  }

  // MARK: Events

  /// The events of a batch that can be posted.
  func parcels(of batch: EventBatch) -> [(type: String, parcel: WebhookDeliveryQueue.Payload)] {
    if let latest, latest.batch === batch { return latest.parcels }
    let parcels = batch.events.compactMap { event in
      event.parcel.map { (type: event.type, parcel: $0) }
    }
    latest = (batch, parcels)
    return parcels
  }
}

/// What the deliveries of webhooks came to since the node started.
struct WebhookCounters {
  var taken: UInt64 = 0
  var failed: UInt64 = 0
  var unwanted: UInt64 = 0

  mutating func count(_ outcome: WebhookDeliveryQueue.Outcome) {
    switch outcome {
    case .accepted: taken += 1
    case .failed, .deferred: failed += 1
    case .gone: unwanted += 1
    }
  }
}

extension WebhookDispatcher: MetricSource {
  package static let metrics: Metrics<WebhookDispatcher> = [
    "swarmoracle_webhooks": Metric("Webhooks delivered by this node.") { $0.errands.count },
    "swarmoracle_webhook_deliveries_total": Metric(
      "Webhook delivery attempts, by result.", by: "outcome",
      ("taken", \.counters.taken), ("failed", \.counters.failed),
      ("unwanted", \.counters.unwanted)),
    "swarmoracle_webhook_events_waiting": Metric(
      "Events queued for webhook delivery."
    ) { desk in
      desk.errands.values.reduce(0) { $0 + $1.courier.waiting.count }
    },
    "swarmoracle_webhook_events_dead": Metric(
      "Dead-lettered events of the webhooks that this node delivers."
    ) { desk in
      desk.errands.values.reduce(0) { $0 + $1.courier.progress.dead.count }
    },
  ]
}
