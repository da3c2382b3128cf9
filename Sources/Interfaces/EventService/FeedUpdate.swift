internal import SwarmBackend
internal import HandlerKit
internal import ControlCore
internal import ExecutionCore
internal import MemoryService
internal import Operations
internal import Records
internal import SwarmState

/// What came to the disk at once, and what followers are told of it. It is looked at when somebody
/// follows, once for all, and each event is written when somebody wants it.
final class FeedUpdate {
  /// What came.
  enum Source {
    case bundle(SignedBundle)
    case block([FinalEvent])
    case members([ControlMember], revision: UInt64, milliseconds: UInt64)
  }

  /// What an event is about.
  struct Subject {
    /// The event's place in the source.
    let place: Int
    /// The rooms whose followers are told.
    let rooms: [Room]
    /// Whether it is a new question, which agents hear of by its category.
    let isQuestion: Bool
  }

  let source: Source
  private var subjects: [Subject]?
  private var events: [Int: FeedEvent?] = [:]
  private var categories: [Int: QuestionCategory?] = [:]

  init(_ source: Source) {
    self.source = source
  }

  /// How much of the feed's memory it takes.
  var weight: (operations: Int, bytes: Int) {
    switch source {
    case .bundle(let bundle): (bundle.operations.count, bundle.header.bodyByteCount)
    case .block(let events): (max(events.count, 1), 64 * events.count)
    case .members(let members, _, _): (max(members.count, 1), 64 * members.count)
    }
  }

  /// The events that somebody may want.
  func subjects(at shared: SharedServices) -> [Subject] {
    if let subjects { return subjects }
    let found = find(at: shared)
    subjects = found
    return found
  }

  private func find(at shared: SharedServices) -> [Subject] {
    switch source {
    case .bundle(let bundle):
      bundle.operations.enumerated().compactMap { place, bytes in
        if let operation = SwarmOperation.memory(bytes) {
          let owner = operation.space.flatMap { shared.memories?.owner(of: $0) }
          let rooms = [operation.author, owner].compactMap { $0.map(Room.agent) }
          return Subject(place: place, rooms: rooms, isQuestion: false)
        }
        guard let (deed, question) = SwarmOperation.peekAction(of: bytes) else { return nil }
        var rooms: [Room] = deed == .ask ? [] : [.question(question)]
        switch deed {
        case .ask, .resolve: rooms.append(.questions)
        case .answer:
          if let asker = shared.backend.lookUp({ $0.question(question) })?.asker {
            rooms.append(.agent(asker))
          }
        case .debate: break
        }
        return Subject(place: place, rooms: rooms, isQuestion: deed == .ask)
      }
    case .block(let events):
      events.enumerated().map { Subject(place: $0, rooms: $1.rooms, isQuestion: false) }
    case .members(let members, _, _):
      members.indices.map { Subject(place: $0, rooms: [.cluster], isQuestion: false) }
    }
  }

  /// The event at a place; `nil` when what stands there is no operation.
  func event(at place: Int, by shared: SharedServices) -> FeedEvent? {
    if let known = events[place] { return known }
    let event: FeedEvent? =
      switch source {
      case .bundle(let bundle): shared.tell(bundle, at: place)
      case .block(let events): shared.tell(events[place])
      case .members(let members, let revision, let milliseconds):
        shared.tell(members[place], at: revision, place, milliseconds)
      }
    events[place] = .some(event)
    return event
  }

  /// The category of the question that is asked at a place.
  func category(at place: Int) -> QuestionCategory? {
    if let known = categories[place] { return known }
    var category: QuestionCategory?
    // What cannot be decoded is no operation, and told to nobody.
    if case .bundle(let bundle) = source,
      case .ask(let posting)? = try? SwarmOperation(decoding: bundle.operations[place])
    {
      category = posting.category
    }
    categories[place] = .some(category)
    return category
  }
}
