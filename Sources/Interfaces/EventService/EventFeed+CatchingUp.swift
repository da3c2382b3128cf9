internal import SwarmBackend
internal import HandlerKit
internal import ExecutionCore
internal import FeedCore
internal import Primitives
internal import Records
internal import ServiceKit

/// Serving those who lack something, one by one, until they have what the others have.
extension EventFeed {
  /// Followers who are served in one turn of the loop, and the effort that all of them may cost
  /// there: some milliseconds, however far back they begin and however many rooms they follow.
  private static let servedAtOnce = 64
  private static let effortPerTurn = 8_192
  /// Telling an event costs as much as looking at so many.
  private static let effortPerEvent = 8
  /// Reads that are under way at a time: others read, too.
  private static let readsMax = 4
  /// Events of final blocks that are read at once.
  private static let finalEventsAtOnce = 256

  /// Has a follower wait for its turn.
  func enqueue(_ subscription: EventSubscription) {
    subscription.state = .queued
    queue.append(subscription)
    wake(at: backend.now)
  }

  /// Has a new follower join those who are level, when there is nothing that it lacks.
  func joinAtOnce(_ subscription: EventSubscription) -> Bool {
    let audience = subscription.audience
    guard audience.specialties != nil, audience.version == subscription.states,
      subscription.course.next(in: arrivals, before: audience.reached.place) == .end,
      !subscription.course.isAhead(of: audience.reached.position)
    else { return false }
    join(subscription)
    return true
  }

  private func join(_ subscription: EventSubscription) {
    subscription.state = .level
    subscription.moment = subscription.audience.moment
    subscription.audience.level.append(subscription)
  }

  func serve(at now: Instant) {
    if hasMoved, aheadServedAt + EventFeed.batchSpan <= now {
      hasMoved = false
      aheadServedAt = now
      let waiting = ahead
      ahead = []
      for subscription in waiting where subscription.state == .ahead { enqueue(subscription) }
    }
    effort = EventFeed.effortPerTurn
    var servedCount = 0
    for subscription in Array(queue.prefix(EventFeed.servedAtOnce)) {
      guard effort > 0 else { break }
      servedCount += 1
      if subscription.state == .queued { serve(subscription) }
    }
    queue.removeFirst(servedCount)
  }

  private func serve(_ subscription: EventSubscription) {
    let rest = subscription.rest
    subscription.rest = []
    if !rest.isEmpty, !give(rest, to: subscription) { return }
    let audience = subscription.audience
    guard audience.specialties != nil else {
      subscription.state = .reading
      audience.waiting.append(subscription)
      return
    }
    let goal = settle(audience)
    switch subscription.course.next(in: arrivals, before: goal.place) {
    case .arrival, .end: show(subscription, before: goal)
    case .bundles, .blocks:
      subscription.state = .reading
      readers.append(subscription)
      readNext()
    case .reset(let parts, let reason): reset(subscription, parts, reason)
    }
  }

  /// Shows a follower what comes next of what is kept; at the end it gets the states, too.
  private func show(
    _ subscription: EventSubscription, before goal: (place: UInt64, position: SwarmPosition)
  ) {
    let audience = subscription.audience
    var draft = BatchDraft()
    while effort > 0, !draft.isFull,
      subscription.course.next(in: arrivals, before: goal.place) == .arrival
    {
      effort -= 1
      guard let occurrence = subscription.course.read(from: arrivals) else { continue }
      add(occurrence, for: audience, to: &draft)
    }
    var isBookmarkDue = false
    if subscription.course.next(in: arrivals, before: goal.place) == .end {
      if subscription.states != audience.version {
        subscription.states = audience.version
        for state in audience.states {
          for event in state.events { draft.add(event, in: state.room) }
        }
      }
      isBookmarkDue = subscription.cursor != subscription.course.seen
      if subscription.course.isAhead(of: goal.position) {
        subscription.state = .ahead
        ahead.append(subscription)
        let span = EventFeed.lookSpan * EventFeed.looksPerBookmark
        isBookmarkDue = isBookmarkDue && subscription.servedAt + span <= backend.now
      } else {
        join(subscription)
      }
    }
    let isGoingOn = subscription.state == .queued
    if draft.count > 0 || isBookmarkDue {
      guard give(draft, to: subscription) else { return }
    }
    if isGoingOn { enqueue(subscription) }
  }

