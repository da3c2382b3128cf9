internal import SwarmBackend
internal import HandlerKit
internal import SwarmState
internal import ControlCore
internal import JSONText
internal import Primitives
internal import Records
internal import ServiceKit
internal import WebhookCore

/// One webhook that this node delivers: hears what happens in its rooms and has it posted.
final class WebhookSubscription: EventFollower {
  private unowned let desk: WebhookDispatcher
  private(set) var courier: WebhookDeliveryQueue
  /// When it was last said how far it is.
  private(set) var toldAt = Instant.origin
  private var subscription: EventSubscription?
  private var search: EventSearch?
  /// Whether the feed waits for room here.
  private var isFull = false
  private var isOver = false

  init(_ webhook: Webhook, at desk: WebhookDispatcher) {
    self.desk = desk
    courier = WebhookDeliveryQueue(webhook)
  }

  private var shared: SharedServices { desk.shared }
  private var milliseconds: UInt64 { shared.backend.wallMilliseconds }
  private var rooms: [Room] { courier.terms.topics.compactMap { Room($0) } }

  /// Whose events they are; `nil` while this node does not know the agent.
  private var credentials: Credentials? {
    guard let owner = courier.terms.owner else { return Credentials(isOperator: true) }
    return shared.backend.lookUp { $0.agent(owner) }.map { Credentials(agent: $0) }
  }

  /// Goes on from what the control state has; false when somebody else has delivered since.
  func follow(_ webhook: Webhook) -> Bool { courier.reconcile(webhook) }

  /// Says how far it is.
  func tell() -> WebhookUpdate {
    toldAt = shared.backend.now
    return courier.reportProgress()
  }

  /// Ends it; what is under way may still arrive.
  func stop() {
    isOver = true
    subscription?.cancel()
    search?.stop()
  }

  /// Does what is due.
  func goOn() {
    guard !isOver else { return }
    // Deliveries continue from their cursor when the suspension is lifted.
    if let owner = courier.terms.owner, shared.backend.isSuspended(owner) { return }
    if subscription == nil, let credentials {
      // What stands against it may pass, such as too many followers: it is tried again.
      subscription = try? desk.events.follow(
        rooms, after: SwarmPosition(courier.progress.cursor), by: credentials, self)
    }
    if let parcel = courier.next(at: milliseconds) { post(parcel) }
    seek()
  }

  private func post(_ parcel: WebhookDeliveryQueue.Payload) {
    let terms = courier.terms
    guard let url = WebhookURL(terms.url), url.isEncrypted || shared.webhookHosts.isAllowlisted(url.host)
    else {
      // Another node has taken it, whose operator allows more.
      courier.complete(.failed(.addressRefused), at: milliseconds)
      return
    }
    let message = WebhookMessage(parcel, for: terms, to: url.host, at: milliseconds / 1_000)
    desk.backend.post(message) { [weak self] in self?.end($0) }
  }

  private func end(_ outcome: WebhookDeliveryQueue.Outcome) {
    guard !isOver else { return }
    desk.counters.count(outcome)
    courier.complete(outcome, at: milliseconds)
    if isFull, courier.hasCapacity {
      isFull = false
      subscription?.resume()
    }
    goOn()
  }

  /// Looks for a dead event that is to be sent again.
  private func seek() {
    if let search {
      search.look()
      return
    }
    guard let event = courier.nextLookup, let credentials else { return }
    let search = EventSearch(event) { [weak self] parcel in
      guard let self, !self.isOver else { return }
      self.search = nil
      courier.completeLookup(event, parcel, at: milliseconds)
      // In a later turn: this one may be the feed's.
      shared.backend.later { [weak self] in self?.goOn() }
    }
    self.search = search
    search.begin(in: rooms, by: credentials, at: desk.events)
  }

  // MARK: Events

  func take(_ batch: EventBatch) -> Bool {
    let types = courier.terms.types
    let wanted = desk.parcels(of: batch).filter { types.isEmpty || types.contains($0.type) }
    isFull = !courier.enqueue(wanted.map(\.parcel), cursor: batch.cursor?.description)
    goOn()
    return !isFull
  }

  /// Events are lost: the receiver is told, as any other follower is.
  func reset(_ room: Room, _ reason: String) {
    var writer = JSONWriter()
    writer.beginObject()
    writer.key("type")
    writer.string("reset")
    writer.key("timestamp")
    writer.timestamp(milliseconds)
    writer.key("data")
    writer.value(["room": .string(room.name), "reason": .string(reason)])
    writer.endObject()
    let name = "reset-\(room.name)-\(milliseconds)"
    // The feed goes on whether or not there is room: this comes instead of all that was missed.
    _ = courier.enqueue(
      [WebhookDeliveryQueue.Payload(event: name, body: writer.bytes)], cursor: nil)
    goOn()
  }
}
