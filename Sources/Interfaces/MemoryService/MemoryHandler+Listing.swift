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
        "space", .token(3...36), \.space, fallback: "own", "The space: a space ID, own or common."),
      Field("kind", .word(MemoryForm.names), \.kind, "Only memories of this kind."),
    ] + shared("session") + [Field("tag", .line(1...64), \.tag, "Only memories with this tag.")]
    + shared("since", "until", "success", "key") + [
      Field(
        "metadata", .bytes(0...MetadataFilter.bytesMax), \.conditions.metadata,
        FilterRequest.metadataNote),
      Field(
        "order", .word(["newest", "oldest"]), \.order, fallback: "newest", "The sort order."),
    ]

  private static func shared(_ names: String...) -> [Field<ListRequest>] {
    Field.all(FilterRequest.fields.filter { names.contains($0.rule.name) }, in: \.conditions)
  }

  func filter() throws(APIProblem) -> MemoryFilter {
    var conditions = conditions
    (conditions.kinds, conditions.tags) = (kind.map { [$0] }, tag.map { [$0] })
    return try conditions.filter(at: "query.")
  }

  /// The digest that binds a cursor to these filters.
  var marks: [String] {
    let times = [conditions.since, conditions.until].map { "\($0 ?? 0)" }
    let texts = [
      space ?? "own", kind, conditions.session, tag, conditions.key, conditions.metadata,
    ]
    return texts.map { $0 ?? "" } + times + [order, conditions.success.map(String.init) ?? ""]
  }
}

private struct SessionView: DescribedObject, Listed {
  let finding: SpaceHit

  static var title: String? { "MemorySession" }
  static var listTitle: String? { "MemorySessionList" }
  static var plural: String { "sessions" }
  static let properties: [Property<SessionView>] = [
    Property("session") { String(decoding: $0.finding.text, as: UTF8.self) },
    Property("memories", note: "The number of memories in the session.") {
      UInt64($0.finding.number)
    },
    Property("lastAt", note: "The time of the session's latest memory.") {
      SignedTimestamp($0.finding.position.time)
    },
  ]
}

extension Endpoint<MemoryHandler> {
  static let listing: [Endpoint] = [
    Endpoint(
      "listMemories", .init(.get, "/v1/memories", sdk: "memories.list"),
      "Lists a space's memories, newest first by default.", .agent, policy: .read(of: .swarm),
      problems: [.notFound, .forbidden, .notReady, .overloaded, .storageFailed],
      MemoryHandler.listMemories),
    Endpoint(
      "listMemorySessions", .init(.get, "/v1/spaces/{spaceId}/sessions", sdk: "memories.sessions"),
      "Lists a space's sessions, most recently active first.", .agent, policy: .read(of: .swarm),
      problems: [.notFound, .forbidden, .notReady, .overloaded, .storageFailed],
      MemoryHandler.listMemorySessions),
  ]
}

extension ListPlace {
  fileprivate var position: ListPosition? {
    cursor.map { ListPosition(time: $0.key, rank: $0.identifier) }
  }

  /// The cursor behind a page of some findings, which are one more than fit if there are more.
  fileprivate func next(
    behind findings: [SpaceHit], shown: Int? = nil, or end: ListPosition? = nil
  ) -> String? {
    let shown = shown ?? limit
    let last = findings.count > shown ? findings[shown - 1].position : end
    return last.map { next($0.time, $0.rank() as MemoryID) }
  }
}

extension MemoryHandler {
  /// Memories that a filter has found, and where its scan goes on if time ran out.
  typealias Scan = (findings: [SpaceHit], end: ListPosition?)

  fileprivate func listMemories(
    _ request: ListRequest
  ) throws(APIProblem) -> Deferred<Page<MemoryView>> {
    let place = try ListPlace(
      request.page, of: .memories, filters: request.marks, now: backend.wallMilliseconds)
    let (filter, isAscending) = (try request.filter(), request.order == "oldest")
    if isAscending { try requireKeyRules() }
    let name = try SpaceName.read(request.space, field: "query.space") ?? .own
    return try readableSpace(name).then { space throws(APIProblem) in
      try scan(
        space, filter, for: place.limit + 1, from: ([], place.position), isAscending: isAscending,
        at: place.asOfMilliseconds
      ).then { findings, end throws(APIProblem) in
        try page(of: findings, in: space, place, end: end)
      }
    }
  }

  /// Shows the findings that fit a page; the texts of the others are not read.
  private func page(
    of findings: [SpaceHit], in space: SpaceID, _ place: ListPlace, end: ListPosition?
  ) throws(APIProblem) -> Deferred<Page<MemoryView>> {
    let wanted = Array(findings.prefix(place.limit))
    return try summaries(of: wanted, in: [space]).then { summaries throws(APIProblem) in
      let count = summaries.countOnPage { $0?.textByteCount ?? 0 }
      // One that was forgotten meanwhile is left out, and the list goes on behind it.
      return try answeredViews(of: summaries.prefix(count).compactMap(\.self)).map {
        Page($0, next: place.next(behind: findings, shown: count, or: end))
      }
    }
  }

  /// Finds up to `count` memories in list order. A replica passes over only so many at a time, and
  /// is asked again while the request has time.
  func scan(
    _ space: SpaceID, _ filter: MemoryFilter, for count: Int, from found: Scan = ([], nil),
    isAscending: Bool = false, at time: UInt64
  ) throws(APIProblem) -> Deferred<Scan> {
    let wanted = UInt16(count - found.findings.count)
    var question = SpaceQuery(
      space, .page(beyond: found.end, count: wanted, isAscending: isAscending),
      atMilliseconds: time)
    question.filter = filter
    return try ask(question).then { answer throws(APIProblem) in
      let found = (found.findings + answer.hits.prefix(Int(wanted)), answer.scannedThrough)
      guard found.1 != nil, found.0.count < count, backend.now + .seconds(1) < context.deadline
      else {
        return .now(found)
      }
      return try scan(space, filter, for: count, from: found, isAscending: isAscending, at: time)
    }
  }

  fileprivate func listMemorySessions(
    _ request: PageRequest
  ) throws(APIProblem) -> Deferred<Page<SessionView>> {
    try requireKeyRules()
    let (name, now) = (try spaceName(), backend.wallMilliseconds)
    let place = try ListPlace(request, of: .sessions, filters: [context.names[0]], now: now)
    let matter = SpaceQuery.Kind.sessions(
      beyond: place.position, count: UInt16(place.limit + 1))
    return try readableSpace(name).then { space throws(APIProblem) in
      try ask(SpaceQuery(space, matter, atMilliseconds: now))
    }.map { answer in
      Page(
        answer.hits.prefix(place.limit).map(SessionView.init),
        next: place.next(behind: answer.hits))
    }
  }
}
