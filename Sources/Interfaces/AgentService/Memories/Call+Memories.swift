internal import Memories
internal import MemoryCore
internal import OperationCore
internal import Primitives
internal import Records

private struct ListRequest: Request {
  var page = PageRequest()
  var space: String?
  var kind: String?
  var session: String?
  var tag: String?
  var since: UInt64?
  var until: UInt64?
  var success: Bool?

  static let fields: [Field<ListRequest>] =
    Field.all(PageRequest.fields, in: \.page) + [
      Field("space", .token(3...36), \.space, fallback: "own", "A space's id, own, or common."),
      Field("kind", .word(MemoryForm.names), \.kind, "Only memories of a kind."),
      Field("session", .line(1...200), \.session, "Only those of a session."),
      Field("tag", .line(1...64), \.tag, "Only those with a tag."),
      Field("since", .timestamp, \.since, "Only what happened from then on."),
      Field("until", .timestamp, \.until, "Only what happened until then."),
      Field("success", .flag, \.success, "Only what went well, or only what did not."),
    ]

  var filter: MemoryFilter {
    var filter = MemoryFilter()
    filter.forms = kind.flatMap(MemoryForm.init(named:)).map { [$0] } ?? []
    filter.session = session
    filter.tags = tag.map { [$0] } ?? []
    filter.since = since ?? filter.since
    filter.until = until ?? filter.until
    filter.isSuccess = success
    return filter
  }

  /// What binds a cursor to these filters.
  var marks: [String] {
    [space ?? "own", kind ?? "", session ?? "", tag ?? "", "\(since ?? 0)", "\(until ?? 0)"]
      + ["\(success.map { $0 ? 1 : 0 } ?? 2)"]
  }
}

struct UseRequest: Request {
  var success = true
  var reward = Millionths(0)
  var latencyMs: UInt64 = 0
  var tokensUsed: UInt64 = 0

  static var title: String? { "MemoryUse" }
  static var takesNull: Bool { true }
  static let fields: [Field<UseRequest>] = [
    Field("success", .flag, \.success, isRequired: true, "Whether it helped."),
    Field(
      "reward", .signed(-1_000_000...1_000_000), \.reward, fallback: "0",
      "What came of it, from -1 to 1."),
    Field("latencyMs", .integer(0...(1 << 40)), \.latencyMs, fallback: "0", "How long it took."),
    Field(
      "tokensUsed", .integer(0...(1 << 40)), \.tokensUsed, fallback: "0",
      "How many tokens it took."),
  ]
}

private struct SupportRequest: Request {
  var supports = true

  static var title: String? { "InsightSupport" }
  static let fields: [Field<SupportRequest>] = [
    Field("supports", .flag, \.supports, isRequired: true, "Whether the agent stands by it.")
  ]
}

/// What was written about a memory.
struct MemoryNoted: DescribedObject {
  let memory: MemoryID

  static var title: String? { "MemoryNoted" }
  static let properties: [Property<MemoryNoted>] = [Property("id") { $0.memory }]
}

private struct MemoryHistory: DescribedObject {
  let memories: [MemoryView]

  static var title: String? { "MemoryHistory" }
  static let properties: [Property<MemoryHistory>] = [Property("memories") { $0.memories }]
}

extension Endpoint {
  static let memories: [Endpoint] =
    remembering + recalling + [
      exporting, importing,
      Endpoint(
        "listMemories", "Lists memories of a space, the latest first.", .agent,
        problems: [.notFound, .forbidden, .notReady, .overloaded, .storageFailed],
        Call.listMemories),
      Endpoint(
        "getMemory", "Gives a memory.", .agent,
        problems: [.notFound, .notReady, .overloaded, .storageFailed], Call.getMemory),
      Endpoint(
        "getMemoryHistory", "Gives what a memory has replaced, the latest first.", .agent,
        problems: [.notFound, .notReady, .overloaded, .storageFailed], Call.getMemoryHistory),
      Endpoint(
        "forgetMemory", "Forgets a memory and what it replaced: holders delete the texts.", .agent,
        .lane,
        problems: [.notFound, .forbidden, .notReady], Call.forgetMemory),
      Endpoint(
        "countMemoryUse", "Counts that a memory was used, and what came of it.", .agent, .lane,
        problems: [.notFound, .notReady, .idempotencyMismatch], Call.countMemoryUse),
      Endpoint(
        "supportInsight", "Stands by an insight, or no longer does.", .agent, .lane,
        problems: [.notFound, .notReady, .idempotencyMismatch], Call.supportInsight),
    ]
}

extension Call {
  typealias Noted = Joined<MemoryNoted, WriteReceipt>

  func getMemory() throws(APIProblem) -> Eventual<MemoryView> {
    let (memory, agent) = (try memoryID(), agent.agent)
    return try consult { try $0.memory(memory, for: agent) }.then { summary throws(APIProblem) in
      try view(summary)
    }
  }

  fileprivate func getMemoryHistory() throws(APIProblem) -> Eventual<MemoryHistory> {
    let (memory, agent) = (try memoryID(), agent.agent)
    let found = try consult { library in
      let first = try library.memory(memory, for: agent)
      let contents = try library.contents(of: first.card.space)
      return contents.history(of: memory).prefix(100).compactMap { contents.memory($0) }
        .filter { !$0.isForgotten }
    }
    return try found.then { summaries throws(APIProblem) in try view(summaries) }.map {
      MemoryHistory(memories: $0)
    }
  }

