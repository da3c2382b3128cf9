/// A checker of watch events against the known writes.
///
/// Each `watch` operation covers the revisions in (`after`, `through`]. A stream is recorded as one
/// operation per segment, each resuming where the last ended. Events are checked against writes of
/// known revision and against each other: a change that one watch delivered must be delivered by
/// every watch that covers it. One command can change several keys, so events may share a revision
/// if their keys differ.
package enum WatchCheck {
  /// A key at a revision.
  private struct ChangeID: Hashable {
    let revision: UInt64
    let key: [UInt8]
  }

  private struct Change: Hashable {
    let key: [UInt8]
    /// `nil` for a removal.
    let value: [UInt8]?
  }

  /// The writes of a history.
  private struct Writes {
    /// Writes of known revision.
    var knownChanges: [ChangeID: Change] = [:]
    /// Writes of unknown revision.
    var indeterminate: Set<Change> = []
    /// Other changes that a watch delivered; the first delivery wins.
    var deliveredChanges: [ChangeID: Change] = [:]
    /// The keys of `knownChanges` and `delivered`, in revision order.
    var ids: [ChangeID] = []
  }

  /// Checks every watch of the history.
  package static func check(_ history: History) -> HistoryViolations {
    var violations = HistoryViolations()
    let writes = writes(of: history)
    for record in history.records {
      guard case .watch(let after) = record.operation,
        case .observed(let through, let events) = record.result
      else { continue }
      checkOrder(events, within: (after, through), record, &violations)
      checkOrigin(events, writes, record, &violations)
      checkGaps(events, within: (after, through), writes.ids, record, &violations)
    }
    return violations
  }

  private static func writes(of history: History) -> Writes {
    var writes = Writes()
    for record in history.records {
      guard let change = change(by: record) else { continue }
      if let revision = record.writtenVersion {
        writes.knownChanges[ChangeID(revision: revision, key: change.key)] = change
      } else if record.result == .unknown || record.result == .deleted(version: nil) {
        writes.indeterminate.insert(change)
      }
    }
    for record in history.records {
      guard case .observed(_, let events) = record.result else { continue }
      for event in events {
        let (id, change) = parts(of: event)
        if writes.knownChanges[id] == nil, writes.deliveredChanges[id] == nil {
          writes.deliveredChanges[id] = change
        }
      }
    }
    writes.ids = (Array(writes.knownChanges.keys) + writes.deliveredChanges.keys).sorted {
      $0.revision != $1.revision
        ? $0.revision < $1.revision : $0.key.lexicographicallyPrecedes($1.key)
    }
    return writes
  }

  private static func change(by record: HistoryRecord) -> Change? {
    switch record.operation {
    case .put(let value), .compareAndSet(_, let value):
      Change(key: Array(record.key.utf8), value: Array(value.utf8))
    case .delete: Change(key: Array(record.key.utf8), value: nil)
    case .get, .lock, .unlock, .watch: nil
    }
  }

  private static func parts(of event: WatchEvent) -> (ChangeID, Change) {
    let key = Array(event.key.utf8)
    let change = Change(key: key, value: event.value.map { Array($0.utf8) })
    return (ChangeID(revision: event.revision, key: key), change)
  }

  private static func checkOrder(
    _ events: [WatchEvent], within range: (after: UInt64, through: UInt64),
    _ record: HistoryRecord, _ violations: inout HistoryViolations
  ) {
    var last = range.after
    var seen: Set<ChangeID> = []
    for event in events {
      let detail =
        if event.revision <= range.after || event.revision < last {
          "revision \(event.revision) after \(last)"
        } else if event.revision > range.through {
          "revision \(event.revision) beyond \(range.through)"
        } else if !seen.insert(parts(of: event).0).inserted {
          "revision \(event.revision) of \"\(event.key)\" twice"
        } else {
          ""
        }
      if !detail.isEmpty {
        violations.add(.watchOrder, record.key, "\(detail), to client \(record.client)")
      }
      last = max(last, event.revision)
    }
  }

  private static func checkOrigin(
    _ events: [WatchEvent], _ writes: Writes, _ record: HistoryRecord,
    _ violations: inout HistoryViolations
  ) {
    for event in events {
      let (id, change) = parts(of: event)
      let isWatched = change.key.starts(with: record.key.utf8)
      let isWritten =
        writes.knownChanges[id].map { $0 == change }
        ?? (writes.indeterminate.contains(change) && writes.deliveredChanges[id] == change)
      guard !isWatched || !isWritten else { continue }
      let value = event.value.map { "\"\($0)\"" } ?? "a removal"
      violations.add(
        .watchInvention, record.key,
        "\(value) of \"\(event.key)\" at revision \(event.revision), to client \(record.client)")
    }
  }

  private static func checkGaps(
    _ events: [WatchEvent], within range: (after: UInt64, through: UInt64), _ ids: [ChangeID],
    _ record: HistoryRecord, _ violations: inout HistoryViolations
  ) {
    var low = 0
    var high = ids.count
    while low < high {
      let middle = (low + high) / 2
      if ids[middle].revision <= range.after { low = middle + 1 } else { high = middle }
    }
    let delivered = Set(events.map { parts(of: $0).0 })
    for id in ids[low...].prefix(while: { $0.revision <= range.through })
    where id.key.starts(with: record.key.utf8) && !delivered.contains(id) {
      let key = String(decoding: id.key, as: UTF8.self)
      violations.add(
        .watchGap, record.key,
        "revision \(id.revision) of \"\(key)\" is missing, to client \(record.client)")
    }
  }
}
