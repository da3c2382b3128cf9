package import Records

/// One component of a position, advanced by one kind of arrival.
package enum PositionPart: Hashable, Sendable {
  /// The last bundle number of a lane.
  case lane(LaneID)
  /// The last final height.
  case height
  /// The control-plane revision.
  case revision

  /// The option that selects this part.
  package var kind: PositionParts {
    switch self {
    case .lane: .lanes
    case .height: .height
    case .revision: .revision
    }
  }
}

/// A selection of position components.
package struct PositionParts: OptionSet, Hashable, Sendable {
  package let rawValue: UInt8

  package init(rawValue: UInt8) {
    self.rawValue = rawValue
  }

  package static let lanes = PositionParts(rawValue: 1)
  /// The last final height.
  package static let height = PositionParts(rawValue: 2)
  /// The control-plane revision.
  package static let revision = PositionParts(rawValue: 4)
}

extension SwarmPosition {
  /// The value of one component.
  package subscript(part: PositionPart) -> UInt64 {
    switch part {
    case .lane(let lane): self[lane]
    case .height: height
    case .revision: revision
    }
  }

  /// Raises a part to `number` if that is higher.
  package mutating func advance(_ part: PositionPart, to number: UInt64) {
    switch part {
    case .lane(let lane): advance(lane, to: number)
    case .height: height = max(height, number)
    case .revision: revision = max(revision, number)
    }
  }

  /// Returns the position with all other parts cleared.
  package func limited(to parts: PositionParts) -> SwarmPosition {
    var position = self
    if !parts.contains(.lanes) { position.removeLanes() }
    if !parts.contains(.height) { position.height = 0 }
    if !parts.contains(.revision) { position.revision = 0 }
    return position
  }
}
