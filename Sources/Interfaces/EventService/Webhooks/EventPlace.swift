internal import Records

/// Where an event stands that has a name: behind which position it is found again.
struct EventPlace {
  private enum Part {
    case lane(LaneID, UInt64)
    case height(UInt64)
    case revision(UInt64)
  }

  private let part: Part

  /// Reads the name of an event; `nil` when it says of no place.
  init?(_ name: String) {
    if let operation = OperationID(text: name) {
      part = .lane(operation.bundle.lane, operation.bundle.number)
      return
    }
    guard let number = UInt64(name.dropFirst().prefix { $0 != "-" }), number > 0 else { return nil }
    switch name.first {
    case "h": part = .height(number)
    case "r": part = .revision(number)
    default: return nil
    }
  }

  /// The position that has all of another one behind it but the event, and what came behind that in
  /// its part.
  func start(in present: SwarmPosition) -> SwarmPosition {
    var start = present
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
