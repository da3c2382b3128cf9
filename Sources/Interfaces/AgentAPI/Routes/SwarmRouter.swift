internal import SwarmBackend
internal import ControlService
internal import Primitives
package import HTTPServer
package import ControlCore
package import ServiceKit
internal import AgentService

/// The router's interface to the swarms.
package protocol SwarmRoutes: AnyObject {
  /// Returns the API of a swarm that this node serves; throws if it has no connection to spare.
  func api(of name: String) throws(APIProblem) -> AgentAPI?
  /// Finds a swarm, querying the Raft leader before reporting that it does not exist.
  func locate(_ name: String, completion: @escaping (Result<SwarmRecord, APIProblem>) -> Void)
  /// Forwards a request to a host of the swarm, or calls `reject`.
  func forward(
    _ request: HTTPRequest, to swarm: SwarmRecord, under policy: EntryPolicy,
    _ responder: Responder,
    reject: @escaping (APIProblem) -> Void)
  /// Returns the problem that redirects a client to a swarm's hosts.
  func misdirection(for swarm: SwarmRecord) -> APIProblem
}

/// A router of requests to the API of the swarm in their path, or to `main` without a prefix.
package struct SwarmRouter {
  private let main: AgentAPI
  private unowned let swarms: any SwarmRoutes

  package init(main: AgentAPI, swarms: any SwarmRoutes) {
    self.main = main
    self.swarms = swarms
  }

  /// Handles a request from the HTTP server.
  package func handle(_ request: HTTPRequest, _ responder: HTTPResponder) {
    if let problem = main.refusal(ofRemoteClient: request) {
      return main.reject(request, problem, main.makeResponder(request, responder))
    }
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
      let isOperator = (isManagement || route === Route.metrics) && main.isFromOperator(request)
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
      main.reject(request, error, main.makeResponder(request, responder))
    }
  }

  private func relay(
    _ request: HTTPRequest, _ route: Route, _ responder: HTTPResponder, isLocal: Bool,
    isOperator: Bool
  ) {
    if isLocal, !isOperator { return main.handle(request, responder) }
    var parked = main.makeResponder(request, responder)
    guard parked.park() else { return }
    parked.park = { true }
    let reject = { [main, parked] in main.reject(request, $0, parked) }
    // A client that looks for a better node wants to know what its requests would get here.
    let isProbe = route.endpoint.name == "getReady" && Requirement(request.headers) != nil
    swarms.locate(request.segments[2]) { [parked] result in
      switch result {
      case .failure(let problem): reject(problem)
      case .success where isLocal: main.handle(request, parked)
      case .success(let swarm)
      where (route.endpoint.policy.scope == .host && !isProbe)
        || request.headers["Upgrade"]?.lowercased() == "websocket":
        reject(swarms.misdirection(for: swarm))
      case .success(let swarm):
        var policy = main.service.entryPolicy
        policy.hasForeignHost = main.origins.hasForeignHost(request.headers)
        if route.endpoint.isWrite, let node = policy.readOnlyNode {
          let hosts = main.service.backend.controlPlane.members.filter {
            swarm.activeHosts.contains($0.node)
          }
          return reject(APIProblem(readOnlyAt: node, among: hosts))
        }
        swarms.forward(request, to: swarm, under: policy, parked, reject: reject)
      }
    }
  }
}
