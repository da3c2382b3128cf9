internal import Configuration
internal import CoreKit
internal import Primitives
internal import QUICTransport
internal import Reactor

/// The state of peer discovery through seed host names.
struct SeedDialling {
  var search = SeedSearch()
  /// Fires when the next step is due.
  var timer: TimerToken?
  var lookup: NameLookup?
}

/// Finding members whose addresses are no longer those that they announced.
extension PeerLinks {
  /// Dials the seeds if that is due. Called whenever a connection opens or closes.
  func discoverMembers() {
    guard isUp, !dialTargets.entries.isEmpty else { return }
    if seeds.search.shouldDial(connectivity, at: moment.instant) { lookUpSeeds() }
    guard let deadline = seeds.search.deadline else { return }
    let timer = seeds.timer ?? loop.makeTimer { [unowned self] in discoverMembers() }
    seeds.timer = timer
    loop.arm(timer, at: deadline.nanoseconds)
  }

  private var connectivity: SeedSearch.Connectivity {
    guard hasPeers else { return .isolated }
    return node.isQuorumReachable ? .quorum : .minority
  }

  /// Resolves the seeds and probes their addresses.
  private func lookUpSeeds() {
    let lookup =
      seeds.lookup
      ?? NameLookup(loop) { [unowned self] _, addresses in
        for address in addresses { transport.discover(at: address) }
      }
    seeds.lookup = lookup
    lookup.resolve(configuration.settings.transportSeeds)
  }
}
