internal import HandlerKit
internal import IdentityService
internal import FeedCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// Telling those who have the same what comes next.
extension EventFeed {
  /// Takes note that an audience has something to say when its time has come.
  func hasNews(_ audience: SubscriberGroup) {
    guard !audience.isSpeaking else { return }
    audience.isSpeaking = true
    speaking.append(audience)
  }

  /// When an audience is told what is new, and when it is asked what is so.
  private func times(_ audience: SubscriberGroup) -> (telling: Instant, asking: Instant) {
    let due = audience.sentAt + EventFeed.batchSpan
    return (
      audience.asked > 0 ? max(due, audience.askedAt + EventFeed.statesSpan) : due,
      max(due, audience.askedAt + EventFeed.batchSpan)
    )
  }

  /// When an audience comes next that has something to say.
  func due(_ audience: SubscriberGroup) -> Instant {
    let times = times(audience)
    return audience.news.isEmpty && audience.changed.isEmpty ? times.asking : times.telling
  }

  func speak(at now: Instant) {
    let waiting = speaking
    speaking = []
    var inquiry = Inquiry()
    for audience in waiting {
      audience.isSpeaking = false
      guard !audience.members.isEmpty else { continue }
      if audience.asked == 0, times(audience).asking <= now {
        inquiry.add(audience.moved, for: audience)
        audience.asked = audience.moved.count
        if audience.asked > 0 { audience.askedAt = now }
        audience.moved = []
      }
      if times(audience).telling <= now { speak(to: audience, at: now) }
      // Who is being asked is heard again when the answer comes.
      let isOpen = !audience.news.isEmpty || !audience.changed.isEmpty
      if isOpen || audience.asked == 0 && !audience.moved.isEmpty { hasNews(audience) }
    }
    find(inquiry)
  }

  /// Gives all who are level what is new (E6), each time from one arrival to another (E2).
  private func speak(to audience: SubscriberGroup, at now: Instant) {
    var draft = BatchDraft()
    if !audience.level.isEmpty {
      for news in audience.news {
        if let event = news.occurrence.event(at: news.place, by: shared) {
          draft.add(event, in: news.room)
        }
      }
      for state in audience.states where audience.changed.contains(state.room) {
        for event in state.events { draft.add(event, in: state.room) }
      }
    }
    audience.news = []
    audience.changed = []
    settle(audience)
    if draft.count > 0 { tell(audience, draft, at: now) }
  }

  /// Moves the cursors of those who are level when nothing else has.
  func bookmark(_ audience: SubscriberGroup, at now: Instant) {
    guard !audience.level.isEmpty, audience.news.isEmpty, audience.changed.isEmpty else { return }
    if settle(audience).position.limited(to: audience.parts) != audience.cursor {
      tell(audience, BatchDraft(), at: now)
    }
  }

  private func tell(_ audience: SubscriberGroup, _ draft: BatchDraft, at now: Instant) {
    audience.cursor = audience.reached.position.limited(to: audience.parts)
    audience.sentAt = now
    audience.moment += 1
    let batches = draft.batches(cursor: audience.cursor, orBookmarkOf: audience.rooms[0])
    for subscription in audience.level where subscription.state == .level {
      subscription.states = audience.version
      give(batches, to: subscription)
    }
  }

  /// Where those who are level are. While there is nothing new for them that is the present.
  @discardableResult
  func settle(_ audience: SubscriberGroup) -> (place: UInt64, position: SwarmPosition) {
    if audience.news.isEmpty { audience.reached = (arrivals.end, arrivals.position) }
    return audience.reached
  }

  /// Gives a follower batches; whether it takes more.
  @discardableResult
  func give(_ batches: [EventBatch], to subscription: EventSubscription) -> Bool {
    subscription.moment = 0
    subscription.servedAt = backend.now
    for (index, batch) in batches.enumerated() {
      if index == batches.count - 1, subscription.state == .level {
        subscription.moment = subscription.audience.moment
      }
      if let cursor = batch.cursor { subscription.cursor = cursor }
      counters.batches += 1
      counters.events += UInt64(batch.events.count)
      let takesMore = subscription.follower?.take(batch) ?? false
      if subscription.state == .over { return false }
      guard takesMore else {
        leaveLevel(subscription)
        subscription.state = .full
        subscription.rest = Array(batches[(index + 1)...])
        return false
      }
    }
    return true
  }

  /// Has a follower served by itself from where those are who are level.
  func leaveLevel(_ subscription: EventSubscription) {
    guard subscription.state == .level else { return }
    let audience = subscription.audience
    audience.level.removeAll { $0 === subscription }
    subscription.course.move(
      audience.parts, to: audience.reached.position, before: audience.reached.place)
    if audience.level.isEmpty { audience.news = [] }
  }

  // MARK: States

  /// Finds out what is so in rooms where something moved, and tells those who asked.
  private func find(_ inquiry: Inquiry) {
    for (room, audiences) in inquiry.rooms {
      states(of: room) { [weak self] events in
        for audience in audiences { self?.take(events, in: room, for: audience) }
      }
    }
  }

  private func take(_ events: [FeedEvent], in room: Room, for audience: SubscriberGroup) {
    audience.asked -= 1
    let isNew = audience.note(events, in: room)
    guard isNew || audience.asked == 0, !audience.members.isEmpty else { return }
    hasNews(audience)
    wake(at: backend.now)
  }

  /// Reads what the agents among the rooms of a new audience are good at.
  func readSpecialties(of audience: SubscriberGroup) {
    let queries = audience.agents.map(Query.agent)
    shared.reader.read(queries.map(\.statement)) { [weak self] result in
      var specialties: [AgentID: [QuestionCategory]] = [:]
      for agent in audience.agents { specialties[agent] = [] }
      // An agent of which nothing can be read hears of every question, as one without specialties.
      for (query, rows) in zip(queries, (try? result.get()) ?? []) {
        guard let row = try? rows.first.map(query.decode) else { continue }
        specialties[row.agent] = row.registration.specialties
      }
      audience.specialties = specialties
      let waiting = audience.waiting
      audience.waiting = []
      for subscription in waiting where subscription.state == .reading {
        self?.enqueue(subscription)
      }
    }
  }
}

/// Rooms of which is to be found out what is so: each once, however many audiences ask.
private struct Inquiry {
  private(set) var rooms: [(room: Room, audiences: [SubscriberGroup])] = []
  private var places: [Room: Int] = [:]

  mutating func add(_ moved: [Room], for audience: SubscriberGroup) {
    for room in moved {
      if let place = places[room] {
        rooms[place].audiences.append(audience)
      } else {
        places[room] = rooms.count
        rooms.append((room, [audience]))
      }
    }
  }
}
