internal import SwarmService
internal import SwarmBackend
internal import ControlService
internal import Configuration
internal import HTTPServer
internal import ServiceKit
internal import CoreKit
internal import Wire
internal import ControlCore
internal import NodeCore
internal import Primitives
internal import Records
internal import SwarmRuntime
internal import AgentAPI
internal import AgentService
internal import QUICTransport

/// Requests between nodes about swarms.
extension SwarmFleet: SwarmDirectory {
  var controlState: ControlState { node.withMachine { $0.control.state } }
  var membership: (any MembershipBackend)? { node.memberDuties }
  var hostMemoryBytes: UInt64 { ProcessUsage.memoryLimitBytes }
  var protection: [SwarmProtection] { protectionMonitor.swarms }

  func genesis(of swarm: SwarmRecord) -> [UInt8] {
    node.configuration.hosting(swarm.genesis).genesis.json
  }

  /// Returns the connected hosts, live ones first. Each node has its own stable order, so that its
  /// clients read their own `local` writes.
  func reachableHosts(of swarm: SwarmRecord) -> [NodeID] {
    let localNode = node.configuration.node
    let hosts = swarm.activeHosts.filter(node.links.isConnected).sorted {
      $0.key.words.0 ^ localNode.key.words.0 < $1.key.words.0 ^ localNode.key.words.0
    }
    return hosts.filter(node.links.isReachable) + hosts.filter { !node.links.isReachable($0) }
  }

  func reports(
    on swarm: SwarmNumber, from nodes: [NodeID], withHistory: Bool,
    completion: @escaping ([NodeID: HostReport]) -> Void
  ) {
    var results: [NodeID: HostReport] = [:]
    var pendingCount = nodes.count
    for host in nodes {
      // The call to this node itself ends at once, without a response.
      calls.call(.usage, swarm, [withHistory ? 1 : 0], to: host, within: .seconds(1)) {
        [self] bytes in
        // A report that cannot be decoded counts as none.
        results[host] = bytes.flatMap { try? HostReport(decoding: $0) }
        if host == node.configuration.node {
          results[host] = report(on: swarm, withHistory: withHistory)
        }
        pendingCount -= 1
        if pendingCount == 0 { completion(results) }
      }
    }
  }

  private func report(on number: SwarmNumber, withHistory: Bool) -> HostReport {
    var report = swarm(number)?.duties.report(withHistory: withHistory) ?? HostReport()
    if swarm(number) == nil { report.reasons = ["it has not opened the swarm yet"] }
    report.hasMasterKey = node.configuration.masterKey != nil
    report.isReadOnly = node.configuration.settings.isReadOnly
    return report
  }

  func content(
    of message: QueuedMessage, after key: String, completion: @escaping ([UInt8]?) -> Void
  ) {
    func fetch(_ hosts: ArraySlice<NodeID>) {
      guard let host = hosts.first else { return completion(nil) }
      calls.call(.content, message.id, Array(key.utf8), to: host, within: .seconds(6)) {
        if let bytes = $0 { completion(bytes) } else { fetch(hosts.dropFirst()) }
      }
    }
    readContent(of: message.id, after: key, for: node.configuration.node) { [self] bytes in
      if let bytes { return completion(bytes) }
      fetch((controlState.swarm(message.source).map(reachableHosts) ?? [])[...])
    }
  }

  /// Reads an open message's content for a host of its target, once this node has the message.
  private func readContent(
    of id: UInt64, after key: String, for member: NodeID, completion: @escaping ([UInt8]?) -> Void
  ) {
    node.request {
      .read($0, .settings, .after(revision: id), deadline: node.moment.instant + .seconds(1))
    } completion: { [self] _ in
      let state = controlState
      guard let message = state.queue[id], message.isOpen, state.permits(message),
        state.swarm(message.spec.target)?.host(member) != nil,
        let service = swarm(message.source)?.servingAPI?.service
      else { return completion(nil) }
      // On any error, the requester tries another host.
      Deferred.run({ completion(try? $0.get()) }) { () throws(APIProblem) in
        try service.exchange.content(
          of: message, after: key,
          copiers: state.swarm(message.source)?.peerings.compactMap(\.agent) ?? [])
      }
    }
  }

