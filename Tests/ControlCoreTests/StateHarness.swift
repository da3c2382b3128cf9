import ControlCore
import Primitives
import Records
import Testing

/// A control state that applies commands at consecutive indices.
struct StateHarness {
  var state: ControlState
  var index: UInt64 = 0
  /// The notices of the last command.
  var notices: [ControlNotice] = []

  init(bounds: ControlBounds = .standard, protocolVersion: UInt16 = 1) {
    state = ControlState(bounds: bounds, protocolVersion: protocolVersion)
  }

  @discardableResult
  mutating func apply(_ command: ControlCommand) -> ControlResult {
    index += 1
    notices.removeAll()
    return state.apply(command, index: index, into: &notices)
  }

  @discardableResult
  mutating func apply(_ operation: ControlOperation) -> ControlOutcome {
    apply(ControlCommand(operation: operation)).outcome
  }

  /// Applies a random command.
  mutating func apply(from generator: inout CommandGenerator) {
    let command = generator.next(index: index + 1)
    generator.observe(apply(command), of: command, at: index)
  }

  mutating func lease() throws -> LeaseID {
    apply(.grantLease(ttlMilliseconds: 1_000))
    return try #require(LeaseID(state.revision))
  }

  func lock(_ name: ControlName) -> ControlLock? {
    guard case .lock(let lock) = state.evaluate(.lock(name: name)).content else { return nil }
    return lock
  }

  func entry(_ key: ControlName) -> ControlEntry? {
    guard case .entry(let entry) = state.evaluate(.get(key: key)).content else { return nil }
    return entry
  }
}

/// The protocol versions that introduced parts of the control state.
enum FirstVersion {
  static let swarms: UInt16 = 7
  static let accessControl: UInt16 = 7
  static let signedSwarms: UInt16 = 8
  static let memberChanges: UInt16 = 8
  static let groups: UInt16 = 9
}

/// Parses a name that must be valid.
func name(_ text: String) throws -> ControlName { try #require(ControlName(text)) }

func node(_ number: UInt64) -> NodeID { NodeID(key: Digest(words: number, 0, 0, 0)) }
