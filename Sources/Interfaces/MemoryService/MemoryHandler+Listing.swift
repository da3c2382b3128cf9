internal import Memories
internal import MemoryCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit

private struct ListRequest: Request {
  var page = PageRequest()
  var space: String?
  var kind: String?
  var tag: String?
  var conditions = FilterRequest()
  var order = "newest"

  static let fields: [Field<ListRequest>] =
    Field.all(PageRequest.fields, in: \.page) + [
      Field(
        "space", .token(3...36), \.space, defaultValue: "own",
        "The space: a space ID, own or common."),
      Field("kind", .choice(MemoryForm.names), \.kind, "Only memories of this kind."),
    ] + shared("session") + [Field("tag", .line(1...64), \.tag, "Only memories with this tag.")]
    + shared("since", "until", "success", "key") + [
      Field(
        "metadata", .bytes(0...MetadataFilter.bytesMax), \.conditions.metadata,
        FilterRequest.metadataNote),
      Field(
        "order", .choice(["newest", "oldest"]), \.order, defaultValue: "newest", "The sort order."),
    ]

  private static func shared(_ names: String...) -> [Field<ListRequest>] {
    Field.all(FilterRequest.fields.filter { names.contains($0.rule.name) }, in: \.conditions)
  }

  func filter() throws(APIProblem) -> MemoryFilter {
    var conditions = conditions
    conditions.kinds = kind.map { [$0] }
    conditions.tags = tag.map { [$0] }
    return try conditions.filter(at: "query.")
  }

  /// The filter values that a cursor is bound to.
  var cursorFilters: [String] {
    let times = [conditions.since, conditions.until].map { "\($0 ?? 0)" }
    let texts = [
      space ?? "own", kind, conditions.session, tag, conditions.key, conditions.metadata,
    ]
    return texts.map { $0 ?? "" } + times + [order, conditions.success.map(String.init) ?? ""]
  }
}

private struct SessionView: DescribedObject, Listed {
  let hit: SpaceHit

  static var title: String? { "MemorySession" }
  static var listTitle: String? { "MemorySessionList" }
  static var plural: String { "sessions" }
  static let properties: [Property<SessionView>] = [
    Property("session") { String(decoding: $0.hit.text, as: UTF8.self) },
    Property("memories", note: "The number of memories in the session.") {
      UInt64($0.hit.number)
    },
    Property("lastAt", note: "The time of the session's latest memory.") {
      SignedTimestamp($0.hit.position.time)
    },
  ]
}

extension Endpoint<MemoryHandler> {
  static let listing: [Endpoint] = [
    Endpoint(
      "listMemories", .init(.get, "/v1/memories", sdk: "memories.list"),
      "Lists a space's memories, newest first by default.", .agent,
      policy: .read(of: .swarm).needing(.memory),
      problems: [.notFound, .forbidden, .notReady, .overloaded, .storageFailed],
      MemoryHandler.listMemories),
    Endpoint(
      "listMemorySessions", .init(.get, "/v1/spaces/{spaceId}/sessions", sdk: "memories.sessions"),
      "Lists a space's sessions, most recently active first.", .agent,
      policy: .read(of: .swarm).needing(.memory),
      problems: [.notFound, .forbidden, .notReady, .overloaded, .storageFailed],
      MemoryHandler.listMemorySessions),
  ]
}

extension PageRange {
  fileprivate var position: ListPosition? {
    cursor.map { ListPosition(time: $0.key, rank: $0.identifier) }
  }

  /// Returns the cursor of the next page. The hits exceed the page size if there are more.
  fileprivate func next(
    after hits: [SpaceHit], returned: Int? = nil, or end: ListPosition? = nil
  ) -> String? {
    let returned = returned ?? limit
    let last = hits.count > returned ? hits[returned - 1].position : end
    return last.map { next($0.time, $0.rank() as MemoryID) }
  }
}

extension MemoryHandler {
  /// The matches of a scan, and the position at which to resume if it timed out.
  typealias Scan = (hits: [SpaceHit], end: ListPosition?)

  fileprivate func listMemories(
    _ request: ListRequest
  ) throws(APIProblem) -> Deferred<Page<MemoryView>> {
    let range = try PageRange(
      request.page, of: .memories, filters: request.cursorFilters, now: backend.wallMilliseconds)
    let filter = try request.filter()
    let isAscending = request.order == "oldest"
    let name = try SpaceName.read(request.space, field: "query.space") ?? .own
    return try readableSpace(name).then { space throws(APIProblem) in
      try scan(
        space, filter, for: range.limit + 1, from: ([], range.position), isAscending: isAscending,
        at: range.asOfMilliseconds
      ).then { hits, end throws(APIProblem) in
        try page(of: hits, in: space, range, end: end)
      }
    }
  }

  /// Builds a page from the hits that fit, without reading the texts of the others.
  private func page(
    of hits: [SpaceHit], in space: SpaceID, _ range: PageRange, end: ListPosition?
  ) throws(APIProblem) -> Deferred<Page<MemoryView>> {
    let pageHits = Array(hits.prefix(range.limit))
    return try summaries(of: pageHits, in: [space]).then { summaries throws(APIProblem) in
      let count = summaries.countOnPage { $0?.textByteCount ?? 0 }
      // A memory deleted meanwhile is omitted, and the list continues after it.
      return try requireViews(of: summaries.prefix(count).compactMap(\.self)).map {
        Page($0, next: range.next(after: hits, returned: count, or: end))
      }
    }
  }

  /// Finds up to `count` memories in list order. A replica skips a bounded number of entries per
  /// query, so it is queried repeatedly until the deadline nears.
  func scan(
    _ space: SpaceID, _ filter: MemoryFilter, for count: Int, from progress: Scan = ([], nil),
    isAscending: Bool = false, isSuperseded: Bool = false, at time: UInt64
  ) throws(APIProblem) -> Deferred<Scan> {
    let remainingCount = UInt16(count - progress.hits.count)
    var query = SpaceQuery(
      space, .page(beyond: progress.end, count: remainingCount, isAscending: isAscending),
      atMilliseconds: time)
    if isSuperseded { query.kind = .superseded(beyond: progress.end, count: remainingCount) }
    query.filter = filter
    return try queryReplicas(query).then { response throws(APIProblem) in
      let progress = (
        progress.hits + response.hits.prefix(Int(remainingCount)), response.scannedThrough
      )
      guard progress.1 != nil, progress.0.count < count,
        backend.now + .seconds(1) < context.deadline
      else {
        return .now(progress)
      }
      return try scan(
        space, filter, for: count, from: progress, isAscending: isAscending,
        isSuperseded: isSuperseded, at: time)
    }
  }

  fileprivate func listMemorySessions(
    _ request: PageRequest
  ) throws(APIProblem) -> Deferred<Page<SessionView>> {
    let name = try spaceName()
    let now = backend.wallMilliseconds
    let range = try PageRange(
      request, of: .sessions, filters: [context.pathParameters[0]], now: now)
    let kind = SpaceQuery.Kind.sessions(
      beyond: range.position, count: UInt16(range.limit + 1))
    return try readableSpace(name).then { space throws(APIProblem) in
      try queryReplicas(SpaceQuery(space, kind, atMilliseconds: now))
    }.map { response in
      Page(
        response.hits.prefix(range.limit).map(SessionView.init),
        next: range.next(after: response.hits))
    }
  }
}
