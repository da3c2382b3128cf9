internal import JSONText
internal import Memories
internal import MemoryCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

/// A request to store one memory.
struct MemoryRequest: Request {
  var kind = "fact"
  var content = MemoryContent()
  var space: String?
  var expiresAt: Int64?
  var replaces: [String]?

  static var title: String? { "MemoryRequest" }
  static var acceptsNull: Bool { true }
  static let fields: [Field<MemoryRequest>] =
    [
      Field("kind", .choice(MemoryForm.names), \.kind, defaultValue: "fact", "The kind of memory.")
    ] + Field.all(MemoryContent.fields, in: \.content) + [
      Field(
        "space", .token(3...36), \.space,
        "The space: a space ID, own or common. Defaults to own, or to common for insights."),
      Field(
        "expiresAt", .date(.up), \.expiresAt,
        "The expiry time. Defaults to the space's lifetime; without one, it never expires."),
      Field(
        "replaces", .lines(each: 36...36, count: 1...OperationLimits.replaced.upperBound),
        \.replaces, "IDs of the memories that this one supersedes. They stay in its history."),
    ]
  static let rule = makeRule()

  fileprivate var form: MemoryForm { MemoryForm(named: kind) ?? .fact }

  fileprivate func spaceName() throws(APIProblem) -> SpaceName {
    try SpaceName.read(space, field: "space") ?? (form == .insight ? .common : .own)
  }

  /// Validates the request and returns the memory to store under an ID.
  func memory(
    named id: MemoryID, at prefix: String = "", hasText: Bool = true
  ) throws(APIProblem) -> NewMemory {
    var replaced: Set<MemoryID> = []
    for text in replaces ?? [] {
      guard let memory = MemoryID(text: text) else {
        throw APIProblem(
          field: prefix + "replaces", rule: "format", "must contain memory IDs")
      }
      replaced.insert(memory)
    }
    // An expiry of 0 means never, so times are clamped to at least 1.
    var memory = NewMemory(
      memory: id, form: form, text: hasText ? try content.stored(as: form, at: prefix) : [],
      expiresMilliseconds: expiresAt.map { UInt64(max(1, $0)) }, replaced: replaced.sorted())
    memory.key = content.key
    return memory
  }
}

/// A request to store several memories in one space.
private struct MemoriesRequest: Request {
  var memories: [JSONValue] = []

  static var title: String? { "MemoryBatch" }
  static let fields: [Field<MemoriesRequest>] = [
    Field(
      "memories", .objects(MemoryRequest.rule, count: 1...1_000), \.memories, isRequired: true,
      "The memories to store, all in the same space.")
  ]
}

private struct RememberedView: DescribedObject {
  let memory: MemoryID
  let space: SpaceID
  let similar: [SimilarMemory]

  var createdID: String? { memory.description }

  static var title: String? { "MemoryRememberedEntry" }
  static var standaloneTitle: String? { "MemoryRemembered" }
  static let properties: [Property<RememberedView>] = [
    Property("id") { $0.memory }, Property("space") { $0.space },
    Property(
      "similar",
      note: "Near-duplicates in the same space, which you may want to delete or replace."
    ) { $0.similar },
  ]
}

private struct RememberedMany: DescribedObject {
  let memories: [RememberedView]

  static var title: String? { "MemoriesRemembered" }
  static let properties: [Property<RememberedMany>] = [Property("memories") { $0.memories }]
}

extension Endpoint<MemoryHandler> {
  static let remembering: [Endpoint] = [
    Endpoint(
      "remember", .init(.post, "/v1/memories", sdk: "memories.remember", location: "/v1/memories/"),
      "Stores a memory.", .agent, .lane, policy: .write(quota: .memory).needing(.memory),
      problems: [.notFound, .forbidden, .notReady, .limitReached, .idempotencyMismatch],
      MemoryHandler.remember),
    Endpoint(
      "rememberMany", .init(.post, "/v1/memories/batch", sdk: "memories.rememberMany", status: 201),
      "Stores up to 1,000 memories in one write.", .agent, .lane,
      policy: .write(quota: .memory).needing(.memory),
      problems: [.notFound, .forbidden, .notReady, .limitReached, .idempotencyMismatch],
      MemoryHandler.rememberMany),
  ]
}

/// Storing memories: their texts, and their cards in the lane.
extension MemoryHandler {
  fileprivate typealias RememberResponse = MergedResponse<RememberedView, WriteReceipt>

  fileprivate func remember(_ request: MemoryRequest) throws(APIProblem) -> Deferred<
    RememberResponse
  > {
    var creation = writing.creation(scope: agent.agent.bytes, kind: 6)
    if !creation.isRepeatable { creation = timeOrdered(creation) }
    var call = self
    call.context.creation = creation
    let memory = try request.memory(named: creation.identifier())
    return try call.storeUnlessErased([memory], in: try request.spaceName()) {
      call throws(APIProblem) in
      try call.remember(request)
    } done: { views, receipt in
      MergedResponse(views[0], receipt)
    }
  }

