internal import SwarmBackend
internal import Memories
internal import MemoryCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

private struct RecallRequest: Request {
  var query = ""
  var limit = 8
  var spaces: [String]?
  var conditions = FilterRequest()
  var minimumScore = Millionths(0)
  var at: Int64?
  var ignoreValidity = false
  var ignoreContext = false
  var recencyDays: UInt64?
  var maxCharacters = 4_000

  static var title: String? { "RecallRequest" }
  static var acceptsNull: Bool { true }
  static let fields: [Field<RecallRequest>] =
    [
      Field(
        "query", .output(1...2_000), \.query, isRequired: true,
        "The search query, in natural language."),
      Field(
        "limit", .integer(1...50), \.limit, defaultValue: "8", "The maximum number of results."),
      Field(
        "spaces", .lines(each: 3...36, count: 1...8), \.spaces,
        "The spaces to search: space IDs, own or common. Defaults to own."),
    ] + Field.all(FilterRequest.fields, in: \.conditions) + ranking
  private static let ranking: [Field<RecallRequest>] = [
    Field(
      "at", .date(.down), \.at,
      "The time at which memories must be unexpired and valid. Defaults to now."),
    Field(
      "recencyDays", .integer(1...36_500), \.recencyDays,
      "Boosts recent memories. The boost halves after this many days."),
    Field(
      "maxCharacters", .integer(200...100_000), \.maxCharacters, defaultValue: "4000",
      "The character budget for all results. The last result is truncated to fit."),
    Field(
      "minimumScore", .decimal(0...1_000_000), \.minimumScore, defaultValue: "0",
      "The minimum score, from 0 to 1. 0.2 excludes most unrelated memories."),
    Field(
      "ignoreValidity", .flag, \.ignoreValidity,
      "Whether to include facts outside their validFrom to validUntil period."),
    Field(
      "ignoreContext", .flag, \.ignoreContext,
      "Whether to rank each memory in isolation, for sessions that are not conversations."),
  ]
}

/// The parameters of a recall that the engine's thread needs.
private struct Search: Sendable {
  let query: String
  let filter: MemoryFilter
  let atMilliseconds: UInt64
  let halfLifeMilliseconds: UInt64?
  let limit: Int
  let minimumScore: Int64

  func queries(in spaces: [SpaceID], _ embedding: Embedding?) -> [SpaceQuery] {
    spaces.map { space in
      var spaceQuery = SpaceQuery(space, .recall(query, embedding), atMilliseconds: atMilliseconds)
      spaceQuery.filter = filter
      return spaceQuery
    }
  }

  func topHits(of responses: [SpaceResponse]) -> [SpaceHit] {
    SpaceHit.ranked(
      responses, halfLifeMilliseconds: halfLifeMilliseconds, atMilliseconds: atMilliseconds
    ).prefix(limit).filter { $0.number >= minimumScore }
  }

  /// Runs the whole recall in one hop to the engine's thread; `nil` if it needs a model or another
  /// node.
  func runLocally(in spaces: [SpaceID], _ engine: MemoryEngine) throws -> SearchResult? {
    guard engine.model == nil, let responses = try engine.localResponses(queries(in: spaces, nil))
    else { return nil }
    let topHits = topHits(of: responses)
    var views: [MemoryView] = []
    for case let summary? in try engine.summaries(of: topHits, in: spaces) {
      guard let text = try engine.text(of: summary) else { return nil }
      views.append(MemoryView(summary: summary, content: MemoryContent(stored: text)))
    }
    return SearchResult(responses: responses, topHits: topHits, views: views)
  }
}

private struct SearchResult: Sendable {
  /// One for each space; `nil` where no replica responded.
  let responses: [SpaceResponse?]
  let topHits: [SpaceHit]
  let views: [MemoryView]
  /// The root of the lanes after the search, if the texts were fetched later.
  var asOf: Digest?
}

private struct RecallView: DescribedObject {
  let memories: [MemoryView]
  let atMilliseconds: UInt64
  let asOf: Digest
  let searched: UInt64
  let missing: UInt64
  let omitted: UInt64
  let unembedded: UInt64?
  let isApproximate: Bool
  let unreachable: [SpaceID]

  static var title: String? { "Recollection" }
  static let properties: [Property<RecallView>] = [
    Property("memories") { $0.memories },
    Property("at", note: "The time at which expiry and validity were evaluated.") {
      Timestamp($0.atMilliseconds)
    },
    Property(
      "asOf", note: "The root of all lanes. Nodes with the same root return the same results."
    ) { $0.asOf }, Property("searched", note: "The number of memories searched.") { $0.searched },
    Property("missing", note: "The number of memories whose content has not been replicated yet.") {
      $0.missing
    },
    Property(
      "omittedSimilar", note: "The number of older near-duplicates omitted from the results."
    ) {
      $0.omitted
    },
    Property(
      optional: "unembedded",
      note:
        "With an embedding model, the number of memories searched with static embeddings instead."
    ) { $0.unembedded },
    Property(
      optional: "approximate",
      note:
        "True while a large index loads. Results that share no word with the query may be missing."
    ) { $0.isApproximate ? true : nil },
    Property("unreachable", note: "The spaces with no reachable replica.") {
      $0.unreachable
    },
  ]
}

extension Endpoint<MemoryHandler> {
  static let recalling: [Endpoint] = [
    Endpoint(
      "recall", .init(.post, "/v1/memories/recall", sdk: "memories.recall"),
      "Searches memories by keyword and semantic similarity, best match first.", .agent,
      policy: .read(of: .swarm).needing(.memory),
      problems: [.notFound, .forbidden, .notReady, .overloaded, .storageFailed],
      MemoryHandler.recall)
  ]
}

