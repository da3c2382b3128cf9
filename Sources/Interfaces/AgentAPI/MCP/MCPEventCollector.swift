internal import EventService
internal import AgentService
internal import JSONText
internal import Primitives
internal import Records
internal import ServiceKit

/// A long poll for events: it waits for the first one, and briefly for more, then responds once.
final class MCPEventCollector: EventSubscriber {
  /// The declaration of the tool's arguments.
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
        "waitSeconds", .integer(1...25), defaultValue: "4", "Seconds to wait for the first event."),
    ])

  /// The parsed arguments.
  struct Options {
    let topics: [Topic]
    let after: SwarmPosition?
    let timeout: TimeSpan

    init(_ arguments: [JSONMember]) throws(APIProblem) {
      let values = try endpoint.query.read(.object(arguments)).get()
      var topics: [Topic] = []
      if case .texts(let names)? = values["rooms"] {
        for name in names {
          guard let topic = Topic(name) else {
            throw APIProblem(
              field: "rooms", rule: "choice",
              "may only contain: questions, question:ID, agent:ID, leaderboard, ledger, cluster")
          }
          if !topics.contains(topic) { topics.append(topic) }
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
      self.topics = topics
      self.after = after
      timeout = .seconds(seconds)
    }
  }

  /// The limits of one response; the rest is left for the next call.
  private static let eventsMax = 64
  private static let bytesMax = 64 << 10
  /// The time to wait for more events after the first.
  private static let lingerDelay = TimeSpan.milliseconds(150)

  private let service: AgentService
  private let options: Options
  private let credentials: Credentials
  private let deadline: Instant
  private let timer: MCPTimer
  private var subscription: EventSubscription?
  private var done: ((Result<[UInt8], APIProblem>) -> Void)?
  private var events: [FeedEvent] = []
  private var byteCount = 0
  private var resets: [(topic: Topic, reason: String)] = []
  /// Whether the last batch had a cursor, so that no delivery is partial.
  private var isAtCursor = true
  /// Whether the linger timer is running.
  private var isEnding = false

  init(_ service: AgentService, _ options: Options, by credentials: Credentials) {
    self.service = service
    self.options = options
    self.credentials = credentials
    deadline = service.backend.now + options.timeout
    timer = MCPTimer(service.backend.requestWaits)
  }

  /// Starts the poll. `done` receives the events and their cursor as a JSON object, once, in a
  /// later loop iteration.
  func begin(done: @escaping (Result<[UInt8], APIProblem>) -> Void) {
    do throws(APIProblem) {
      subscription = try service.events.subscribe(
        options.topics, after: options.after, by: credentials, self)
      self.done = done
      timer.set(at: deadline) { [self] in end() }
    } catch {
      service.backend.later { done(.failure(error)) }
    }
  }

  func receive(_ batch: EventBatch) -> Bool {
    guard done != nil else { return false }
    events += batch.events
    byteCount += batch.events.reduce(0) { $0 + $1.json.count }
    isAtCursor = batch.cursor != nil
    guard !events.isEmpty, isAtCursor else { return true }
    let isFull =
      events.count >= MCPEventCollector.eventsMax || byteCount >= MCPEventCollector.bytesMax
    if isFull {
      timer.set(at: service.backend.now) { [self] in end() }
    } else {
      scheduleEnd()
    }
    return !isFull
  }

  func reset(_ topic: Topic, _ reason: String) {
    guard done != nil else { return }
    resets.append((topic, reason))
    scheduleEnd()
  }

  private func scheduleEnd() {
    guard !isEnding else { return }
    isEnding = true
    timer.set(at: min(deadline, service.backend.now + MCPEventCollector.lingerDelay)) {
      [self] in
      // Waits for the rest of a partial delivery, up to the deadline.
      if isAtCursor || service.backend.now >= deadline { return end() }
      isEnding = false
      scheduleEnd()
    }
  }

  private func end() {
    guard let done, let subscription else { return }
    self.done = nil
    self.subscription = nil
    timer.clear()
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
    writer.writeField("cursor", cursor.description)
    if !resets.isEmpty {
      writer.key("missed")
      writer.beginArray()
      for reset in resets {
        writer.beginObject()
        writer.writeField("room", reset.topic.name)
        writer.writeField("reason", reset.reason)
        writer.endObject()
      }
      writer.endArray()
    }
    writer.endObject()
    return writer.bytes
  }
}
