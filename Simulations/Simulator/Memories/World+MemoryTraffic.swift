internal import MemoryCore
internal import Primitives
internal import Records
internal import Wire

/// Request delivery between replicas. Each request has its own stream, so requests may be
/// reordered, and is retransmitted while its connection is open.
extension World {
  private typealias Call = SimulatedMemories.Call

  func send(_ request: ReplicaRequest, _ id: UInt64, to member: NodeID, from index: Int) {
    guard let peer = nodes.firstIndex(where: { $0.id == member }),
      network.link(index, peer).isAnnounced
    else { return schedule(.event(.response(id, nil)), for: index, at: now) }
    audit.mix(request.body)
    addToTrace { "node \(index + 1) sends request \(id) to node \(peer + 1): \(request.kind)" }
    let connection = network.link(index, peer).connection
    nodes[index].memories?.outgoingCalls[id] = Call(
      peer: peer, incarnation: nodes[peer].incarnation, connection: connection, id: id)
    let call = Call(
      peer: index, incarnation: nodes[index].incarnation, connection: connection, id: id)
    schedule(.request(request, call), for: peer, at: network.arrival(index, peer, at: now))
  }

  func respond(_ body: [UInt8]?, to token: UInt64, from index: Int) {
    guard let call = nodes[index].memories?.incomingCalls.removeValue(forKey: token) else {
      return report(.exactlyOneResponse, index, "a replica's request gets a second response")
    }
    audit.mix(body ?? [])
    let reply = Call(
      peer: index, incarnation: nodes[index].incarnation, connection: call.connection, id: call.id)
    queue.add(
      .memories(node: call.peer, incarnation: call.incarnation, .response(body, reply)),
      at: network.arrival(index, call.peer, at: now))
  }

  func deliver(_ request: ReplicaRequest, _ call: SimulatedMemories.Call, at index: Int) {
    guard attemptDelivery(.request(request, call), call, to: index),
      let memories = nodes[index].memories
    else { return }
    let token = memories.makeNumber()
    memories.incomingCalls[token] = call
    if options.mutant == .denyContent, request.kind == .fetch {
      return respond(ReplicaBatch().encoded, to: token, from: index)
    }
    checkReceived(of: request.kind == .keep ? request.body : nil, at: index) {
      step(.request(token, request, from: nodes[call.peer].id), at: index)
    }
  }

  func deliver(_ body: [UInt8]?, _ call: SimulatedMemories.Call, at index: Int) {
    guard attemptDelivery(.response(body, call), call, to: index) else { return }
    nodes[index].memories?.outgoingCalls[call.id] = nil
    addToTrace { "node \(index + 1) gets \(body?.count ?? 0) bytes for request \(call.id)" }
    checkReceived(of: body, at: index) { step(.response(call.id, body), at: index) }
  }

  /// Returns whether a frame arrives now, and schedules a retransmission if it is lost.
  private func attemptDelivery(_ frame: SimulatedMemories.Action, _ call: Call, to index: Int)
    -> Bool
  {
    let link = network.link(index, call.peer)
    guard link.connection == call.connection else { return false }
    if link.isAnnounced, network.isOpen(call.peer, index), !network.isLost() { return true }
    if network.link(call.peer, index).connection == call.connection {
      schedule(
        frame, for: index, at: network.arrival(call.peer, index, at: now + World.retransmitDelay))
    }
    return false
  }

  /// Fails the requests whose connection has ended.
  func failBrokenCalls(of index: Int) {
    for (id, call) in nodes[index].memories?.outgoingCalls.entries ?? []
    where network.link(index, call.peer).connection != call.connection {
      nodes[index].memories?.outgoingCalls[id] = nil
      probes[.replicaRequestFailed] += 1
      step(.response(id, nil), at: index)
    }
  }
}
