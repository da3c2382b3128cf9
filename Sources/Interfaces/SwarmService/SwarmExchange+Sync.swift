internal import SwarmBackend
internal import RecordService
internal import QuestionService
internal import HandlerKit
internal import AnswerCore
internal import SwarmQueries
internal import SwarmState
internal import Operations
package import Records
package import ServiceKit
package import ControlCore
internal import JSONText
internal import Primitives

/// The `sync` of a collection; `LiveTables.copies(merging:superseded:into:)` has the merge rule.
extension SwarmExchange {
  /// The number of writes per response, chosen so that their values fit in a frame.
  private static let pageWrites = 32
  private static let recordsMax = 10_000
  /// The longest wait for this node's clock to pass the time of an original.
  private static let skewMillisecondsMax: UInt64 = 2_000

  // MARK: At the source

  /// Reads a page of live writes, deletions included, and waits until they are final.
  func records(in collection: String, after key: String, _ copiers: [AgentID]) throws(APIProblem)
    -> Deferred<[UInt8]>
  {
    var handler = RecordHandler(shared: shared, context: context([collection], level: "final"))
    handler.context.includesReceipts = false
    let policy = try handler.requireCollection().policy
    let limit = Self.pageWrites
    return try handler.read(.records(in: collection, prefix: "", after: key, limit: limit)).then {
      [handler] rows throws(APIProblem) in
      var records = [SyncedRecord]()
      var stamps = [(RecordID, OperationStamp)]()
      for row in rows {
        let (record, writes) = snapshot(of: row.name)
        guard stamps.count + writes.count <= limit else { break }
        records.append(record)
        stamps += writes.map { (row.record, $0.stamp) }
      }
      let next = records.count < rows.count || rows.count == limit ? records.last?.name.key : nil
      return try handler.writing.confirm(stamps.map { OperationID($0.1) }).then {
        [stamps] _ throws(APIProblem) in try handler.readWrites(stamps)
      }.map { [records] writes in
        let page = records.compactMap { record -> JSONValue? in
          var record = record
          let id = record.name.record
          let key = record.name.key
          record.writes = writes.map(\.row).filter { $0.record == id }.map {
            .init(
              origin: $0.dot,
              fields: SyncedRecord.fields(of: $0, key: key, isCopy: copiers.contains($0.agent)))
          }
          return record.writes.isEmpty ? nil : record.json
        }
        let json: JSONValue = [
          "policy": .string(policy.name), "records": .array(page),
          "next": next.map { .string($0) } ?? .null,
        ]
        return json.compact
      }
    }
  }

  /// Returns a record without its values, and the writes to read for it.
  private func snapshot(of name: RecordName) -> (SyncedRecord, [RecordVersion]) {
    shared.backend.lookUp { [id = name.record] tables in
      let summary = tables.record(id)
      var writes = summary?.writes ?? []
      if writes.count > Self.pageWrites {
        writes.removeAll { $0 != summary?.currentWrite }
      }
      let history = tables.earlierWrites(of: id).suffix(2 * Self.pageWrites).map {
        "\(OperationID($0))"
      }
      let record = SyncedRecord(
        name: name, writes: [], superseded: tables.supersededDots(of: id), history: history,
        isPruned: tables.hasFullHistory(id))
      return (record, writes)
    }
  }

  // MARK: At the target

