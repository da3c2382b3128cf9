internal import Records

/// The location of an event in the feed, derived from its ID.
struct EventLocation {
  private enum Part {
    case lane(LaneID, UInt64)
    case height(UInt64)
    case revision(UInt64)
  }

  private let part: Part

  /// Parses an event ID; `nil` if it does not encode a location.
  init?(_ id: String) {
    if let operation = OperationID(text: id) {
      part = .lane(operation.bundle.lane, operation.bundle.number)
      return
    }
    guard let number = UInt64(id.dropFirst().prefix { $0 != "-" }), number > 0 else { return nil }
    switch id.first {
    case "h": part = .height(number)
    case "r": part = .revision(number)
    default: return nil
    }
  }

  /// Returns `current` with the event's component rewound to just before the event.
  func start(in current: SwarmPosition) -> SwarmPosition {
    var start = current
    switch part {
    case .lane(let lane, let number): start.rewind(lane, before: number)
    case .height(let height): start.height = min(start.height, height - 1)
    case .revision(let revision): start.revision = min(start.revision, revision - 1)
    }
    return start
  }

  /// Whether the event is before a position.
  func isBefore(_ position: SwarmPosition) -> Bool {
    switch part {
    case .lane(let lane, let number): position[lane] >= number
    case .height(let height): position.height >= height
    case .revision(let revision): position.revision >= revision
    }
  }
}
