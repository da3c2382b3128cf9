internal import SwarmBackend
internal import Memories
internal import MemoryCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

extension SpaceReaders {
  var name: String {
    switch self {
    case .owner: "owner"
    case .admitted: "admitted"
    case .swarm: "swarm"
    }
  }

  fileprivate static let names = allCases.map(\.name)
}

extension SpaceRight {
  fileprivate var name: String {
    switch self {
    case .nothing: "none"
    case .read: "read"
    case .write: "write"
    }
  }

  fileprivate static let names = allCases.map(\.name)
}

private struct SpaceRequest: Request {
  var name = ""
  var readers = SpaceReaders.owner.name
  var label = ""
  var replicaCount: UInt32 = 0
  var lifetimeSeconds: UInt64 = 0

  static var title: String? { "SpaceRequest" }
  static var acceptsNull: Bool { true }
  static let fields: [Field<SpaceRequest>] = [
    Field(
      "name", .line(OperationLimits.spaceName), \.name, isRequired: true, "The name of the space."),
    Field(
      "readers", .choice(SpaceReaders.names), \.readers, defaultValue: "owner",
      "Who can read the space: its owner, admitted agents, or the whole swarm (which can also"
        + " write)."),
    Field(
      "label", .line(OperationLimits.label), \.label, defaultValue: "\"\"",
      "Restricts replicas to nodes with this label, if any node has it."),
    Field(
      "holders", .integer(0...15), \.replicaCount, defaultValue: "0",
      "The number of replicas. 0 means three."),
    Field(
      "lifetimeSeconds", .integer(0...Int64(OperationLimits.lifetimeSeconds.upperBound)),
      \.lifetimeSeconds, defaultValue: "0",
      "The default lifetime of memories in seconds. 0 means unlimited."),
  ]

  func description(
    of space: SpaceID, by agent: AgentID, key: Digest
  ) throws(APIProblem) -> SpaceDescription {
    let description = SpaceDescription(
      agent: agent, space: space, name: name,
      readers: SpaceReaders.allCases.first { $0.name == readers } ?? .owner, label: label,
      replicas: UInt8(replicaCount), lifetimeSeconds: lifetimeSeconds, key: key)
    try MemoryHandler.check(.memory(.describe(description)))
    return description
  }
}

private struct ReaderRequest: Request {
  var right = SpaceRight.read.name

  static var title: String? { "SpaceReaderRequest" }
  static let fields: [Field<ReaderRequest>] = [
    Field(
      "right", .choice(SpaceRight.names), \.right, isRequired: true,
      "The agent's access to the space. none revokes it.")
  ]
}

private struct ReaderView: DescribedObject {
  let reader: AgentID
  let right: SpaceRight

  static var title: String? { "SpaceReader" }
  static let properties: [Property<ReaderView>] = [
    Property("agent") { $0.reader },
    Property("right", as: .choice(SpaceRight.names)) { $0.right.name },
  ]
}

private struct SpaceView: DescribedObject {
  let space: SpaceID
  let summary: SpaceSummary
  let admissions: [ReaderView]
  let replicas: [NodeID]
  /// A replica's report of lost memories, if one was requested and available.
  var loss: SpaceResponse?

  var createdID: String? { space.description }

  static var title: String? { "SpaceEntry" }
  static var standaloneTitle: String? { "Space" }
  static let properties: [Property<SpaceView>] = [
    Property("id") { $0.space }, Property("name") { $0.summary.description.name },
    Property("owner") { $0.summary.owner },
    Property(
      "readers", as: .choice(SpaceReaders.names),
      note: "Who can read: the owner, admitted agents or the whole swarm."
    ) { $0.summary.description.readers.name },
    Property("admitted", note: "The agents that were granted access.") { $0.admissions },
    Property("label", note: "Restricts replicas to nodes with this label, if any has it.") {
      $0.summary.description.label
    },
    Property(
      "lifetimeSeconds", note: "Default memory lifetime. 0 means unlimited."
    ) { $0.summary.description.lifetimeSeconds },
    Property("createdAt") { Timestamp($0.summary.createdMilliseconds) },
    Property("holders", note: "The replicas: nodes that store the space's content and keys.") {
      $0.replicas
    },
    Property(
      optional: "lost",
      note:
        "The number of memories whose content or key is lost on all nodes. Reported only when you"
        + " read a single space and a replica can determine it."
    ) { $0.loss.map { UInt64($0.missing) } },
    Property(optional: "lostMemories", note: "The IDs of the first 1,000 lost memories.") { view in
      view.loss.flatMap { $0.hits.isEmpty ? nil : $0.hits.map(\.memory) }
    },
  ]