  fileprivate func rememberMany(
    _ request: MemoriesRequest
  ) throws(APIProblem) -> Deferred<MergedResponse<RememberedMany, WriteReceipt>> {
    let creation = writing.creation(scope: agent.agent.bytes, kind: 7)
    var memories: [NewMemory] = []
    var spaceName: SpaceName?
    for (index, item) in request.memories.enumerated() {
      let values = try MemoryRequest.rule.read(item, at: "memories[\(index)]").get()
      let item = MemoryRequest(values)
      let itemSpace = try item.spaceName()
      guard spaceName == nil || spaceName == itemSpace else {
        throw APIProblem(
          field: "memories[\(index)].space", rule: "choice",
          "must be the same for all memories; send one batch per space")
      }
      spaceName = itemSpace
      // Memory IDs derive from the request's ID, so that a retry finds them again.
      let id: Identifier<MemoryKind> = RequestContext.identifier(
        for: "\(index)", scope: creation.identifier(IdempotentID.self).bytes, kind: 7)
      memories.append(try item.memory(named: id, at: "memories[\(index)]."))
    }
    return try storeUnlessErased(memories, in: spaceName ?? .own) { call throws(APIProblem) in
      try call.rememberMany(request)
    } done: { views, receipt in
      MergedResponse(RememberedMany(memories: views), receipt)
    }
  }

  /// Returns a time-ordered ID (UUIDv7, RFC 9562), so that memories written together are adjacent
  /// on disk.
  private func timeOrdered(_ creation: IdempotentID) -> IdempotentID {
    IdempotentID(
      high: backend.wallMilliseconds << 16 | 0x7000 | creation.high & 0xfff,
      low: creation.low & ~(3 << 62) | 2 << 62, fingerprint: creation.fingerprint,
      isRepeatable: false)
  }

  /// Stores memories, unless the request is a retry whose space has since been erased.
  private func storeUnlessErased<Result>(
    _ memories: [NewMemory], in spaceName: SpaceName,
    retry: @escaping (MemoryHandler) throws(APIProblem) -> Deferred<Result>,
    done: @escaping ([RememberedView], WriteReceipt) -> Result
  ) throws(APIProblem) -> Deferred<Result> {
    guard context.options.idempotencyKey != nil else {
      return try upsert(memories, in: spaceName, retry: retry, done: done)
    }
    let agent = agent.agent
    return try withEngine { engine in
      let space = spaceName.space(of: agent, in: engine.directory)
      return try engine.erasedCards(of: memories.map(\.memory), by: agent, writingTo: space)
    }.then { cards throws(APIProblem) in
      guard !cards.isEmpty else {
        return try upsert(memories, in: spaceName, retry: retry, done: done)
      }
      let views = cards.map {
        RememberedView(memory: $0.card.memory, space: $0.card.space, similar: [])
      }
      return try writing.confirm(cards.map { OperationID($0.stamp) }).map { done(views, $0) }
    }
  }

  /// Makes each memory with a key replace that key's current versions, including versions earlier
  /// in this request. If no replica reports the old versions, they are not replaced, but the newest
  /// version still hides them.
  private func resolvingKeys(
    _ memories: [NewMemory], in spaceName: SpaceName
  ) throws(APIProblem) -> Deferred<[NewMemory]> {
    let keys = Set(memories.compactMap { $0.key.map { Array($0.utf8) } }).map { $0 }
    guard !keys.isEmpty else { return .now(memories) }
    let agent = agent.agent
    let starts = stride(from: 0, to: keys.count, by: SpaceQuery.keysMax)
    return try readableSpace(spaceName).then { space throws(APIProblem) in
      let queries = starts.map { start in
        let part = keys[start...].prefix(SpaceQuery.keysMax)
        let kind = SpaceQuery.Kind.versions(
          ofKeys: part.map { String(decoding: $0, as: UTF8.self) })
        var query = SpaceQuery(space, kind, atMilliseconds: 0)
        query.filter.author = agent
        return query
      }
      return try queryReplicas(queries, timeout: .seconds(2)).then { responses throws(APIProblem) in
        try withEngine { engine in
          let reader = try engine.reader(of: space)
          var versionsByKey: [[UInt8]: [MemoryID]] = [:]
          for (start, response) in zip(starts, responses) {
            for hit in response?.hits ?? [] where start + Int(hit.number) < keys.count {
              let id = try reader.memory(withText: hit.memory)?.card.memory ?? hit.memory
              versionsByKey[keys[start + Int(hit.number)], default: []].append(id)
            }
          }
          return memories.map { $0.replacing(&versionsByKey) }
        }
      }
    }
  }

