internal import JSONText
internal import Platform
internal import ProgramKit

/// A running cluster that a drill reaches only through its API.
struct DeployedCluster {
  private static let swarmPrefix = "drill-"

  let target: DrillTarget
  /// The name of the drill, which is that of its scratch swarm.
  let name = swarmPrefix + APIClient.freshKey().prefix(8)
  private let console: Console

  /// Discovers the members, and numbers them in name order. Does not modify the cluster.
  init(_ arguments: ArgumentList, nodeCount: Int, _ console: Console) throws {
    self.console = console
    let token = try APIOptions.requiredToken(arguments)
    let seeds = try APIOptions.endpoints(arguments)
    let authority = try APIOptions.trustedAuthority(arguments)
    let clients = seeds.map { APIClient(endpoints: [$0], token: token, authorityFile: authority) }
    let seedIDs = try clients.map { try $0.get("/v1/status")["node"] }
    let title = { (member: JSONValue) in member["name"]?.string ?? member["node"]?.string ?? "" }
    // Shorter names first, so that node-10 follows node-9.
    let members = (try clients[0].get("/v1/members")["members"]?.array ?? [])
      .filter { $0["role"]?.string != nil && $0["state"] != "removed" }
      .sorted { (title($0).count, title($0)) < (title($1).count, title($1)) }
    guard members.count == nodeCount else {
      throw UsageError(
        "the scenario has \(nodeCount) nodes, but the cluster has \(members.count): write "
          + "'nodes \(members.count)'"
      )
    }
    if let nonMember = seedIDs.firstIndex(where: { id in !members.contains { $0["node"] == id } }) {
      throw UsageError("\(seeds[nonMember]) is not a member of the cluster of \(seeds[0])")
    }
    let urls = members.map { member in
      seedIDs.firstIndex(of: member["node"]).map { APIClient.address(seeds[$0]) }
        ?? APICredentials.url(ofMember: member["apiAddress"]?.string ?? "", listedBy: seeds[0])
    }
    for (index, member) in members.enumerated() {
      console.error("node \(index + 1) is \(title(member)) at \(urls[index])")
    }
    target = DrillTarget(
      ids: members.map { $0["node"]?.string ?? "" }, urls: urls, operatorToken: token,
      scratch: (name, AgentRegistration.freshToken()), authorityFile: authority)
  }

  /// Holds the fault leases and the scratch swarm for as long as `body` runs.
  func withFaults<Value>(seed: UInt64, _ body: (RemoteFaults) throws -> Value) throws -> Value {
    let faults = try RemoteFaults(target, holder: name, seed: seed)
    defer { faults.release() }
    let operatorClient = target.operatorClient(0, .faultTolerant)
    for swarm in try operatorClient.get("/v1/swarms")["swarms"]?.array ?? []
    where swarm["state"] == "active" {
      guard let other = swarm["name"]?.string, other.hasPrefix(Self.swarmPrefix) else { continue }
      console.error("if an interrupted drill has left \(other), \(Self.remedy(for: other))")
    }
    let request: JSONValue = [
      "name": .string(name), "environment": "testing", "hosts": .strings(target.ids),
      "adminToken": .string(target.adminToken), "maxAgents": .number(0),
      "backupEverySeconds": .number(604_800),
    ]
    _ = try operatorClient.post("/v1/swarms", request)
    console.error("the load runs in the scratch swarm \(name)")
    defer {
      // Terminating needs a majority.
      faults.release()
      do {
        _ = try operatorClient.send(
          "DELETE", "/v1/swarms/\(name)?force=true", key: APIClient.freshKey())
      } catch {
        console.error("the scratch swarm remains (\(error)): \(Self.remedy(for: name))")
      }
    }
    return try body(faults)
  }

  private static func remedy(for swarm: String) -> String {
    "remove it with '\(ThisProgram.name) swarm terminate \(swarm) --force'"
  }
}
