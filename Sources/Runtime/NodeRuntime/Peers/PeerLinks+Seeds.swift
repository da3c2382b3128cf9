internal import Configuration
internal import CoreKit
internal import Primitives
internal import QUICTransport
internal import Reactor

/// What a node needs to find members by their hosts' names.
struct SeedDialling {
  /// When to look.
  var search = SeedSearch()
  /// Fires when the next step is due.
  var timer: TimerToken?
  /// What the names lead to.
  var lookup: SeedLookup?
}

/// Finding members whose addresses are no longer those that they announced.
extension PeerLinks {
  /// Looks for members at the seeds if it is time to; called whenever a connection comes or goes.
  func seekMembers() {
    guard isUp, !dialled.entries.isEmpty else { return }
    if seeds.search.looks(reach, at: moment.instant) { lookUpSeeds() }
    guard let deadline = seeds.search.deadline else { return }
    let timer = seeds.timer ?? loop.makeTimer { [unowned self] in seekMembers() }
    seeds.timer = timer
    loop.arm(timer, at: deadline.nanoseconds)
  }

  private var reach: SeedSearch.Reach {
    guard hasPeers else { return .nobody }
    return node.isQuorumInReach ? .enough : .some
  }

  /// Knocks wherever the seeds are.
  private func lookUpSeeds() {
    let lookup =
      seeds.lookup
      ?? SeedLookup(configuration.settings.transportSeeds, loop) { [unowned self] addresses in
        for address in addresses { transport.discover(at: address) }
      }
    seeds.lookup = lookup
    lookup.begin()
  }
}
