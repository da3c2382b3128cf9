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
  /// The records in one response, whose values then fit a frame.
  private static let pageRecords = 32
  private static let recordsMax = 10_000
  /// The fields of a question that a hand-off carries. Rewards stay in their swarm's ledger.
  private static let questionFields: Set<String> = [
    "text", "category", "choices", "minimumAnswers", "type", "unit", "tolerance", "mode", "rounds",
    "forfeit", "closeAfterAnswers",
  ]

  private let service: AgentService

  package init(_ service: AgentService) { self.service = service }

  private func context(
    _ names: [String], by caller: Credentials = Credentials(), level: String? = nil
  ) -> RequestContext {
    var options = CallOptions()
    options.consistency = level
    var context = RequestContext(
      by: caller, seeing: SwarmPosition(), options, about: names, bytes: [],
      since: service.backend.now
    ) { false }
    context.isInternal = true
    return context
  }

  private func call(_ name: String, _ context: RequestContext, _ input: JSONValue = [:])
    throws(APIProblem) -> Deferred<JSONValue>
  {
    guard let endpoint = ServiceEndpoint.all.first(where: { $0.name == name }) else {
      preconditionFailure("no endpoint is called \(name)")
    }
    return try service.pipeline.run(
      endpoint, context, (endpoint.body ?? endpoint.query).read(input).get()
    )
    .map { output throws(APIProblem) in
      var writer = JSONWriter()
      output.write(&writer)
      return try SwarmExchange.parse(writer.bytes)
    }
  }

  private static func parse(_ bytes: [UInt8]?) throws(APIProblem) -> JSONValue {
    // A response that cannot be read counts as none.
    guard let bytes, let value = try? JSONValue.parse(bytes) else {
      throw APIProblem(
        .notReady, "no host of the source swarm has provided the content; retry", pauseSeconds: 1)
    }
    return value
  }

  // MARK: At the source

  /// Reads what a message of this swarm refers to: a question, or the records after a key.
  package func content(of message: QueuedMessage, after key: String) throws(APIProblem) -> Deferred<
    [UInt8]
  > {
    try service.requireSwarm()
    let body = try MessageBody.read(message.terms)
    guard let id = body.question else { return try records(in: body.collection, after: key) }
    guard let known = service.backend.summary(of: id) else {
      throw service.backend.unknownQuestion(id)
    }
    let handler = QuestionHandler(service: service, context: context([]))
    return try handler.readRow(.question(id), writtenBy: known.stamp).map {
      row throws(APIProblem) in
      var writer = JSONWriter()
      writer.beginObject()
      for property in QuestionText.properties { property.write(QuestionText(row.posting), &writer) }
      for property in termsProperties { property.write(known.terms, &writer) }
      writer.endObject()
      let fields = try SwarmExchange.parse(writer.bytes).object?.filter {
        SwarmExchange.questionFields.contains($0.key) && $0.value != []
      }
      let (start, end) = (row.stamp.time.milliseconds, row.posting.deadlineMilliseconds)
      let seconds = max((end - min(start, end) + 500) / 1_000, 1)
      return JSONValue.object(
        (fields ?? []) + [JSONMember(key: "deadlineSeconds", value: .number(seconds))]
      ).compact
    }
  }

  /// Reads a page of winning writes, deletions included, and waits until they are final.
  private func records(in collection: String, after key: String) throws(APIProblem) -> Deferred<
    [UInt8]
  > {
    var handler = RecordHandler(service: service, context: context([collection], level: "final"))
    handler.context.showsReceipts = false
    let (policy, limit) = (try handler.knownCollection().policy, SwarmExchange.pageRecords)
    return try handler.read(.records(in: collection, prefix: "", after: key, limit: limit)).then {
      [handler] rows throws(APIProblem) in
      let winners = rows.compactMap { row in
        service.backend.lookUp { $0.record(row.record) }?.shown.map { (row.record, $0.stamp) }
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
    .later { done in service.directory?.content(of: message, after: key) { done(.success($0)) } }
  }

  /// Asks a hand-off's question, and returns its ID. That follows from the message, so a second
  /// delivery to any agent finds the question of the first.
  func ask(handedOff message: QueuedMessage, as caller: Credentials) throws(APIProblem) -> Deferred<
    String
  > {
    let id: QuestionID = RequestContext.identifier(
      for: "\(message.id)", scope: service.backend.swarmID?.identifier.bytes ?? [], kind: 32)
    var request = context([], by: caller, level: "quorum")
    request.assignedID = IdempotentID(
      high: id.high, low: id.low, fingerprint: nil, isRepeatable: true)
    if service.backend.expiry(of: id) != nil { return .now("\(id)") }
    if let known = service.backend.summary(of: id) {
      return try QuestionHandler(service: service, context: request).writing.confirm([
        OperationID(known.stamp)
      ]).map { _ in "\(id)" }
    }
    return try fetch(message).then { [request] content throws(APIProblem) in
      try call("postQuestion", request, SwarmExchange.parse(content))
    }.map { _ in "\(id)" }
  }

  /// Copies the records of a `sync` as an agent, and returns their number.
  package func copyRecords(
    of message: QueuedMessage, as agent: AgentID?, after key: String = "", count: Int = 0
  ) throws(APIProblem) -> Deferred<Int> {
    let collection = try MessageBody.read(message.terms).collection
    guard let writer = agent.flatMap(service.backend.agent),
      !service.backend.isSuspended(writer.agent)
    else {
      throw APIProblem(
        .notReady, "the peering's agent is not registered in the target, or is suspended",
        pauseSeconds: 1)
    }
    let caller = Credentials(agent: writer)
    return try fetch(message, after: key).then { content throws(APIProblem) in
      let page = try SwarmExchange.parse(content)
      let records = page["records"]?.array ?? []
      guard count + records.count <= SwarmExchange.recordsMax else {
        throw APIProblem(
          .limitReached, "the collection has more than \(SwarmExchange.recordsMax) records")
      }
      let isDefined = service.backend.lookUp { $0.collection(collection) } != nil
      let defined =
        isDefined
        ? .now(.null)
        : try call(
          "defineCollection", context([collection], by: caller), ["policy": page["policy"] ?? .null]
        )
      return try defined.then { _ throws(APIProblem) in
        Deferred<JSONValue>.all(
          try records.map { record throws(APIProblem) in
            try copy(record, into: collection, as: caller)
          })
      }.then { (_: [JSONValue]) throws(APIProblem) in
        guard let next = page["next"]?.string, next != key else {
          return .now(count + records.count)
        }
        return try copyRecords(of: message, as: agent, after: next, count: count + records.count)
      }
    }
  }

  /// Writes one copy. It supersedes only earlier copies, so the target's own writes conflict with
  /// it.
  private func copy(_ record: JSONValue, into collection: String, as caller: Credentials)
    throws(APIProblem) -> Deferred<JSONValue>
  {
    let name = RecordName(collection: collection, key: record["key"]?.string ?? "")
    var request = context([collection, name.key], by: caller, level: "quorum")
    request.options.idempotencyKey = record["operation"]?.string
    let known = service.backend.lookUp { $0.record(name.record) }
    let standing = known?.writes ?? []
    let hasWinner = service.backend.lookUp { $0.collection(collection) }?.policy != .siblings
    let value = try record["value"]?.string.map { text throws(APIProblem) in
      try SwarmExchange.parse(Base64.bytes(urlText: text))
    }
    return try RecordHandler(service: service, context: request).readWrites(
      standing.map { (name.record, $0.stamp) }
    ).then { [request] writes throws(APIProblem) in
      var latest = SortedMap<LaneID, HybridTime>()
      let copies = writes.map(\.row).filter { $0.agent == caller.agent?.agent }
      let hasWon = hasWinner && copies.contains { $0.stamp == known?.shown?.stamp }
      for row in copies {
        // A dot covers all earlier writes of its lane. Unless the target's own have lost already,
        // the record waits until their conflict is resolved.
        guard
          hasWon
            || !writes.contains(where: {
              $0.row.agent != row.agent && $0.row.stamp.lane == row.stamp.lane
                && $0.row.stamp.time <= row.stamp.time
            })
        else { return .now(.null) }
        latest[row.stamp.lane] = max(row.stamp.time, latest[row.stamp.lane] ?? .zero)
      }
      let seen = RecordContext(
        record: name.record, seen: latest.entries.map { RecordDot(lane: $0.key, time: $0.value) })
      let terms = [
        JSONMember(key: "context", value: .string(seen.text)),
        JSONMember(key: "priority", value: record["priority"] ?? .integer(0)),
      ]
      guard let value else { return try call("deleteRecord", request, .object(terms)) }
      return try call(
        "putRecord", request, .object(terms + [JSONMember(key: "value", value: value)]))
    }
  }
}
