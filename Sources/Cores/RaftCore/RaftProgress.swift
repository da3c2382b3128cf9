package import Primitives
package import Records

/// The leader's view of one peer's replication progress.
package struct RaftProgress: Sendable {
  /// The replication mode of a peer.
  package enum State: UInt8, Sendable {
    /// One append at a time, until the match index is found.
    case probe = 0
    /// Pipelined appends.
    case replicate = 1
    /// No appends: the peer is fetching a snapshot.
    case snapshot = 2
  }

  package let id: RaftID
  package internal(set) var state = State.probe
  /// The highest index known to be durable on the peer.
  package internal(set) var match: UInt64 = 0
  /// The next index to send.
  package internal(set) var next: UInt64
  /// The time of the peer's last message in this term.
  package internal(set) var lastContact: Instant

  /// The last heartbeat round that the peer acknowledged.
  var round: UInt64 = 0
  /// The commit index last sent in an append.
  var sentCommit: UInt64 = 0
  /// The highest index whose commit a request on the peer is waiting for.
  var awaitedIndex: UInt64 = 0
  /// Whether a probing append is in flight.
  var isPaused = false
  /// Whether to send an append, even an empty one, to detect lost entries.
  var isProbeDue = false
  /// Whether to send a heartbeat, for a new round or in response to a probe.
  var isHeartbeatDue = false
  /// Whether the peer was removed, and is tracked only until it is notified.
  var isLeaving = false
  /// The last index and size of each in-flight append, oldest first.
  var inflight: [(last: UInt64, bytes: Int)] = []
  var inflightHead = 0
  var inflightBytes = 0
  /// The snapshot offered to the peer, retained even if a newer one is created.
  var snapshot: RaftSnapshot?
  /// The time of the offer or of the peer's last chunk request.
  var snapshotActivity = Instant.origin
  /// Whether to resend the snapshot offer.
  var isOfferDue = false
  /// The chunks to send at the end of the loop iteration.
  var chunksDue: [UInt32] = []

  init(id: RaftID, next: UInt64, at now: Instant) {
    self.id = id
    self.next = next
    lastContact = now
  }

  /// Switches to probing, starting after `match`.
  mutating func probe() {
    next = match + 1
    enter(.probe)
  }

  /// Switches to pipelining.
  mutating func replicate() {
    next = match + 1
    enter(.replicate)
  }

  /// Suspends appends until the peer has fetched `snapshot`.
  mutating func becomeSnapshot(_ snapshot: RaftSnapshot, at now: Instant) {
    enter(.snapshot)
    self.snapshot = snapshot
    snapshotActivity = now
  }

  private mutating func enter(_ state: State) {
    self.state = state
    isPaused = false
    isProbeDue = false
    snapshot = nil
    chunksDue.removeAll(keepingCapacity: true)
    inflight.removeAll(keepingCapacity: true)
    inflightHead = 0
    inflightBytes = 0
  }

  /// Records an acknowledgement through `index`. Never lowers `match`.
  mutating func accept(_ index: UInt64) {
    while inflightHead < inflight.count, inflight[inflightHead].last <= index {
      inflightBytes -= inflight[inflightHead].bytes
      inflightHead += 1
    }
    if inflightHead == inflight.count {
      inflight.removeAll(keepingCapacity: true)
      inflightHead = 0
    } else if inflightHead >= 1_024 {
      inflight.removeSubrange(..<inflightHead)
      inflightHead = 0
    }
    isPaused = false
    next = max(next, index + 1)
    match = max(match, index)
  }

  /// Moves `next` back after a rejected append, unless the rejection is stale.
  mutating func reject(_ previous: UInt64, matchHint hint: UInt64) {
    switch state {
    case .replicate:
      guard previous > match else { return }
      probe()
      next = max(match + 1, min(previous, hint + 1))
    case .probe:
      guard previous == next - 1, previous > match else { return }
      next = max(match + 1, min(previous, hint + 1))
      isPaused = false
    case .snapshot:
      break
    }
  }

  /// Records an in-flight append that ends at `last`.
  mutating func recordSent(through last: UInt64, bytes: Int) {
    inflight.append((last, bytes))
    inflightBytes += bytes
    next = last + 1
  }

  /// Whether the in-flight window allows another append.
  func hasCapacity(_ settings: RaftSettings) -> Bool {
    inflight.count - inflightHead < settings.inflightMessagesMax
      && inflightBytes < settings.inflightBytesMax
  }
}
