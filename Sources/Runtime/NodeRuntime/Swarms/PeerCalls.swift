internal import Reactor
internal import Wire
internal import Primitives
internal import Records
internal import SwarmRuntime
internal import QUICTransport

/// A tracker of this node's outgoing RPCs about swarms.
final class PeerCalls {
  /// The maximum number of requests in flight to one peer; the transport reserves further streams
  /// for replication.
  static let callsMax = 256

  private unowned let links: PeerLinks
  private var pending:
    [RequestID: (member: NodeID, frame: ([UInt8]) -> Void, end: (Bool) -> Void)] = [:]
  private var counts: [NodeID: Int] = [:]

  init(_ links: PeerLinks) { self.links = links }

  /// Sends a request about a swarm or message; `nil` if it cannot be sent. `end` receives whether
  /// the response was complete.
  func begin(
    _ kind: RequestKind, _ number: UInt64, _ body: [UInt8], to member: NodeID,
    frame: @escaping ([UInt8]) -> Void, end: @escaping (Bool) -> Void
  ) -> RequestID? {
    var writer = WireWriter(capacity: body.count + 16)
    writer.write(kind.rawValue)
    writer.writeVariable(number)
    writer.writeRaw(body)
    // Forwarded requests leave capacity for reports and content.
    guard counts[member, default: 0] < PeerCalls.callsMax - (kind == .forward ? 64 : 0),
      let id = links.request(writer.bytes, ofMember: member, ifSilent: .wait)
    else { return nil }
    pending[id] = (member, frame, end)
    counts[member, default: 0] += 1
    return id
  }

  /// Sends a request and buffers its response. `completion` is called later, with `nil` on failure
  /// or timeout.
  func call(
    _ kind: RequestKind, _ number: UInt64, _ body: [UInt8], to member: NodeID,
    within timeout: TimeSpan, completion: @escaping ([UInt8]?) -> Void
  ) {
    var (bytes, timer): ([UInt8], TimerToken?) = ([], nil)
    let id = begin(kind, number, body, to: member) {
      bytes += $0
    } end: { [loop = links.loop] isComplete in
      timer.map(loop.cancel)
      completion(isComplete ? bytes : nil)
    }
    timer = links.loop.schedule(at: links.loop.now() + (id == nil ? 0 : timeout.nanoseconds)) {
      [weak self] in
      timer = nil
      if let id { self?.cancel(id) } else { completion(nil) }
    }
  }

  func cancel(_ id: RequestID) {
    links.cancel(id)
    end(id, isComplete: false)
  }

  func receive(_ frame: [UInt8], _ id: RequestID) { pending[id]?.frame(frame) }

  func end(_ id: RequestID, isComplete: Bool) {
    guard let call = pending.removeValue(forKey: id) else { return }
    counts[call.member, default: 1] -= 1
    call.end(isComplete)
  }
}
