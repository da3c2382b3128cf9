internal import ExecutionCore
internal import HandlerKit
internal import MemoryService
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmState

private struct PanelRequest: Request {
  var members: [String] = []
  var askers: [String]?
  var minimumAnswers: Int?
  var space: SpaceID?
  var procedure = RequestedProcedure()
  var policy = RequestedPolicy()
  var comparison = RequestedComparison()

  static var title: String? { "PanelRequest" }
  static var acceptsNull: Bool { true }
  static let fields: [Field<PanelRequest>] =
    [
      Field(
        "members", .lines(each: 36...36, count: PanelLimits.members), \.members, isRequired: true,
        "The IDs of the agents that answer, in the order that breaks ties."),
      Field(
        "askers", .lines(each: 36...36, count: 1...PanelLimits.askersMax), \.askers,
        "The IDs of the agents that may ask, besides the owner."),
      Field(
        "minimumAnswers", .integer(1...Int64(PanelLimits.members.upperBound)), \.minimumAnswers,
        "The drafts that a result needs. Defaults to a majority, or to two if adaptive."),
      Field(
        "space", .identifier, \.space,
        "A memory space of the owner for the texts. Defaults to the current one, or a new one."),
    ] + Field.all(RequestedProcedure.fields, in: \.procedure)
    + Field.all(RequestedPolicy.fields, in: \.policy)
    + Field.all(RequestedComparison.fields, in: \.comparison)
}

private struct PanelView: DescribedObject, Listed {
  let panel: PanelDefinition
  let names: [String]
  let comparison: PanelComparison

  private var policy: PanelPolicy { panel.policy ?? PanelPolicy() }

  static var title: String? { "PanelEntry" }
  static var standaloneTitle: String? { "Panel" }
  static var listTitle: String? { "PanelList" }
  static var plural: String { "panels" }
  static let properties: [Property<PanelView>] = [
    Property("name") { $0.panel.name }, Property("owner") { $0.panel.owner },
    Property("members", note: "Empty if the panel is deleted.") { $0.panel.members },
    Property("memberNames") { $0.names }, Property("askers") { $0.panel.askers },
    Property("minimumAnswers") { Int($0.panel.minimumAnswers) },
    Property("decide", as: .choice(PanelRule.allCases.map(\.name))) {
      $0.panel.procedure.rule.name
    },
    Property("rounds") { Int($0.panel.procedure.rounds) },
    Property("seconds") { $0.panel.procedure.seconds },
    Property("space", note: "The memory space of its texts. Erase it to destroy them all.") {
      $0.panel.space
    },
    Property("graceSeconds") { $0.policy.options.graceSeconds },
    Property("minConfidence") { Millionths(Int64($0.policy.options.minConfidence)) },
    Property("samplePercent") { Int($0.policy.samplePercent) },
    Property("textSeconds") { $0.policy.textSeconds },
    Property("onDisconnect") { $0.policy.cancelsAbandoned ? "cancel" : "continue" },
    Property("onTruncation") { $0.policy.failsTruncated ? "error" : "finish" },
    Property("usage") { $0.policy.reportsDraftUsage ? "draft" : "total" },
    Property("heartbeatNodes") { Int($0.policy.heartbeatNodes) },
    Property("derive") { $0.comparison.derivesValues ? "on" : "off" },
    Property("compare") { $0.comparison.pointers },
    Property("calibration") { $0.comparison.calibration },
  ]
}

private struct DeletedPanel: DescribedObject {
  let name: String

  static var title: String? { "PanelDeleted" }
  static let properties: [Property<DeletedPanel>] = [Property("name") { $0.name }]
}