extension MemoryHandler {
  fileprivate func recall(_ request: RecallRequest) throws(APIProblem) -> Deferred<RecallView> {
    var names: [SpaceName] = []
    for text in request.spaces ?? ["own"] {
      guard let name = try SpaceName.read(text, field: "spaces"), !names.contains(name) else {
        throw APIProblem(field: "spaces", rule: "repeated", "contains \(text) twice")
      }
      names.append(name)
    }
    guard request.at ?? 0 >= 0 else {
      throw APIProblem(
        field: "at", rule: "range",
        "must not be before 1970; use ignoreValidity to find older facts")
    }
    let now = request.at.map { UInt64(clamping: $0) } ?? backend.wallMilliseconds
    var filter = try request.conditions.filter()
    filter.ignoresValidity = request.ignoreValidity
    filter.ignoresNeighbours = request.ignoreContext
    let search = Search(
      query: request.query, filter: filter, atMilliseconds: now,
      halfLifeMilliseconds: request.recencyDays.map { $0 * 86_400_000 }, limit: request.limit,
      minimumScore: request.minimumScore.number)
    return try withEngine { [agent = agent.agent, names] engine in
      let spaces = names.map { $0.space(of: agent, in: engine.directory) }
      for space in spaces { try engine.require(.read, of: agent, in: space) }
      // The general path reports a failure.
      return (spaces: spaces, result: try? search.runLocally(in: spaces, engine))
    }.then { local throws(APIProblem) in
      let result: Deferred<SearchResult> =
        if let result = local.result { .now(result) } else { try run(search, in: local.spaces) }
      return try result.map { result throws(APIProblem) in
        try recallView(result, of: local.spaces, request, now)
      }
    }
  }

  /// Runs the search on replicas of the spaces.
  private func run(_ search: Search, in spaces: [SpaceID]) throws(APIProblem) -> Deferred<
    SearchResult
  > {
    try embed(search.query).then { embedding throws(APIProblem) in
      try queryReplicas(search.queries(in: spaces, embedding))
    }.then { responses throws(APIProblem) in
      guard responses.contains(where: { $0 != nil }) else { throw Self.noReachableReplica }
      let topHits = search.topHits(of: responses.compactMap(\.self))
      let asOf = backend.lanesRoot
      return try view(topHits, in: spaces).map {
        SearchResult(responses: responses, topHits: topHits, views: $0, asOf: asOf)
      }
    }
  }

  /// Embeds a query with the node's model; `nil` without a model or on timeout.
  private func embed(_ query: String) throws(APIProblem) -> Deferred<Embedding?> {
    let memories = try memoryBackend()
    guard memories.hasEmbeddingModel else { return .now(nil) }
    return .later { done in memories.embed(query) { done(.success($0)) } }
  }

  private func recallView(
    _ result: SearchResult, of spaces: [SpaceID], _ request: RecallRequest, _ now: UInt64
  ) throws(APIProblem) -> RecallView {
    let replies = result.responses.compactMap(\.self)
    let scores = Dictionary(result.topHits.map { ($0.memory, $0.number) }) { first, _ in first }
    let hasModel = try memoryBackend().hasEmbeddingModel
    var budget = request.maxCharacters
    var views: [MemoryView] = []
    for var view in result.views where budget > 0 {
      view.score = Millionths(Int64(scores[view.summary.textID] ?? 0))
      view.isTruncated = view.content.truncate(toCharacters: &budget)
      views.append(view)
    }
    return RecallView(
      memories: views, atMilliseconds: now, asOf: result.asOf ?? backend.lanesRoot,
      searched: replies.reduce(0) { $0 + UInt64($1.searched) },
      missing: replies.reduce(0) { $0 + UInt64(max($1.missing, $1.isBehind ? 1 : 0)) },
      omitted: replies.reduce(0) { $0 + UInt64($1.omitted) },
      unembedded: hasModel ? replies.reduce(0) { $0 + UInt64($1.unembedded) } : nil,
      isApproximate: replies.contains(where: \.isApproximate),
      unreachable: zip(spaces, result.responses).filter { $0.1 == nil }.map(\.0))
  }
}

extension MemoryContent {
  /// The fields that can be long, in descending order of priority.
  private static let truncatableFields: [any WritableKeyPath<MemoryContent, String?> & Sendable] = [
    \.name, \.task, \.text, \.description, \.critique, \.output, \.input, \.code,
  ]

  /// The length of the longest word that truncation does not split.
  private static let wordLengthMax = 30

  /// Deducts the fields' lengths from the budget, and truncates the excess at a word boundary.
  /// Returns whether anything was truncated.
  fileprivate mutating func truncate(toCharacters budget: inout Int) -> Bool {
    var isTruncated = false
    for path in Self.truncatableFields {
      guard let text = self[keyPath: path] else { continue }
      let count = text.unicodeScalars.count
      if count <= budget {
        budget -= count
        continue
      }
      isTruncated = true
      let start = String(String.UnicodeScalarView(text.unicodeScalars.prefix(budget)))
      // Some scripts have no spaces, so the search for a word boundary is bounded.
      let end =
        start.suffix(Self.wordLengthMax).lastIndex { $0 == " " || $0 == "\n" } ?? start.endIndex
      self[keyPath: path] = budget > 0 ? start[..<end] + "…" : nil
      budget = 0
    }
    return isTruncated
  }
}