  /// Splits a frame, after its first byte, into a number and the rest.
  private static func split(_ frame: [UInt8]) throws(WireError) -> (UInt64, [UInt8]) {
    var cursor = WireCursor()
    _ = try cursor.readUInt8(frame.span.bytes)
    return (try cursor.readVariable(frame.span.bytes), Array(frame[cursor.offset...]))
  }

  /// Passes an envelope (a frame prefixed with a swarm number) to its swarm, or drops it if that
  /// swarm does not run here.
  func receive(_ envelope: [UInt8], on channel: Channel, from peer: PeerIndex) {
    do throws(WireError) {
      let (number, frame) = try SwarmFleet.split(envelope)
      try swarm(number)?.peers.receive(frame, on: channel, from: peer)
    } catch {
      node.links.rejectMessage(from: peer, "\(error)")
    }
  }

  /// Serves a member's request about swarms.
  func serve(_ kind: RequestKind, _ frame: [UInt8], _ id: RequestID, of member: NodeID)
    throws(WireError)
  {
    let ((number, body), links) = (try SwarmFleet.split(frame), node.links)
    if kind == .usage {
      return links.respond(id, report(on: number, withHistory: body == [1]).encoded)
    }
    if kind == .protection { return links.respond(id, protectionMonitor.localReport.encoded) }
    if kind == .backUpSwarm { return serveBackup(of: number, id) }
    if kind == .credentials { return try credentials.serve(body, id, in: number) }
    if kind == .forward { return try forwarder.serve(body, id, at: swarm(number)?.servingAPI) }
    if kind == .content {
      links.beginResponse(id)
      return readContent(of: number, after: String(decoding: body, as: UTF8.self), for: member) {
        _ = $0.map { links.finishResponse(id, [$0]) } ?? links.cancelResponse(id)
      }
    }
    guard let inner = body.first.flatMap(RequestKind.init(rawValue:)) else {
      throw .invalid("a request of an unknown kind")
    }
    guard let swarm = swarm(number), swarm.record.host(member) != nil else {
      return links.cancel(id)
    }
    try swarm.swarm.serve(inner, Array(body.dropFirst()), id, of: member)
  }
}

extension SwarmFleet: SwarmRoutes {
  func api(of name: String) throws(APIProblem) -> AgentAPI? {
    guard let swarm = swarm(named: name) else { return nil }
    guard !exceedsShare(swarm) else {
      throw .overloaded(1, "the swarm has used its share of this node's connections")
    }
    return swarm.servingAPI
  }

  func locate(_ name: String, completion: @escaping (Result<SwarmRecord, APIProblem>) -> Void) {
    if let swarm = controlState.swarm(named: name) {
      return node.main.later { completion(.success(swarm)) }
    }
    node.request {
      .read($0, .settings, .linearizable, deadline: node.moment.instant + .seconds(2))
    } completion: { [self] reply in
      if let swarm = controlState.swarm(named: name) { return completion(.success(swarm)) }
      if case .answer = reply { return completion(.failure(APIProblem(SwarmRefusal.unknownSwarm))) }
      completion(
        .failure(
          APIProblem(
            .noLeader, "this node does not know the swarm, and cannot ask a Raft leader",
            retryAfterSeconds: 1)))
    }
  }

  func forward(
    _ request: HTTPRequest, to swarm: SwarmRecord, under policy: EntryPolicy,
    _ responder: Responder,
    reject: @escaping (APIProblem) -> Void
  ) {
    forwarder.send(request, to: swarm, under: policy, responder, reject: reject)
  }

  func misdirection(for swarm: SwarmRecord) -> APIProblem {
    if let tenant = self.swarm(swarm.number), tenant.hosted.isLost {
      return APIProblem(
        notReady: [ConditionReport(.copyLost, sinceMilliseconds: node.wallMilliseconds)],
        atMilliseconds: node.wallMilliseconds)
    }
    guard !swarm.activeHosts.contains(node.configuration.node) else {
      return APIProblem(
        .notReady, "the swarm is being opened or repaired at this node", retryAfterSeconds: 1)
    }
    let hosts = node.members.filter { swarm.activeHosts.contains($0.node) }.map(\.apiAddress)
    return APIProblem(
      .wrongNode, "this request cannot be forwarded; send it to \(hosts.joined(separator: " or "))"
    ).with("hosts", hosts)
  }
}
