internal import SwarmBackend
internal import RecordService
package import QuestionService
package import HandlerKit
internal import AnswerCore
internal import SwarmQueries
internal import SwarmState
internal import Operations
package import Records
package import ServiceKit
package import ControlCore
internal import JSONText
internal import Primitives

/// Moves the content of messages between swarms: a host of the source reads it, and a host of the
/// target writes it through the endpoints that clients use, so that the same rules apply.
package struct SwarmExchange {
  /// The number of records per response, chosen so that their values fit in a frame.
  private static let pageRecords = 32
  private static let recordsMax = 10_000

  private let shared: SharedServices
  private let outcomes: OutcomeService
  private let pipeline: any EndpointCaller

  package init(_ shared: SharedServices, _ outcomes: OutcomeService, _ pipeline: any EndpointCaller)
  {
    (self.shared, self.outcomes, self.pipeline) = (shared, outcomes, pipeline)
  }

  private func context(
    _ names: [String], by caller: Credentials = Credentials(), level: String? = nil
  ) -> RequestContext {
    var context = RequestContext(by: caller, path: names, since: shared.backend.now)
    context.options.consistency = level
    context.isInternal = true
    return context
  }

  /// Parses what a host of the source has sent.
  private static func parse(_ bytes: [UInt8]?) throws(APIProblem) -> JSONValue {
    // An unparsable response counts as missing.
    guard let bytes, let value = try? JSONValue.parse(bytes) else {
      throw APIProblem(
        .notReady, "no host of the source swarm has provided the content; retry",
        retryAfterSeconds: 1)
    }
    return value
  }

  // MARK: At the source

  /// Reads what a message of this swarm refers to: a question, or the records after a key.
  package func content(of message: QueuedMessage, after key: String) throws(APIProblem) -> Deferred<
    [UInt8]
  > {
    try shared.requireSwarm()
    let body = try MessageBody.read(message.spec)
    guard let id = body.question else { return try records(in: body.collection, after: key) }
    guard let summary = shared.backend.summary(of: id) else {
      throw shared.backend.unknownQuestion(id)
    }
    let handler = QuestionHandler(shared: shared, outcomes: outcomes, context: context([]))
    return try handler.readRow(.question(id), writtenBy: summary.stamp).map {
      SwarmExchange.handoff(of: $0, summary.terms).compact
    }
  }

  /// The request that asks a question in another swarm. Rewards stay in their own swarm's ledger.
  private static func handoff(of row: QuestionRow, _ terms: QuestionTerms?) -> JSONValue {
    let (question, form, policy) = (QuestionText(row.posting), terms?.form, terms?.policy)
    let (start, end) = (row.stamp.time.milliseconds, row.posting.deadlineMilliseconds)
    return .present([
      "text": .string(question.text),
      "category": .string(CategoryNames.name(of: question.category)),
      "choices": question.choices.isEmpty ? nil : .strings(question.choices),
      "minimumAnswers": .number(question.minimumAnswers), "type": .text(form?.kind.name),
      "unit": form?.unit == "" ? nil : .text(form?.unit),
      "tolerance": form.flatMap {
        $0.toleranceMillionths == 0 ? nil : .fixedPoint(Int64($0.toleranceMillionths), scale: 6)
      },
      "mode": .text(terms?.mode.name), "rounds": .number(terms?.rounds),
      "forfeit": policy.map { .fixedPoint(Int64($0.forfeitMillionths), scale: 6) },
      "closeAfterAnswers": policy?.closeAfterAnswers == 0
        ? nil : .number(policy?.closeAfterAnswers),
      "limitNewcomers": policy?.limitsNewcomers == true ? .bool(true) : nil,
      "deadlineSeconds": .number(max((end - min(start, end) + 500) / 1_000, 1)),
    ])
  }

  /// Reads a page of winning writes, deletions included, and waits until they are final.
  private func records(in collection: String, after key: String) throws(APIProblem) -> Deferred<
    [UInt8]
  > {
    var handler = RecordHandler(shared: shared, context: context([collection], level: "final"))
    handler.context.includesReceipts = false
    let (policy, limit) = (try handler.requireCollection().policy, SwarmExchange.pageRecords)
    return try handler.read(.records(in: collection, prefix: "", after: key, limit: limit)).then {
      [handler] rows throws(APIProblem) in
      let winners = rows.compactMap { row in
        shared.backend.lookUp { $0.record(row.record) }?.currentWrite.map { (row.record, $0.stamp) }
      }
      return try handler.writing.confirm(winners.map { OperationID($0.1) }).then {
        _ throws(APIProblem) in try handler.readWrites(winners)
      }.map { writes in
        let records = writes.map(\.row).map { write -> JSONValue in
          [
            "key": .string(rows.first { $0.record == write.record }?.name.key ?? ""),
            "operation": .string("\(OperationID(write.stamp))"),
            "priority": .integer(Int64(write.priority)),
            "value": write.isDelete ? .null : .string(Base64.urlText(Array(write.value.utf8))),
          ]
        }
        let page: JSONValue = [
          "policy": .string(policy.name), "records": .array(records),
          "next": rows.count == limit ? .string(rows[limit - 1].name.key) : .null,
        ]
        return page.compact
      }
    }
  }

  // MARK: At the target

  func fetch(_ message: QueuedMessage, after key: String = "") -> Deferred<[UInt8]?> {
    .later { done in shared.directory?.content(of: message, after: key) { done(.success($0)) } }
  }

  /// Asks a hand-off's question, and returns its ID. The ID is derived from the message, so a
  /// redelivery to any agent finds the same question.
  func ask(handedOff message: QueuedMessage, as caller: Credentials) throws(APIProblem) -> Deferred<
    String
  > {
    let id: QuestionID = RequestContext.identifier(
      for: "\(message.id)", scope: shared.backend.swarmID?.identifier.bytes ?? [], kind: 32)
    var request = context([], by: caller, level: "quorum")
    request.assignedID = IdempotentID(
      high: id.high, low: id.low, fingerprint: nil, isRepeatable: true)
    if shared.backend.expiry(of: id) != nil { return .now("\(id)") }
    if let summary = shared.backend.summary(of: id) {
      return try QuestionHandler(shared: shared, outcomes: outcomes, context: request).writing
        .confirm([
          OperationID(summary.stamp)
        ]).map { _ in "\(id)" }
    }
    return try fetch(message).then { [request] content throws(APIProblem) in
      try pipeline.call(
        .postQuestion, TypedEndpoint.postQuestion.input(from: SwarmExchange.parse(content)),
        on: QuestionHandler(shared: shared, outcomes: outcomes, context: request))
    }.map { _ in "\(id)" }
  }

  /// Copies the records of a `sync` as an agent, and returns their number.
  package func copyRecords(
    of message: QueuedMessage, as agent: AgentID?, after key: String = "", count: Int = 0
  ) throws(APIProblem) -> Deferred<Int> {
    let collection = try MessageBody.read(message.spec).collection
    guard let writer = agent.flatMap(shared.backend.agent),
      !shared.backend.isSuspended(writer.agent), writer.capabilities != .readOnly
    else {
      throw APIProblem(
        .notReady,
        "the peering's agent is not registered in the target, or is suspended or read-only",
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
          TypedEndpoint.defineCollection.input(from: ["policy": page["policy"] ?? .null]),
          on: RecordHandler(shared: shared, context: context([collection], by: caller))
        ).map { _ in }
      return try definition.then { _ throws(APIProblem) in
        Deferred<Void>.all(
          try records.map { record throws(APIProblem) in
            try copy(record, into: collection, as: caller)
          })
      }.then { (_: [Void]) throws(APIProblem) in
        guard let next = page["next"]?.string, next != key else {
          return .now(count + records.count)
        }
        return try copyRecords(of: message, as: agent, after: next, count: count + records.count)
      }
    }
  }

  /// Writes the copy of one record. The write supersedes only earlier copies, so it conflicts with
  /// the target swarm's own writes.
  private func copy(_ record: JSONValue, into collection: String, as caller: Credentials)
    throws(APIProblem) -> Deferred<Void>
  {
    let name = RecordName(collection: collection, key: record["key"]?.string ?? "")
    var request = context([collection, name.key], by: caller, level: "quorum")
    request.options.idempotencyKey = record["operation"]?.string
    let summary = shared.backend.lookUp { $0.record(name.record) }
    let liveWrites = summary?.writes ?? []
    let hasWinner = shared.backend.lookUp { $0.collection(collection) }?.policy != .siblings
    let value = try record["value"]?.string.map { text throws(APIProblem) in
      try SwarmExchange.parse(Base64.bytes(urlText: text))
    }
    let handler = RecordHandler(shared: shared, context: request)
    return try handler.readWrites(
      liveWrites.map { (name.record, $0.stamp) }
    ).then { writes throws(APIProblem) in
      var latest = SortedMap<LaneID, HybridTime>()
      let copies = writes.map(\.row).filter { $0.agent == caller.agent?.agent }
      let hasWon = hasWinner && copies.contains { $0.stamp == summary?.currentWrite?.stamp }
      for row in copies {
        // A dot in a causal context covers all earlier writes of its lane. Skip the record if that
        // would supersede a write of the target swarm, unless a copy already wins the conflict.
        guard
          hasWon
            || !writes.contains(where: {
              $0.row.agent != row.agent && $0.row.stamp.lane == row.stamp.lane
                && $0.row.stamp.time <= row.stamp.time
            })
        else { return .now(()) }
        latest[row.stamp.lane] = max(row.stamp.time, latest[row.stamp.lane] ?? .zero)
      }
      let causalContext = RecordContext(
        record: name.record,
        versions: latest.entries.map { RecordDot(lane: $0.key, time: $0.value) })
      var put = PutRequest()
      (put.options.context, put.options.priority) = (
        causalContext.text, Int(UInt8(clamping: record["priority"]?.integer ?? 0))
      )
      guard let value else {
        return try pipeline.call(.deleteRecord, put.options, on: handler).map { _ in }
      }
      put.value = value.compactText
      return try pipeline.call(.putRecord, put, on: handler).map { _ in }
    }
  }
}