  fileprivate func listMemories(
    _ request: ListRequest
  ) throws(APIProblem) -> Eventual<Page<MemoryView>> {
    let place = try ListPlace(
      request.page, of: .memories, filters: request.marks, now: backend.wallMilliseconds)
    let name = try SpaceName.read(request.space, field: "query.space") ?? .own
    let agent = agent.agent
    let space = try consult { library in
      let space = name.space(of: agent, in: library.directory)
      try library.require(.read, of: agent, in: space)
      return space
    }
    return try space.then { space throws(APIProblem) in
      let last = place.cursor.map { cursor in
        (
          time: UInt64(clamping: cursor.key),
          memory: MemoryID(high: cursor.identifier.high, low: cursor.identifier.low)
        )
      }
      var question = SpaceQuestion(
        space,
        .latest(
          before: last?.time ?? 1 << 48, last?.memory ?? MemoryID(high: 0, low: 0),
          count: UInt16(place.limit + 1)), atMilliseconds: place.asOfMilliseconds)
      question.filter = request.filter
      return try ask([question]).then { answers throws(APIProblem) in
        guard let answer = answers[0] else { throw Call.nobodyHolds }
        return try show(answer.findings, of: space, place)
      }
    }
  }

  private func show(
    _ findings: [SpaceFinding], of space: SpaceID, _ place: ListPlace
  ) throws(APIProblem) -> Eventual<Page<MemoryView>> {
    try summaries(of: findings.map(\.memory), in: [space]).then { summaries throws(APIProblem) in
      try view(findings.compactMap { summaries[$0.memory] })
    }.map { views in
      // One that was forgotten meanwhile is left out, and the list goes on behind it.
      let last = findings.count > place.limit ? findings[place.limit - 1] : nil
      let shown = findings.prefix(place.limit).compactMap { finding in
        views.first { $0.summary.textID == finding.memory }
      }
      return Page(shown, next: last.map { place.next(Int64($0.milliseconds), $0.memory) })
    }
  }

  /// What this node knows of memories beside their texts. Those are left out that it has not heard
  /// of yet, or that are in none of the spaces: a holder may name anything.
  func summaries(
    of memories: [MemoryID], in spaces: [SpaceID]
  ) throws(APIProblem) -> Eventual<[MemoryID: MemorySummary]> {
    try consult { library in
      var found: [MemoryID: MemorySummary] = [:]
      for space in spaces {
        let contents = try library.contents(of: space)
        for memory in memories {
          guard let summary = contents.memory(withText: memory), !summary.isForgotten else {
            continue
          }
          found[memory] = summary
        }
      }
      return found
    }
  }

  static var nobodyHolds: APIProblem {
    APIProblem(
      .notReady, "no node that holds the space answers at present", pauseSeconds: 2)
  }

  // MARK: What is said of a memory

  fileprivate func forgetMemory() throws(APIProblem) -> Eventual<Noted> {
    let (memory, agent) = (try memoryID(), agent.agent)
    return try note("forget", about: memory) { library in
      let summary = try library.memory(memory, for: agent)
      let space = summary.card.space
      let owner = library.directory.space(space)?.owner
      guard summary.card.agent == agent || owner == agent else {
        throw LibraryFault.notAllowed(space, needs: .write)
      }
      // What it replaced can be found through it alone.
      let contents = try library.contents(of: space)
      let older = contents.history(of: memory).filter { old in
        contents.memory(old).map { !$0.isForgotten && ($0.card.agent == agent || owner == agent) }
          ?? false
      }
      let cards = ([memory] + older).flatMap { [$0] + (contents.memory($0)?.copies ?? []) }
      return cards.prefix(Call.forgottenMax).map {
        .forget(Forgetting(agent: agent, space: space, memory: $0))
      }
    }
  }

  fileprivate func countMemoryUse(_ request: UseRequest) throws(APIProblem) -> Eventual<Noted> {
    let (memory, agent) = (try memoryID(), agent.agent)
    let count = countRequest(kind: 8)
    return try note("use", about: memory) { library in
      let use = MemoryUse(
        agent: agent, space: try library.memory(memory, for: agent).card.space, memory: memory,
        request: count, isSuccess: request.success, reward: SignedShare(request.reward.number),
        milliseconds: request.latencyMs, tokens: request.tokensUsed)
      return [.use(use)]
    }
  }

  fileprivate func supportInsight(_ request: SupportRequest) throws(APIProblem) -> Eventual<Noted> {
    let (memory, agent) = (try memoryID(), agent.agent)
    return try note("support", about: memory) { library in
      let card = try library.memory(memory, for: agent).card
      guard card.form == .insight else { throw LibraryFault.noInsight(memory) }
      let support = InsightSupport(
        agent: agent, space: card.space, memory: memory, isSupporting: request.supports)
      return [.support(support)]
    }
  }

  /// Memories that one request forgets.
  private static var forgottenMax: Int { 1_000 }

  /// Writes the operations about a memory that `make` returns, once for each idempotency key.
  func note(
    _ action: String, about memory: MemoryID,
    _ make: @escaping @Sendable (Library) throws -> [MemoryOperation]
  ) throws(APIProblem) -> Eventual<Noted> {
    let noted = MemoryNoted(memory: memory)
    return try once(action, about: memory.bytes) { call throws(APIProblem) in
      try call.consult(make).then { made throws(APIProblem) in
        let operations = made.map { SwarmOperation.memory($0) }
        for operation in operations { try Call.check(operation) }
        return try call.write(operations, to: [.memory(memory)], releasesEarly: true) {
          call throws(APIProblem) in
          try call.note(action, about: memory, make)
        } done: {
          .now(Joined(noted, $0))
        }
      }
    } replay: {
      .now(Joined(noted, $0.receipt))
    }
  }
}
