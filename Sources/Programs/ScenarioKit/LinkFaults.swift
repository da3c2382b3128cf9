package import Primitives
package import ScenarioLanguage

/// The network faults of a drill, and the link faults that each node must inject for them.
package struct LinkFaults: Sendable {
  /// The faults that one node injects on its link to a peer.
  package struct Link: Hashable, Sendable {
    /// The peer's zero-based index.
    package let peer: Int
    /// Whether all packets from the peer are dropped.
    package var blocksIn = false
    /// Whether all packets to the peer are dropped.
    package var blocksOut = false
    /// The delay added to each outgoing packet.
    package var delay = TimeSpan.zero
    /// The maximum random addition to `delay`.
    package var jitter = TimeSpan.zero
    /// The packet loss rate in each direction.
    package var lossMillionths: UInt64 = 0

    fileprivate var isHealthy: Bool { self == Link(peer: peer) }

    fileprivate init(peer: Int) { self.peer = peer }
  }

  private struct DirectedLink: Hashable, Sendable {
    let from: Int
    let to: Int
  }

  private let nodeCount: Int
  /// The delay and loss of every link, for the whole drill.
  private let network: Scenario.Network?
  private var blockedLinks: Set<DirectedLink> = []
  private var delays: [DirectedLink: TimeSpan] = [:]
  private var lossRates: [Int: UInt64] = [:]

  /// Starts with the scenario's own network and no faults.
  package init(nodeCount: Int, network: Scenario.Network?) {
    self.nodeCount = nodeCount
    self.network = network
  }

  /// Returns faults that slow one node, or all links equally if `node` is `nil`.
  package static func slow(
    _ node: Int?, of nodeCount: Int, delay: TimeSpan, lossMillionths: UInt64
  ) -> LinkFaults {
    guard let node else {
      var network = Scenario.Network()
      network.delay = TimeRange(delay, delay)
      network.lossMillionths = lossMillionths
      return LinkFaults(nodeCount: nodeCount, network: network)
    }
    var links = LinkFaults(nodeCount: nodeCount, network: nil)
    links.slow(node, delay: delay, lossMillionths: lossMillionths)
    return links
  }

  /// Whether any link is blocked or delayed.
  package var isDisrupted: Bool { !blockedLinks.isEmpty || !delays.isEmpty }

  /// Partitions the groups from each other; nodes in no group are not affected.
  package mutating func partition(_ groups: [[Int]]) {
    for (index, group) in groups.enumerated() {
      for (other, peers) in groups.enumerated() where other != index {
        for node in group {
          for peer in peers { blockedLinks.insert(DirectedLink(from: node, to: peer)) }
        }
      }
    }
  }

  /// Drops all packets in one direction.
  package mutating func block(from: Int, to: Int) {
    blockedLinks.insert(DirectedLink(from: from, to: to))
  }

  /// Delays packets in one direction, unless they already have a longer delay.
  package mutating func setDelay(from: Int, to: Int, _ delay: TimeSpan) {
    let link = DirectedLink(from: from, to: to)
    delays[link] = max(delay, delays[link] ?? .zero)
  }

  /// Delays a node's outgoing packets, and adds loss in both directions.
  package mutating func slow(_ node: Int, delay: TimeSpan, lossMillionths: UInt64) {
    precondition(lossMillionths <= 1_000_000, "a loss of \(lossMillionths) millionths")
    for peer in 0..<nodeCount where peer != node && delay > .zero {
      delays[DirectedLink(from: node, to: peer)] = delay
    }
    lossRates[node] = lossMillionths
  }

  /// Returns the faults that a node must inject, ordered by peer.
  package func links(of node: Int) -> [Link] {
    (0..<nodeCount).filter { $0 != node }.compactMap { peer in
      var link = Link(peer: peer)
      link.blocksIn = blockedLinks.contains(DirectedLink(from: peer, to: node))
      link.blocksOut = blockedLinks.contains(DirectedLink(from: node, to: peer))
      link.delay = delays[DirectedLink(from: node, to: peer)] ?? .zero
      link.lossMillionths = lossRates[node] ?? 0
      if let network {
        let delay = LinkFaults.delay(between: node, and: peer, in: network)
        link.delay = TimeSpan(
          nanoseconds: link.delay.nanoseconds + delay.shortest.nanoseconds)
        link.jitter = TimeSpan(
          nanoseconds: delay.longest.nanoseconds - delay.shortest.nanoseconds)
        // Injected loss applies to both directions, so only one end of each link injects it.
        if node < peer { link.lossMillionths = max(link.lossMillionths, network.lossMillionths) }
      }
      return link.isHealthy ? nil : link
    }
  }

  /// Returns the latency between two nodes: the scenario's distance for the pair plus up to 10%, or
  /// else the network's default.
  private static func delay(
    between node: Int, and peer: Int, in network: Scenario.Network
  ) -> TimeRange {
    let pair = (min(node, peer), max(node, peer))
    let pairDelay = network.distances.last { ($0.low, $0.high) == pair }?.delay
    return pairDelay.map {
      TimeRange($0, TimeSpan(nanoseconds: $0.nanoseconds + $0.nanoseconds / 10))
    } ?? network.delay
  }
}
