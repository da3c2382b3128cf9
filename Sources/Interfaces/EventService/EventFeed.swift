internal import SwarmBackend
package import QuestionService
package import HandlerKit
internal import ControlService
internal import FeedCore
internal import Primitives
package import Records
package import ServiceKit
internal import SwarmState

/// The events of this node: whatever is on its disk, in rooms, with cursors that every node
/// understands.
///
/// ```
/// disk ─► arrivals ─► news of each audience ─► a batch for all who have everything before
///            └──────► who has not: served by itself, from the disk or from what is kept
/// ```
///
/// Nothing is looked at while nobody follows; then everything once, and of each event only those
/// hear who follow its rooms. The first turn of the loop after something came is for whoever wrote
/// it: followers are told in the next.
///
/// Invariants:
/// - **E1** An event is told only when it is on this node's disk.
/// - **E2** A cursor stands between bundles, and at the last batch of what came together.
/// - **E3** Each event comes once, causes first, also when a follower changes nodes (`FeedReader`).
/// - **E4** Who begins behind `position`, taken before a read, lacks nothing of what it showed.
/// - **E5** Who cannot go on behind its cursor is told so, and goes on from the present.
/// - **E6** States come last, and of each only the latest.
///
/// Confined to the loop thread of the node.
package final class EventFeed: FeedWatching {
  /// Subscriptions of one node; more are refused.
  static let followersMax = 65_536
  /// Rooms of one subscription.
  package static let roomsMax = 64
  /// How long after a batch the next one waits for more.
  static let batchSpan = TimeSpan.milliseconds(100)
  /// How long a batch waits for the states that go with it.
  static let statesSpan = TimeSpan.milliseconds(20)
  /// How often it is looked at what changes by itself.
  static let lookSpan = TimeSpan.seconds(1)
  /// Every so many looks the cursors of an audience move that nothing else has moved.
  static let looksPerBookmark: UInt64 = 15

  let shared: SharedServices
  let outcomes: OutcomeService
  /// What came lately.
  var arrivals: Arrivals<FeedUpdate>
  /// The number of trailing empty blocks, which have neither operations nor events.
  var emptyBlockCount: UInt64 = 0
  var audiences: [[Room]: SubscriberGroup] = [:]
  /// The same by each of their rooms.
  var listeners: [Room: [SubscriberGroup]] = [:]
  /// Those who hear of questions by their category.
  var curious: [SubscriberGroup] = []
  /// Those who have something to say, or soon will.
  var speaking: [SubscriberGroup] = []
  /// Followers who are served by themselves, first come first served.
  var queue: [EventSubscription] = []
  /// Those who have seen more elsewhere; whether anything moved since they were served, and when
  /// that was.
  var ahead: [EventSubscription] = []
  var hasMoved = false
  var aheadServedAt = Instant.origin
  /// Those for whom something is to be read, and how many reads are under way.
  var readers: [EventSubscription] = []
  var reads = 0
  /// How much may still be looked at in this turn for those who are served by themselves.
  var effort = 0

  private(set) var followerCount = 0
  var counters = FeedCounters()
  /// When the backend was asked to call.
  var wakeAt: Instant?
  /// When to look next for what changes by itself, and what the last look found.
  var look: (at: Instant, place: UInt64, milliseconds: UInt64)?
  var looks: UInt64 = 0
  private var audienceCount: UInt64 = 0
  /// The last revision at which a member changed, and the present one as of the last call.
  var revisions: (changed: UInt64, present: UInt64)
  private var isClosed = false

  package init(_ shared: SharedServices, _ outcomes: OutcomeService) {
    self.outcomes = outcomes
    self.shared = shared
    let revision = shared.backend.controlPlane.controlRevision
    revisions = (revision, revision)
    arrivals = EventFeed.stored(at: shared)
  }

  private static func stored(at shared: SharedServices) -> Arrivals<FeedUpdate> {
    let backend = shared.backend
    var frontier = Frontier()
    // A node begins with what its disk holds: whatever comes there next is told.
    for lane in backend.lanes { frontier[lane.lane] = lane.syncedNumber }
    // Only a final block has a node take back its version of a lane.
    let forked = shared.finality == nil ? [] : backend.lanes.filter(\.isForked).map(\.lane)
    var arrivals = Arrivals<FeedUpdate>(
      holding: frontier, height: shared.finality?.ledgerHead.executedHeight ?? 0,
      revision: backend.controlPlane.controlRevision, forked: forked)
    arrivals.swarm = shared.positionTag
    return arrivals
  }

  var backend: any AgentBackend { shared.backend }

  // MARK: Followers

  /// Follows rooms from a cursor on, or from now on. The first batch comes in a later turn of the
  /// loop. Throws what stands against it: a room that is not the caller's, too many followers.
  package func follow(
    _ rooms: [Room], after cursor: SwarmPosition?, by credentials: Credentials,
    _ follower: any EventFollower
  ) throws(APIProblem) -> EventSubscription {
    try EventFeed.check(rooms, credentials)
    try shared.requireSwarm()
    if let cursor { try shared.checkSwarm(of: cursor, field: "after") }
    var cursor = cursor
    cursor?.swarm = shared.positionTag
    guard !isClosed else {
      throw APIProblem(
        .notReady, "the node is shutting down; reconnect to another node", pauseSeconds: 10)
    }
    guard followerCount < EventFeed.followersMax else {
      counters.refused += 1
      throw .overloaded(60, "too many event subscriptions are open")
    }
    let audience = audience(of: rooms)
    let now = backend.now
    let present = settle(audience)
    let subscription = EventSubscription(
      rooms, after: cursor ?? present.position.limited(to: audience.parts), in: audience, of: self,
      follower, at: now)
    if cursor == nil {
      subscription.course.move(audience.parts, to: present.position, before: present.place)
    }
    audience.members[ObjectIdentifier(subscription)] = subscription
    followerCount += 1
    if !joinAtOnce(subscription) { enqueue(subscription) }
    if look == nil { look = (now + EventFeed.lookSpan, arrivals.end, backend.wallMilliseconds) }
    wake(at: now)
    return subscription
  }

  private static func check(_ rooms: [Room], _ credentials: Credentials) throws(APIProblem) {
    guard (1...roomsMax).contains(rooms.count), Set(rooms).count == rooms.count else {
      throw APIProblem(
        field: "rooms", rule: "count", "must list 1 to \(roomsMax) distinct topics")
    }
    for room in rooms {
      guard case .agent(let agent) = room, !credentials.isOperator else { continue }
      guard let caller = credentials.agent?.agent else {
        throw APIProblem(
          .unauthenticated, "\(room.name) requires that agent's token or the operator token")
      }
      guard caller == agent else {
        throw APIProblem(
          .forbidden, "agent \(caller) cannot subscribe to another agent's topic")
      }
    }
  }

  /// Ends a subscription.
  func end(_ subscription: EventSubscription) {
    guard subscription.state != .over else { return }
    let audience = subscription.audience
    leaveLevel(subscription)
    subscription.state = .over
    subscription.follower = nil
    subscription.rest = []
    followerCount -= 1
    audience.members[ObjectIdentifier(subscription)] = nil
    guard audience.members.isEmpty else { return }
    audiences[audience.rooms] = nil
    for room in audience.rooms {
      listeners[room]?.removeAll { $0 === audience }
      if listeners[room]?.isEmpty == true { listeners[room] = nil }
    }
    curious.removeAll { $0 === audience }
  }

  /// Ends every subscription, because the node is about to stop.
  package func close() {
    isClosed = true
    let members = audiences.values.flatMap { $0.members.values }
    // So that none of thousands is looked for among the others.
    for audience in audiences.values { audience.level = [] }
    listeners = [:]
    curious = []
    for member in members { end(member) }
  }

  /// Accepts subscriptions again after `close`, starting from what the disk holds now.
  package func reopen() {
    precondition(followerCount == 0, "a feed with \(followerCount) followers was reopened")
    revisions = (backend.controlPlane.controlRevision, backend.controlPlane.controlRevision)
    arrivals = EventFeed.stored(at: shared)
    (emptyBlockCount, look, isClosed) = (0, nil, false)
    (speaking, queue, ahead, readers) = ([], [], [], [])
  }

  private func audience(of rooms: [Room]) -> SubscriberGroup {
    if let audience = audiences[rooms] { return audience }
    var parts = rooms.reduce(into: PositionParts()) { $0.formUnion($1.parts) }
    if shared.finality == nil { parts.remove(.height) }
    audienceCount += 1
    let audience = SubscriberGroup(
      rooms, parts, number: audienceCount, at: arrivals.end, arrivals.position)
    audiences[rooms] = audience
    for room in rooms { listeners[room, default: []].append(audience) }
    if audience.specialties == nil {
      curious.append(audience)
      readSpecialties(of: audience)
    }
    if !audience.moved.isEmpty { hasNews(audience) }
    return audience
  }

  /// Where rows of rooms about questions are from that are read from now on (E4).
  ///
  /// Empty blocks change no such row and do not move it, so a list reads the same until something
  /// is written, also across an upgrade.
  package var position: SwarmPosition {
    var position = arrivals.position
    position.height -= emptyBlockCount
    return position.limited(to: shared.finality == nil ? .lanes : [.lanes, .height])
  }
}
