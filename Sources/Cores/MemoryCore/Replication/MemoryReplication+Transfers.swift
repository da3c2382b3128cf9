internal import CoreKit
package import Primitives
internal import Records
internal import Wire

/// The operation that waits for a member to store a batch.
enum TransferOwner: Hashable, Sendable {
  case write(UInt64)
  /// A handover, with a number that distinguishes it from earlier ones of the space.
  case handover(SpaceID, UInt64)
}

/// The progress of one batch at one member.
struct Delivery: Sendable {
  /// The number of parts still queued or in flight.
  var pendingCount: Int
  var hasFailed = false
  var lacksKey = false
  /// Whether the member does not consider itself a replica of the space.
  var isForeign = false

  var isStored: Bool { pendingCount == 0 && !hasFailed }

  /// Records the end of a part; without a receipt it has failed.
  mutating func end(_ part: ReplicaBatch, _ receipt: KeepReceipt?) {
    pendingCount -= 1
    guard let receipt else { return hasFailed = true }
    if !receipt.unreadableTexts.isEmpty {
      let unreadable = Set(receipt.unreadableTexts)
      if part.texts.contains(where: { unreadable.contains($0.memory) }) { lacksKey = true }
    }
    if !receipt.foreignSpaces.isEmpty, part.spaces.contains(where: receipt.foreignSpaces.contains) {
      isForeign = true
    }
  }
}

/// Queued batches and requests in flight.
struct Transfers: Sendable {
  /// A part of a batch that fits one request.
  struct Chunk: Sendable {
    let owner: TransferOwner?
    let batch: ReplicaBatch
  }

  /// The send queue for one member.
  struct Outbox: Sendable {
    /// Requests in flight to a member: a connection has few streams, and others need them too.
    static let inFlightMax = 4

    var chunks: [Chunk] = []
    var byteCount = 0
    var inFlightCount = 0
    /// The earliest time to send background chunks, which have no owner.
    var batchDue = Instant.origin
    /// The delay that ends at `batchDue`.
    var batchDelay = TimeSpan.zero

    var canSend: Bool { !chunks.isEmpty && inFlightCount < Outbox.inFlightMax }
  }

  struct Request: Sendable {
    let member: NodeID
    let deadline: Instant
    /// The payload of a `keep`; `nil` for a `fetch`.
    let chunks: [Chunk]?
  }

  var outboxes = SortedMap<NodeID, Outbox>()
  var requests = SortedMap<UInt64, Request>()
  var lastNumber: UInt64 = 0

  var nextDeadline: Instant? {
    let batches = outboxes.entries.filter(\.value.canSend).map(\.value.batchDue)
    // All requests have the same timeout, so the oldest expires first.
    return (batches + requests.entries.prefix(1).map(\.value.deadline)).min()
  }
}

/// Sending batches. A replica syncs its disk once per request, so queued batches are coalesced.
extension MemoryReplication {
  private static let requestTimeout = TimeSpan.seconds(10)
  /// The interval between background requests. It doubles while batches keep arriving.
  private static let batchDelays = TimeSpan.milliseconds(20)...TimeSpan.milliseconds(80)
  /// Bytes queued for one member beyond which batches are dropped; the member fetches them later.
  private static let outboxBytesMax = 32 << 20

  /// The latest time until which any outbox delays background requests.
  package var batchDue: Instant {
    transfers.outboxes.entries.lazy.map(\.value.batchDue).max() ?? .origin
  }

  /// Queues the batch of a write that needs no confirmation. A step must follow.
  package mutating func enqueue(_ batch: ReplicaBatch) {
    for member in batch.spaces.first.map(replicaSet) ?? [] where member != node {
      _ = startDelivery(batch, to: member, for: nil)
    }
  }

  /// Queues a batch for a member.
  mutating func startDelivery(_ batch: ReplicaBatch, to member: NodeID, for owner: TransferOwner?)
    -> Delivery
  {
    guard transfers.outboxes[member]?.byteCount ?? 0 < MemoryReplication.outboxBytesMax else {
      counters.batchesDropped += 1
      return Delivery(pendingCount: 0, hasFailed: true)
    }
    let parts = batch.parts
    for part in parts {
      transfers.outboxes[member, default: .init()].chunks.append(
        Transfers.Chunk(owner: owner, batch: part))
      transfers.outboxes[member, default: .init()].byteCount += part.byteCount
    }
    return Delivery(pendingCount: parts.count)
  }

