internal import Memories
internal import MemoryCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

struct LinkRequest: Request {
  var source = MemoryID(high: 0, low: 0)
  var target = MemoryID(high: 0, low: 0)
  var relation = "causes"
  var uplift = Millionths(0)
  var confidence = Millionths(500_000)
  var reason: MemoryID?

  static var title: String? { "MemoryLinkRequest" }
  static var acceptsNull: Bool { true }
  static let fields: [Field<LinkRequest>] = [
    Field("from", .identifier, \.source, isRequired: true, "The ID of the link's source memory."),
    Field("to", .identifier, \.target, isRequired: true, "The ID of the link's target memory."),
    Field(
      "relation", .token(OperationLimits.relation), \.relation, defaultValue: "causes",
      "The type of link: ASCII letters, digits, '.', '-' and '_'."),
    Field(
      "uplift", .signed(-1_000_000...1_000_000), \.uplift, defaultValue: "0",
      "The claimed improvement in outcome when the source memory is used, from -1 to 1."),
    Field(
      "confidence", .decimal(0...1_000_000), \.confidence, defaultValue: "0.5",
      "The agent's self-rated confidence in the link, from 0 to 1."),
    Field("why", .identifier, \.reason, "The ID of a memory that explains the link."),
  ]
}

private struct UnlinkRequest: Request {
  var link = LinkRequest()

  static let fields: [Field<UnlinkRequest>] = Field.all(
    LinkRequest.fields.filter { ["from", "to", "relation"].contains($0.rule.name) }, in: \.link)
}

struct ObservationRequest: Request {
  var source = MemoryID(high: 0, low: 0)
  var target = MemoryID(high: 0, low: 0)
  var isWith = true
  var outcome = Millionths(0)

  static var title: String? { "MemoryObservationRequest" }
  static let fields: [Field<ObservationRequest>] = [
    Field(
      "from", .identifier, \.source, isRequired: true,
      "The ID of the memory whose effect is observed."),
    Field(
      "to", .identifier, \.target, isRequired: true, "The ID of the memory that it may lead to."),
    Field("with", .flag, \.isWith, isRequired: true, "Whether the source memory was used."),
    Field(
      "outcome", .signed(-1_000_000...1_000_000), \.outcome, isRequired: true,
      "The observed outcome, from -1 to 1."),
  ]
}

private struct GraphRequest: Request {
  var depth = 1
  var relation: String?

  static let fields: [Field<GraphRequest>] = [
    Field(
      "depth", .integer(1...4), \.depth, defaultValue: "1",
      "The maximum number of links to traverse."),
    Field(
      "relation", .token(OperationLimits.relation), \.relation, "Only links with this relation."),
  ]
}

private struct LinkView: DescribedObject {
  let link: LinkSummary

  static var title: String? { "MemoryLink" }
  static let properties: [Property<LinkView>] = [
    Property("from") { $0.link.source }, Property("to") { $0.link.target },
    Property("relation") { $0.link.relation },
    Property("depth", note: "The number of hops from the requested memory.") { $0.link.depth },
    Property("confidence", note: "The self-rated confidences along the path, combined.") {
      Millionths($0.link.confidenceMillionths)
    },
    Property(
      optional: "uplift",
      note: "The observed uplift, given five observations each with and without the source."
    ) {
      $0.link.uplift.map { Millionths($0.millionths) }
    },
    Property(optional: "observations", note: "The number of observations behind uplift.") {
      $0.link.uplift.map { $0.with + $0.without }
    },
    Property("claimed", note: "The uplift that agents claim.") { view in
      let sum = view.link.claims.reduce(0) { $0 + $1.uplift.millionths }
      return Millionths(sum / Int64(max(1, view.link.claims.count)))
    },
    Property("agents", note: "The agents that claim the link.") { $0.link.claims.map(\.agent) },
  ]
}

private struct GraphView: DescribedObject {
  let links: [LinkView]

  static var title: String? { "MemoryGraph" }
  static let properties: [Property<GraphView>] = [Property("links") { $0.links }]
}

