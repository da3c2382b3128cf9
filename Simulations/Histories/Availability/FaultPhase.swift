/// The time from one fault or recovery to the next, and the faults that are in effect during it.
package struct FaultPhase: Equatable, Sendable {
  /// One direction between two nodes.
  package struct Link: Hashable, Sendable {
    package let from: Int
    package let to: Int

    package init(from: Int, to: Int) {
      self.from = from
      self.to = to
    }
  }

  /// The time in nanoseconds at which the phase begins. It ends when the next one begins.
  package let start: UInt64
  /// The faults and recoveries that began it.
  package var label: String
  /// Whether one of them is a fault, as opposed to a recovery or an operator's request.
  package var isDisruptive = false
  /// The nodes that do not run, or are not members.
  package var stopped: Set<Int> = []
  /// The nodes that stopped and started again as the phase began.
  package var restarted: Set<Int> = []
  /// The nodes that run, but are paused or have a fault of their disk, data or clock.
  package var impaired: Set<Int> = []
  /// The links that drop or hold back everything.
  package var blocked: Set<Link> = []
  /// The longest one-way delay of the other links, in nanoseconds.
  package var delayMax: UInt64 = 0

  package init(_ label: String, from start: UInt64) {
    self.label = label
    self.start = start
  }
}
