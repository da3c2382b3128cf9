internal import EventService
internal import AgentService
internal import JSONText
internal import Primitives
internal import Records
internal import ServiceKit

/// Collects what happens in rooms for one answer: what comes close together, after a wait for the
/// first of it.
final class MCPEventCollection: EventFollower {
  /// What a client may say.
  static let endpoint = ServiceEndpoint(
    ofProtocol: "events", "Returns the events of the given topics.", policy: .gateway,
    query: [
      FieldRule(
        "rooms", .lines(each: 1...64, count: 1...16), isRequired: true,
        "The topics, such as questions or question:ID."),
      FieldRule(
        "after", .token(1...8_192),
        "The cursor from the previous call. Omit to get only new events."),
      FieldRule(
        "waitSeconds", .integer(1...25), fallback: "4", "Seconds to wait for the first event."),
    ])

  /// What a client asks for.
  struct Wanted {
    let rooms: [Room]
    let after: SwarmPosition?
    let span: TimeSpan

    init(_ arguments: [JSONMember]) throws(APIProblem) {
      let values = try endpoint.query.read(.object(arguments)).get()
      var rooms: [Room] = []
      if case .texts(let names)? = values["rooms"] {
        for name in names {
          guard let room = Room(name) else {
            throw APIProblem(
              field: "rooms", rule: "choice",
              "may only contain: questions, question:ID, agent:ID, leaderboard, ledger, cluster")
          }
          if !rooms.contains(room) { rooms.append(room) }
        }
      }
      var after: SwarmPosition?
      if case .text(let text)? = values["after"] {
        guard let position = SwarmPosition(text) else {
          throw APIProblem(
            field: "after", rule: "format",
            "is not a valid cursor; use the one from the previous call, or omit it to start now")
        }
        after = position
      }
      var seconds: UInt64 = 4
      if case .integer(let number)? = values["waitSeconds"] { seconds = UInt64(number) }
      self.rooms = rooms
      self.after = after
      span = .seconds(seconds)
    }
  }

  /// Events and bytes after which the rest is left for the next call.
  private static let eventsMax = 64
  private static let bytesMax = 64 << 10
  /// How long more is waited for once something has come.
  private static let gatheringSpan = TimeSpan.milliseconds(150)

  private let service: AgentService
  private let wanted: Wanted
  private let credentials: Credentials
  private let deadline: Instant
  private let alarm: MCPAlarm
  private var subscription: EventSubscription?
  private var done: ((Result<[UInt8], APIProblem>) -> Void)?
  private var events: [FeedEvent] = []
  private var byteCount = 0
  private var resets: [(room: Room, reason: String)] = []
  /// Whether nothing is missing of what belongs together.
  private var isWhole = true
  /// Whether something has come, so that the end is near.
  private var isEnding = false

  init(_ service: AgentService, _ wanted: Wanted, by credentials: Credentials) {
    self.service = service
    self.wanted = wanted
    self.credentials = credentials
    deadline = service.backend.now + wanted.span
    alarm = MCPAlarm(service.backend.requestWaits)
  }

  /// Begins; `done` gets the events with their cursor as a JSON object, once and in a later turn of
  /// the loop.
  func begin(done: @escaping (Result<[UInt8], APIProblem>) -> Void) {
    do throws(APIProblem) {
      subscription = try service.events.follow(
        wanted.rooms, after: wanted.after, by: credentials, self)
      self.done = done
      alarm.set(at: deadline) { [self] in end() }
    } catch {
      service.backend.later { done(.failure(error)) }
    }
  }

  func take(_ batch: EventBatch) -> Bool {
    guard done != nil else { return false }
    events += batch.events
    byteCount += batch.events.reduce(0) { $0 + $1.json.count }
    isWhole = batch.cursor != nil
    guard !events.isEmpty, isWhole else { return true }
    let isFull =
      events.count >= MCPEventCollection.eventsMax || byteCount >= MCPEventCollection.bytesMax
    if isFull {
      alarm.set(at: service.backend.now) { [self] in end() }
    } else {
      endSoon()
    }
    return !isFull
  }

  func reset(_ room: Room, _ reason: String) {
    guard done != nil else { return }
    resets.append((room, reason))
    endSoon()
  }

  private func endSoon() {
    guard !isEnding else { return }
    isEnding = true
    alarm.set(at: min(deadline, service.backend.now + MCPEventCollection.gatheringSpan)) {
      [self] in
      // What belongs together is waited for, as long as there is time.
      if isWhole || service.backend.now >= deadline { return end() }
      isEnding = false
      endSoon()
    }
  }

  private func end() {
    guard let done, let subscription else { return }
    self.done = nil
    self.subscription = nil
    alarm.clear()
    let cursor = subscription.cursor
    subscription.cancel()
    done(.success(text(cursor)))
  }

  private func text(_ cursor: SwarmPosition) -> [UInt8] {
    var writer = JSONWriter(capacity: byteCount + 512)
    writer.beginObject()
    writer.key("events")
    writer.beginArray()
    for event in events { writer.raw(event.json) }
    writer.endArray()
    writer.member("cursor", cursor.description)
    if !resets.isEmpty {
      writer.key("missed")
      writer.beginArray()
      for reset in resets {
        writer.beginObject()
        writer.member("room", reset.room.name)
        writer.member("reason", reset.reason)
        writer.endObject()
      }
      writer.endArray()
    }
    writer.endObject()
    return writer.bytes
  }
}
