internal import AnswerCore
internal import ControlCore
internal import ExecutionCore
internal import HandlerKit
internal import JSONText
internal import Operations
internal import Primitives
internal import QuestionService
internal import RecordService
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

/// Copies from before protocol version 8, which are ordinary writes of the peering's agent. Their
/// idempotency key is the operation ID of their original.
extension SwarmExchange {
  /// Relates such copies to their originals: a live one gives way to the source's state, and the
  /// original of an overwritten one is not copied again.
  func adoptingEarlierCopies(_ source: SyncedRecord, of caller: Credentials) throws(APIProblem)
    -> Deferred<SyncedRecord>
  {
    // Without the source's history, only the author identifies a copy.
    let id = source.name.record
    let lacksHistory = source.isPruned || shared.backend.finalSummary.retention.lastPurge != nil
    let candidates = shared.backend.lookUp { tables in
      (tables.record(id)?.writes ?? []).filter {
        lacksHistory && tables.earlierWrites(of: id).contains($0.stamp)
          && !source.writes.map(\.origin).contains($0.dot)
      }
    }
    guard !candidates.isEmpty else { return .now(adopting([], into: source, of: caller)) }
    return try RecordHandler(shared: shared, context: context([source.name.collection], by: caller))
      .readWrites(candidates.map { (id, $0.stamp) }).map { writes in
        adopting(
          writes.map(\.row).filter { $0.agent == caller.agent?.agent }.map(\.stamp), into: source,
          of: caller)
      }
  }

  private func adopting(
    _ known: [OperationStamp], into source: SyncedRecord, of caller: Credentials
  ) -> SyncedRecord {
    let id = source.name.record
    let scope = caller.agent?.agent.bytes ?? []
    func copy(of operation: String?) -> RecordRequestSummary? {
      let request: RecordRequestID = RequestContext.identifier(
        for: operation ?? "", scope: scope, kind: 4)
      return shared.backend.lookUp { $0.request(request, in: id) }
    }
    let copies = source.history.compactMap(copy)
    let stamps = known + copies.map(\.stamp)
    guard !stamps.isEmpty, let agent = caller.agent?.agent else { return source }
    let live = shared.backend.lookUp { $0.record(id) }?.writes ?? []
    var source = source
    // An earlier copy that gave way to its adoption or to a later copy was not overwritten here.
    let last = stamps.max()
    let overwritten = source.writes.filter { write in
      guard !live.contains(where: { $0.dot == write.origin || $0.stamp == last }) else {
        return false
      }
      // The source may itself have replaced an earlier copy, which changes the operation ID.
      let fingerprint = RecordChange(
        name: source.name, agent: agent, request: nil, action: write.action
      ).fingerprint
      let own =
        copy(of: write.fields["operation"]?.string)
        ?? copies.last { $0.fingerprint == fingerprint && write.origin.time < $0.stamp.time }
      return own?.stamp == last
    }.map(\.origin)
    // A dot also covers the earlier writes of its lane, which must not be the target's own.
    let replaceable = live.filter { write in
      !source.writes.map(\.origin).contains(write.dot)
        && live.allSatisfy {
          $0.dot.lane != write.dot.lane || $0.dot.time > write.dot.time || stamps.contains($0.stamp)
        }
    }
    source.superseded = Set(source.superseded + overwritten + replaceable.map(\.dot)).sorted()
    return source
  }

  /// Supersedes the earlier copies that return a value which this swarm has or had. They come
  /// by a new route, if the route that made them has not run since the upgrade.
  func supersedingReturnedCopies(_ source: SyncedRecord, as caller: Credentials) throws(APIProblem)
    -> Deferred<SyncedRecord>
  {
    let id = source.name.record
    let (live, earlier, isPruned) = shared.backend.lookUp {
      ($0.record(id)?.writes ?? [], $0.earlierWrites(of: id), $0.hasFullHistory(id))
    }
    let copies = source.writes.filter { write in
      write.fields["copy"] == .bool(true) && !live.contains { $0.dot == write.origin }
        // A dot also covers the earlier writes of its lane.
        && source.writes.first { $0.origin.lane == write.origin.lane }?.origin == write.origin
        && shared.backend.lookUp { $0.predatesOrigins(write.origin.time) }
    }
    guard !copies.isEmpty, !live.isEmpty else { return .now(source) }
    return try RecordHandler(shared: shared, context: context([source.name.collection], by: caller))
      .readWrites(earlier.map { (id, $0) }).map { writes in
        var source = source
        for copy in copies {
          let older = writes.map(\.row).filter { $0.stamp.time <= copy.origin.time }
          let values = older.map { SyncedRecord.fields(of: $0, key: "", isCopy: false)["value"] }
          // Only a write of this swarm that the source has not replaced can be the successor.
          let hasSuccessor = live.contains { write in
            !source.superseded.contains { $0.lane == write.dot.lane && write.dot.time <= $0.time }
          }
          let mayBePruned = isPruned && older.isEmpty
          if hasSuccessor, values.contains(copy.fields["value"]) || mayBePruned {
            source.superseded = Set(source.superseded + [copy.origin]).sorted()
          }
        }
        return source
      }
  }

  /// Replaces a merge that would leave no live write; returns `nil` for any other.
  ///
  /// Swarms that synced in a cycle hold earlier copies of each other's writes, and each may give
  /// way to the other. The later value is then rewritten by the swarm that receives it.
  func breakCycle(with source: SyncedRecord, on handler: RecordHandler) throws(APIProblem)
    -> Deferred<Void>?
  {
    let id = source.name.record
    let (record, known) = shared.backend.lookUp { ($0.record(id), $0.supersededDots(of: id)) }
    let live = (record?.writes ?? []).map(\.dot)
    let superseded = known + source.superseded
    let isEmptied = (live + source.writes.map(\.origin)).allSatisfy { dot in
      superseded.contains { $0.lane == dot.lane && dot.time <= $0.time }
    }
    guard isEmptied, let last = source.writes.last else { return nil }
    guard live.allSatisfy({ $0.time <= last.origin.time }) else { return .now(()) }
    var options = RecordWriteOptions()
    options.context = RecordContext(record: id, versions: record?.causalContext ?? []).text
    return try write(last.fields, options, on: handler)
  }
}
