internal import AgentService
internal import HTTPServer
internal import ServiceKit

extension Route {
  /// All routes, in the order of the OpenAPI document.
  static let all: [Route] = {
    var routes = ServiceEndpoint.all.map { Route($0) } + protocolRoutes + openAI
    func index(of name: String) -> Int {
      guard let index = routes.firstIndex(where: { $0.endpoint.name == name }) else {
        preconditionFailure("no endpoint is called \(name)")
      }
      return index
    }
    for chain in releasedOrder {
      for (previous, name) in zip(chain, chain.dropFirst()) {
        let route = routes.remove(at: index(of: name))
        routes.insert(route, at: index(of: previous) + 1)
      }
    }
    return routes
  }()

  /// The routes that are not plain JSON endpoints.
  private static let protocolRoutes: [Route] = [
    .questionEvents, .agentEvents, .events, .watch, .socket, .metrics, .description,
    .description31, .webUI, .webUIDocs, .webUIFile, .mcp, .graphQL, .graphQLSocket,
  ]

  /// Ordering constraints that keep the released order of the OpenAPI document. Within each list, a
  /// route directly follows its predecessor. A new route needs no entry.
  private static let releasedOrder = [
    ["listCorrelations", "getLeaderboard"], ["explainQuestion", "getAnswerPattern"],
    ["listRounds", "followQuestion"],
    ["voteForAnswer", "submitAnswers", "followAgent", "followRooms"],
    ["getMemory", "forgetMemory"], ["getMemoryHistory", "getMemoryGraph"],
    ["getErasure", "listMemorySessions"], ["importMemories", "eraseMemories"],
    ["listLocks", "watch", "openSocket"], ["resendWebhook", "getControl", "transferLeadership"],
    ["getReady", "getMetrics", "getDescription", "getDescription31"],
    ["getDescription31", "getPage", "getPageOfDocs", "getPageFile"],
    ["getStatus", "getStatusHistory", "listBackups"],
    ["createTicket", "listMembers", "setMemberRole", "removeMember", "restoreMember"],
  ]

  static let table = RouteTable(all)
  /// The index of `/ready`.
  static let readyIndex = indexByName["getReady"]

  /// The indices of the JSON routes, by endpoint name.
  static let indexByName: [String: Int] = {
    var indexByName: [String: Int] = [:]
    for (index, route) in all.enumerated() {
      if case .endpoint = route.source { indexByName[route.endpoint.name] = index }
    }
    return indexByName
  }()

  /// By index, whether a route is part of the request history.
  static let isCharted = all.map {
    ($0.acceptsPosition || $0.method == .post) && !$0.endpoint.policy.isPolled
  }

  /// The routes in the OpenAPI document.
  static let described = all.filter(\.isDescribed)
}
