package import Operations
internal import Primitives
package import Records

/// Record queries. O(live writes) unless stated otherwise.
extension LiveTables {
  /// A defined collection. O(1).
  package func collection(_ name: String) -> CollectionSummary? {
    guard let index = recordStore.collectionIndexes[name],
      let definition = recordStore.collections[Int(index)].definition
    else {
      return nil
    }
    return CollectionSummary(
      name: name, policy: definition.policy, agent: definition.agent,
      stamp: lanes.expand(definition.stamp))
  }

  /// Returns a record under its collection's policy; `nil` if it was never changed or the
  /// collection is not defined.
  package func record(_ record: RecordID) -> RecordSummary? {
    guard let index = recordStore.recordIndexes[record],
      let definition = recordStore.collections[Int(recordStore.records[Int(index)].collection)]
        .definition
    else { return nil }
    let entry = recordStore.records[Int(index)]
    return RecordSummary(
      record: record, policy: definition.policy,
      writes: entry.clock.liveWrites.map {
        RecordVersion(
          stamp: lanes.expand($0.stamp), priority: $0.priority, isDelete: $0.isDelete,
          origin: $0.origin.map(dot))
      }.sorted { ($0.dot.time, $0.dot.lane, $0.stamp) < ($1.dot.time, $1.dot.lane, $1.stamp) },
      total: entry.total, elements: entry.elements)
  }

  /// The number of records, without deleted ones and empty sets. O(1).
  package var occupiedRecordCount: Int { recordStore.occupiedCount }

  /// Whether a record counts in `occupiedRecordCount`.
  package func isOccupied(_ record: RecordID) -> Bool {
    guard let entry = entry(of: record) else { return false }
    return !entry.isEmpty
  }

  /// Returns an element's live additions, which a change to it supersedes; empty if the element is
  /// not in the set.
  package func additions(of element: String, in record: RecordID) -> [RecordDot] {
    guard let entry = recordStore.elements[record.key(of: element)] else { return [] }
    return RecordDot.causalContext(
      entry.clock.liveWrites.map {
        RecordDot(lane: lanes.ids[Int($0.stamp.lane)], time: HybridTime(raw: $0.stamp.time))
      })
  }

  /// Returns the change made for a request; among duplicates, the one with the smallest stamp.
  /// It may read the store.
  package func request(_ request: RecordRequestID, in record: RecordID) -> RecordRequestSummary? {
    storedRow(RequestRow(record: record, request: request).removal, of: RequestRow.schema).map(
      RequestRow.init(valid:)
    ).map {
      RecordRequestSummary(fingerprint: $0.fingerprint, stamp: $0.stamp)
    }
  }
}

/// A snapshot of a collection in the live tables.
package struct CollectionSummary: Hashable, Sendable {
  package let name: String
  /// The merge policy for concurrent writes.
  package let policy: CollectionPolicy
  /// The agent that defined it.
  package let agent: AgentID
  /// The operation that defined it.
  package let stamp: OperationStamp

  package init(name: String, policy: CollectionPolicy, agent: AgentID, stamp: OperationStamp) {
    self.name = name
    self.policy = policy
    self.agent = agent
    self.stamp = stamp
  }
}

/// A live (not superseded) write; its value is in storage.
package struct RecordVersion: Hashable, Sendable {
  package let stamp: OperationStamp
  /// The rank among concurrent writes.
  package let priority: UInt8
  /// Whether it deletes the record.
  package let isDelete: Bool

  /// The lane and time by which contexts refer to it; for a copy, those of its original.
  package let dot: RecordDot

  package init(stamp: OperationStamp, priority: UInt8, isDelete: Bool, origin: RecordDot? = nil) {
    dot = origin ?? RecordDot(lane: stamp.lane, time: stamp.time)
    self.stamp = stamp
    self.priority = priority
    self.isDelete = isDelete
  }
}

/// A snapshot of a record in the live tables.
package struct RecordSummary: Hashable, Sendable {
  package let record: RecordID
  /// The policy of its collection.
  package let policy: CollectionPolicy
  /// The live writes, in the stamp order of their originals.
  package let writes: [RecordVersion]
  /// The counter; `nil` when nothing was ever added.
  package let total: Int128?
  /// The number of elements in the set.
  package let elements: UInt32

  package init(
    record: RecordID, policy: CollectionPolicy, writes: [RecordVersion], total: Int128?,
    elements: UInt32
  ) {
    self.record = record
    self.policy = policy
    self.writes = writes
    self.total = total
    self.elements = elements
  }

  /// The winning write, by priority and stamp or by stamp alone; `nil` if no write is live or the
  /// record is not a register.
  package var winner: RecordVersion? {
    switch policy {
    case .lastWriter, .siblings: writes.last
    case .priority:
      // Ties go to the last write, which has the greatest stamp.
      writes.reduce(nil as RecordVersion?) { best, write in
        best.map { write.priority >= $0.priority ? write : $0 } ?? write
      }
    case .counter, .set: nil
    }
  }

  /// Whether several concurrent writes are live.
  package var isConflict: Bool { policy.isRegister && writes.count > 1 }

  /// The causal context: the dots that a write based on this state supersedes.
  package var causalContext: [RecordDot] {
    RecordDot.causalContext(writes.map(\.dot))
  }
}

extension RecordDot {
  /// Sorts dots into the order that operations require. If there are too many, keeps the last of
  /// each lane, since a dot supersedes everything earlier in its lane.
  static func causalContext(_ dots: [RecordDot]) -> [RecordDot] {
    let sorted = dots.sorted()
    guard sorted.count > OperationLimits.contextCount.upperBound else { return sorted }
    let dotsWithNextLane = zip(sorted, sorted.dropFirst().map(\.lane) + [nil])
    return dotsWithNextLane.filter { $0.lane != $1 }.map(\.0)
  }
}

/// The change made for a client's request.
package struct RecordRequestSummary: Hashable, Sendable {
  /// The fingerprint of the requested change, see `RecordChange.fingerprint`.
  package let fingerprint: RecordRequestID
  package let stamp: OperationStamp
}