  /// Creates the view of a space's current state, or of its state in an earlier `directory`.
  init?(_ space: SpaceID, in engine: MemoryEngine, directory: SpaceDirectory? = nil) {
    let directory = directory ?? engine.directory
    guard let summary = directory.space(space) else { return nil }
    self.space = space
    self.summary = summary
    admissions = directory.admissions(to: space).map {
      ReaderView(reader: $0.reader, right: $0.right)
    }
    replicas = engine.replicas(of: space)
  }
}

private struct SpacesView: DescribedObject {
  let spaces: [SpaceView]

  static var title: String? { "SpaceList" }
  static let properties: [Property<SpacesView>] = [Property("spaces") { $0.spaces }]
}

private struct ChangedSpaces: DescribedObject {
  let spaces: [SpaceID]

  static var title: String? { "SpacesNoted" }
  static let properties: [Property<ChangedSpaces>] = [Property("spaces") { $0.spaces }]
}

private struct ErasureView: DescribedObject {
  let space: SpaceID
  let confirmed: [NodeID]
  let waiting: [NodeID]
  let removed: [NodeID]

  static var title: String? { "SpaceErasure" }
  static let properties: [Property<ErasureView>] = [
    Property("space") { $0.space },
    Property(
      "confirmed", note: "Nodes that have destroyed the space's keys and content, or had none."
    ) {
      $0.confirmed
    },
    Property("waiting", note: "Nodes that have not confirmed the erasure yet.") { $0.waiting },
    Property("removed", note: "Nodes that were removed before they confirmed the erasure.") {
      $0.removed
    },
    Property("complete", note: "Whether waiting and removed are both empty.") {
      $0.waiting.isEmpty && $0.removed.isEmpty
    },
  ]
}

extension Endpoint<MemoryHandler> {
  static let spaces: [Endpoint] = [
    Endpoint(
      "createSpace", .init(.post, "/v1/spaces", sdk: "spaces.create", location: "/v1/spaces/"),
      "Creates a space: a namespace of memories with its own access list and key.", .agent, .lane,
      policy: .write(quota: .memory).needing(.memory).adjusted { policy, request in
        if request.sharesSpace { policy.sessions = .unrestricted }
      },
      problems: [.notReady, .limitReached, .idempotencyMismatch], MemoryHandler.createSpace),
    Endpoint(
      "listSpaces", .init(.get, "/v1/spaces", sdk: "spaces.list"),
      "Lists the spaces that the agent owns or was admitted to, and the common space. For the"
        + " operator, lists those whose owner is erased or revoked.", .agentOrOperator,
      policy: .read(of: .swarm).needing(.memory),
      problems: [.notReady, .overloaded, .storageFailed], MemoryHandler.listSpaces),
    Endpoint(
      "getSpace", .init(.get, "/v1/spaces/{spaceId}", sdk: "spaces.get"),
      "Returns a space.", .agent, policy: .read(of: .swarm).needing(.memory),
      problems: [.notFound, .notReady, .overloaded, .storageFailed],
      MemoryHandler.getSpace),
    Endpoint(
      "putSpace", .init(.put, "/v1/spaces/{spaceId}", sdk: "spaces.put"),
      "Replaces a space's settings.", .agent, .lane,
      policy: .write(quota: .exempt, sessions: .unrestricted).needing(.memory),
      problems: [.notFound, .forbidden, .notReady, .idempotencyMismatch], MemoryHandler.putSpace),
    Endpoint(
      "eraseSpace", .init(.delete, "/v1/spaces/{spaceId}", sdk: "spaces.erase"),
      "Erases a space, as its owner, or as the operator if the owner is erased or revoked. Every"
        + " node destroys its keys and content.", .agentOrOperator, .lane,
      policy: .write(quota: .exempt, sessions: .unrestricted).needing(.memory),
      problems: [.notFound, .forbidden, .notReady], MemoryHandler.eraseSpace),
    Endpoint(
      "putSpaceReader", .init(.put, "/v1/spaces/{spaceId}/readers/{agentId}", sdk: "spaces.admit"),
      "Grants or revokes an agent's access to a space.", .agent, .lane,
      policy: .write(quota: .disk, sessions: .unrestricted).needing(.memory).adjusted {
        policy, request in
        if request.text("right") == "none" { policy.quota = .exempt }
      },
      problems: [.notFound, .forbidden, .notReady, .idempotencyMismatch],
      MemoryHandler.putSpaceReader),
    Endpoint(
      "getErasure", .init(.get, "/v1/spaces/{spaceId}/erasure", sdk: "spaces.erasure"),
      "Returns which nodes have confirmed the erasure of a space.", .agentOrOperator,
      policy: .read(of: .swarm).needing(.memory),
      problems: [.notFound, .notReady, .overloaded, .storageFailed], MemoryHandler.getErasure),
    Endpoint(
      "eraseMemories", .init(.delete, "/v1/agents/{agentId}/memories", sdk: "memories.eraseAll"),
      "Erases all spaces that an agent owns, with their memories.", .agent, .lane,
      policy: .write(quota: .exempt, sessions: .unrestricted).needing(.memory),
      problems: [.notFound, .forbidden, .notReady], MemoryHandler.eraseMemories),
  ]
}

