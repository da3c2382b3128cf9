internal import HTTPServer
internal import ServiceKit

/// Finds the route of a request without looking at every one: routes are grouped by the first part
/// of their path that tells them apart, the one behind `/v1`.
struct RouteTable: Sendable {
  private let routes: [Route]
  /// The places of the routes below `/v1`, by their second part.
  private var versioned: [String: [Int]] = [:]
  /// The places of the others.
  private var others: [Int] = []
  /// For each route the places of those that name a part of the path which is a parameter of its:
  /// where they match, the path is theirs whatever the method.
  private let plainer: [[Int]]

  init(_ routes: [Route]) {
    self.routes = routes
    plainer = routes.map { route in
      routes.indices.filter { routes[$0].isPlainer(than: route) }
    }
    for (index, route) in routes.enumerated() {
      if route.path.count > 1, route.path[0] == .literal("v1"),
        case .literal(let name) = route.path[1]
      {
        versioned[name, default: []].append(index)
      } else {
        others.append(index)
      }
    }
  }

  /// The place of the route that takes a request.
  func find(_ method: HTTPMethod, _ segments: [String]) throws(APIProblem) -> Int {
    let candidates =
      segments.count > 1 && segments[0] == "v1" ? versioned[segments[1]] ?? [] : others
    for index in candidates
    where routes[index].method == method && isRoute(index, of: segments) {
      return index
    }
    throw refusal(method, segments, candidates)
  }

  /// Reads `/v1/swarms/NAME/…` as the path that it has within that swarm. Paths that manage the
  /// swarm stay as they are.
  func localPath(_ segments: [String]) -> [String] {
    guard segments.count > 3, segments[0] == "v1", segments[1] == "swarms", segments[3] != "swarms"
    else { return segments }
    if versioned[segments[3]] != nil { return ["v1"] + segments[3...] }
    let isUnversioned = [
      "ready", "metrics", "mcp", "graphql", "openapi.json", "openapi-3.1.json", ".well-known",
    ].contains(segments[3])
    return isUnversioned ? Array(segments[3...]) : segments
  }

  private func isRoute(_ index: Int, of segments: [String]) -> Bool {
    routes[index].matches(segments)
      && !plainer[index].contains { routes[$0].matches(segments) }
  }

  private func refusal(
    _ method: HTTPMethod, _ segments: [String], _ candidates: [Int]
  ) -> APIProblem {
    var allowed: [String] = []
    for index in candidates where isRoute(index, of: segments) {
      allowed.append(routes[index].method.rawValue)
      if routes[index].method == .get { allowed.append("HEAD") }
    }
    let path = "/" + segments.joined(separator: "/").prefix(120)
    guard !allowed.isEmpty else {
      return APIProblem(
        .notFound, "\(path) is not an endpoint of this API; see /openapi.json")
    }
    let list = allowed.joined(separator: ", ")
    return APIProblem(
      .methodNotAllowed, "\(path) accepts \(list), not \(method.rawValue)",
      headers: [("Allow", list)])
  }
}
