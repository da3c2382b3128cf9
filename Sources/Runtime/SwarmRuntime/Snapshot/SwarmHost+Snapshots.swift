package import CoreKit
internal import QUICTransport
internal import SnapshotCore
internal import Wire

extension SwarmHost {
  /// The maximum frame size; longer responses are split.
  private static let snapshotFrameBytes = 262_144

  /// Serves a joining node's request on a reader thread.
  func serveSnapshot(_ body: [UInt8], _ id: RequestID) {
    let request: SnapshotRequest
    do throws(WireError) {
      guard body.count <= SnapshotRequest.encodedBytesMax else { throw .overLimit }
      request = try SnapshotRequest(decoding: body)
    } catch {
      links.rejectRequest(id, "\(error)")
      return
    }
    guard let snapshots = stores?.snapshots else { return links.cancel(id) }
    respond(id, isPull: false) { _ in
      let bytes = snapshots.response(request).encoded
      return stride(from: 0, to: bytes.count, by: SwarmHost.snapshotFrameBytes).map {
        Array(bytes[$0..<min($0 + SwarmHost.snapshotFrameBytes, bytes.count)])
      }
    }
  }

  /// Performs the network effects of the closed swarm's download.
  func perform(_ effects: SnapshotFetch.Effects) {
    for request in snapshotRequests.remove(effects.cancelled) { links.cancel(request) }
    for outgoing in effects.requests {
      if let request = links.request(outgoing.frame, of: outgoing.peer, ifSilent: .wait) {
        snapshotRequests.add(request, for: outgoing.identifier)
      } else {
        reopening?.relay.post(.failed(outgoing.identifier))
      }
    }
    for ban in effects.banned {
      links.drop(ban.peer, "a peer sent an invalid snapshot", "\(ban.violation)")
    }
  }

  /// Reports a peer's connection to a download for the closed swarm.
  package func peerChanged(_ peer: PeerIndex, isConnected: Bool) {
    reopening?.relay.post(isConnected ? .connected(peer) : .disconnected(peer))
  }
}
