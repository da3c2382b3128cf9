internal import Wire
internal import Configuration
internal import CoreKit
internal import QUICTransport
internal import Records
internal import SwarmRuntime
internal import Telemetry

/// Requests to and from peers, and their responses.
extension PeerLinks {
  /// Sends a request to a peer; `nil` when that cannot be done now.
  func request(_ frame: [UInt8], of peer: PeerIndex, ifSilent policy: SilencePolicy) -> RequestID? {
    guard let connection = connection(to: peer),
      case .sent(let request) = transport.request(frame, to: connection, ifSilent: policy)
    else { return nil }
    return request
  }

  /// Sends a request to a member by its node ID.
  func request(_ frame: [UInt8], ofMember member: NodeID, ifSilent policy: SilencePolicy)
    -> RequestID?
  {
    index(of: member).flatMap { request(frame, of: $0, ifSilent: policy) }
  }

  func transport(_ transport: QUICTransport, receivedResponse frame: [UInt8], id: RequestID) {
    if receiveName(frame, id) { return }
    node.fleet.calls.receive(frame, id)
    for swarm in node.swarms { swarm.receiveResponse(frame, id) }
  }

  func transport(_ transport: QUICTransport, responseEnded id: RequestID, reason: ResponseEnd) {
    if nameRequests.removeValue(forKey: id) != nil { return }
    node.fleet.calls.end(id, isComplete: reason == .complete)
    for swarm in node.swarms { swarm.endResponse(id, reason) }
  }

  func transport(_ transport: QUICTransport, receivedRequest frame: [UInt8], id: RequestID) {
    guard let kind = frame.first.flatMap(RequestKind.init(rawValue:)) else {
      rejectRequest(id, "its kind is unknown")
      return
    }
    let member = peer(of: id.connection).map { peers[Int($0.value)].node }
    let body = Array(frame.dropFirst())
    if kind == .enroll { return node.admit(body, id) }
    if kind == .inquire { return respond(id, [ClusterFacts(of: node).rawValue]) }
    guard let member else {
      rejectRequest(id, "a non-member may only request to join")
      return
    }
    if kind == .name { return respond(id, Array(configuration.settings.name.utf8)) }

    do throws(WireError) {
      if [.scoped, .forward, .content, .usage, .credentials, .protection, .backUpSwarm].contains(
        kind)
      {
        return try node.fleet.serve(kind, frame, id, of: member)
      }
      try swarm.serve(kind, body, id, of: member)
    } catch {
      rejectRequest(id, "\(error)")
    }
  }

  func cancel(_ id: RequestID) { transport.cancel(id) }

  func rejectRequest(_ id: RequestID, _ reason: String) {
    counters.requestsRefused += 1
    logger.log(.warning, "rejected a request", ["reason": reason])
    transport.cancel(id)
  }

  /// Responds with one frame.
  func respond(_ id: RequestID, _ frame: [UInt8]) {
    _ = transport.respond(to: id, frame: frame, last: true)
  }

  /// Registers a deferred response.
  func beginResponse(_ id: RequestID) { pendingResponses[id] = [] }

  /// Streams a deferred response under flow control; false if the request is no longer pending.
  func finishResponse(_ id: RequestID, _ frames: [[UInt8]]) -> Bool {
    guard pendingResponses[id] != nil else { return false }
    pendingResponses[id] = frames.reversed()
    continueResponse(id)
    return true
  }

  /// Cancels a deferred response; false if the request is no longer pending.
  @discardableResult
  func cancelResponse(_ id: RequestID) -> Bool {
    guard pendingResponses.removeValue(forKey: id) != nil else { return false }
    transport.cancel(id)
    return true
  }

  func transport(_ transport: QUICTransport, responseWritable id: RequestID) {
    continueResponse(id)
  }

  func transport(_ transport: QUICTransport, requestCancelled id: RequestID) {
    node.fleet.forwarder.openResponses[id]?.abandon()
    pendingResponses[id] = nil
  }

  /// Drops the pending responses of a closed connection.
  func dropResponses(on connection: PeerConnectionID) {
    for id in pendingResponses.keys where id.connection == connection { pendingResponses[id] = nil }
  }

  private func continueResponse(_ id: RequestID) {
    guard var frames = pendingResponses[id] else { return }
    while let frame = frames.last {
      switch transport.respond(to: id, frame: frame, last: false) {
      case .queued:
        frames.removeLast()
      case .full:
        pendingResponses[id] = frames
        return
      case .notConnected:
        pendingResponses[id] = nil
        return
      }
    }
    pendingResponses[id] = nil
    _ = transport.finishResponse(to: id)
  }
}