extension MemoryHandler {
  fileprivate typealias DescribedSpace = MergedResponse<SpaceView, WriteReceipt>
  fileprivate typealias Spaces = MergedResponse<ChangedSpaces, WriteReceipt>

  fileprivate func createSpace(
    _ request: SpaceRequest
  ) throws(APIProblem) -> Deferred<DescribedSpace> {
    try once(
      "createSpace", perform: { call throws(APIProblem) in try call.makeSpace(request) },
      replay: replayDescription)
  }

  private func makeSpace(_ request: SpaceRequest) throws(APIProblem) -> Deferred<DescribedSpace> {
    let creation = writing.creation(scope: agent.agent.bytes, kind: 10)
    var call = self
    call.context.creation = creation
    let space = creation.identifier(SpaceKind.self)
    let agent = agent.agent
    let newKey = try withEngine { engine in try engine.makeKey(of: space, for: agent) }
    return try newKey.then { key, batch throws(APIProblem) in
      let description = try request.description(of: space, by: agent, key: key)
      return try call.requireReplicated(batch).then { _ throws(APIProblem) in
        try call.describe(description) { call throws(APIProblem) in
          try call.makeSpace(request)
        }
      }
    }
  }

  fileprivate func putSpace(_ request: SpaceRequest) throws(APIProblem) -> Deferred<DescribedSpace>
  {
    try once("putSpace", about: try spaceName().bytes) { call throws(APIProblem) in
      try call.ownedSpace().then { space, key throws(APIProblem) in
        let description = try request.description(of: space, by: agent.agent, key: key)
        return try call.describe(description) { call throws(APIProblem) in
          try call.putSpace(request)
        }
      }
    } replay: { original throws(APIProblem) in
      try replayDescription(original)
    }
  }

  /// Returns the space as the original request left it, regardless of later changes.
  private func replayDescription(_ original: RecordedResult) throws(APIProblem) -> Deferred<
    DescribedSpace
  > {
    let space = original.values.first.flatMap { SpaceID(text: $0) } ?? SpaceID(high: 0, low: 0)
    return try spaceView(space, asOf: original.stamp).map { MergedResponse($0, original.receipt) }
  }

  /// Writes a space's description and returns the resulting space.
  private func describe(
    _ description: SpaceDescription,
    retry: @escaping (MemoryHandler) throws(APIProblem) -> Deferred<DescribedSpace>
  ) throws(APIProblem) -> Deferred<DescribedSpace> {
    let space = description.space
    return try write(
      [.memory(.describe(description))], to: [.space(space)], releasesEarly: true,
      result: [space.description], retry: retry
    ) { receipt throws(APIProblem) in
      try spaceView(space).map { MergedResponse($0, receipt) }
    }
  }

