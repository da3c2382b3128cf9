internal import HandlerKit
internal import SwarmBackend
package import Operations
internal import Primitives
internal import Records
package import ServiceKit
internal import SwarmState

extension Endpoint<RecordHandler> {
  static let records: [Endpoint] = [
    TypedEndpoint.putRecord.erased,
    TypedEndpoint.deleteRecord.erased,
    Endpoint(
      "addToCounter", .init(.post, "/v1/records/{collection}/{key}/counter", sdk: "records.add"),
      "Adds a positive or negative amount to a counter.", .agent, .lane,
      policy: .write(quota: .record).needing(.state),
      problems: [.notFound, .wrongPolicy, .idempotencyMismatch], RecordHandler.addToCounter),
    Endpoint(
      "changeSet", .init(.post, "/v1/records/{collection}/{key}/set", sdk: "records.change"),
      "Adds an element to a set, or removes the additions of it that this node has seen.", .agent,
      .lane,
      policy: .write(quota: .record).needing(.state).adjusted { policy, request in
        if request["add"] == nil { policy.quota = .exempt }
      },
      problems: [.notFound, .wrongPolicy, .recordFull, .idempotencyMismatch],
      RecordHandler.changeSet),
    Endpoint(
      "getRecord", .init(.get, "/v1/records/{collection}/{key}", sdk: "records.get"),
      "Returns a record, merged according to its collection's policy.",
      policy: .read(of: .swarm).needing(.state),
      problems: [.notFound, .overloaded, .storageFailed], RecordHandler.getRecord),
    Endpoint(
      "listRecords", .init(.get, "/v1/records/{collection}", sdk: "records.list"),
      "Lists a collection's records, ordered by key. Pages can be short; continue while next is"
        + " present.", policy: .read(of: .swarm).needing(.state),
      problems: [.notFound, .overloaded, .storageFailed], RecordHandler.listRecords
    ),
  ]
}

extension TypedEndpoint<
  RecordHandler, RecordWriteOptions, MergedResponse<WrittenRecord, WriteReceipt>
> {
  package static let deleteRecord = TypedEndpoint(RecordHandler.deleteRecord) {
    Endpoint(
      "deleteRecord", .init(.delete, "/v1/records/{collection}/{key}", sdk: "records.delete"),
      "Deletes a record.", .agent, .lane, policy: .write(quota: .exempt).needing(.state),
      problems: [.notFound, .wrongPolicy, .recordFull, .idempotencyMismatch],
      $0)
  }
}

extension TypedEndpoint<RecordHandler, PutRequest, MergedResponse<WrittenRecord, WriteReceipt>> {
  package static let putRecord = TypedEndpoint(RecordHandler.putRecord) {
    Endpoint(
      "putRecord", .init(.put, "/v1/records/{collection}/{key}", sdk: "records.put"),
      "Writes a record's value.", .agent, .lane, policy: .write(quota: .record).needing(.state),
      problems: [.notFound, .wrongPolicy, .recordFull, .idempotencyMismatch],
      $0)
  }
}

/// A write's causal context and priority.
package struct RecordWriteOptions: Request {
  package var priority = 0
  package var context: String?
  /// For a sync, the original write and the writes that the copy supersedes. Clients cannot set it.
  package var copy: (origin: RecordDot, context: [RecordDot])?

  package init() {}

  package static let fields: [Field<RecordWriteOptions>] = [
    Field(
      "priority",
      .integer(
        Int64(OperationLimits.priority.lowerBound)...Int64(OperationLimits.priority.upperBound)),
      \.priority, defaultValue: "0",
      "The write's rank among concurrent writes, under the priority policy."),
    Field(
      "context", .token(RecordContext.length), \.context,
      "The causal context from an earlier read. The write supersedes exactly the writes that it"
        + " covers. Defaults to all writes that this node has seen."),
  ]
}

/// A register's new value.
package struct PutRequest: Request {
  package var value = "null"
  package var options = RecordWriteOptions()

  package init() {}

  package static var title: String? { "RecordPut" }
  package static let fields: [Field<PutRequest>] =
    [
      Field(
        "value", .json(OperationLimits.recordValueBytes), \.value, isRequired: true,
        "Any JSON value of up to 16 KiB, excluding whitespace.")
    ] + Field.all(RecordWriteOptions.fields, in: \.options)
}

private struct AdditionRequest: Request {
  var delta: Int64 = 0

