internal import CoreKit
internal import NodeCore
internal import Primitives
internal import RaftCore
internal import Wire

/// Control plane message delivery. Datagrams may be lost, duplicated or reordered; the consensus
/// stream is ordered and retransmits while the connection is open.
extension World {
  /// The time to retransmit a lost stream packet, in addition to the network delay.
  static let retransmitDelay = TimeSpan.milliseconds(25)
  /// The minimum interval between port-unreachable hints, per pair.
  private static let hintInterval = TimeSpan.milliseconds(100)

  func send(_ send: ControlPlaneEffects.Send, from index: Int) {
    let to = nodes[index].peersByIndex[Int(send.peer.value)]
    let connection = network.link(index, to).connection
    guard connection != 0 else { return }
    if case .raft(let message) = send.message { checkSent(message, by: index) }
    let bytes = send.message.encoded
    audit.mix(0xc7, UInt64(index), UInt64(to))
    audit.mix(bytes)
    if send.isDatagram, bytes.count <= ControlMessage.datagramBytesMax {
      sendDatagram(bytes, index, to, connection)
      return
    }
    let arrival = network.arrival(index, to, at: now)
    if network.enqueue(bytes, index, to, readyAt: arrival) {
      queue.add(.consensus(from: index, to: to, connection: connection), at: arrival)
    }
  }

  private func sendDatagram(_ bytes: [UInt8], _ from: Int, _ to: Int, _ connection: UInt64) {
    let copies = network.isDuplicated() ? 2 : 1
    for _ in 0..<copies {
      let isLost = !network.isOpen(from, to) || network.isDatagramLost()
      if isLost { continue }
      queue.add(
        .datagram(from: from, to: to, connection: connection, bytes),
        at: network.arrival(from, to, at: now))
    }
  }

  func deliverDatagram(_ from: Int, _ to: Int, _ connection: UInt64, _ bytes: [UInt8]) {
    guard network.isOpen(from, to) else { return }
    guard nodes[to].isAlive else { return reportPortClosed(from, about: to) }
    guard network.link(to, from).connection == connection, network.link(to, from).isAnnounced
    else { return }
    receiveControl(bytes, from, at: to, isDatagram: true)
  }

  /// Delivers the head of a consensus stream, or schedules its retransmission.
  func deliverConsensus(_ from: Int, _ to: Int, _ connection: UInt64) {
    guard network.link(from, to).connection == connection else { return }
    guard network.isOpen(from, to), nodes[to].isAlive,
      network.link(to, from).connection == connection, network.link(to, from).isAnnounced,
      !network.isLost()
    else {
      if network.isOpen(from, to), !nodes[to].isAlive { reportPortClosed(from, about: to) }
      let retryAt = network.arrival(from, to, at: now + World.retransmitDelay)
      queue.add(.consensus(from: from, to: to, connection: connection), at: retryAt)
      return
    }
    guard let bytes = network.dequeue(from, to, at: now) else { return }
    if network.didDrain(from, to), let peer = nodes[from].peerIndexes[to] {
      enqueue(.finality(.pathFree(peer, nodes[to].id)), to: from)
    }
    if let next = network.nextReady(from, to) {
      queue.add(.consensus(from: from, to: to, connection: connection), at: max(now, next))
    }
    receiveControl(bytes, from, at: to, isDatagram: false)
  }

  private func receiveControl(_ bytes: [UInt8], _ from: Int, at index: Int, isDatagram: Bool) {
    guard let peer = nodes[index].peerIndexes[from] else { return }
    audit.mix(0xc8, UInt64(from), UInt64(index))
    audit.mix(bytes)
    if !isDatagram, bytes.first == World.finalityTag {
      return receiveFinality(Array(bytes.dropFirst()), from, peer, at: index)
    }
    do throws(WireError) {
      guard bytes.count <= ControlMessage.bytesMax else { throw .overLimit }
      let message = try ControlMessage(decoding: bytes)
      if options.mutant != nil, case .raft(let raft) = message {
        for body in mutate(raft, from: from, at: index) {
          let other = RaftMessage(from: raft.from, to: raft.to, term: raft.term, body: body)
          enqueue(.control(.received(.raft(other), from: peer, isDatagram: isDatagram)), to: index)
        }
      } else {
        enqueue(.control(.received(message, from: peer, isDatagram: isDatagram)), to: index)
      }
    } catch {
      probes[.forgeryRefused] += 1
      if !isDatagram { breakLink(index, from) }
    }
  }

  /// Sends a port-unreachable hint from a crashed node's host to the sender.
  private func reportPortClosed(_ sender: Int, about crashed: Int) {
    guard swarmIndex == .main, network.isOpen(crashed, sender), nodes[sender].isAlive,
      !nodes[crashed].isHostDown,
      let peer = nodes[sender].peerIndexes[crashed],
      now.since(nodes[sender].hintedAt[crashed]) >= World.hintInterval
    else { return }
    nodes[sender].hintedAt[crashed] = now
    probes[.crashHinted] += 1
    queue.add(
      .localEvent(node: sender, incarnation: nodes[sender].incarnation, .control(.refused(peer))),
      at: network.arrival(crashed, sender, at: now))
  }
}
