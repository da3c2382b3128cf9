internal import CoreKit
package import Primitives
internal import Records
internal import Wire

/// Who waits for a parcel to be stored at a member.
enum TransferOwner: Hashable, Sendable {
  case write(UInt64)
  /// A handover, with a number that distinguishes it from earlier ones of the space.
  case handover(SpaceID, UInt64)
}

/// The progress of one parcel at one member.
struct Delivery: Sendable {
  /// Parts that have not ended.
  var pendingCount: Int
  var hasFailed = false
  var lacksKey = false
  /// Whether the member's program is too old to report that it lacks the key.
  var isUnchecked = false
  /// Whether the member regards itself as no replica of the space.
  var isForeign = false

  var isStored: Bool { pendingCount == 0 && !hasFailed }

  /// Records the end of a part; without a receipt it has failed.
  mutating func end(_ part: ReplicaBatch, _ receipt: KeepReceipt?) {
    pendingCount -= 1
    guard let receipt else { return hasFailed = true }
    if !receipt.isChecked { isUnchecked = true }
    if !receipt.unreadable.isEmpty {
      let unreadable = Set(receipt.unreadable)
      if part.texts.contains(where: { unreadable.contains($0.memory) }) { lacksKey = true }
    }
    if !receipt.foreign.isEmpty, part.spaces.contains(where: receipt.foreign.contains) {
      isForeign = true
    }
  }
}

/// Queued parcels and requests in flight.
struct Transfers: Sendable {
  /// A part of a parcel that fits one request.
  struct Shipment: Sendable {
    let owner: TransferOwner?
    let parcel: ReplicaBatch
  }

  /// What is queued for one member.
  struct Outbox: Sendable {
    /// Requests in flight to a member: a connection has few streams, and others need them too.
    static let inFlightMax = 4

    var shipments: [Shipment] = []
    var byteCount = 0
    var inFlightCount = 0
    /// When shipments that nobody waits for may be sent.
    var batchDue = Instant.origin
    /// The pause that ends then.
    var batchPause = TimeSpan.zero

    var canSend: Bool { !shipments.isEmpty && inFlightCount < Outbox.inFlightMax }
  }

  struct Request: Sendable {
    let member: NodeID
    let deadline: Instant
    /// What a `keep` carries; `nil` for a `fetch`.
    let shipments: [Shipment]?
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

/// Sending parcels. A replica syncs its disk once for a request, so queued parcels share one.
extension MemoryReplication {
  private static let requestTimeout = TimeSpan.seconds(10)
  /// The interval between requests that nobody waits for. It doubles while parcels keep coming.
  private static let batchPauses = TimeSpan.milliseconds(20)...TimeSpan.milliseconds(80)
  /// Bytes queued for one member beyond which parcels are dropped; the member fetches them later.
  private static let outboxBytesMax = 32 << 20

  /// The end of the last pause between requests that nobody waits for.
  package var batchDue: Instant {
    transfers.outboxes.entries.lazy.map(\.value.batchDue).max() ?? .origin
  }

  /// Queues the parcel of a write that needs no confirmation. A step must follow.
  package mutating func enqueue(_ parcel: ReplicaBatch) {
    for member in parcel.spaces.first.map(holders) ?? [] where member != node {
      _ = ship(parcel, to: member, for: nil)
    }
  }

  /// Queues a parcel for a member.
  mutating func ship(_ parcel: ReplicaBatch, to member: NodeID, for owner: TransferOwner?)
    -> Delivery
  {
    guard transfers.outboxes[member]?.byteCount ?? 0 < MemoryReplication.outboxBytesMax else {
      counters.parcelsDropped += 1
      return Delivery(pendingCount: 0, hasFailed: true)
    }
    let parts = parcel.parts
    for part in parts {
      transfers.outboxes[member, default: .init()].shipments.append(
        Transfers.Shipment(owner: owner, parcel: part))
      transfers.outboxes[member, default: .init()].byteCount += part.byteCount
    }
    return Delivery(pendingCount: parts.count)
  }

  mutating func flushOutboxes(_ effects: inout ReplicationEffects) {
    for member in transfers.outboxes.entries.filter(\.value.canSend).map(\.key) {
      guard var outbox = transfers.outboxes[member].take() else { continue }
      while outbox.canSend,
        outbox.batchDue <= now.instant || outbox.byteCount >= ReplicaBatch.textBytesMax
          || outbox.shipments.contains(where: { $0.owner != nil })
      {
        var merged = ReplicaBatch()
        var count = 0
        var byteCount = 0
        for part in outbox.shipments.lazy.map(\.parcel) {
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
          ReplicaRequest(.keep, body: merged.encoded), Array(outbox.shipments.prefix(count)),
          to: member, &effects)
        outbox.shipments.removeFirst(count)
        outbox.byteCount -= byteCount
        outbox.inFlightCount += 1
        let pauses = MemoryReplication.batchPauses
        let doubled = TimeSpan(nanoseconds: 2 * outbox.batchPause.nanoseconds)
        let isBusy = now.instant < outbox.batchDue + outbox.batchPause
        outbox.batchPause = isBusy ? min(doubled, pauses.upperBound) : pauses.lowerBound
        outbox.batchDue = now.instant + outbox.batchPause
      }
      transfers.outboxes[member] = outbox
    }
  }

  mutating func send(
    _ request: ReplicaRequest, _ shipments: [Transfers.Shipment]? = nil, to member: NodeID,
    _ effects: inout ReplicationEffects
  ) -> UInt64 {
    transfers.lastNumber += 1
    transfers.requests[transfers.lastNumber] = Transfers.Request(
      member: member, deadline: now.instant + MemoryReplication.requestTimeout,
      shipments: shipments)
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

  /// Takes the response to a request. One that cannot be decoded counts as a failure.
  mutating func endRequest(
    _ id: UInt64, _ body: [UInt8]?, _ store: inout some ReplicaStore,
    _ effects: inout ReplicationEffects
  ) throws {
    guard let request = transfers.requests[id].take() else { return }
    let member = request.member
    guard var shipments = request.shipments else {
      let parcel = body.flatMap { try? ReplicaBatch(decoding: $0) }
      return try takeFetched(parcel, from: member, request: id, &store, &effects)
    }
    let receipt = body.flatMap { try? KeepReceipt(decoding: $0) }
    transfers.outboxes[member]?.inFlightCount -= 1
    if receipt == nil {
      // What is queued behind a failed request would only wait for its own timeout.
      shipments += transfers.outboxes[member]?.shipments ?? []
      transfers.outboxes[member]?.shipments = []
      transfers.outboxes[member]?.byteCount = 0
    }
    for shipment in shipments {
      if receipt != nil { counters.textsSent += UInt64(shipment.parcel.texts.count) }
      switch shipment.owner {
      case .write(let write):
        writes[write]?.deliveries[member]?.end(shipment.parcel, receipt)
        writes[write]?.due = now.instant
      case .handover(let space, let number):
        guard handover.active[space]?.number == number else { continue }
        handover.active[space]?.deliveries[member]?.end(shipment.parcel, receipt)
      case nil: break
      }
    }
    try finishHandovers(&store, &effects)
  }
}
