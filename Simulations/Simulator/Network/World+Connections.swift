internal import CoreKit
internal import GossipCore
internal import MembershipCore
internal import NodeCore
internal import Records
internal import Primitives

/// Connection setup and teardown.
extension World {
  /// Applies a change to every swarm's network.
  func change(_ change: (inout Network) -> Void) {
    change(&network)
    for guest in otherWorlds { change(&guest.network) }
  }

  /// Routes a broken link through a third node, as the transport does when the core asks it to.
  func relay(_ link: MembershipEffects.BrokenLink, at index: Int) {
    guard options.mutant != .ignoreBrokenLinks,
      let peer = nodes.firstIndex(where: { $0.id == link.node }),
      nodes[peer].isAlive
    else { return }
    let pair = PairIndex(index, peer)
    guard !network.isOpen(pair),
      let relay = nodes.first(where: {
        link.relays.contains($0.id) && $0.isAlive && network.canRelay($0.index, pair)
      })
    else { return }
    addToTrace { "node \(index + 1) reaches node \(peer + 1) through node \(relay.index + 1)" }
    probes[.linkRelayed] += 1
    change { $0.route(pair, through: relay.index) }
  }

  /// Drops the relay routes that involve a stopped process.
  func dropRoutes(of node: Int) {
    guard swarmIndex == .main, network.hasRoutes(of: node) else { return }
    change { $0.dropRoutes(of: node) }
    timeOutCutLinks()
  }

  func scheduleDial(_ pair: PairIndex, within longest: TimeSpan) {
    guard nodes[pair.low].isPresent, nodes[pair.high].isPresent, network.markDialScheduled(pair)
    else {
      return
    }
    let delay = network.randomDelay(longest)
    queue.add(.dial(pair), at: now + delay)
  }

  /// Tries to connect two nodes: both must run and reach each other.
  func dial(_ pair: PairIndex) {
    let isReachable =
      nodes[pair.low].isAlive && nodes[pair.high].isAlive && network.isOpen(pair)
      && nodes[pair.low].pausedUntil <= now && nodes[pair.high].pausedUntil <= now
      && admits(pair.low, at: pair.high) && admits(pair.high, at: pair.low)
    // A restarted process is accepted immediately, after the stale endpoint is dropped.
    for (from, to) in [(pair.low, pair.high), (pair.high, pair.low)]
    where isReachable && network.link(from, to).isUp && !network.link(to, from).isUp {
      probes[.connectionReplaced] += 1
      linkDown(from, to, network.link(from, to).connection)
    }
    if network.isUpAtEitherEnd(pair) {
      _ = network.endDial(pair, succeeded: true)
      return
    }
    let delay = network.endDial(pair, succeeded: isReachable)
    guard isReachable else {
      scheduleRedial(pair, after: delay)
      return
    }
    let connection = network.makeConnection()
    for (from, to) in [(pair.low, pair.high), (pair.high, pair.low)] {
      network.setUp(from, to, connection)
      queue.add(
        .linkUp(from: from, to: to, connection: connection),
        at: network.arrival(from, to, at: now))
    }
  }

  private func scheduleRedial(_ pair: PairIndex, after delay: TimeSpan) {
    // Do not redial while a node is down: it dials when it starts.
    guard nodes[pair.low].isAlive, nodes[pair.high].isAlive, network.markDialScheduled(pair) else {
      return
    }
    queue.add(.dial(pair), at: now + delay)
  }

  func linkUp(_ from: Int, _ to: Int, _ connection: UInt64) {
    guard network.link(from, to).connection == connection, nodes[from].isAlive else { return }
    network.announce(from, to)
    addToTrace { "connection \(connection) is up at node \(from + 1) to \(to + 1)" }
    let index: PeerIndex
    if let existingIndex = nodes[from].peerIndexes[to] {
      index = existingIndex
    } else {
      index = PeerIndex(UInt16(nodes[from].peersByIndex.count))
      nodes[from].peerIndexes[to] = index
      nodes[from].peersByIndex.append(to)
    }
    enqueue(
      scopedEvent(.connected(index, nodes[to].id), .connected(index, nodes[to].id)), to: from)
  }

  /// Times out an endpoint, unless the network has healed and the other endpoint is still up.
  func linkDown(_ from: Int, _ to: Int, _ connection: UInt64) {
    guard network.link(from, to).connection == connection else { return }
    let isOtherEndUp = network.link(to, from).connection == connection
    if isOtherEndUp && network.isOpen(PairIndex(from, to)) && nodes[to].isAlive { return }
    closeEndpoint(from, to)
  }

  private func closeEndpoint(_ from: Int, _ to: Int) {
    network.setDown(from, to)
    guard nodes[from].isAlive else { return }
    if let index = nodes[from].peerIndexes[to] {
      for pull in nodes[from].pulls.entries where pull.value == to {
        endPull(pull.key, .failed, at: from)
      }
      enqueue(scopedEvent(.disconnected(index), .disconnected(index)), to: from)
    }
    let pair = PairIndex(from, to)
    if !network.isUpAtEitherEnd(pair) { scheduleDial(pair, within: .milliseconds(100)) }
  }

  /// Closes a connection deliberately and notifies the peer.
  func breakLink(_ from: Int, _ to: Int) {
    let connection = network.link(from, to).connection
    guard connection != 0 else { return }
    closeEndpoint(from, to)
    if network.link(to, from).connection == connection {
      queue.add(
        .linkDown(from: to, to: from, connection: connection),
        at: network.arrival(from, to, at: now))
    }
  }

  /// Closes a crashed node's endpoints. Its peers notice after the idle timeout.
  func dropLinks(of node: Int) {
    dropRoutes(of: node)
    for other in nodes.indices where other != node {
      network.setDown(node, other)
      scheduleLinkDown(other, node)
    }
  }

  /// Schedules idle timeouts at both ends of every cut link.
  func timeOutCutLinks() {
    for pair in network.allPairs where !network.isOpen(pair) {
      scheduleLinkDown(pair.low, pair.high)
      scheduleLinkDown(pair.high, pair.low)
    }
    for guest in otherWorlds { guest.timeOutCutLinks() }
  }

  private func scheduleLinkDown(_ from: Int, _ to: Int) {
    let connection = network.link(from, to).connection
    guard connection != 0 else { return }
    queue.add(
      .linkDown(from: from, to: to, connection: connection), at: now + network.idleTimeout())
  }
}
