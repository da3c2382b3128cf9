internal import ServiceKit
internal import Reactor
internal import Configuration
internal import CoreKit
internal import GossipCore
internal import MemoryCore
internal import NodeCore
internal import Primitives
internal import Records
internal import SwarmBackend

/// The read barrier, which brings a node up to date with its peers' lanes.
extension MemoryReplicator {
  /// The time after which a host that hangs is left out.
  private static let barrierTimeout = TimeSpan.seconds(1)

  func catchUp(until deadline: Instant, completion: @escaping (SwarmPosition?) -> Void) {
    let swarm = swarm
    // The failure detector gives up on a slow host sooner than the barrier may.
    let timeout = min(deadline, moment.instant + Self.barrierTimeout)
    broadcast(.position, [], until: timeout, toleratingSilence: Self.barrierTimeout) {
      var positions = $0.compactMapValues { SwarmPosition(String(decoding: $0, as: UTF8.self)) }
      positions[swarm.configuration.node] = swarm.durablePosition
      // A majority intersects the one that has acknowledged a `quorum` write.
      let hasQuorum = swarm.machine.cluster.voterSets.allSatisfy { voters in
        2 * voters.count { positions[$0] != nil } > voters.count
      }
      guard hasQuorum else { return completion(nil) }
      let target = positions.values.reduce(into: SwarmPosition()) { $0.join($1) }
      if swarm.covers(target) { return completion(target) }
      swarm.wait(for: .position, until: deadline) { [unowned swarm] in
        swarm.covers(target) ? target : nil
      } completion: {
        completion($0)
      }
    }
  }

  /// Sends a request to the swarm's other reachable hosts, and collects the timely responses.
  func broadcast(
    _ kind: RequestKind, _ body: [UInt8], until deadline: Instant,
    toleratingSilence limit: TimeSpan = .zero,
    completion: @escaping ([NodeID: [UInt8]]) -> Void
  ) {
    let peers = Self.view(of: swarm).members.filter { member in
      guard member.node != swarm.configuration.node else { return false }
      if member.isReachable { return true }
      guard let silence = swarm.links.silence(of: member.node) else { return false }
      return silence < limit
    }
    if peers.isEmpty { loop.schedule(at: loop.now()) { completion([:]) } }
    var responses: [NodeID: [UInt8]] = [:]
    var remaining = peers.count
    for peer in peers {
      sendRequest(kind, body, of: peer.node, until: deadline) { result in
        if case .success(let response) = result { responses[peer.node] = response }
        remaining -= 1
        if remaining == 0 { completion(responses) }
      }
    }
  }
}

extension SwarmHost {
  /// The heads of the hosts' lanes. A peer may never accept those of a faulty or removed node.
  var durablePosition: SwarmPosition {
    var position = SwarmPosition()
    for lane in MemoryReplicator.view(of: self).members.flatMap(\.lanes)
    where machine.gossip.fault(of: lane) == nil {
      position.advance(lane, to: durableHeads[lane]?.number ?? 0)
    }
    return position
  }
}