  private func add(
    _ occurrence: FeedUpdate, for audience: SubscriberGroup, to draft: inout BatchDraft
  ) {
    for subject in occurrence.subjects(at: shared) {
      effort -= 1
      guard let room = audience.room(of: subject, in: occurrence),
        let event = occurrence.event(at: subject.place, by: shared)
      else { continue }
      effort -= EventFeed.effortPerEvent
      draft.add(event, in: room)
    }
  }

  private func give(_ draft: BatchDraft, to subscription: EventSubscription) -> Bool {
    give(
      draft.batches(cursor: subscription.course.seen, orBookmarkOf: subscription.rooms[0]),
      to: subscription)
  }

  /// Has a follower go on from the present, and tells it so (E5).
  private func reset(
    _ subscription: EventSubscription, _ parts: PositionParts, _ reason: ResetReason
  ) {
    counters.count(reason)
    let present = settle(subscription.audience)
    subscription.course.move(parts, to: present.position, before: present.place)
    // It gets the new cursor and all states with the next batch.
    subscription.cursor = SwarmPosition()
    subscription.states = 0
    for room in subscription.rooms where !room.parts.isDisjoint(with: parts) {
      subscription.follower?.reset(room, reason.rawValue)
    }
    if subscription.state != .over { enqueue(subscription) }
  }

  // MARK: The disk

  private func readNext() {
    while reads < EventFeed.readsMax, !readers.isEmpty {
      let subscription = readers.removeFirst()
      guard subscription.state == .reading else { continue }
      switch subscription.course.next(in: arrivals, before: arrivals.end) {
      case .bundles: readBundles(for: subscription)
      case .blocks: readBlocks(for: subscription)
      case .arrival, .end, .reset: enqueue(subscription)
      }
    }
  }

  private func readBundles(for subscription: EventSubscription) {
    reads += 1
    backend.bundles(after: subscription.course.seen) { [weak self] result in
      self?.take(result, for: subscription) { $0.show($1, to: subscription) }
    }
  }

  /// Shows a follower bundles from the disk; false when what comes next is not among them.
  private func show(_ bundles: [SignedBundle], to subscription: EventSubscription) -> Bool {
    var draft = BatchDraft()
    var hasNext = false
    for bundle in bundles {
      let header = bundle.header
      // What has not been told to this thread comes with the arrivals.
      guard arrivals.contains(header.lane, header.number) else { break }
      hasNext = true
      let isNew = subscription.course.read(
        .lane(header.lane), to: header.number, operationCount: header.operationCount)
      if isNew { add(FeedUpdate(.bundle(bundle)), for: subscription.audience, to: &draft) }
      guard draft.isFull else { continue }
      // Who has no room for more reads the rest again later: it would be kept for each of them.
      guard give(draft, to: subscription) else { return true }
      draft = BatchDraft()
    }
    if draft.count > 0 { _ = give(draft, to: subscription) }
    return hasNext
  }

  private func readBlocks(for subscription: EventSubscription) {
    guard let finality = shared.finality else { return enqueue(subscription) }
    reads += 1
    let height = subscription.course.seen.height
    finality.finalEvents(after: height, limit: EventFeed.finalEventsAtOnce) { [weak self] result in
      self?.take(result, for: subscription) { feed, found in
        let last = min(found.through, feed.arrivals.position.height)
        guard found.isWhole, last > height else { return false }
        let events = found.events.filter { $0.height > height && $0.height <= last }
        var draft = BatchDraft()
        feed.add(FeedUpdate(.block(events)), for: subscription.audience, to: &draft)
        _ = subscription.course.read(.height, to: last, operationCount: events.count)
        if draft.count > 0 { _ = feed.give(draft, to: subscription) }
        return true
      }
    }
  }

  /// Goes on with what was read for a follower; `show` gives it that, or says that it is not what
  /// comes next.
  private func take<Found>(
    _ result: Result<Found, ReadFault>, for subscription: EventSubscription,
    _ show: (EventFeed, Found) -> Bool
  ) {
    reads -= 1
    defer { readNext() }
    guard subscription.state == .reading else { return }
    switch result {
    case .success(let found):
      subscription.state = .queued
      guard show(self, found) else {
        return reset(subscription, subscription.course.parts, .expired)
      }
      // Unless it has left, or has no room for more.
      if subscription.state == .queued { enqueue(subscription) }
    case .failure(.notHeld): reset(subscription, subscription.course.parts, .expired)
    case .failure(.busy), .failure(.moved), .failure(.failed):
      // It is tried again as soon as something has come, or in a second.
      subscription.state = .ahead
      ahead.append(subscription)
    }
  }
}
