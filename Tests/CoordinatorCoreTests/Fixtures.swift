import CoordinatorCore
import CoreKit
import Primitives
import Records

/// Returns the moment `milliseconds` after the start.
func moment(_ milliseconds: UInt64) -> Moment {
  Moment(instant: instant(milliseconds), wallMilliseconds: 1_700_000_000_000 + milliseconds)
}

/// Returns the instant `milliseconds` after the start.
func instant(_ milliseconds: UInt64) -> Instant { .origin + .milliseconds(milliseconds) }

/// Returns nodes with random keys, in ascending order.
func makeNodes(_ count: Int, seed: UInt64) -> [NodeID] {
  var random = Xoshiro256(seed: seed, purpose: "nodes")
  return (0..<count).map { _ in
    NodeID(key: Digest(words: random.next(), random.next(), random.next(), random.next()))
  }.sorted()
}

/// Returns members without regions.
func makeMembers(_ count: Int, seed: UInt64) -> [CoordinatorMember] {
  makeNodes(count, seed: seed).map { CoordinatorMember(node: $0) }
}

/// A coordinator with the effects of its last event.
struct Harness {
  var core: Coordinator
  var effects = CoordinatorEffects()

  init(_ node: NodeID) {
    core = Coordinator(node: node, at: moment(0))
  }

  /// Clears the previous effects and handles an event.
  mutating func handle(_ event: CoordinatorEvent, at milliseconds: UInt64) {
    effects.removeAll()
    core.handle(event, at: moment(milliseconds), into: &effects)
  }

  mutating func setMembers(_ members: [CoordinatorMember], at milliseconds: UInt64) {
    handle(.members(members, stableSince: instant(milliseconds)), at: milliseconds)
  }

  mutating func setLeader(_ leader: NodeID?, hasQuorum: Bool, at milliseconds: UInt64) {
    handle(
      .leader(
        CoordinatorLeader(node: leader, isQuorumAlive: hasQuorum, term: 7, commitIndex: 70)),
      at: milliseconds)
  }

  /// The assignments sent, by receiver.
  var assignments: [NodeID: CoordinatorMessage.Assignment] {
    var found: [NodeID: CoordinatorMessage.Assignment] = [:]
    for send in effects.sends {
      if case .assignment(let assignment) = send.message { found[send.to] = assignment }
    }
    return found
  }

  /// The announced dissemination modes, by receiver.
  var announcements: [NodeID: DisseminationMode] {
    var found: [NodeID: DisseminationMode] = [:]
    for send in effects.sends {
      if case .dissemination(let mode) = send.message { found[send.to] = mode }
    }
    return found
  }
}