extension Endpoint<MemoryHandler> {
  static let links: [Endpoint] = [
    Endpoint(
      "getMemoryGraph", .init(.get, "/v1/memories/{memoryId}/graph", sdk: "memories.graph"),
      "Returns the graph of links around a memory.", .agent,
      policy: .read(of: .swarm).needing(.memory),
      problems: [.notFound, .notReady, .overloaded, .storageFailed], MemoryHandler.getMemoryGraph),
    Endpoint(
      "linkMemories", .init(.put, "/v1/links", sdk: "memories.link"),
      "Creates or updates a directed link between two memories of the same space.", .agent, .lane,
      policy: .write(quota: .disk).needing(.memory),
      problems: [.notFound, .forbidden, .notReady, .idempotencyMismatch], MemoryHandler.linkMemories
    ),
    Endpoint(
      "unlinkMemories", .init(.delete, "/v1/links", sdk: "memories.unlink"),
      "Removes the agent's claim to a link. The link remains while others claim it.", .agent, .lane,
      policy: .write(quota: .exempt).needing(.memory),
      problems: [.notFound, .forbidden, .notReady, .idempotencyMismatch],
      MemoryHandler.unlinkMemories),
    Endpoint(
      "observeMemories", .init(.post, "/v1/links/observations", sdk: "memories.observe"),
      "Records an outcome observed with or without a memory.", .agent, .lane,
      policy: .write(quota: .disk).needing(.memory),
      problems: [.notFound, .forbidden, .notReady, .idempotencyMismatch],
      MemoryHandler.observeMemories),
  ]
}

extension MemoryEngine {
  /// Returns the space that contains both memories, if the agent may write to it.
  fileprivate func space(
    of source: MemoryID, and target: MemoryID, for agent: AgentID
  ) throws -> SpaceID {
    let space = try memory(source, for: agent).card.space
    guard try memory(target, for: agent).card.space == space else {
      throw MemoryEngineFault.unknownMemory(target)
    }
    try require(.write, of: agent, in: space)
    return space
  }
}

extension MemoryHandler {
  /// Rejects a link from a memory to itself. The prefix is prepended to the field name in the
  /// error.
  static func checkEnds(
    _ source: MemoryID, _ target: MemoryID, at prefix: String = ""
  ) throws(APIProblem) {
    guard source == target else { return }
    throw APIProblem(field: prefix + "to", rule: "repeated", "must differ from the link's source")
  }

  fileprivate func linkMemories(_ request: LinkRequest) throws(APIProblem) -> Deferred<
    MemoryWriteResponse
  > {
    let agent = agent.agent
    try Self.checkEnds(request.source, request.target)
    return try writeOnce("link", about: request.source) { engine in
      let link = MemoryLink(
        agent: agent, space: try engine.space(of: request.source, and: request.target, for: agent),
        source: request.source, target: request.target, relation: request.relation,
        uplift: SignedFraction(request.uplift.number),
        confidenceMillionths: UInt32(request.confidence.number), reason: request.reason)
      return [.link(link)]
    }
  }

  fileprivate func unlinkMemories(_ request: UnlinkRequest) throws(APIProblem) -> Deferred<
    MemoryWriteResponse
  > {
    let source = request.link.source
    let target = request.link.target
    let relation = request.link.relation
    let agent = agent.agent
    return try writeOnce("unlink \(target) \(relation)", about: source) { engine in
      // Either end may have been deleted since.
      let space = try engine.space(of: source)
      try engine.require(.write, of: agent, in: space)
      let claims = try engine.reader(of: space).contents(source)
        .claims(from: source, to: target, relation: relation)
      guard claims.contains(where: { $0.agent == agent }) else {
        throw MemoryEngineFault.unknownLink
      }
      return [
        .link(
          MemoryLink(removing: relation, agent: agent, space: space, source: source, target: target)
        )
      ]
    }
  }

  fileprivate func observeMemories(
    _ request: ObservationRequest
  ) throws(APIProblem) -> Deferred<MemoryWriteResponse> {
    let agent = agent.agent
    let requestID = countRequestID(kind: 9)
    try Self.checkEnds(request.source, request.target)
    return try writeOnce("observe", about: request.source) { engine in
      let observation = MemoryObservation(
        agent: agent, space: try engine.space(of: request.source, and: request.target, for: agent),
        source: request.source, target: request.target, request: requestID,
        isSourcePresent: request.isWith,
        outcome: SignedFraction(request.outcome.number))
      return [.observe(observation)]
    }
  }

  fileprivate func getMemoryGraph(_ request: GraphRequest) throws(APIProblem) -> Deferred<GraphView>
  {
    let memory = try context.memoryID()
    let agent = agent.agent
    return try withEngine { engine in
      let space = try engine.memory(memory, for: agent).card.space
      return try engine.reader(of: space).links(
        around: memory, depth: request.depth, relation: request.relation)
    }.map { GraphView(links: $0.map { LinkView(link: $0) }) }
  }
}
