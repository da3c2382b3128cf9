internal import JSONText
internal import Memories
internal import MemoryCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

/// Something to be remembered, as a client says it.
struct MemoryRequest: Request {
  var kind = "fact"
  var words = MemoryContent()
  var space: String?
  var expiresAt: Int64?
  var replaces: [String]?

  static var title: String? { "MemoryRequest" }
  static var takesNull: Bool { true }
  static let fields: [Field<MemoryRequest>] =
    [
      Field("kind", .word(MemoryForm.names), \.kind, fallback: "fact", "The kind of memory.")
    ] + Field.all(MemoryContent.fields, in: \.words) + [
      Field(
        "space", .token(3...36), \.space,
        "The space: a space ID, own or common. Defaults to own, or to common for insights."),
      Field(
        "expiresAt", .date(.up), \.expiresAt,
        "The expiry time. Defaults to the space's lifetime; without one, events expire after 30"
          + " days and other memories never do."),
      Field(
        "replaces", .lines(each: 36...36, count: 1...OperationLimits.replaced.upperBound),
        \.replaces, "IDs of the memories that this one supersedes. They stay in its history."),
    ]
  static let rule = makeRule()

  fileprivate var form: MemoryForm { MemoryForm(named: kind) ?? .fact }

  fileprivate func place() throws(APIProblem) -> SpaceName {
    try SpaceName.read(space, field: "space") ?? (form == .insight ? .common : .own)
  }

  /// What is to be kept under a name.
  func memory(
    named name: MemoryID, at position: String = "", hasText: Bool = true
  ) throws(APIProblem) -> NewMemory {
    var replaced: Set<MemoryID> = []
    for text in replaces ?? [] {
      guard let memory = MemoryID(text: text) else {
        throw APIProblem(
          field: position + "replaces", rule: "format", "must contain memory IDs")
      }
      replaced.insert(memory)
    }
    // 0 stands for ever, so no time is earlier than 1.
    var memory = NewMemory(
      memory: name, form: form, text: hasText ? try words.stored(as: form, at: position) : [],
      expiresMilliseconds: expiresAt.map { UInt64(max(1, $0)) }, replaced: replaced.sorted())
    memory.key = words.key
    return memory
  }
}

/// Many things to be remembered in one space.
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

  var newName: String? { memory.description }

  static var title: String? { "MemoryRememberedEntry" }
  static var titleAlone: String? { "MemoryRemembered" }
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
      "Stores a memory.", .agent, .lane, policy: .write(quota: .memory),
      problems: [.notFound, .forbidden, .notReady, .limitReached, .idempotencyMismatch],
      MemoryHandler.remember),
    Endpoint(
      "rememberMany", .init(.post, "/v1/memories/batch", sdk: "memories.rememberMany", status: 201),
      "Stores up to 1,000 memories in one write.", .agent, .lane, policy: .write(quota: .memory),
      problems: [.notFound, .forbidden, .notReady, .limitReached, .idempotencyMismatch],
      MemoryHandler.rememberMany),
  ]
}

/// Writing memories: the texts first, then what lanes say of them.
extension MemoryHandler {
  fileprivate typealias Remembered = MergedResponse<RememberedView, WriteReceipt>

