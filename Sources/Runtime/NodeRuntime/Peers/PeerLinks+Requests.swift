internal import Archives
internal import Configuration
internal import CoreKit
internal import GossipCore
internal import MemoryCore
internal import QUICTransport
internal import Records
internal import Telemetry
internal import Wire

/// The first byte of a request: what is asked.
enum RequestKind: UInt8 {
  /// A range of bundles: answered by bundles, one frame each.
  case pull = 1
  /// Admission of a new node: answered by one frame of `JoinAnswer`.
  case join = 2
  /// A snapshot or a part of it: answered by `SnapshotAnswer`, in as many frames as it takes.
  case snapshot = 3
  /// Texts and keys of memories, to be kept: answered by one frame when they are on the disk.
  case keep = 4
  /// Texts and keys that the asker lacks: answered by one frame of `ReplicaBatch`.
  case fetch = 5
  /// A question about memories: answered by one frame of `SpaceAnswer`.
  case recall = 6
  /// Whether the member has handed over its memories: answered by one byte, 1 if it has.
  case handover = 7
  /// Encrypted texts and keys for a backup: answered by one frame of `BackupShare`.
  case backup = 11
  /// The node's configured name: answered by one frame of it in UTF-8.
  case name = 12
}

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
    if takeName(frame, id) || node.memories?.take(frame, id) == true { return }
    node.main.takeResponse(frame, id)
  }

  func transport(_ transport: QUICTransport, responseEnded id: RequestID, how: ResponseEnd) {
    if nameRequests.removeValue(forKey: id) != nil || node.memories?.end(id, how) == true { return }
    node.main.endPull(id, how)
  }

  func transport(_ transport: QUICTransport, receivedRequest frame: [UInt8], id: RequestID) {
    guard let kind = frame.first.flatMap(RequestKind.init(rawValue:)) else {
      refuseRequest(id, "its kind is unknown")
      return
    }
    guard kind == .join || peer(of: id.connection) != nil else {
      refuseRequest(id, "a non-member may only request to join")
      return
    }
    let body = Array(frame.dropFirst())
    do throws(WireError) {
      switch kind {
      case .pull:
        guard body.count <= PullRequest.encodedBytesMax else { throw .overLimit }
        node.main.serve(try PullRequest(decoding: body), id)
      case .join: node.admit(body, id)
      case .snapshot: node.main.serveSnapshot(body, id)
      case .backup:
        guard let backup = node.backup else { return refuseRequest(id, "this node is starting") }
        backup.serve(try BackupRequest(decoding: body), id)
      case .name: answer(id, Array(configuration.settings.name.utf8))
      case .keep, .fetch, .recall, .handover: serveMemories(kind, body, id)
      }
    } catch {
      refuseRequest(id, "\(error)")
    }
  }

  private func serveMemories(_ kind: RequestKind, _ body: [UInt8], _ id: RequestID) {
    guard let memories = node.memories, let peer = peer(of: id.connection) else {
      return refuseRequest(id, "this node does not store memories")
    }
    if kind == .recall { return memories.serveQuestion(body, id) }
    if kind == .handover { return answer(id, [memories.isHandedOver ? 1 : 0]) }
    memories.serve(kind == .keep ? .keep : .fetch, body, id, of: peers[Int(peer.value)].node)
  }

  func refuseRequest(_ id: RequestID, _ reason: String) {
    counters.requestsRefused += 1
    logger.log(.warning, "rejected a request", [LogField("reason", reason)])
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