  private func spaceView(
    _ space: SpaceID, asOf stamp: OperationStamp? = nil
  ) throws(APIProblem) -> Deferred<SpaceView> {
    try withEngine { engine in
      let directory = try stamp.map { try engine.directory(of: space, asOf: $0) }
      guard let view = SpaceView(space, in: engine, directory: directory) else {
        throw MemoryEngineFault.unknownSpace(space)
      }
      return view
    }
  }

  /// Returns the request's space and its key, if the agent owns it.
  private func ownedSpace() throws(APIProblem) -> Deferred<(SpaceID, Digest)> {
    let name = try spaceName()
    let agent = agent.agent
    return try withCurrentEngine { engine in
      let space = name.space(of: agent, in: engine.directory)
      try engine.require(.read, of: agent, in: space)
      guard let summary = engine.directory.space(space), summary.owner == agent,
        let key = summary.keys.first
      else { throw MemoryEngineFault.notAllowed(space, needs: .write) }
      return (space, key)
    }
  }

  fileprivate func getSpace() throws(APIProblem) -> Deferred<SpaceView> {
    let name = try spaceName()
    let agent = agent.agent
    return try withEngine { engine in
      let space = name.space(of: agent, in: engine.directory)
      try engine.require(.read, of: agent, in: space)
      guard let view = SpaceView(space, in: engine) else {
        throw MemoryEngineFault.unknownSpace(space)
      }
      return view
    }.then { (view: SpaceView) throws(APIProblem) in
      try lossReport(in: view.space).map { loss in
        var view = view
        view.loss = loss
        return view
      }
    }
  }

  fileprivate func listSpaces() throws(APIProblem) -> Deferred<SpacesView> {
    if context.credentials.isOperator { return try listAbandonedSpaces() }
    let agent = agent.agent
    return try withEngine { engine in
      let spaces = engine.directory.spaces(of: agent) + [.common]
      return SpacesView(spaces: spaces.compactMap { SpaceView($0, in: engine) })
    }
  }

  fileprivate func putSpaceReader(_ request: ReaderRequest) throws(APIProblem) -> Deferred<Spaces> {
    guard let reader = AgentID(text: context.pathParameters[1]), self.backend.agent(reader) != nil
    else {
      throw APIProblem(
        .notFound, "agent \"\(context.pathParameters[1].prefix(80))\" not found on this node")
    }
    let right = SpaceRight.allCases.first { $0.name == request.right } ?? .nothing
    return try writeSpaceOperations("admit", about: try spaceName().bytes + reader.bytes) {
      () throws(APIProblem) in
      try ownedSpace().map { space, _ in
        [.admit(SpaceAdmission(agent: agent.agent, space: space, reader: reader, right: right))]
      }
    }
  }

  // MARK: Erasing

  fileprivate func eraseSpace() throws(APIProblem) -> Deferred<Spaces> {
    try writeSpaceOperations("eraseSpace", about: try spaceName().bytes) { () throws(APIProblem) in
      if context.credentials.isOperator { return try deletionOfAbandonedSpace().map { [$0] } }
      return try ownedSpace().map { space, _ in
        [.forget(MemoryDeletion(agent: agent.agent, space: space, memory: nil))]
      }
    }
  }

  /// The spaces whose owner can no longer erase them. O(spaces).
  private func listAbandonedSpaces() throws(APIProblem) -> Deferred<SpacesView> {
    try withEngine { engine in
      engine.directory.spaces.compactMap { space in
        engine.directory.owner(of: space).map { (space: space, owner: $0) }
      }
    }.then { owned throws(APIProblem) in
      let spaces = owned.filter { !backend.canAct($0.owner) }.map(\.space)
      return try withEngine { engine in
        SpacesView(spaces: spaces.compactMap { SpaceView($0, in: engine) })
      }
    }
  }