  static var title: String? { "CounterAddition" }
  static let fields: [Field<AdditionRequest>] = [
    Field(
      "delta", .integer(-OperationLimits.deltaMagnitude...OperationLimits.deltaMagnitude), \.delta,
      isRequired: true, "The amount to add. Must not be 0.")
  ]
}

private struct SetRequest: Request {
  var add: String?
  var remove: String?

  static var title: String? { "SetChange" }
  static let fields: [Field<SetRequest>] = [
    Field(
      "add", .exact(OperationLimits.elementBytes), \.add,
      "The element to add. Mutually exclusive with remove."),
    Field(
      "remove", .exact(OperationLimits.elementBytes), \.remove,
      "The element to remove. Mutually exclusive with add."),
  ]
}

/// The response to any change of a record.
package struct WrittenRecord: DescribedObject {
  let name: RecordName
  let context: RecordContext?

  package static var title: String? { "RecordChanged" }
  package static let properties: [Property<WrittenRecord>] = [
    Property(all: RecordName.properties) { $0.name },
    Property(optional: "context", note: "The causal context of this write and those it superseded.")
    { $0.context },
  ]
}

extension RecordHandler {
  fileprivate typealias ChangeResponse = MergedResponse<WrittenRecord, WriteReceipt>

  fileprivate func putRecord(_ request: PutRequest) throws(APIProblem) -> Deferred<ChangeResponse> {
    let name = try recordName { $0.isRegister }
    return try changeRegister(name, request.options, field: "context") { causalContext in
      .put(value: request.value, priority: UInt8(request.options.priority), observed: causalContext)
    }
  }

  fileprivate func deleteRecord(_ options: RecordWriteOptions) throws(APIProblem) -> Deferred<
    ChangeResponse
  > {
    let name = try recordName { $0.isRegister }
    return try changeRegister(name, options, field: "query.context") { causalContext in
      .delete(priority: UInt8(options.priority), observed: causalContext)
    }
  }

  /// A write that names no context must supersede every acknowledged version, so it catches up.
  private func changeRegister(
    _ name: RecordName, _ options: RecordWriteOptions, field: String,
    action: @escaping ([RecordDot]) -> RecordAction
  ) throws(APIProblem) -> Deferred<ChangeResponse> {
    let namesContext = options.context != nil || options.copy != nil
    let caughtUp = namesContext ? .now(()) : try shared.catchUp(context)
    return try caughtUp.then { () throws(APIProblem) in
      try change(name, isRegister: true, origin: options.copy?.origin, action: action) {
        call throws(APIProblem) in try call.causalContext(of: name.record, options, field: field)
      }
    }
  }

  fileprivate func addToCounter(_ request: AdditionRequest) throws(APIProblem) -> Deferred<
    ChangeResponse
  > {
    let name = try recordName { $0 == .counter }
    return try change(name) { _ in
      .add(delta: request.delta)
    } causalContext: { _ in
      []
    }
  }

  fileprivate func changeSet(_ request: SetRequest) throws(APIProblem) -> Deferred<ChangeResponse> {
    let name = try recordName { $0 == .set }
    let record = name.record
    switch (request.add, request.remove) {
    case (let element?, nil):
      return try change(name) {
        .insert(element: element, observed: $0)
      } causalContext: {
        call throws(APIProblem) in
        let additions = call.backend.lookUp { $0.additions(of: element, in: record) }
        let count = call.backend.lookUp { $0.record(record) }?.elements ?? 0
        guard count < OperationLimits.setElements || !additions.isEmpty else {
          throw APIProblem(
            .recordFull, "the set has the maximum of \(count) elements; use another record")
        }
        return additions
      }
    case (nil, let element?):
      // A removal affects only the additions that it has seen.
      return try shared.catchUp(context).then { () throws(APIProblem) in
        try change(name) {
          .remove(element: element, observed: $0)
        } causalContext: {
          $0.backend.lookUp { $0.additions(of: element, in: record) }
        }
      }
    case (nil, nil), (_?, _?):
      throw APIProblem(field: "add", rule: "choice", "set either add or remove")
    }
  }

  // MARK: Shared write path

  /// Returns the record in the request's path, if its collection's policy allows the change.
  private func recordName(fits: (CollectionPolicy) -> Bool) throws(APIProblem) -> RecordName {
    let collection = try requireCollection()
    guard fits(collection.policy) else {
      throw APIProblem(
        .wrongPolicy,
        "collection \(collection.name) has the policy \(collection.policy.name); use POST"
          + " .../counter for counters, POST .../set for sets, and PUT or DELETE for other"
          + " records")
    }
    return RecordName(collection: collection.name, key: context.pathParameters[1])
  }

