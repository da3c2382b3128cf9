internal import SwarmBackend
internal import ControlService
internal import Primitives
internal import Crypto
package import HTTPServer
package import ControlCore
package import ServiceKit
internal import AgentService

/// The swarms as the router reaches them.
package protocol SwarmRoutes: AnyObject {
  /// Returns the API of a swarm that this node serves; throws if it has no connection to spare.
  func api(of name: String) throws(APIProblem) -> AgentAPI?
  /// Finds a swarm, asking the Raft leader before it says that there is none.
  func locate(_ name: String, completion: @escaping (Result<SwarmRecord, APIProblem>) -> Void)
  /// Has a host answer a request, or calls `refuse`.
  func forward(
    _ request: HTTPRequest, to swarm: SwarmRecord, under policy: EntryPolicy, _ answers: Responder,
    refuse: @escaping (APIProblem) -> Void)
  /// Returns the refusal that tells a client where a swarm is served.
  func misdirection(for swarm: SwarmRecord) -> APIProblem
}

/// Sends each request to the API of the swarm that its path names; without a prefix, to `main`.
package struct SwarmRouter {
  private let main: AgentAPI
  private unowned let swarms: any SwarmRoutes

  package init(main: AgentAPI, swarms: any SwarmRoutes) {
    self.main = main
    self.swarms = swarms
  }

  /// Takes a request from the HTTP server.
  package func handle(_ request: HTTPRequest, _ responder: HTTPResponder) {
    let path = request.segments
    guard path.count > 2, path[1] == "swarms", path[0] == "v1", path[2] != "main",
      request.method != .options
    else { return main.handle(request, responder) }
    do throws(APIProblem) {
      let route = Route.all[try Route.table.find(request.method, Route.table.localPath(path))]
      let scope = route.endpoint.policy.scope
      let isManagement = scope == .management || scope == .lifecycle
      // Operator tokens differ between nodes, and a swarm must be manageable when its hosts are
      // down.
      let isOperator = (isManagement || route === Route.metrics) && isOperator(request, route)
      let isLocal = isManagement && (isOperator || scope == .lifecycle)
      guard !isLocal, let api = try swarms.api(of: path[2]) else {
        return relay(request, route, responder, isLocal: isLocal, isOperator: isOperator)
      }
      if isOperator {
        responder.respond(api.metricsResponse)
      } else {
        api.handle(request, responder)
      }
    } catch {
      main.refuse(request, error, main.answers(request, responder))
    }
  }

  private func isOperator(_ request: HTTPRequest, _ route: Route) -> Bool {
    let arrival = IncomingRequest(request: request, segments: [], route: route, start: .origin) {
      false
    }
    // The API that serves the request says what is wrong with its token.
    return (try? arrival.token()).map {
      main.service.access.isOperator(Blake2b.hash($0, .bearerToken))
    } ?? false
  }

  private func relay(
    _ request: HTTPRequest, _ route: Route, _ responder: HTTPResponder, isLocal: Bool,
    isOperator: Bool
  ) {
    if isLocal, !isOperator { return main.handle(request, responder) }
    var answers = main.answers(request, responder)
    guard answers.park() else { return }
    answers.park = { true }
    let refuse = { [main, answers] in main.refuse(request, $0, answers) }
    swarms.locate(request.segments[2]) { [answers] result in
      switch result {
      case .failure(let problem): refuse(problem)
      case .success where isLocal: main.handle(request, answers)
      case .success(let swarm)
      where route.endpoint.policy.scope == .host
        || request.headers["Upgrade"]?.lowercased() == "websocket":
        refuse(swarms.misdirection(for: swarm))
      case .success(let swarm):
        let policy = main.service.entryPolicy
        if route.endpoint.isWrite, let node = policy.readOnlyNode {
          let hosts = main.service.backend.controlPlane.members.filter {
            swarm.activeHosts.contains($0.node)
          }
          return refuse(APIProblem(readOnlyAt: node, among: hosts))
        }
        swarms.forward(request, to: swarm, under: policy, answers, refuse: refuse)
      }
    }
  }
}