  fileprivate func remember(_ request: MemoryRequest) throws(APIProblem) -> Deferred<Remembered> {
    if request.words.isExtended { try requireKeyRules() }
    var creation = writing.creation(scope: agent.agent.bytes, kind: 6)
    if !creation.isRepeatable { creation = dated(creation) }
    var call = self
    call.context.creation = creation
    let memory = try request.memory(named: creation.identifier())
    return try call.keep([memory], in: try request.place()) { call throws(APIProblem) in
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
    var place: SpaceName?
    for (index, item) in request.memories.enumerated() {
      let values = try MemoryRequest.rule.read(item, at: "memories[\(index)]").get()
      let item = MemoryRequest(values)
      if item.words.isExtended { try requireKeyRules() }
      let itsPlace = try item.place()
      guard place == nil || place == itsPlace else {
        throw APIProblem(
          field: "memories[\(index)].space", rule: "choice",
          "must be the same for all memories; send one batch per space")
      }
      place = itsPlace
      // Names of one request follow from its own, so that a repetition finds them again.
      let name: Identifier<MemoryKind> = RequestContext.identifier(
        for: "\(index)", scope: creation.identifier(IdempotentID.self).bytes, kind: 7)
      memories.append(try item.memory(named: name, at: "memories[\(index)]."))
    }
    return try keep(memories, in: place ?? .own) { call throws(APIProblem) in
      try call.rememberMany(request)
    } done: { views, receipt in
      MergedResponse(RememberedMany(memories: views), receipt)
    }
  }

  /// A name that begins with the time (RFC 9562, version 7), so that memories of one time stand
  /// together on the disk.
  private func dated(_ creation: IdempotentID) -> IdempotentID {
    IdempotentID(
      high: backend.wallMilliseconds << 16 | 0x7000 | creation.high & 0xfff,
      low: creation.low & ~(3 << 62) | 2 << 62, fingerprint: creation.fingerprint,
      isRepeatable: false)
  }

  /// Keeps texts, unless the request is a retry whose space was erased since.
  private func keep<Result>(
    _ memories: [NewMemory], in place: SpaceName,
    again: @escaping (MemoryHandler) throws(APIProblem) -> Deferred<Result>,
    done: @escaping ([RememberedView], WriteReceipt) -> Result
  ) throws(APIProblem) -> Deferred<Result> {
    guard context.options.idempotencyKey != nil else {
      return try upsert(memories, in: place, again: again, done: done)
    }
    let agent = agent.agent
    return try consult { engine in
      let space = place.space(of: agent, in: engine.directory)
      return try engine.erasedCards(of: memories.map(\.memory), by: agent, writingTo: space)
    }.then { cards throws(APIProblem) in
      guard !cards.isEmpty else {
        return try upsert(memories, in: place, again: again, done: done)
      }
      let views = cards.map {
        RememberedView(memory: $0.card.memory, space: $0.card.space, similar: [])
      }
      return try writing.confirm(cards.map { OperationID($0.stamp) }).map { done(views, $0) }
    }
  }

  /// Has memories with keys replace the current ones of these keys, also those of this request.
  /// Without a replica that names these, the newest still hides them.
  private func resolvingKeys(
    _ memories: [NewMemory], in place: SpaceName
  ) throws(APIProblem) -> Deferred<[NewMemory]> {
    let keys = Set(memories.compactMap { $0.key.map { Array($0.utf8) } }).map { $0 }
    guard !keys.isEmpty else { return .now(memories) }
    let (agent, starts) = (agent.agent, stride(from: 0, to: keys.count, by: SpaceQuery.keysMax))
    return try readableSpace(place).then { space throws(APIProblem) in
      let questions = starts.map { start in
        let part = keys[start...].prefix(SpaceQuery.keysMax)
        let matter = SpaceQuery.Kind.versions(
          ofKeys: part.map { String(decoding: $0, as: UTF8.self) })
        var question = SpaceQuery(space, matter, atMilliseconds: 0)
        question.filter.author = agent
        return question
      }
      return try ask(questions, patience: .seconds(2)).then { answers throws(APIProblem) in
        try consult { engine in
          let reader = try engine.reader(of: space)
          var current: [[UInt8]: [MemoryID]] = [:]
          for (start, answer) in zip(starts, answers) {
            for finding in answer?.hits ?? [] where start + Int(finding.number) < keys.count {
              let name = try reader.memory(withText: finding.memory)?.card.memory ?? finding.memory
              current[keys[start + Int(finding.number)], default: []].append(name)
            }
          }
          return memories.map { $0.replacing(&current) }
        }
      }
    }
  }

  private func upsert<Result>(
    _ memories: [NewMemory], in place: SpaceName,
    again: @escaping (MemoryHandler) throws(APIProblem) -> Deferred<Result>,
    done: @escaping ([RememberedView], WriteReceipt) -> Result
  ) throws(APIProblem) -> Deferred<Result> {
    try resolvingKeys(memories, in: place).then { memories throws(APIProblem) in
      try store(memories, in: place, again: again, done: done)
    }
  }

  /// Keeps texts and then writes their cards; or finds that both was done before.
  private func store<Result>(
    _ memories: [NewMemory], in place: SpaceName,
    again: @escaping (MemoryHandler) throws(APIProblem) -> Deferred<Result>,
    done: @escaping ([RememberedView], WriteReceipt) -> Result
  ) throws(APIProblem) -> Deferred<Result> {
    let (agent, now) = (agent.agent, backend.wallMilliseconds)
    // What may not be written leaves no text behind; what was written before is not limited.
    let refusal = writing.admit(memories.count).refusal
    let isLimited = refusal != nil
    let kept = try replicating { engine, isRenewing in
      let space = place.space(of: agent, in: engine.directory)
      let reader = try engine.reader(of: space)
      if isLimited, try memories.contains(where: { try reader.memory($0.memory) == nil }) {
        return ((space: space, kept: StagedMemories?.none), ReplicaBatch())
      }
      let kept = try engine.stageMemories(
        memories, in: space, by: agent, atMilliseconds: now, renewingKey: isRenewing)
      return ((space: space, kept: kept), kept.batch)
    }
    return try kept.then { found throws(APIProblem) in
      let (space, keeping) = found
      guard let kept = keeping else {
        throw refusal ?? APIProblem(.tooManyWrites, "the agent exceeded its write rate limit")
      }
      let views = zip(memories, kept.similar).map { memory, similar in
        RememberedView(
          memory: memory.memory, space: space,
          similar: similar.map {
            SimilarMemory(memory: $0.memory, similarity: Millionths(Int64($0.similarity)))
          })
      }
      return try requireReadable(kept.remote).then { _ throws(APIProblem) in
        if kept.existing.count == memories.count {
          return try writing.confirm(kept.existing.map { OperationID($0) }).map { done(views, $0) }
        }
        return try write(
          kept.operations.map { .memory($0) }, to: memories.map { .memory($0.memory) },
          releasesEarly: true, again: again
        ) {
          .now(done(views, $0))
        }
      }
    }
  }
}

extension NewMemory {
  /// The memory as the successor of the current ones of its key, whose place it takes.
  fileprivate func replacing(_ current: inout [[UInt8]: [MemoryID]]) -> NewMemory {
    guard let key = key.map({ Array($0.utf8) }) else { return self }
    // A retry finds itself.
    let older = (current[key] ?? []).filter { $0 != memory && !replaced.contains($0) }
    current[key] = [memory]
    var successor = self
    successor.replaced = (replaced + older).prefix(OperationLimits.replaced.upperBound).sorted()
    return successor
  }
}
