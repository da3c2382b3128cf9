internal import AgentService
internal import HTTPServer
internal import ServiceKit

extension Route {
  /// Every route, in the order of the description.
  static let all: [Route] = {
    var routes = ServiceEndpoint.all.map { Route($0) } + ofProtocols + openAI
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

  /// The routes that a handler serves by itself.
  private static let ofProtocols: [Route] = [
    .questionEvents, .agentEvents, .events, .watch, .socket, .metrics, .description,
    .description31, .page, .pageOfDocs, .pageFile, .mcp, .graphQL, .graphQLSocket,
  ]

  /// Routes that were released in another order than they are declared in: each directly follows
  /// the one before it. A new route needs no entry.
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

  /// The way from a request to its route.
  static let table = RouteTable(all)

  /// The places of the routes that give their endpoint's results as JSON, by its name.
  static let places: [String: Int] = {
    var places: [String: Int] = [:]
    for (index, route) in all.enumerated() {
      if case .endpoint = route.source { places[route.endpoint.name] = index }
    }
    return places
  }()

  /// By index, whether a route is part of the request history.
  static let isCharted = all.map {
    ($0.takesPosition || $0.method == .post) && !$0.endpoint.policy.isPolled
  }

  /// The routes that the description has.
  static let described = all.filter(\.isDescribed)
}