extension Endpoint<PanelHandler> {
  static let panels: [Endpoint] = [
    Endpoint(
      "putPanel", .init(.put, "/v1/panels/{panel}", sdk: "panels.put"),
      "Creates or replaces a panel. All writes to panels and consultations wait for finality.",
      .agent, .lane, policy: .write(quota: .panel, sessions: .unrestricted).needing(.panels),
      problems: [.forbidden, .notReady, .limitReached, .idempotencyMismatch],
      PanelHandler.putPanel),
    Endpoint(
      "listPanels", .init(.get, "/v1/panels", sdk: "panels.list"), "Lists panels by name.", .open,
      .ledger, policy: .read(of: .swarm).ofPanels, PanelHandler.listPanels),
    Endpoint(
      "getPanel", .init(.get, "/v1/panels/{panel}", sdk: "panels.get"), "Returns a panel.", .open,
      .ledger, policy: .read(of: .swarm).ofPanels, problems: [.notFound], PanelHandler.getPanel),
    Endpoint(
      "deletePanel", .init(.delete, "/v1/panels/{panel}", sdk: "panels.delete"),
      "Stops a panel from taking questions. Its history stays, and its owner keeps the name. The"
        + " operator, or a signed swarm's admin, can delete a panel whose owner is erased or"
        + " revoked, which frees the name.",
      .agentOrOperator, .lane,
      policy: .write(quota: .exempt, sessions: .unrestricted).needing(.panels),
      problems: [.notFound, .forbidden, .notReady], PanelHandler.deletePanel),
  ]
}

extension PanelHandler {
  fileprivate typealias PanelResponse = MergedResponse<PanelView, WriteReceipt>

  /// Returns the named panel's definition, even if the panel is deleted.
  func panel(named name: String) throws(APIProblem) -> PanelDefinition {
    guard let panel = directory.panels[name] else {
      throw APIProblem(.notFound, "panel \"\(name.prefix(80))\" not found; see GET /v1/panels")
    }
    return panel
  }

  func names(of agents: [AgentID]) -> [String] {
    agents.map { backend.agent($0)?.name.trimmed ?? $0.description }
  }

  private func view(_ panel: PanelDefinition) -> PanelView {
    PanelView(
      panel: panel, names: names(of: panel.members),
      comparison: panel.comparison ?? directory.comparison(of: panel.name))
  }

  fileprivate func getPanel() throws(APIProblem) -> Deferred<PanelView> {
    .now(view(try panel(named: context.pathParameters[0])))
  }

  fileprivate func listPanels(_ request: NamedPageRequest) -> Deferred<NamedPage<PanelView>> {
    let entries = directory.panels.entries(after: request.after ?? "").prefix(request.limit + 1)
    return .now(NamedPage(Page(entries.map(\.value), limit: request.limit, next: \.name, view)))
  }

  fileprivate func putPanel(_ request: PanelRequest) throws(APIProblem) -> Deferred<PanelResponse> {
    guard PanelDefinition.isName(context.pathParameters[0]) else {
      throw APIProblem(
        field: "path.panel", rule: "name",
        "must be 1 to 64 letters, digits, '.', '-' or '_', without a leading dot")
    }
    var panel = PanelDefinition()
    panel.name = context.pathParameters[0]
    panel.owner = agent.agent
    panel.members = try agents(request.members, field: "members")
    panel.askers = try agents(request.askers ?? [], field: "askers")
    panel.procedure = request.procedure.applied(to: PanelProcedure())
    let majority = panel.members.count / 2 + 1
    panel.minimumAnswers = UInt8(
      request.minimumAnswers ?? (panel.procedure.rule == .adaptive ? min(majority, 2) : majority))
    panel.policy = request.policy.applied(
      to: directory.panels[panel.name]?.policy, with: request.procedure)
    if let settings = try request.comparison.applied(to: directory.comparison(of: panel.name)) {
      panel.replace(settings)
    }
    let signed = try signedDefinition(isDeletion: false)
    guard signed == nil || (signed?.comparison == nil) == (panel.comparison == nil) else {
      throw .statementMismatch
    }
    panel = signed ?? panel
    try Self.check(.panel(.define(panel)))
    return try finalizing().once("putPanel", about: Array(panel.name.utf8)) {
      call throws(APIProblem) in
      try signed == nil ? call.define(panel, in: request.space) : call.define(signed: panel)
    } replay: { original in
      panel.space = original.values.first.flatMap { SpaceID(text: $0) } ?? panel.space
      return .now(MergedResponse(view(panel), original.receipt))
    }
  }

  /// The ledger refuses a serial twice, also if the first attempt went through another node.
  private func define(signed panel: PanelDefinition) throws(APIProblem) -> Deferred<PanelResponse> {
    try Deferred.attempt { () throws(APIProblem) in try define(panel, in: panel.space) }.then {
      result throws(APIProblem) in
      guard case .failure(let problem) = result, problem.kind == .refusedFinally,
        directory.panels[panel.name] == panel.stored
      else { return .now(try result.get()) }
      return try writing.confirm([]).map { MergedResponse(view(panel), $0) }
    }
  }