  /// Returns the deletion of the space in the path, on behalf of its owner, which must be gone.
  private func deletionOfAbandonedSpace() throws(APIProblem) -> Deferred<MemoryOperation> {
    guard let space = SpaceID(text: context.pathParameters[0]) else {
      throw APIProblem(.forbidden, "own and common are spaces of agents; name the space by its ID")
    }
    return try withEngine { engine in
      guard let summary = engine.directory.space(space) else {
        throw MemoryEngineFault.unknownSpace(space)
      }
      return summary.owner
    }.map { owner throws(APIProblem) in
      guard let owner, !backend.canAct(owner) else {
        throw APIProblem(
          .forbidden, "only its owner can erase a space, until that agent is erased or revoked")
      }
      return .forget(MemoryDeletion(agent: owner, space: space, memory: nil))
    }
  }

  fileprivate func eraseMemories() throws(APIProblem) -> Deferred<Spaces> {
    guard try context.agentID() == agent.agent else {
      throw APIProblem(.forbidden, "an agent can erase only its own data")
    }
    let agent = agent.agent
    return try writeSpaceOperations("eraseMemories") { () throws(APIProblem) in
      try withCurrentEngine { engine in
        engine.directory.spaces(of: agent).filter { engine.directory.owner(of: $0) == agent }
      }.map { spaces in
        spaces.map { .forget(MemoryDeletion(agent: agent, space: $0, memory: nil)) }
      }
    }
  }

  /// Writes the operations about spaces that `make` returns, once for each idempotency key.
  private func writeSpaceOperations(
    _ action: String, about subject: [UInt8] = [],
    _ make: @escaping () throws(APIProblem) -> Deferred<[MemoryOperation]>
  ) throws(APIProblem) -> Deferred<Spaces> {
    try once(action, about: subject) { call throws(APIProblem) in
      try make().then { operations throws(APIProblem) in
        let spaces = operations.compactMap(\.space)
        // The refusal is recorded too: a late retry must not erase what is written after this.
        guard !spaces.isEmpty else { return try call.writing.recordRefusal(nothingToErase) }
        return try call.write(
          operations.map { .memory($0) }, to: spaces.map { .space($0) }, releasesEarly: true,
          result: spaces.map(\.description)
        ) { call throws(APIProblem) in
          try call.writeSpaceOperations(action, about: subject, make)
        } done: {
          .now(MergedResponse(ChangedSpaces(spaces: spaces), $0))
        }
      }
    } replay: { original throws(APIProblem) in
      let spaces = original.values.compactMap { SpaceID(text: $0) }
      guard !spaces.isEmpty else { throw nothingToErase }
      return .now(MergedResponse(ChangedSpaces(spaces: spaces), original.receipt))
    }
  }

  private var nothingToErase: APIProblem {
    APIProblem(.notFound, "agent \(agent.agent) has no spaces or memories on this node")
  }

  fileprivate func getErasure() throws(APIProblem) -> Deferred<ErasureView> {
    guard let space = SpaceID(text: context.pathParameters[0]) else {
      throw APIProblem(
        .notFound, "\"\(context.pathParameters[0].prefix(80))\" is not an erased space")
    }
    let members = try memoryBackend().possibleReplicas
    return try withEngine { engine in
      guard engine.directory.isForgotten(space) else { throw MemoryEngineFault.unknownSpace(space) }
      return engine.directory.erasures(of: space)
    }.map { lanes in
      func nodes(_ isIncluded: ((node: NodeID, lanes: [LaneID], isRemoved: Bool)) -> Bool)
        -> [NodeID]
      { members.filter(isIncluded).map(\.node) }
      return ErasureView(
        space: space, confirmed: nodes { $0.lanes.contains(where: lanes.contains) },
        waiting: nodes { !$0.isRemoved && !$0.lanes.contains(where: lanes.contains) },
        removed: nodes { $0.isRemoved && !$0.lanes.contains(where: lanes.contains) })
    }
  }
}

extension FieldValues {
  /// Whether the settings let agents other than the owner read the space.
  fileprivate var sharesSpace: Bool {
    text("readers").map { $0 != SpaceReaders.owner.name } ?? false
  }
}
