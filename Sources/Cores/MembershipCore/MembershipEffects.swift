package import Primitives
package import Records

/// The effects that the caller of `Membership` must perform. All may be performed immediately.
package struct MembershipEffects: Sendable {
  /// A message for a connected node.
  package struct Send: Hashable, Sendable {
    package let node: NodeID
    package let channel: MembershipChannel
    package let message: MembershipMessage
  }

  /// A change of a member's state or attributes.
  package struct Change: Hashable, Sendable {
    package let node: NodeID
    package let old: MemberState
    /// Equal to `old` if only the attributes changed.
    package let new: MemberState
    /// The incarnation that the new state applies to.
    package let incarnation: UInt64
  }

  /// A member that responded to a probe only through others.
  package struct BrokenLink: Hashable, Sendable {
    package let node: NodeID
    /// The members that reach both ends, fastest first.
    package let relays: [NodeID]
  }

  package var sends: [Send] = []
  /// The member changes, in order.
  package var changes: [Change] = []
  /// An incarnation to persist and confirm with `.incarnationPersisted`. A later one replaces it.
  package var persistIncarnation: UInt64?
  package var brokenLinks: [BrokenLink] = []
  /// Whether there is a new sample of a round-trip time.
  package var hasRoundTripSample = false

  package init() {}

  /// Removes all effects and keeps the capacity.
  package mutating func removeAll() {
    sends.removeAll(keepingCapacity: true)
    changes.removeAll(keepingCapacity: true)
    persistIncarnation = nil
    brokenLinks.removeAll(keepingCapacity: true)
    hasRoundTripSample = false
  }
}

/// Cumulative counters for membership metrics.
package struct MembershipCounters: Hashable, Sendable {
  package var probes: UInt64 = 0
  package var probesFailed: UInt64 = 0
  package var probesRescued: UInt64 = 0
  package var suspicions: UInt64 = 0
  package var suspicionsRefuted: UInt64 = 0
  package var suspicionsHeld: UInt64 = 0
  package var downs: UInt64 = 0
  package var refutations: UInt64 = 0
  package var nonMembers: UInt64 = 0
  package var stale: UInt64 = 0
  package var implausible: UInt64 = 0
  /// Messages that were meant for another node, sent or received.
  package var misdirected: UInt64 = 0
  package var unsolicited: UInt64 = 0
  package var stalls: UInt64 = 0
  package var exchanges: UInt64 = 0
  /// Times a bound of `MembershipLimits` was reached.
  package var overflows: UInt64 = 0
  package var datagrams: UInt64 = 0
  package var reliables: UInt64 = 0

  package init() {}
}

extension MembershipCounters: MetricSource {
  package static let metrics: Metrics<MembershipCounters> = [
    "swarmoracle_membership_probes_total": Metric(
      "Failure detector probes sent.", \.probes),
    "swarmoracle_membership_probes_failed_total": Metric(
      "Probes that got no response.", \.probesFailed),
    "swarmoracle_membership_probes_rescued_total": Metric(
      "Probes that succeeded only indirectly or over the reliable channel.", \.probesRescued),
    "swarmoracle_membership_suspicions_total": Metric(
      "Suspicions started, whether raised locally or learned by gossip.", \.suspicions),
    "swarmoracle_membership_suspicions_refuted_total": Metric(
      "Suspicions refuted by the suspected member.", \.suspicionsRefuted),
    "swarmoracle_membership_suspicions_held_total": Metric(
      "Suspicions restarted because the member was heard from in the meantime.", \.suspicionsHeld),
    "swarmoracle_membership_downs_total": Metric(
      "Members that this node declared down.", \.downs),
    "swarmoracle_membership_refutations_total": Metric(
      "Times this node refuted a report about itself.", \.refutations),
    "swarmoracle_membership_stalls_total": Metric(
      "Local stalls long enough that the node reset its failure detector.", \.stalls),
    "swarmoracle_membership_exchanges_total": Metric("Full membership states sent.", \.exchanges),
    "swarmoracle_membership_strangers_total": Metric(
      "Messages from non-members, and updates about them.", \.nonMembers),
    "swarmoracle_membership_updates_stale_total": Metric(
      "Stale membership updates received.", \.stale),
    "swarmoracle_membership_updates_implausible_total": Metric(
      "Second-hand updates ignored because their incarnation was too far ahead.", \.implausible),
    "swarmoracle_membership_misdirected_total": Metric(
      "Membership messages addressed to another node.", \.misdirected),
    "swarmoracle_membership_unasked_total": Metric(
      "Unsolicited membership responses received.", \.unsolicited),
    "swarmoracle_membership_overflows_total": Metric(
      "Times a membership limit was reached.", \.overflows),
    "swarmoracle_membership_datagrams_total": Metric("Membership datagrams sent.", \.datagrams),
    "swarmoracle_membership_reliables_total": Metric(
      "Membership messages sent over the reliable channel.", \.reliables),
  ]
}