  private func define(
    _ panel: PanelDefinition, in requestedSpace: SpaceID?
  ) throws(APIProblem) -> Deferred<PanelResponse> {
    let current = try directory.panels[panel.name].map(requireOwner)
    guard current != nil || directory.hasCapacity(forPanelOf: panel.owner) else {
      throw APIProblem(
        .limitReached,
        "an agent can name \(PanelLimits.panelsPerOwnerMax) panels, and a swarm"
          + " \(PanelLimits.panelsMax); reuse a name")
    }
    func commit(_ space: SpaceID, after prerequisites: [SwarmOperation]) throws(APIProblem)
      -> Deferred<
        PanelResponse
      >
    {
      var definition = panel
      definition.space = space
      return try write(
        prerequisites + [.panel(.define(definition))], to: [.panel(panel.name)],
        result: [space.description],
        retry: { call throws(APIProblem) in try call.define(panel, in: requestedSpace) },
        done: { .now(MergedResponse(view(definition), $0)) })
    }
    return try memory.ownedSpace(requestedSpace ?? current?.space).then {
      space throws(APIProblem) in
      if let space { return try commit(space, after: []) }
      guard requestedSpace == nil else {
        throw APIProblem(field: "space", rule: "invalid", "must be a space that the agent owns")
      }
      return try memory.prepareSpace(named: String("panel \(panel.name)".prefix(64))).then {
        newSpace throws(APIProblem) in
        try commit(newSpace.space, after: [.memory(.describe(newSpace))])
      }
    }
  }

  fileprivate func deletePanel() throws(APIProblem) -> Deferred<
    MergedResponse<DeletedPanel, WriteReceipt>
  > {
    if context.credentials.isOperator { return try removeAbandonedPanel() }
    var panel = try requireOwner(try panel(named: context.pathParameters[0]))
    panel.members = []
    panel.askers = []
    panel.minimumAnswers = 1
    panel = try signedDefinition(isDeletion: true) ?? panel
    let response = DeletedPanel(name: panel.name)
    return try finalizing().once("deletePanel", about: Array(panel.name.utf8)) {
      call throws(APIProblem) in
      try call.write(
        [.panel(.define(panel))], to: [.panel(panel.name)],
        retry: { call throws(APIProblem) in try call.deletePanel() },
        done: { .now(MergedResponse(response, $0)) })
    } replay: {
      .now(MergedResponse(response, $0.receipt))
    }
  }

  private func removeAbandonedPanel() throws(APIProblem) -> Deferred<
    MergedResponse<DeletedPanel, WriteReceipt>
  > {
    let response = DeletedPanel(name: context.pathParameters[0])
    return try finalizing().once("deletePanel", about: Array(response.name.utf8)) {
      call throws(APIProblem) in
      let panel = try panel(named: response.name)
      guard !backend.finalSummary.canAct(panel.owner) else {
        throw APIProblem(
          .forbidden,
          "only agent \(panel.owner) can delete panel \(panel.name), until it is erased or revoked")
      }
      let removal = PanelOperation.remove(PanelRemoval(of: panel))
      try Self.check(.panel(removal))
      return try call.write(
        [.panel(removal)], to: [.panel(panel.name)],
        retry: { call throws(APIProblem) in try call.deletePanel() },
        done: { .now(MergedResponse(response, $0)) })
    } replay: {
      .now(MergedResponse(response, $0.receipt))
    }
  }

  private func requireOwner(_ panel: PanelDefinition) throws(APIProblem) -> PanelDefinition {
    guard panel.owner == agent.agent else {
      let remedy =
        backend.canAct(panel.owner) ? "" : ", or have the operator or the swarm's admin delete it"
      throw APIProblem(
        .forbidden,
        "panel \(panel.name) belongs to agent \(panel.owner); choose another name\(remedy)")
    }
    return panel
  }

  private func agents(_ texts: [String], field: String) throws(APIProblem) -> [AgentID] {
    try texts.map { text throws(APIProblem) in
      guard let id = AgentID(text: text), backend.agent(id) != nil else {
        throw APIProblem(field: field, rule: "invalid", "\(text) is not a registered agent")
      }
      return id
    }
  }
}
