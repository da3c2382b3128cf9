package import CoreKit
internal import QUICTransport
internal import SnapshotCore
internal import Wire

extension SwarmHost {
  /// Bytes of an answer in one frame; longer ones take several.
  private static let snapshotFrameBytes = 262_144

  /// Answers a node that joins, reading on a reader's thread.
  func serveSnapshot(_ body: [UInt8], _ id: RequestID) {
    let request: SnapshotRequest
    do throws(WireError) {
      guard body.count <= SnapshotRequest.encodedBytesMax else { throw .overLimit }
      request = try SnapshotRequest(decoding: body)
    } catch {
      links.refuseRequest(id, "\(error)")
      return
    }
    guard let keeper = stores?.snapshots else { return links.cancel(id) }
    answer(id, isPull: false) { _ in
      let bytes = keeper.answer(request).encoded
      return stride(from: 0, to: bytes.count, by: SwarmHost.snapshotFrameBytes).map {
        Array(bytes[$0..<min($0 + SwarmHost.snapshotFrameBytes, bytes.count)])
      }
    }
  }

  /// Performs what a download for the closed swarm asks of the network.
  func carryOut(_ effects: SnapshotFetch.Effects) {
    for request in snapshotRequests.remove(effects.cancelled) { links.cancel(request) }
    for ask in effects.requests {
      if let request = links.request(ask.frame, of: ask.peer) {
        snapshotRequests.add(request, for: ask.identifier)
      } else {
        reopening?.relay.post(.failed(ask.identifier))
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
