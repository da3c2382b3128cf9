package import QUICTransport
package import SnapshotCore
internal import Platform
internal import Primitives
internal import Wire

/// The in-flight requests of a snapshot download, with the bytes received for each.
package struct SnapshotRequests {
  private var pending: [RequestID: (id: SnapshotRequestID, bytes: [UInt8])] = [:]

  package init() {}

  /// Records a request that was sent.
  package mutating func add(_ request: RequestID, for id: SnapshotRequestID) {
    pending[request] = (id, [])
  }

  /// Forgets requests, and returns those that the transport is to cancel.
  package mutating func remove(_ ids: [SnapshotRequestID]) -> [RequestID] {
    let requests = pending.filter { ids.contains($0.value.id) }.map(\.key)
    for request in requests { pending[request] = nil }
    return requests
  }

  /// Appends a frame to the response of a pending request; ignores unknown requests.
  package mutating func receive(_ frame: [UInt8], _ request: RequestID) {
    pending[request]?.bytes += frame
  }

  /// Returns the event for the end of a response; `nil` if the request is unknown.
  package mutating func end(_ request: RequestID, _ reason: ResponseEnd) -> SnapshotFetch.Event? {
    guard let (id, bytes) = pending.removeValue(forKey: request) else { return nil }
    if case .complete = reason { return .responded(id, bytes) }
    return .failed(id)
  }
}

extension SnapshotFetch.Effects.OutgoingRequest {
  /// The request as it is sent.
  package var frame: [UInt8] { [RequestKind.snapshot.rawValue] + request.encoded }
}

/// The link between a download on the thread that reopens a swarm and the node's connections. A
/// second transport with the node's key would look like another process to the peers.
final class SnapshotRelay: Sendable {
  private struct Queue {
    var events: [SnapshotFetch.Event] = []
    var isRunning = false
    var isStopped = false
  }

  private let queue = Monitor(Queue())

  var isStopped: Bool { queue.read(\.isStopped) }

  /// Makes `run` throw, now or when it is called.
  func stop() { queue.update { $0.isStopped = true } }

  /// Queues an event for the download, if one is running. The download bounds its requests.
  func post(_ event: SnapshotFetch.Event) {
    queue.update { if $0.isRunning { $0.events.append(event) } }
  }

  /// Runs a download to completion. `connect` reports the peers, and `network` performs effects.
  func run(
    _ download: SnapshotDownload, connect: () -> Void, network: (SnapshotFetch.Effects) -> Void
  ) throws {
    queue.update {
      $0.isRunning = true
      $0.events = [.deadline]
    }
    defer {
      queue.update {
        $0.isRunning = false
        $0.events = []
      }
    }
    connect()
    while !download.isFinished {
      let due = download.nextDeadline?.nanoseconds ?? .max
      let now = SystemClock.nanoseconds
      let events = queue.wait(nanoseconds: min(due - min(due, now), 1_000_000_000)) {
        queue -> [SnapshotFetch.Event]? in
        defer { queue.events = [] }
        return queue.events.isEmpty && !queue.isStopped ? nil : queue.events
      }
      if isStopped { throw SnapshotDownload.Stopped() }
      for event in events ?? [.deadline] {
        try download.handle(
          event, at: Instant(nanoseconds: SystemClock.nanoseconds), network: network)
      }
    }
  }
}