  /// Returns the versions that a write supersedes: those in the client's context, or else all that
  /// this node has seen.
  private func causalContext(
    of record: RecordID, _ options: RecordWriteOptions, field: String
  ) throws(APIProblem) -> [RecordDot] {
    if let copy = options.copy { return copy.context }
    let existing = backend.lookUp { $0.record(record) }
    guard let token = options.context else { return existing?.causalContext ?? [] }
    guard let context = RecordContext(text: token, record: record) else {
      throw APIProblem(
        field: field, rule: "format",
        "is not a valid context for this record; use context from a read of it, or omit it")
    }
    for dot in context.versions where dot.time.milliseconds >= backend.wallMilliseconds {
      // The new write must be stamped later than its context. That holds for versions applied here;
      // for others the wall clock must have passed them.
      guard let last = backend.lastOperation(of: dot.lane), last.time >= dot.time else {
        let skewMilliseconds = dot.time.milliseconds - backend.wallMilliseconds
        throw APIProblem(
          .notReady, "the context comes from a node whose clock is ahead of this one; retry",
          retryAfterSeconds: Int(clamping: skewMilliseconds / 1_000) + 1)
      }
    }
    try checkSiblingLimit(existing, superseding: context.versions)
    return context.versions
  }

  /// Rejects a write that would evict an earlier sibling of its lane; see `RecordClock`.
  private func checkSiblingLimit(
    _ existing: RecordSummary?, superseding causalContext: [RecordDot]
  ) throws(APIProblem) {
    let writes = (existing?.writes ?? []).filter { write in
      !causalContext.contains { $0.lane == write.dot.lane && $0.time >= write.dot.time }
    }
    for write in writes {
      let lane = write.dot.lane
      guard writes.count(where: { $0.dot.lane == lane }) >= OperationLimits.siblingsPerLane else {
        continue
      }
      throw APIProblem(
        .recordFull,
        "the record has \(OperationLimits.siblingsPerLane) concurrent writes that the context does"
          + " not cover; read it and write a merged value")
    }
  }

  /// Changes the record, or confirms a retried request. Writes to one register are serialized,
  /// since each supersedes the versions that it has seen.
  private func change(
    _ name: RecordName, isRegister: Bool = false, origin: RecordDot? = nil,
    action: @escaping ([RecordDot]) -> RecordAction,
    causalContext: @escaping (RecordHandler) throws(APIProblem) -> [RecordDot]
  ) throws(APIProblem) -> Deferred<ChangeResponse> {
    let agent = agent.agent
    let request: RecordRequestID? = context.options.idempotencyKey.map {
      RequestContext.identifier(for: $0, scope: agent.bytes, kind: 4)
    }
    var change = RecordChange(name: name, agent: agent, request: request, action: action([]))
    if let request, let existing = backend.lookUp({ $0.request(request, in: name.record) }) {
      guard existing.fingerprint == change.fingerprint else {
        throw APIProblem(
          .idempotencyMismatch,
          "the record was changed with this Idempotency-Key and different fields; retry the"
            + " original request or use a new key")
      }
      return try writing.confirm([OperationID(existing.stamp)]).map { response(name, $0) }
    }
    change.action = action(try causalContext(self))
    change.origin = origin
    try Self.check(.change(change))
    let objects = isRegister ? [ObjectKey.record(name.record)] : []
    return try write(
      [.change(change)], to: objects + (request.map { [.request($0)] } ?? []), releasesEarly: true
    ) { call throws(APIProblem) in
      try call.change(
        name, isRegister: isRegister, origin: origin, action: action, causalContext: causalContext)
    } done: {
      .now(response(name, $0))
    }
  }

  private func response(_ name: RecordName, _ receipt: WriteReceipt) -> ChangeResponse {
    // The context has only this write, since the writer has not seen any that arrived meanwhile.
    let stamp = backend.lookUp { $0.record(name.record) }?.writes.map(\.stamp)
      .first { receipt.operations.contains(OperationID($0)) }
    let context = stamp.map {
      RecordContext(record: name.record, versions: [RecordDot(lane: $0.lane, time: $0.time)])
    }
    return MergedResponse(WrittenRecord(name: name, context: context), receipt)
  }
}
