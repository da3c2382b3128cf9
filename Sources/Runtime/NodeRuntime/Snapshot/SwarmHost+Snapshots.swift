internal import LaneStorage
internal import QUICTransport
internal import Reactor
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
    let keeper = finality.snapshots
    let handle = loop.handle
    let host = LoopBound(self)
    links.beginAnswer(id)
    let result = storage.read { _ in
      let bytes = keeper.answer(request).encoded
      return stride(from: 0, to: bytes.count, by: SwarmHost.snapshotFrameBytes).map {
        Array(bytes[$0..<min($0 + SwarmHost.snapshotFrameBytes, bytes.count)])
      }
    } completion: { outcome in
      _ = handle.post { _ in host.value?.sendAnswer(outcome, id, isPull: false) }
    }
    if result != .accepted { links.cancelAnswer(id) }
  }
}