  /// Copies the records of a `sync` as an agent, and returns their number.
  package func copyRecords(
    of message: QueuedMessage, as agent: AgentID?, after key: String = "", count: Int = 0
  ) throws(APIProblem) -> Deferred<Int> {
    let collection = try MessageBody.read(message.spec).collection
    guard let writer = agent.flatMap(shared.backend.agent),
      !shared.backend.isSuspended(writer.agent), shared.backend.canAct(writer.agent),
      writer.grantedCapabilities.contains(.state)
    else {
      throw APIProblem(
        .notReady,
        "the peering's agent is not registered in the target, is suspended, or lacks the state"
          + " capability",
        retryAfterSeconds: 1)
    }
    let caller = Credentials(agent: writer)
    return try fetch(message, after: key).then { content throws(APIProblem) in
      let page = try SwarmExchange.parse(content)
      let records = page["records"]?.array ?? []
      guard count + records.count <= SwarmExchange.recordsMax else {
        throw APIProblem(
          .limitReached, "the collection has more than \(SwarmExchange.recordsMax) records")
      }
      let isDefined = shared.backend.lookUp { $0.collection(collection) } != nil
      let definition: Deferred<Void> =
        isDefined
        ? .now(())
        : try pipeline.call(
          .defineCollection,
          values: TypedEndpoint.defineCollection.values(from: ["policy": page["policy"] ?? .null]),
          on: RecordHandler(shared: shared, context: context([collection], by: caller))
        ).map { _ in }
      return try definition.then { _ throws(APIProblem) in
        Deferred<Void>.all(
          try records.map { record throws(APIProblem) in
            try adoptingEarlierCopies(SyncedRecord(record, in: collection), of: caller).then {
              source throws(APIProblem) in try supersedingReturnedCopies(source, as: caller)
            }.then { source throws(APIProblem) in try merge(source, as: caller) }
          })
      }.then { (_: [Void]) throws(APIProblem) in
        guard let next = page["next"]?.string, next != key else {
          return .now(count + records.count)
        }
        return try copyRecords(of: message, as: agent, after: next, count: count + records.count)
      }
    }
  }

  /// Writes the copies that a record lacks, and waits until its state is on a quorum.
  private func merge(_ source: SyncedRecord, as caller: Credentials) throws(APIProblem)
    -> Deferred<Void>
  {
    let name = source.name
    let copies = shared.backend.lookUp {
      $0.copies(
        merging: source.writes.map(\.origin), superseded: source.superseded, into: name.record)
    }
    let handler = RecordHandler(
      shared: shared, context: context([name.collection, name.key], by: caller, level: "quorum"))
    if let rewrite = try breakCycle(with: source, on: handler) { return rewrite }
    var progress = try awaitClock(
      after: copies.flatMap { $0.context + [source.writes[$0.index].origin] })
    for (index, context) in copies {
      var options = RecordWriteOptions()
      options.copy = (source.writes[index].origin, context)
      progress = try progress.then { [options] () throws(APIProblem) in
        try write(source.writes[index].fields, options, on: handler)
      }
    }
    // An earlier attempt may have left its copies on this node only.
    return try progress.then { () throws(APIProblem) in
      let writes = shared.backend.lookUp { $0.record(name.record) }?.writes ?? []
      return try handler.writing.awaitLevel(of: writes.map { OperationID($0.stamp) })
    }
  }

  /// Waits until a new operation is stamped later than some writes of another swarm.
  private func awaitClock(after dots: [RecordDot]) throws(APIProblem) -> Deferred<Void> {
    let backend = shared.backend
    let latest = dots.map(\.time.milliseconds).max() ?? 0
    let now = backend.wallMilliseconds
    guard now <= latest else { return .now(()) }
    let problem = APIProblem(
      .notReady, "the source's clock is \(latest - now) ms ahead", retryAfterSeconds: 1)
    guard latest - now < Self.skewMillisecondsMax else { throw problem }
    return .later { done in
      backend.wait(for: .request, until: backend.now + .milliseconds(latest - now + 5)) {
        Void?.none
      } completion: { _ in
        done(backend.wallMilliseconds > latest ? .success(()) : .failure(problem))
      }
    }
  }

  /// Puts or deletes a record as one of the source's writes did.
  func write(_ fields: JSONValue, _ options: RecordWriteOptions, on handler: RecordHandler)
    throws(APIProblem) -> Deferred<Void>
  {
    var put = PutRequest()
    put.options = options
    put.options.priority = Int(UInt8(clamping: fields["priority"]?.integer ?? 0))
    guard let value = fields["value"]?.string else {
      return try pipeline.call(.deleteRecord, put.options, on: handler).map { _ in }
    }
    put.value = try SwarmExchange.parse(Base64.bytes(urlText: value)).compactText
    return try pipeline.call(.putRecord, put, on: handler).map { _ in }
  }
}
