internal import ExecutionCore
internal import FeedCore
internal import HandlerKit
internal import IdentityService
internal import Operations
internal import Platform
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

/// Delivery of shared batches to caught-up subscribers.
extension EventFeed {
  /// Schedules a group that has pending events or states.
  func scheduleFlush(_ group: SubscriberGroup) {
    guard !group.isScheduled else { return }
    group.isScheduled = true
    scheduledGroups.append(group)
  }

  /// Returns the earliest times of a group's next batch and next state refresh.
  private func deadlines(_ group: SubscriberGroup) -> (flush: Instant, refresh: Instant) {
    let deadline = group.sentAt + EventFeed.batchInterval
    return (
      group.refreshesInFlight > 0
        ? max(deadline, group.refreshStartedAt + EventFeed.statesTimeout) : deadline,
      max(deadline, group.refreshStartedAt + EventFeed.batchInterval)
    )
  }

  /// Returns the time at which a scheduled group is due.
  func deadline(_ group: SubscriberGroup) -> Instant {
    let deadlines = deadlines(group)
    return group.pendingEvents.isEmpty && group.changedTopics.isEmpty
      ? deadlines.refresh : deadlines.flush
  }

  func flush(at now: Instant) {
    let dueGroups = scheduledGroups
    scheduledGroups = []
    var refresh = StateRefresh()
    for group in dueGroups {
      group.isScheduled = false
      guard !group.members.isEmpty else { continue }
      if group.refreshesInFlight == 0, deadlines(group).refresh <= now {
        refresh.add(group.dirtyTopics, for: group)
        group.refreshesInFlight = group.dirtyTopics.count
        if group.refreshesInFlight > 0 { group.refreshStartedAt = now }
        group.dirtyTopics = []
      }
      if deadlines(group).flush <= now { flush(to: group, at: now) }
      // A group with a refresh in flight is rescheduled when the refresh completes.
      let hasPending = !group.pendingEvents.isEmpty || !group.changedTopics.isEmpty
      if hasPending || group.refreshesInFlight == 0 && !group.dirtyTopics.isEmpty {
        scheduleFlush(group)
      }
    }
    perform(refresh)
  }

  /// Sends pending events, then states (E6), to caught-up subscribers, in whole updates (E2).
  private func flush(to group: SubscriberGroup, at now: Instant) {
    var builder = BatchBuilder()
    if !group.caughtUp.isEmpty {
      for pending in group.pendingEvents {
        if let event = pending.update.event(at: pending.index, by: shared) {
          builder.add(event, in: pending.topic)
        }
      }
      for state in group.states where group.changedTopics.contains(state.topic) {
        for event in state.events { builder.add(event, in: state.topic) }
      }
    }
    group.pendingEvents = []
    group.changedTopics = []
    advance(group)
    if builder.count > 0 { broadcast(group, builder, at: now) }
  }

  /// Advances the cursors of caught-up subscribers that have had no events.
  func bookmark(_ group: SubscriberGroup, at now: Instant) {
    guard !group.caughtUp.isEmpty, group.pendingEvents.isEmpty, group.changedTopics.isEmpty else {
      return
    }
    if advance(group).position.limited(to: group.parts) != group.cursor {
      broadcast(group, BatchBuilder(), at: now)
    }
  }

  private func broadcast(_ group: SubscriberGroup, _ builder: BatchBuilder, at now: Instant) {
    group.cursor = group.head.position.limited(to: group.parts)
    group.sentAt = now
    group.sequence += 1
    let batches = builder.batches(cursor: group.cursor, orBookmarkOf: group.topics[0])
    for subscription in group.caughtUp where subscription.state == .caughtUp {
      subscription.statesVersion = group.statesVersion
      deliver(batches, to: subscription)
    }
  }

  /// Returns the position of the caught-up subscribers, after advancing it to the head of the feed
  /// if no events are pending.
  @discardableResult
  func advance(_ group: SubscriberGroup) -> (index: UInt64, position: SwarmPosition) {
    if group.pendingEvents.isEmpty { group.head = (arrivals.end, arrivals.position) }
    return group.head
  }

  /// Delivers batches to a subscriber, and returns whether it accepts more.
  @discardableResult
  func deliver(_ batches: [EventBatch], to subscription: EventSubscription) -> Bool {
    subscription.sequence = 0
    subscription.servedAt = backend.now
    let erasures = backend.finalSummary.erasures
    for (index, rendered) in batches.enumerated() {
      var batch = rendered.applying(erasures)
      if !subscription.includesMemories { batch = batch.withoutMemories }
      if batch.events.isEmpty, batch.cursor == nil { continue }
      if index == batches.count - 1, subscription.state == .caughtUp {
        subscription.sequence = subscription.group.sequence
      }
      if let cursor = batch.cursor { subscription.cursor = cursor }
      counters.batches += 1
      counters.events += UInt64(batch.events.count)
      let wantsMore = subscription.subscriber?.receive(batch) ?? false
      if subscription.state == .ended { return false }
      guard wantsMore else {
        detach(subscription)
        subscription.state = .blocked
        subscription.backlog = Array(batches[(index + 1)...])
        return false
      }
    }
    return true
  }

  /// Switches a caught-up subscriber to individual delivery, starting at the group's position.
  func detach(_ subscription: EventSubscription) {
    guard subscription.state == .caughtUp else { return }
    let group = subscription.group
    group.caughtUp.removeAll { $0 === subscription }
    subscription.reader.move(
      group.parts, to: group.head.position, before: group.head.index)
    if group.caughtUp.isEmpty { group.pendingEvents = [] }
  }

  // MARK: States

  /// Recomputes the states of dirty topics, and passes them to the requesting groups.
  private func perform(_ refresh: StateRefresh) {
    for (topic, groups) in refresh.topics {
      states(of: topic) { [weak self] events in
        for group in groups { self?.applyStates(events, in: topic, for: group) }
      }
    }
  }

  private func applyStates(_ events: [FeedEvent], in topic: Topic, for group: SubscriberGroup) {
    group.refreshesInFlight -= 1
    let isNew = group.updateStates(events, in: topic)
    guard isNew || group.refreshesInFlight == 0, !group.members.isEmpty else { return }
    scheduleFlush(group)
    wake(at: backend.now)
  }

  /// Reads the specialties of the agents whose topics a new group subscribes to.
  func readSpecialties(of group: SubscriberGroup) {
    let queries = group.agents.map(Query.agent)
    shared.reader.read(queries.map(\.statement)) { [weak self] result in
      var specialties: [AgentID: [QuestionCategory]] = [:]
      for agent in group.agents { specialties[agent] = [] }
      // An agent whose row cannot be read receives every question, like one without specialties.
      for (query, rows) in zip(queries, (try? result.get()) ?? []) {
        guard let row = try? rows.first.map(query.decode) else { continue }
        specialties[row.agent] = row.registration.specialties
      }
      group.specialties = specialties
      let subscriptions = group.waiters
      group.waiters = []
      for subscription in subscriptions where subscription.state == .reading {
        self?.enqueue(subscription)
      }
    }
  }
}

/// The topics whose states are to be recomputed, deduplicated across groups.
private struct StateRefresh {
  private(set) var topics: [(topic: Topic, groups: [SubscriberGroup])] = []
  private var indices: [Topic: Int] = [:]

  mutating func add(_ dirty: [Topic], for group: SubscriberGroup) {
    for topic in dirty {
      if let index = indices[topic] {
        topics[index].groups.append(group)
      } else {
        indices[topic] = topics.count
        topics.append((topic, [group]))
      }
    }
  }
}