  private func upsert<Result>(
    _ memories: [NewMemory], in spaceName: SpaceName,
    retry: @escaping (MemoryHandler) throws(APIProblem) -> Deferred<Result>,
    done: @escaping ([RememberedView], WriteReceipt) -> Result
  ) throws(APIProblem) -> Deferred<Result> {
    let keys = memories.compactMap(\.key)
    // A memory replaces only the versions that it has seen.
    let replacesAny = !keys.isEmpty || memories.contains { !$0.replaced.isEmpty }
    return try locking(keys: keys) { call throws(APIProblem) in
      try (replacesAny ? call.catchUp() : .now(())).then { () throws(APIProblem) in
        try call.replacingHiddenVersions(memories, in: spaceName)
      }.then { memories throws(APIProblem) in
        try call.resolvingKeys(memories, in: spaceName)
      }.then { memories throws(APIProblem) in
        try call.store(memories, in: spaceName, retry: retry, done: done)
      }
    }
  }

  /// Serializes this node's writes under the agent's keys. The holder may be waiting for replicas
  /// in a partition, so a request proceeds after half its timeout, as one at another node would.
  func locking<Value>(
    keys: [String], _ work: @escaping (MemoryHandler) throws(APIProblem) -> Deferred<Value>
  ) throws(APIProblem) -> Deferred<Value> {
    try locking(keys.map { .memoryKey(agent.agent, $0) }, isRequired: false, work)
  }

  /// Adds to `replaced` the concurrent versions that its memories hide, and that no replica has
  /// recorded as overwritten yet.
  private func replacingHiddenVersions(_ memories: [NewMemory], in spaceName: SpaceName)
    throws(APIProblem) -> Deferred<[NewMemory]>
  {
    let replaced = Array(memories.flatMap(\.replaced).prefix(SpaceResponse.hitsMax))
    guard !replaced.isEmpty else { return .now(memories) }
    return try readableSpace(spaceName).then { space throws(APIProblem) in
      try otherVersions(of: replaced, in: space).then { versions throws(APIProblem) in
        try withEngine { engine in
          let reader = try engine.reader(of: space)
          return try memories.map { memory in
            let others = memory.replaced.flatMap { versions[$0] ?? [] }
            return memory.replacing(
              try others.compactMap(reader.memory(withText:)).filter { $0.isCurrent(at: 0) }.map(
                \.card.memory))
          }
        }
      }
    }
  }

  /// Stores the texts and writes their cards, unless an earlier attempt has done both.
  private func store<Result>(
    _ memories: [NewMemory], in spaceName: SpaceName,
    retry: @escaping (MemoryHandler) throws(APIProblem) -> Deferred<Result>,
    done: @escaping ([RememberedView], WriteReceipt) -> Result
  ) throws(APIProblem) -> Deferred<Result> {
    let agent = agent.agent
    let now = backend.wallMilliseconds
    // A rate-limited write stores no text; a retry of a completed write is not limited.
    let refusal = writing.admit(memories.count).refusal
    let isLimited = refusal != nil
    return try replicating(overlaps: true) { engine, isRenewing in
      let space = spaceName.space(of: agent, in: engine.directory)
      let reader = try engine.reader(of: space)
      if isLimited, try memories.contains(where: { try reader.memory($0.memory) == nil }) {
        return ((space: space, kept: StagedMemories?.none), ReplicaBatch())
      }
      let staged = try engine.stageMemories(
        memories, in: space, by: agent, atMilliseconds: now, renewingKey: isRenewing)
      return ((space: space, kept: staged), staged.batch)
    } writeCards: { result throws(APIProblem) in
      let (space, admitted) = result
      guard let staged = admitted else {
        throw refusal ?? APIProblem(.tooManyWrites, "the agent exceeded its write rate limit")
      }
      let views = zip(memories, staged.similar).map { memory, similar in
        RememberedView(
          memory: memory.memory, space: space,
          similar: similar.map {
            SimilarMemory(memory: $0.memory, similarity: Millionths(Int64($0.similarity)))
          })
      }
      return try requireReadable(staged.remote).then { _ throws(APIProblem) in
        try requireLevel(of: staged.remote)
      }.then { _ throws(APIProblem) in
        if staged.existing.count == memories.count {
          return try writing.confirm(staged.existing.map { OperationID($0) }).map {
            done(views, $0)
          }
        }
        return try write(
          staged.operations.map { .memory($0) }, to: memories.map { .memory($0.memory) },
          releasesEarly: true, retry: retry
        ) {
          .now(done(views, $0))
        }
      }
    }
  }
}

extension NewMemory {
  /// Returns the memory as the successor of its key's current versions, and updates
  /// `versionsByKey`.
  fileprivate func replacing(_ versionsByKey: inout [[UInt8]: [MemoryID]]) -> NewMemory {
    guard let key = key.map({ Array($0.utf8) }) else { return self }
    return replacing(versionsByKey.updateValue([memory], forKey: key) ?? [])
  }

  fileprivate func replacing(_ versions: [MemoryID]) -> NewMemory {
    // On a retry, the memory itself is among the current versions.
    var seen = Set(replaced + [memory])
    let predecessors = versions.filter { seen.insert($0).inserted }
    var successor = self
    successor.replaced = (replaced + predecessors).prefix(OperationLimits.replaced.upperBound)
      .sorted()
    return successor
  }
}
