internal import FeedCore
internal import Operations
internal import Primitives
internal import Records

/// Those who follow the same rooms. What is new there is put together once for all who have
/// everything before.
final class SubscriberGroup {
  /// An event that came since the last batch.
  struct News {
    let occurrence: FeedUpdate
    let place: Int
    let room: Room
  }

  let rooms: [Room]
  let parts: PositionParts
  /// Tells audiences apart, so that not all get their bookmarks at once.
  let number: UInt64
  var members: [ObjectIdentifier: EventSubscription] = [:]
  /// Those who get the same batches, in the order in which they came.
  var level: [EventSubscription] = []
  /// Counts what was given to all of them, each time of which is a moment.
  var moment: UInt64 = 1
  /// What came since the last moment; nothing while nobody is level.
  var news: [News] = []
  /// The first arrival behind that moment, and the position before it.
  var reached: (place: UInt64, position: SwarmPosition)
  /// The cursor that they were last given.
  var cursor: SwarmPosition
  var sentAt = Instant.origin
  /// Whether it waits for its time to say something.
  var isSpeaking = false

  // States.
  /// What was last found to be so, by room, and how often that was something else.
  var states: [(room: Room, events: [FeedEvent])] = []
  var version: UInt64 = 0
  /// Rooms whose states those who are level have yet to be told.
  var changed: [Room] = []
  /// Rooms in which something moved since it was asked what is so.
  var moved: [Room] = []
  /// How many rooms it is being asked about, and since when.
  var asked = 0
  var askedAt = Instant.origin

  /// What each agent among the rooms is good at; `nil` until that was read.
  var specialties: [AgentID: [QuestionCategory]]?
  /// Those who wait for that.
  var waiting: [EventSubscription] = []

  init(
    _ rooms: [Room], _ parts: PositionParts, number: UInt64, at end: UInt64,
    _ position: SwarmPosition
  ) {
    self.rooms = rooms
    self.parts = parts
    self.number = number
    reached = (end, position)
    cursor = position.limited(to: parts)
    moved = rooms.filter(\.hasStates)
    if agents.isEmpty { specialties = [:] }
  }

  /// The agents among the rooms.
  var agents: [AgentID] {
    rooms.compactMap { if case .agent(let agent) = $0 { agent } else { nil } }
  }

  /// The first room in which an event is told; `nil` when it concerns none.
  func room(of subject: FeedUpdate.Subject, in occurrence: FeedUpdate) -> Room? {
    for room in rooms {
      if subject.rooms.contains(room) { return room }
      if subject.isQuestion, case .agent(let agent) = room,
        let wanted = specialties?[agent], let category = occurrence.category(at: subject.place),
        wanted.isEmpty || wanted.contains(category)
      {
        return room
      }
    }
    return nil
  }

  /// Takes note that something moved in a room that has states.
  func move(_ room: Room) {
    if room.hasStates, rooms.contains(room), !moved.contains(room) { moved.append(room) }
  }

  /// Takes what is so in a room; whether that is something else than before.
  func note(_ events: [FeedEvent], in room: Room) -> Bool {
    let place = states.firstIndex { $0.room == room }
    let former = place.map { states[$0].events } ?? []
    if former.count == events.count, zip(former, events).allSatisfy({ $0.isSame(as: $1) }) {
      return false
    }
    if let place { states[place].events = events } else { states.append((room, events)) }
    version += 1
    if !changed.contains(room) { changed.append(room) }
    return true
  }
}

extension Room {
  /// Whether something is so in it that has no history.
  package var hasStates: Bool {
    switch self {
    case .question, .leaderboard, .cluster: true
    case .questions, .agent, .ledger: false
    }
  }

  /// What its cursors say.
  var parts: PositionParts {
    switch self {
    case .questions, .question, .agent: [.lanes, .height]
    case .ledger: .height
    case .cluster: .revision
    case .leaderboard: []
    }
  }
}
