internal import GossipCore
internal import NodeCore

extension World {
  /// Collects a node's counters before its incarnation ends.
  func collectProbes(of index: Int) {
    guard let counters = nodes[index].withSwarm({ $0.gossip.counters }) else { return }
    probes[.answersTooLate] += nodes[index].withSwarm { $0.answersLate } ?? 0
    probes[.bundleParked] += counters.parked
    probes[.duplicateReceived] += counters.duplicates
    probes[.futureDelayed] += counters.future
    probes[.nonMemberRefused] += counters.foreign
    ledger.dissemination.deliveries += counters.applied
    ledger.dissemination.duplicates += counters.duplicates
    ledger.dissemination.relayed += counters.forwarded
  }
}
