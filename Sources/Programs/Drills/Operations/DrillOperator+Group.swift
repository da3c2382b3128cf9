internal import Configuration
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioLanguage

/// The life of a group invitation's nodes, as in an autoscaling group.
extension DrillOperator {
  private var invitation: String { "\(cluster.directory)/group.invitation" }

  /// Two nodes join at once. One loses its directory and returns under its name, at first with an
  /// initial member cut off. Then both leave.
  func joinAndReplaceGroup() throws {
    let founders = roster.members
    try member("add", "--count", "2", "--to", invitation)
    let joiners = try ["group-a", "group-b"].map(createGroupNode)
    try clients.underLoad {
      try cluster.start(joiners.map { $0 + 1 })
      for node in joiners { try waitUntilReady(node) }
    }
    for node in joiners { roster.apply(.join(node, asVoter: false)) }
    try writeAtQuorum()
    for node in roster.members { try waitUntilReady(node) }

    let lost = joiners[0]
    try crash(lost)
    try loseDisk(of: lost)
    roster.apply(.loseHost(lost))
    try publishMembers()
    let successor = try createGroupNode(named: "group-a")
    try isolate([founders[random.next(below: founders.count)]], milliseconds: 15_000)
    try cluster.start([successor + 1])
    try waitForEndOfFault()
    try waitUntilReady(successor)
    roster.apply(.join(successor, asVoter: false))
    roster.apply(.remove(lost))
    try checkGroup([joiners[1], successor], without: lost)
    try writeAtQuorum()

    for node in [joiners[1], successor] {
      try member("drain", self[node].id)
      try take(.remove(node))
    }
    try member("revoke", invitation)
  }

  /// Creates a node from the invitation without starting it, and returns its number.
  private func createGroupNode(named name: String) throws -> Int {
    let node = cluster.file.nodes.count
    let directory = Files.resolve("node-\(node + 1)", in: cluster.directory)
    let (api, quic) = try unusedAddresses()
    // All simulated nodes have one host name.
    let settings: JSONValue = [
      "name": .string(name), "transport": ["listen": [.string(quic)], "advertise": .string(quic)],
      "api": ["listen": .string(api), "advertise": .string(api)],
    ]
    try Files.replace("\(directory).json", with: settings.compact)
    try context.command([
      "node", "join", invitation, "--dir", directory, "--settings", "\(directory).json",
      "--no-start",
    ])
    try enlist(directory, api: api, quic: quic)
    return node
  }

  /// A ready successor has made its predecessor go, and no node of the group votes or validates.
  private func checkGroup(_ nodes: [Int], without lost: Int) throws {
    let reader = try client(of: nodes[1])
    let members = try reader.members()
    guard members.contains(where: { $0.id == self[lost].id && $0.isRemoved }) else {
      throw WorkFailure("node \(nodes[1] + 1) is ready, but node \(lost + 1) is still a member")
    }
    let validators = try reader.get("/v1/ledger/validators")["validators"]?.array ?? []
    let empowered = members.filter(\.votes).map(\.id) + validators.compactMap { $0["node"]?.string }
    for node in nodes where empowered.contains(self[node].id) {
      throw WorkFailure("node \(node + 1) of the group votes or validates")
    }
  }
}
