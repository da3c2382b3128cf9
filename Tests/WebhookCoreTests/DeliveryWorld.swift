import ControlCore
import Primitives
import Records
import Testing
import WebhookCore

/// A webhook with all its events, the control state that keeps how far it is, nodes that deliver it
/// one after the other, and its receiver.
struct DeliveryWorld {
  static let id = WebhookID(high: 0, low: 1)

  var random: Xoshiro256
  private(set) var state = ControlState(protocolVersion: WebhookSpec.protocolVersion)
  private var index: UInt64 = 0
  var milliseconds: UInt64 = 1_000_000
  /// Whether a cursor stands behind an event; one does behind the last.
  let ends: [Bool]
  /// How often the receiver has taken each event.
  private(set) var taken: [Int]
  private(set) var courier: WebhookDeliveryQueue
  /// What the present node has been shown of the events, and what the receiver has taken from it in
  /// their order.
  private var place = 0
  private var takenHere: Set<String> = []
  private var underWay: WebhookDeliveryQueue.Payload?

  init(seed: UInt64 = 0, ends: [Bool]) throws {
    random = Xoshiro256(seed: seed)
    self.ends = ends
    taken = Array(repeating: 0, count: ends.count)
    let terms = WebhookSpec(
      id: Self.id, owner: nil, url: "https://a.b", topics: ["ledger"], types: [],
      secret: Digest(words: 1, 2, 3, 4))
    var notices: [ControlNotice] = []
    index = 1
    _ = state.apply(
      ControlCommand(operation: .setWebhook(terms, after: "h0")), index: 1, into: &notices)
    courier = WebhookDeliveryQueue(try #require(state.webhook(Self.id)))
  }

  static func parcel(_ number: Int) -> WebhookDeliveryQueue.Payload {
    WebhookDeliveryQueue.Payload(event: "e\(number)", body: Array("{\"n\":\(number)}".utf8))
  }

  var webhook: Webhook { get throws { try #require(state.webhook(Self.id)) } }

  @discardableResult
  mutating func apply(_ news: WebhookUpdate) -> ControlOutcome {
    index += 1
    var notices: [ControlNotice] = []
    let command = ControlCommand(operation: .updateWebhooks([news]))
    return state.apply(command, index: index, into: &notices).outcome
  }

  // MARK: What happens

  /// Shows the node the next events: some, or what belongs together.
  mutating func feed(upTo count: Int = .max) {
    guard courier.hasRoom, place < ends.count else { return }
    var parcels: [WebhookDeliveryQueue.Payload] = []
    repeat {
      parcels.append(Self.parcel(place))
      place += 1
    } while parcels.count < count && !ends[place - 1]
    let hasRoom = courier.take(parcels, cursor: ends[place - 1] ? "h\(place)" : nil)
    #expect(hasRoom == courier.hasRoom)
  }

  /// Posts what is due; what that is.
  @discardableResult
  mutating func post() -> WebhookDeliveryQueue.Payload? {
    let next = courier.next(at: milliseconds)
    guard underWay == nil else {
      #expect(next == nil, "W2: two at a time")
      return nil
    }
    underWay = next
    if let next { #expect(!takenHere.contains(next.event), "\(next.event) comes again") }
    return next
  }

  /// Ends what is under way.
  mutating func end(_ outcome: WebhookDeliveryQueue.Outcome) throws {
    guard let parcel = underWay else { return }
    underWay = nil
    if outcome == .taken {
      try note(parcel)
      // What another node gave up in the middle of a batch may be sent again before the feed, which
      // begins before that batch, comes to it.
      let isListed = courier.progress.dead.contains { $0.event == parcel.event }
      if !isListed { takenHere.insert(parcel.event) }
    }
    courier.end(outcome, at: milliseconds)
  }

  private mutating func note(_ parcel: WebhookDeliveryQueue.Payload) throws {
    taken[try #require(Int(parcel.event.dropFirst()))] += 1
  }

  /// Finds the dead event that is sought.
  mutating func seek(isThere: Bool = true) throws {
    guard let event = courier.sought else { return }
    let number = try #require(Int(event.dropFirst()))
    courier.find(event, isThere ? Self.parcel(number) : nil, at: milliseconds)
  }

  /// Says how far it is, and looks whether that has arrived.
  mutating func tell(isLost: Bool = false) throws {
    let news = courier.tell()
    if !isLost { apply(news) }
    try follow()
  }

  mutating func follow() throws {
    if !courier.follow(try webhook) { try takeOver() }
  }

  /// Another node goes on from what the control state has. Nobody hears what came of the post that
  /// was under way.
  mutating func takeOver() throws {
    if let parcel = underWay, random.next(below: 2) == 0 { try note(parcel) }
    underWay = nil
    takenHere = []
    courier = WebhookDeliveryQueue(try webhook)
    place = try #require(Int(courier.progress.cursor.dropFirst()))
  }

  // MARK: What must be so

  /// Events before the place where a node would go on that nobody has, and that are not listed.
  var missing: [Int] {
    get throws {
      let progress = try webhook.progress
      let end = try #require(Int(progress.cursor.dropFirst()))
      return (0..<end).filter { number in
        taken[number] == 0 && !progress.dead.contains { $0.event == "e\(number)" }
      }
    }
  }
}
