internal import Memories
internal import MemoryCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

private struct ExportRequest: Request {
  var cursor: String?

  static let fields: [Field<ExportRequest>] = [
    Field("cursor", .token(100...100), \.cursor, "The next field of the previous page.")
  ]
}

extension MemoryView {
  /// Adds `sequence`, which an import needs to preserve the order within a batch.
  fileprivate static let exported =
    properties + [
      Property<MemoryView>(
        optional: "sequence",
        note: "The memory's order among those created in the same millisecond."
      ) {
        view in
        let content = view.content
        let sequence =
          content.createdAt == nil ? UInt64(view.summary.stamp.time.counter) : content.sequence
        return sequence > 0 ? sequence : nil
      }
    ]
}

private struct ExportedVersion: DescribedObject {
  let view: MemoryView
  let isErased: Bool

  static var title: String? { "ExportedVersion" }
  static let properties: [Property<ExportedVersion>] = [
    Property(all: MemoryView.exported) { $0.view },
    Property(
      optional: "erased",
      note: "True if the memory has no content and only links to older versions."
    ) {
      $0.isErased ? true : nil
    },
  ]
}

private struct ExportedUse: DescribedObject {
  let use: MemoryUse

  static var title: String? { "ExportedUse" }
  static let properties: [Property<ExportedUse>] = [
    Property("id") { $0.use.request }, Property("memory") { $0.use.memory },
    Property("success") { $0.use.isSuccess },
    Property("reward") { Millionths($0.use.reward.millionths) },
    Property("latencyMs") { $0.use.milliseconds }, Property("tokensUsed") { $0.use.tokens },
  ]
}

private struct ExportedClaim: DescribedObject {
  let link: MemoryLink

  static var title: String? { "ExportedClaim" }
  static let properties: [Property<ExportedClaim>] = [
    Property("agent") { $0.link.agent },
    Property("uplift", note: "The claimed improvement in outcome, from -1 to 1.") {
      Millionths($0.link.uplift.millionths)
    },
    Property("confidence") { Millionths(Int64($0.link.confidenceMillionths)) },
    Property(optional: "why", note: "The memory that explains the link.") { $0.link.reason },
  ]
}

private struct ExportedLink: DescribedObject {
  let claims: [MemoryLink]

  static var title: String? { "ExportedLink" }
  static let properties: [Property<ExportedLink>] = [
    Property("from") { $0.claims[0].source }, Property("to") { $0.claims[0].target },
    Property("relation") { $0.claims[0].relation },
    Property("claims") { $0.claims.map(ExportedClaim.init) },
  ]
}

private struct ExportedObservation: DescribedObject {
  let observation: MemoryObservation

  static var title: String? { "ExportedObservation" }
  static let properties: [Property<ExportedObservation>] = [
    Property("id") { $0.observation.request }, Property("from") { $0.observation.source },
    Property("to") { $0.observation.target },
    Property("with", note: "Whether the source memory was used.") {
      $0.observation.isSourcePresent
    },
    Property("outcome", note: "The observed outcome, from -1 to 1.") {
      Millionths($0.observation.outcome.millionths)
    },
  ]
}

private struct ExportedMemory: DescribedObject {
  let view: MemoryView
  let history: [ExportedVersion]
  let entry: SpaceExport.Entry

  static var title: String? { "ExportedMemory" }
  static let properties: [Property<ExportedMemory>] = [
    Property(all: MemoryView.exported) { $0.view },
    Property(optional: "history", note: "The memories that this one replaces, oldest first.") {
      $0.history.isEmpty ? nil : $0.history
    },
    Property(optional: "historyContinues", note: "True if the history continues on the next page.")
    {
      $0.entry.historyContinues ? true : nil
    },
    Property(optional: "useLog", note: "Every recorded use of the memory and of its history.") {
      $0.entry.uses.isEmpty ? nil : $0.entry.uses.map(ExportedUse.init)
    },
    Property(optional: "links") {
      $0.entry.links.isEmpty ? nil : $0.entry.links.map(ExportedLink.init)
    },
    Property(optional: "observations") {
      $0.entry.observations.isEmpty ? nil : $0.entry.observations.map(ExportedObservation.init)
    },
  ]
}

private struct ExportView: DescribedObject {
  var memories: [ExportedMemory] = []
  var missing: [MemoryID] = []
  var next: String?

  static var title: String? { "MemoryExport" }
  static let properties: [Property<ExportView>] = [
    Property("memories") { $0.memories },
    Property("missing", note: "Memories omitted because no reachable node has their content.") {
      $0.missing
    }, Property(optional: "next", as: .hexadecimal(100)) { $0.next },
  ]
}

extension Endpoint<MemoryHandler> {
  static let exporting = Endpoint(
    "exportMemories", .init(.get, "/v1/spaces/{spaceId}/export", sdk: "memories.exportPage"),
    "Returns a page of a space's memories with their history, uses, links and observations.",
    .agent, policy: .read(of: .swarm).needing(.memory).large,
    problems: [.notFound, .forbidden, .notReady, .overloaded, .storageFailed],
    MemoryHandler.exportMemories)
}

extension MemoryHandler {
  fileprivate func exportMemories(_ request: ExportRequest) throws(APIProblem) -> Deferred<
    ExportView
  > {
    let name = try spaceName()
    let agent = agent.agent
    let range = try PageRange(
      PageRequest(cursor: request.cursor), of: .export, filters: [context.pathParameters[0]], now: 0
    )
    let continuation = range.cursor.map { cursor in
      let memory = MemoryID(high: cursor.identifier.high, low: cursor.identifier.low)
      let offset = Int(UInt32(clamping: cursor.key))
      return (
        asOf: cursor.asOfMilliseconds, cursor: SpaceExport.Cursor(memory: memory, offset: offset)
      )
    }
    return try withEngine { engine in
      let space = name.space(of: agent, in: engine.directory)
      try engine.require(.read, of: agent, in: space)
      return try engine.export(space, continuing: continuation)
    }.then { page throws(APIProblem) in
      guard let page else {
        throw APIProblem(
          .notReady, "this node has not received the memory at which the page begins",
          retryAfterSeconds: 1)
      }
      let summaries = page.entries.flatMap { [$0.memory] + $0.history }.filter { !$0.isForgotten }
      return try texts(of: summaries).map { result throws(APIProblem) in
        guard result.allResponded else { throw Self.noReachableReplica }
        var view = exportView(page.entries, result.texts)
        view.next = page.next.map {
          range.next(Int64($0.offset), $0.memory, asOf: page.asOfMilliseconds)
        }
        return view
      }
    }
  }

  private func exportView(_ entries: [SpaceExport.Entry], _ texts: [MemoryID: [UInt8]])
    -> ExportView
  {
    let now = backend.wallMilliseconds
    var view = ExportView()
    func version(_ summary: MemorySummary) -> ExportedVersion {
      let text = texts[summary.textID]
      if text == nil, !summary.isForgotten, !summary.isExpired(at: now) {
        view.missing.append(summary.card.memory)
      }
      return ExportedVersion(
        view: MemoryView(
          summary: summary, content: text.map(MemoryContent.init(stored:)) ?? MemoryContent()),
        isErased: text == nil)
    }
    for entry in entries {
      let head = version(entry.memory)
      guard !head.isErased else { continue }
      let history = entry.history.map(version)
      view.memories.append(ExportedMemory(view: head.view, history: history, entry: entry))
    }
    return view
  }
}
