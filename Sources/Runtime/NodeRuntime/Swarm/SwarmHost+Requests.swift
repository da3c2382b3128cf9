internal import CoreKit
internal import GossipCore
internal import LaneStorage
internal import NodeCore
internal import QUICTransport
internal import Reactor
internal import Records
internal import Telemetry
internal import Wire

/// Pulls: what this swarm asks of peers, and what it gives them.
extension SwarmHost {
  /// Takes a frame that should be a bundle.
  func takeBundle(_ frame: [UInt8], from peer: PeerIndex) {
    verifier.submit(.frames([frame], from: peer, .pushed))
  }

  /// Takes a frame that should be a message of gossip: this is its door.
  func takeMessage(_ frame: [UInt8], from peer: PeerIndex) {
    do throws(WireError) {
      guard frame.count <= GossipMessage.bytesMax else { throw .overLimit }
      step(.received(try GossipMessage(decoding: frame), from: peer))
    } catch {
      links.refuseMessage(from: peer, "\(error)")
    }
  }

  /// Sends a pull; true when it failed at once and the machine was told.
  ///
  /// While input piles up no pull is started: what peers push can be held back, what they were
  /// asked for cannot.
  func start(_ pull: GossipEffects.Pull) -> Bool {
    let frame = [RequestKind.pull.rawValue] + pull.request.encoded
    if !links.arePaused, let request = links.request(frame, of: pull.peer) {
      pulls[request] = (pull.identifier, pull.peer)
      return false
    }
    step(.pullEnded(pull.identifier, .failed))
    return true
  }

  /// Takes a frame that answers a pull.
  func takeResponse(_ frame: [UInt8], _ id: RequestID) {
    guard let (pull, peer) = pulls[id] else { return }
    if PullRefusal.isRefusal(frame) {
      pulls[id] = nil
      // What cannot be read is of no more use than silence.
      let refusal = try? PullRefusal(decoding: frame)
      verifier.submit(.pullEnded(pull, refusal.map { .refused(base: $0.base) } ?? .failed))
      return
    }
    verifier.submit(.frames([frame], from: peer, .pulled))
  }

  func endPull(_ id: RequestID, _ how: ResponseEnd) {
    guard let (pull, _) = pulls.removeValue(forKey: id) else { return }
    switch how {
    case .complete: verifier.submit(.pullEnded(pull, .complete))
    case .cancelledByPeer, .timedOut, .tooLarge, .disconnected:
      verifier.submit(.pullEnded(pull, .failed))
    }
  }

  /// Reads the bundles on a reader thread and sends them as the connection takes them.
  func serve(_ request: PullRequest, _ id: RequestID) {
    guard request.swarm == machine.gossip.swarm else {
      links.refuseRequest(id, "it is for another swarm")
      return
    }
    // Of its own lane a node shows only what is durable; the log holds nothing else (G4).
    links.beginAnswer(id)
    let handle = loop.handle
    let host = LoopBound(self)
    let byteMax = min(Int(request.bytesMax), machine.gossip.limits.pullBytesMax)
    let result = storage.read { reader in
      let base = try reader.base(of: request.lane)
      guard request.first > base else { return [PullRefusal(base: base).encoded] }
      return try reader.bundles(
        of: request.lane, from: request.first, to: request.last, bytesMax: byteMax)
    } completion: { outcome in
      _ = handle.post { _ in host.value?.sendAnswer(outcome, id, isPull: true) }
    }
    if result != .accepted { links.cancelAnswer(id) }
  }

  /// Sends what was read for a peer.
  func sendAnswer(
    _ outcome: Result<[[UInt8]], any Error>, _ id: RequestID, isPull: Bool
  ) {
    switch outcome {
    case .success(let frames):
      if links.finishAnswer(id, frames), isPull { counters.pullsServed += 1 }
    case .failure(let error):
      guard links.cancelAnswer(id) else { return }
      logger.log(.error, "could not read bundles for a peer", [LogField("error", "\(error)")])
    }
  }

  /// Reads a stored header that contradicts one just seen.
  func load(_ wanted: GossipEffects.HeaderWanted) {
    let handle = loop.handle
    let host = LoopBound(self)
    let position = wanted.position
    let conflicting = wanted.conflicting
    // A read that is refused or fails is made up for: the peer goes on announcing the other bundle.
    _ = storage.read { reader in
      try reader.bundle(at: position)
    } completion: { outcome in
      guard case .success(let bundle?) = outcome else { return }
      let header = bundle.signedHeader
      _ = handle.post { _ in
        host.value?.step(.headerLoaded(header, conflicting: conflicting))
      }
    }
  }

  /// Takes what the verifier found, in the order it came.
  func take(_ findings: [BundleVerifier.Finding]) {
    for finding in findings {
      switch finding {
      case .bundles(let bundles, let peer, let arrival):
        step(.bundles(bundles, from: peer, arrival))
      case .pullEnded(let pull, let outcome):
        step(.pullEnded(pull, outcome))
      case .refused(let count, let peer, let reason):
        counters.bundlesRefused += UInt64(count)
        if peer != .ownDisk { links.drop(peer, "rejected a bundle", reason) }
      }
    }
  }
}
