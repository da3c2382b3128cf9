internal import ServiceKit
internal import Reactor
internal import Configuration
internal import CoreKit
internal import MemoryCore
internal import NodeCore
internal import Primitives
internal import Records
internal import SwarmBackend

/// Requests to all other hosts of a swarm.
extension MemoryReplicator {
  func catchUp(until deadline: Instant, completion: @escaping (SwarmPosition?) -> Void) {
    // The failure detector gives up on a slow host sooner than the barrier may.
    let hosts = otherHosts(toleratingSilence: ReadRounds.peerTimeout)
    swarm.barrier.catchUp(since: moment.instant, until: deadline, with: hosts) { [swarm] in
      completion($0 ? swarm.durablePosition : nil)
    }
  }

  /// Sends a request to the swarm's other reachable hosts, and collects the timely responses.
  func broadcast(
    _ kind: RequestKind, _ body: [UInt8], until deadline: Instant,
    completion: @escaping ([NodeID: [UInt8]]) -> Void
  ) {
    let peers = otherHosts(toleratingSilence: .zero)
    if peers.isEmpty { loop.schedule(at: loop.now()) { completion([:]) } }
    var responses: [NodeID: [UInt8]] = [:]
    var remaining = peers.count
    for peer in peers {
      sendRequest(kind, body, of: peer, until: deadline) { result in
        if case .success(let response) = result { responses[peer] = response }
        remaining -= 1
        if remaining == 0 { completion(responses) }
      }
    }
  }

  private func otherHosts(toleratingSilence limit: TimeSpan) -> [NodeID] {
    Self.view(of: swarm).members.filter { member in
      guard member.node != swarm.configuration.node else { return false }
      if member.isReachable { return true }
      guard let silence = swarm.links.silence(of: member.node) else { return false }
      return silence < limit
    }.map(\.node)
  }
}
