internal import ControlService
internal import ExecutionCore
internal import FeedCore
package import HandlerKit
internal import Operations
internal import Platform
internal import Primitives
package import QuestionService
package import Records
package import ServiceKit
internal import SwarmBackend
internal import SwarmState

/// The feed of this node's durable events, by topic, with cursors that are valid at every node.
///
/// ```
/// disk ─► arrivals ─► pending events per group ─► one batch for all caught-up subscribers
///            └──────► lagging subscribers: served individually, from disk or from the buffer
/// ```
///
/// Updates are decoded only if there are subscribers, and then once. Each event is routed only to
/// the subscribers of its topics. The first loop iteration after an update serves the writer;
/// subscribers are notified in the next.
///
/// Invariants:
/// - **E1** An event is delivered only when it is on this node's disk.
/// - **E2** A cursor lies between bundles, and only the last batch of a delivery has one.
/// - **E3** Each event is delivered once, in causal order, even across a failover (`FeedReader`).
/// - **E4** A subscriber that starts at the `position` taken before a read misses no later change.
/// - **E5** A subscriber that cannot resume from its cursor is notified and skips to the head.
/// - **E6** States come last, and only the latest value of each is delivered.
///
/// Confined to the loop thread of the node.
package final class EventFeed: FeedObserver {
  /// The maximum number of subscriptions per node.
  static let subscribersMax = 65_536
  /// The maximum number of topics per subscription.
  package static let topicsMax = 64
  /// The minimum interval between a group's batches.
  static let batchInterval = TimeSpan.milliseconds(100)
  /// The maximum time that a batch waits for its states.
  static let statesTimeout = TimeSpan.milliseconds(20)
  /// The polling interval for states that change without an event.
  static let pollInterval = TimeSpan.seconds(1)
  /// The number of polls between the bookmarks of an idle group.
  static let pollsPerBookmark: UInt64 = 15

  let shared: SharedServices
  let outcomes: OutcomeService
  /// The buffer of recent updates.
  var arrivals: Arrivals<FeedUpdate>
  /// The number of trailing empty blocks, which have neither operations nor events.
  var emptyBlockCount: UInt64 = 0
  var groups: [[Topic]: SubscriberGroup] = [:]
  var groupsByTopic: [Topic: [SubscriberGroup]] = [:]
  /// The groups with agent topics, which receive the new questions meant for their agents.
  var agentGroups: [SubscriberGroup] = []
  /// The groups with pending events or states.
  var scheduledGroups: [SubscriberGroup] = []
  /// The FIFO queue of subscribers that are catching up.
  var queue: [EventSubscription] = []
  /// The subscribers that are ahead of this node, whether the feed has advanced since they were
  /// last served, and when that was.
  var aheadSubscribers: [EventSubscription] = []
  var hasAdvanced = false
  var aheadServedAt = Instant.origin
  /// The subscribers waiting for a disk read.
  var readQueue: [EventSubscription] = []
  var readsInFlight = 0
  /// The remaining catch-up budget of this loop iteration.
  var budget = 0

  private(set) var subscriberCount = 0
  var counters = FeedCounters()
  /// The deadline of the backend's timer, if set.
  var wakeAt: Instant?
  /// The time of the next poll, and the buffer index and wall time of the previous one.
  var nextPoll: (at: Instant, index: UInt64, milliseconds: UInt64)?
  var pollCount: UInt64 = 0
  /// The version of the erasures that the groups' states reflect.
  var erasuresVersion = 0
  private var groupCount: UInt64 = 0
  /// The revision of the last member change, and the current revision as of the last timer call.
  var revisions: (changed: UInt64, head: UInt64)
  private var isClosed = false

  package init(_ shared: SharedServices, _ outcomes: OutcomeService) {
    self.outcomes = outcomes
    self.shared = shared
    let revision = shared.backend.controlPlane.controlRevision
    revisions = (revision, revision)
    arrivals = EventFeed.initialArrivals(at: shared)
  }

  private static func initialArrivals(at shared: SharedServices) -> Arrivals<FeedUpdate> {
    let backend = shared.backend
    var frontier = Frontier()
    // The feed starts at the durable frontier; every later bundle is reported to it.
    for lane in backend.lanes { frontier[lane.lane] = lane.syncedNumber }
    // Only a final block makes a node roll back its version of a lane.
    let forkedLanes = shared.finality == nil ? [] : backend.lanes.filter(\.isForked).map(\.lane)
    var arrivals = Arrivals<FeedUpdate>(
      holding: frontier, height: shared.finality?.ledgerHead.executedHeight ?? 0,
      revision: backend.controlPlane.controlRevision, forked: forkedLanes)
    arrivals.swarm = shared.positionTag
    return arrivals
  }

  var backend: any AgentBackend { shared.backend }

  // MARK: Subscribers

  /// Subscribes to topics from a cursor, or from now. The first batch is delivered in a later loop
  /// iteration. Throws if the caller may not read a topic, or there are too many subscribers.
  package func subscribe(
    _ topics: [Topic], after cursor: SwarmPosition?, by credentials: Credentials,
    _ subscriber: any EventSubscriber
  ) throws(APIProblem) -> EventSubscription {
    try EventFeed.check(topics, credentials)
    try shared.requireSwarm()
    let isFromOldChain = cursor.map(shared.precedesRestore) ?? false
    var cursor = isFromOldChain ? nil : cursor
    if let cursor { try shared.checkSwarm(of: cursor, field: "after") }
    cursor?.swarm = shared.positionTag
    guard !isClosed else {
      throw APIProblem(
        .notReady, "the node is shutting down; reconnect to another node", retryAfterSeconds: 10)
    }
    guard subscriberCount < EventFeed.subscribersMax else {
      counters.refused += 1
      throw .overloaded(60, "too many event subscriptions are open")
    }
    let group = group(of: topics)
    let now = backend.now
    let head = advance(group)
    let subscription = EventSubscription(
      topics, after: cursor ?? head.position.limited(to: group.parts), in: group, of: self,
      subscriber, at: now)
    subscription.includesMemories = credentials.mayRead(.memory)
    if cursor == nil {
      subscription.reader.move(group.parts, to: head.position, before: head.index)
    }
    group.members[ObjectIdentifier(subscription)] = subscription
    subscriberCount += 1
    subscription.needsReset = isFromOldChain || isOldHeight(cursor, at: head.position)
    if subscription.needsReset || !joinIfCaughtUp(subscription) { enqueue(subscription) }
    if nextPoll == nil {
      nextPoll = (now + EventFeed.pollInterval, arrivals.end, backend.wallMilliseconds)
    }
    wake(at: now)
    return subscription
  }

  private static let lagBlocksMax: UInt64 = 16

  /// A bare height does not name its chain. It is taken for the old chain's if it is further
  /// ahead than a healthy node lags; the cost of a mistake is one reset.
  private func isOldHeight(_ cursor: SwarmPosition?, at head: SwarmPosition) -> Bool {
    guard let cursor, cursor.swarm == nil, cursor.lanes.isEmpty, let end = shared.restoredHeight
    else { return false }
    return head.height < end && min(end, head.height + EventFeed.lagBlocksMax) <= cursor.height
  }

  private static func check(_ topics: [Topic], _ credentials: Credentials) throws(APIProblem) {
    guard (1...topicsMax).contains(topics.count), Set(topics).count == topics.count else {
      throw APIProblem(
        field: "rooms", rule: "count", "must list 1 to \(topicsMax) distinct topics")
    }
    for topic in topics {
      guard case .agent(let agent) = topic, !credentials.isOperator else { continue }
      guard let caller = credentials.agent?.agent else {
        throw APIProblem(
          .unauthenticated, "\(topic.name) requires that agent's token or the operator token")
      }
      guard caller == agent else {
        throw APIProblem(
          .forbidden, "agent \(caller) cannot subscribe to another agent's topic")
      }
      guard !credentials.isLimited || !credentials.capabilities.isEmpty else {
        throw APIProblem(
          .forbidden, "a session without capabilities cannot follow \(topic.name); list one")
      }
    }
  }

  /// Ends a subscription.
  func end(_ subscription: EventSubscription) {
    guard subscription.state != .ended else { return }
    let group = subscription.group
    detach(subscription)
    subscription.state = .ended
    subscription.subscriber = nil
    subscription.backlog = []
    subscriberCount -= 1
    group.members[ObjectIdentifier(subscription)] = nil
    guard group.members.isEmpty else { return }
    groups[group.topics] = nil
    for topic in group.topics {
      groupsByTopic[topic]?.removeAll { $0 === group }
      if let remaining = groupsByTopic[topic], remaining.isEmpty { groupsByTopic[topic] = nil }
    }
    agentGroups.removeAll { $0 === group }
  }

  /// Ends every subscription, because the node is about to stop.
  package func close() {
    isClosed = true
    let members = groups.values.flatMap { $0.members.values }
    // Clearing these first avoids a linear search for each of thousands of subscriptions.
    for group in groups.values { group.caughtUp = [] }
    groupsByTopic = [:]
    agentGroups = []
    for member in members { end(member) }
  }

  /// Accepts subscriptions again after `close`, starting from what the disk holds now.
  package func reopen() {
    precondition(subscriberCount == 0, "a feed with \(subscriberCount) subscribers was reopened")
    revisions = (backend.controlPlane.controlRevision, backend.controlPlane.controlRevision)
    arrivals = EventFeed.initialArrivals(at: shared)
    emptyBlockCount = 0
    erasuresVersion = backend.finalSummary.erasures.version
    nextPoll = nil
    isClosed = false
    scheduledGroups = []
    queue = []
    aheadSubscribers = []
    readQueue = []
  }

  private func group(of topics: [Topic]) -> SubscriberGroup {
    if let group = groups[topics] { return group }
    var parts = topics.reduce(into: PositionParts()) { $0.formUnion($1.parts) }
    if shared.finality == nil { parts.remove(.height) }
    groupCount += 1
    let group = SubscriberGroup(
      topics, parts, number: groupCount, at: arrivals.end, arrivals.position)
    groups[topics] = group
    for topic in topics { groupsByTopic[topic, default: []].append(group) }
    if group.specialties == nil {
      agentGroups.append(group)
      readSpecialties(of: group)
    }
    if !group.dirtyTopics.isEmpty { scheduleFlush(group) }
    return group
  }

  /// The position that any subsequent read of question rows reflects (E4).
  ///
  /// Empty blocks change no such row and do not move it, so a list reads the same until something
  /// is written, also across an upgrade.
  package var position: SwarmPosition {
    var position = arrivals.position
    position.height -= emptyBlockCount
    return position.limited(to: shared.finality == nil ? .lanes : [.lanes, .height])
  }
}
