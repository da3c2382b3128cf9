internal import HTTPServer
internal import ServiceKit

/// An index of routes by the path segment after `/v1`, which avoids scanning all of them.
struct RouteTable: Sendable {
  private let routes: [Route]
  /// The indices of the routes under `/v1`, by second segment.
  private var versionedRoutes: [String: [Int]] = [:]
  /// The indices of the other routes.
  private var otherRoutes: [Int] = []
  /// For each route, the indices of routes with a literal in place of one of its parameters. If
  /// they match, they take precedence regardless of the method.
  private let moreSpecific: [[Int]]

  init(_ routes: [Route]) {
    self.routes = routes
    moreSpecific = routes.map { route in
      routes.indices.filter { routes[$0].isMoreSpecific(than: route) }
    }
    for (index, route) in routes.enumerated() {
      if route.path.count > 1, route.path[0] == .literal("v1"),
        case .literal(let name) = route.path[1]
      {
        versionedRoutes[name, default: []].append(index)
      } else {
        otherRoutes.append(index)
      }
    }
  }

  /// Returns the index of the route that matches a request.
  func find(_ method: HTTPMethod, _ segments: [String]) throws(APIProblem) -> Int {
    let isVersioned = segments.count > 1 && segments[0] == "v1"
    let candidates = isVersioned ? versionedRoutes[segments[1], default: []] : otherRoutes
    for index in candidates
    where routes[index].method == method && isRoute(index, of: segments) {
      return index
    }
    throw refusal(method, segments, candidates)
  }

  /// Strips the prefix from `/v1/swarms/NAME/…` to get the path within that swarm. Management paths
  /// are unchanged.
  func localPath(_ segments: [String]) -> [String] {
    guard segments.count > 3, segments[0] == "v1", segments[1] == "swarms", segments[3] != "swarms"
    else { return segments }
    if versionedRoutes[segments[3]] != nil { return ["v1"] + segments[3...] }
    let isUnversioned = [
      "ready", "metrics", "mcp", "graphql", "openapi.json", "openapi-3.1.json", ".well-known",
    ].contains(segments[3])
    return isUnversioned ? Array(segments[3...]) : segments
  }

  private func isRoute(_ index: Int, of segments: [String]) -> Bool {
    routes[index].matches(segments)
      && !moreSpecific[index].contains { routes[$0].matches(segments) }
  }

  private func refusal(
    _ method: HTTPMethod, _ segments: [String], _ candidates: [Int]
  ) -> APIProblem {
    var methods: [String] = []
    for index in candidates where isRoute(index, of: segments) {
      methods.append(routes[index].method.rawValue)
      if routes[index].method == .get { methods.append("HEAD") }
    }
    let path = "/" + segments.joined(separator: "/").prefix(120)
    guard !methods.isEmpty else {
      return APIProblem(
        .notFound, "\(path) is not an endpoint of this API; see /openapi.json")
    }
    let list = methods.joined(separator: ", ")
    return APIProblem(
      .methodNotAllowed, "\(path) accepts \(list), not \(method.rawValue)",
      headers: [("Allow", list)])
  }
}
