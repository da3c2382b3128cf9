import ControlCore
import Primitives
import Records
import Testing
import WebhookCore

/// A model of one webhook: its events, the control state that stores its progress, the successive
/// nodes that deliver it, and its receiver.
struct DeliveryHarness {
  static let id = WebhookID(high: 0, low: 1)

  var random: Xoshiro256
  private(set) var state = ControlState(protocolVersion: ProtocolVersion.latest)
  private var index: UInt64 = 0
  var milliseconds: UInt64 = 1_000_000
  /// Whether a cursor follows each event; always true for the last.
  let hasCursor: [Bool]
  /// The number of times that the receiver has accepted each event.
  private(set) var deliveryCounts: [Int]
  private(set) var queue: WebhookDeliveryQueue
  /// The index of the next event to feed to the current node.
  private var nextEvent = 0
  private var deliveredByNode: Set<String> = []
  private var inFlight: WebhookDeliveryQueue.Payload?

  init(seed: UInt64 = 0, hasCursor: [Bool]) throws {
    random = Xoshiro256(seed: seed)
    self.hasCursor = hasCursor
    deliveryCounts = Array(repeating: 0, count: hasCursor.count)
    let terms = WebhookSpec(
      id: Self.id, owner: nil, url: "https://a.b", topics: ["ledger"], types: [],
      secret: Digest(words: 1, 2, 3, 4))
    var notices: [ControlNotice] = []
    index = 1
    _ = state.apply(
      ControlCommand(operation: .setWebhook(terms, after: "h0")), index: 1, into: &notices)
    queue = WebhookDeliveryQueue(try #require(state.webhook(Self.id)))
  }

  static func payload(_ number: Int) -> WebhookDeliveryQueue.Payload {
    WebhookDeliveryQueue.Payload(event: "e\(number)", body: Array("{\"n\":\(number)}".utf8))
  }

  var webhook: Webhook { get throws { try #require(state.webhook(Self.id)) } }

  @discardableResult
  mutating func apply(_ update: WebhookUpdate) -> ControlOutcome {
    index += 1
    var notices: [ControlNotice] = []
    let command = ControlCommand(operation: .updateWebhooks([update]))
    return state.apply(command, index: index, into: &notices).outcome
  }

  // MARK: Actions

  /// Feeds the node up to `count` events, stopping at the next cursor.
  mutating func feed(upTo count: Int = .max) {
    guard queue.hasCapacity, nextEvent < hasCursor.count else { return }
    var payloads: [WebhookDeliveryQueue.Payload] = []
    repeat {
      payloads.append(Self.payload(nextEvent))
      nextEvent += 1
    } while payloads.count < count && !hasCursor[nextEvent - 1]
    let hasCapacity = queue.enqueue(
      payloads, cursor: hasCursor[nextEvent - 1] ? "h\(nextEvent)" : nil)
    #expect(hasCapacity == queue.hasCapacity)
  }

  /// Starts the next due delivery and returns its payload.
  @discardableResult
  mutating func post() -> WebhookDeliveryQueue.Payload? {
    let next = queue.next(at: milliseconds)
    guard inFlight == nil else {
      #expect(next == nil, "W2: two at a time")
      return nil
    }
    inFlight = next
    if let next { #expect(!deliveredByNode.contains(next.event), "\(next.event) comes again") }
    return next
  }

  /// Completes the in-flight delivery.
  mutating func complete(_ outcome: WebhookDeliveryQueue.Outcome) throws {
    guard let payload = inFlight else { return }
    inFlight = nil
    if outcome == .accepted {
      try recordDelivery(payload)
      // An event that another node dead-lettered mid-batch may be redelivered before the feed,
      // which restarts at that batch, reaches it.
      let isDeadLetter = queue.progress.dead.contains { $0.event == payload.event }
      if !isDeadLetter { deliveredByNode.insert(payload.event) }
    }
    queue.complete(outcome, at: milliseconds)
  }

  private mutating func recordDelivery(_ payload: WebhookDeliveryQueue.Payload) throws {
    deliveryCounts[try #require(Int(payload.event.dropFirst()))] += 1
  }

  /// Supplies the dead letter that the queue has requested.
  mutating func loadDeadLetter(isAvailable: Bool = true) throws {
    guard let event = queue.nextLookup else { return }
    let number = try #require(Int(event.dropFirst()))
    queue.completeLookup(event, isAvailable ? Self.payload(number) : nil, at: milliseconds)
  }

  /// Reports progress to the control state, unless the update is lost, then reconciles with it.
  mutating func saveProgress(isLost: Bool = false) throws {
    let update = queue.reportProgress()
    if !isLost { apply(update) }
    try reconcile()
  }

  mutating func reconcile() throws {
    if !queue.reconcile(try webhook) { try failOver() }
  }

  /// Resumes on another node from the control state. The result of any in-flight delivery is lost.
  mutating func failOver() throws {
    if let payload = inFlight, random.next(below: 2) == 0 { try recordDelivery(payload) }
    inFlight = nil
    deliveredByNode = []
    queue = WebhookDeliveryQueue(try webhook)
    nextEvent = try #require(Int(queue.progress.cursor.dropFirst()))
  }

  // MARK: Invariants

  /// Events before the saved cursor that are neither delivered nor dead-lettered.
  var missing: [Int] {
    get throws {
      let progress = try webhook.progress
      let complete = try #require(Int(progress.cursor.dropFirst()))
      return (0..<complete).filter { number in
        deliveryCounts[number] == 0 && !progress.dead.contains { $0.event == "e\(number)" }
      }
    }
  }
}