  mutating func flushOutboxes(_ effects: inout ReplicationEffects) {
    for member in transfers.outboxes.entries.filter(\.value.canSend).map(\.key) {
      guard var outbox = transfers.outboxes[member].take() else { continue }
      while outbox.canSend,
        outbox.batchDue <= now.instant || outbox.byteCount >= ReplicaBatch.textBytesMax
          || outbox.chunks.contains(where: { $0.owner != nil })
      {
        var merged = ReplicaBatch()
        var count = 0
        var byteCount = 0
        for part in outbox.chunks.lazy.map(\.batch) {
          let fits =
            byteCount + part.byteCount <= ReplicaBatch.textBytesMax
            && merged.texts.count + part.texts.count <= ReplicaFetch.countMax
          guard
            count == 0 || fits && merged.secrets.count + part.secrets.count <= ReplicaFetch.countMax
          else {
            break
          }
          merged.secrets += part.secrets
          merged.texts += part.texts
          byteCount += part.byteCount
          count += 1
        }
        _ = send(
          ReplicaRequest(.keep, body: merged.encoded), Array(outbox.chunks.prefix(count)),
          to: member, &effects)
        outbox.chunks.removeFirst(count)
        outbox.byteCount -= byteCount
        outbox.inFlightCount += 1
        let delays = MemoryReplication.batchDelays
        let doubled = TimeSpan(nanoseconds: 2 * outbox.batchDelay.nanoseconds)
        let isBusy = now.instant < outbox.batchDue + outbox.batchDelay
        outbox.batchDelay = isBusy ? min(doubled, delays.upperBound) : delays.lowerBound
        outbox.batchDue = now.instant + outbox.batchDelay
      }
      transfers.outboxes[member] = outbox
    }
  }

  mutating func send(
    _ request: ReplicaRequest, _ chunks: [Transfers.Chunk]? = nil, to member: NodeID,
    _ effects: inout ReplicationEffects
  ) -> UInt64 {
    transfers.lastNumber += 1
    transfers.requests[transfers.lastNumber] = Transfers.Request(
      member: member, deadline: now.instant + MemoryReplication.requestTimeout,
      chunks: chunks)
    effects.requests.append((transfers.lastNumber, member, request))
    return transfers.lastNumber
  }

  mutating func expireRequests(
    _ store: inout some ReplicaStore, _ effects: inout ReplicationEffects
  ) throws {
    while let oldest = transfers.requests.entries.first, oldest.value.deadline <= now.instant {
      try endRequest(oldest.key, nil, &store, &effects)
    }
  }

  /// Handles the response to a request. One that cannot be decoded counts as a failure.
  mutating func endRequest(
    _ id: UInt64, _ body: [UInt8]?, _ store: inout some ReplicaStore,
    _ effects: inout ReplicationEffects
  ) throws {
    guard let request = transfers.requests[id].take() else { return }
    let member = request.member
    guard var chunks = request.chunks else {
      let batch = body.flatMap { try? ReplicaBatch(decoding: $0) }
      return try receiveFetched(batch, from: member, request: id, &store, &effects)
    }
    let receipt = body.flatMap { try? KeepReceipt(decoding: $0) }
    transfers.outboxes[member]?.inFlightCount -= 1
    if receipt == nil {
      // Fail the queued chunks too, or each would wait for its own timeout.
      chunks += transfers.outboxes[member]?.chunks ?? []
      transfers.outboxes[member]?.chunks = []
      transfers.outboxes[member]?.byteCount = 0
    }
    for chunk in chunks {
      if receipt != nil { counters.textsSent += UInt64(chunk.batch.texts.count) }
      switch chunk.owner {
      case .write(let write):
        writes[write]?.deliveries[member]?.end(chunk.batch, receipt)
        writes[write]?.due = now.instant
      case .handover(let space, let number):
        guard handover.activeBatches[space]?.number == number else { continue }
        handover.activeBatches[space]?.deliveries[member]?.end(chunk.batch, receipt)
      case nil: break
      }
    }
    try finishHandovers(&store, &effects)
  }
}
