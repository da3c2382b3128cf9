package import Primitives

/// The interface of a protocol core: a deterministic state machine that takes one step per event.
///
/// A core has no I/O, reads no clock and draws randomness only from a generator seeded at
/// initialization. The node and the simulator drive the same cores, so both can reach the same
/// states. A step never suspends and is a function of state, event and time alone.
package protocol ProtocolCore: Sendable {
  /// An input to the core.
  associatedtype Event
  /// The actions for the driver to perform, in order.
  associatedtype Effects

  /// Handles one event and appends to the caller's effect buffer. `now.instant` never decreases.
  mutating func handle(_ event: consuming Event, at now: Moment, into effects: inout Effects)

  /// The instant at which the core next needs a timer event.
  var nextDeadline: Instant? { get }
}
