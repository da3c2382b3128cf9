internal import Wire
internal import Configuration
internal import CoreKit
internal import QUICTransport
internal import Records
internal import SwarmRuntime
internal import Telemetry

/// Questions to peers and their questions, and the answers to both.
extension PeerLinks {
  /// Asks a peer; `nil` when that cannot be done now.
  func request(_ frame: [UInt8], of peer: PeerIndex) -> RequestID? {
    guard let connection = connection(to: peer),
      case .sent(let request) = transport.request(frame, to: connection)
    else { return nil }
    return request
  }

  /// The same of a member by its name.
  func request(_ frame: [UInt8], ofMember member: NodeID) -> RequestID? {
    index(of: member).flatMap { request(frame, of: $0) }
  }

  func transport(_ transport: QUICTransport, receivedResponse frame: [UInt8], id: RequestID) {
    if takeName(frame, id) { return }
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
      refuseRequest(id, "its kind is unknown")
      return
    }
    let member = peer(of: id.connection).map { peers[Int($0.value)].node }
    guard kind == .join || member != nil else {
      refuseRequest(id, "a non-member may only request to join")
      return
    }
    let body = Array(frame.dropFirst())
    if kind == .name { return answer(id, Array(configuration.settings.name.utf8)) }
    guard kind != .join, let member else { return node.admit(body, id) }
    do throws(WireError) {
      if [.scoped, .forward, .content, .usage, .credentials].contains(kind) {
        return try node.fleet.serve(kind, frame, id, of: member)
      }
      try swarm.serve(kind, body, id, of: member)
    } catch {
      refuseRequest(id, "\(error)")
    }
  }

  func cancel(_ id: RequestID) { transport.cancel(id) }

  func refuseRequest(_ id: RequestID, _ reason: String) {
    counters.requestsRefused += 1
    logger.log(.warning, "rejected a request", ["reason": reason])
    transport.cancel(id)
  }

  /// The key of who asks.
  func key(of id: RequestID) -> PeerKey? { transport.statistics(id.connection)?.key }

  /// Answers a request with one frame.
  func answer(_ id: RequestID, _ frame: [UInt8]) {
    _ = transport.respond(to: id, frame: frame, last: true)
  }

  /// Expects the frames that answer a request, from whoever reads them.
  func beginAnswer(_ id: RequestID) { answers[id] = [] }

  /// Sends the frames as the connection takes them; false when nobody wants them any more.
  func finishAnswer(_ id: RequestID, _ frames: [[UInt8]]) -> Bool {
    guard answers[id] != nil else { return false }
    answers[id] = frames.reversed()
    continueAnswer(id)
    return true
  }

  /// Gives no answer; false when nobody wants it any more.
  @discardableResult
  func cancelAnswer(_ id: RequestID) -> Bool {
    guard answers.removeValue(forKey: id) != nil else { return false }
    transport.cancel(id)
    return true
  }

  func transport(_ transport: QUICTransport, responseWritable id: RequestID) {
    continueAnswer(id)
  }

  func transport(_ transport: QUICTransport, requestCancelled id: RequestID) {
    node.fleet.forwarder.serving[id]?.abandon()
    answers[id] = nil
  }

  /// Forgets the answers that were for a connection which is gone.
  func dropAnswers(on connection: PeerConnectionID) {
    for id in answers.keys where id.connection == connection { answers[id] = nil }
  }

  private func continueAnswer(_ id: RequestID) {
    guard var frames = answers[id] else { return }
    while let frame = frames.last {
      switch transport.respond(to: id, frame: frame, last: false) {
      case .queued:
        frames.removeLast()
      case .full:
        answers[id] = frames
        return
      case .notConnected:
        answers[id] = nil
        return
      }
    }
    answers[id] = nil
    _ = transport.finishResponse(to: id)
  }
}
