internal import LoadKit
internal import Configuration
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Records
internal import ScenarioLanguage

/// The steps of a plan, each as the manual describes it.
extension DrillOperator {
  func perform(_ step: OperationsPlan.Step) throws {
    switch step {
    case .restart(let node):
      try stop(node)
      try start(node)
    case .replaceDisk(let node):
      try stop(node)
      try loseDisk(of: node)
      try start(node)
    case .join(let node, let asVoter): try join(node, role: asVoter ? "voter" : "learner")
    // `member replace` has made that change.
    case .changeValidators where !lostNodes.isEmpty: break
    case .changeValidators(let added, let removed) where added.count + removed.count == 1:
      try member(
        "role", self[(added + removed)[0]].id, added.isEmpty ? "non-validator" : "validator")
    case .changeValidators(let added, let removed):
      try changeValidators(added, removed, of: roster.validators)
    case .setRole(let node, let isVoter):
      try member("role", self[node].id, isVoter ? "voter" : "learner")
    case .loseHost(let node):
      try cluster.kill(node + 1)
      try loseDisk(of: node)
      lostNodes.insert(node)
    case .remove(let node): try remove(node)
    case .transferLeadership: try transferLeadership()
    case .restore(let node, let nodeCount): try restore(from: node, nodeCount: nodeCount)
    }
  }

  func start(_ node: Int) throws {
    try cluster.start([node + 1])
    try waitUntilReady(node)
  }

  func loseDisk(of node: Int) throws {
    try Files.removeTree(Files.resolve("data", in: self[node].dir))
    clients.writes.update { $0.loseDisk(of: node) }
  }

  private func join(_ node: Int, role: String) throws {
    precondition(node == cluster.file.nodes.count, "node \(node) joins out of turn")

    let directory = Files.resolve("node-\(node + 1)", in: cluster.directory)
    let (api, quic) = try unusedAddresses()
    let invitation = "\(directory).invitation"
    let invite =
      (lostNodes.first.map { ["replace", self[$0].id] } ?? ["add", "--role", role]) + [
        quic, "--name", "node-\(node + 1)", "--api-port", String(api.trimmingPrefix("127.0.0.1:")),
        "--to", invitation,
      ]
    try member(invite)
    let join = ["node", "join", invitation, "--dir", directory, "--timeout", "3m"]
    // The drill starts the process itself, so that it ends with the drill.
    try context.command(join + ["--no-start"])
    try enlist(directory, api: api, quic: quic)
    try cluster.start([node + 1])
    try context.command(join, meanwhile: endFaultIfDue)
    try waitUntilReady(node)
  }

  /// Returns addresses for a new node. The ports of stopped nodes must not be reused.
  func unusedAddresses() throws -> (api: String, quic: String) {
    let usedAddresses = cluster.file.nodes.flatMap { [$0.api, $0.quic] }
    let ports = PortReservation()
    func address(_ kind: PortReservation.Kind) throws -> String {
      let candidate = "127.0.0.1:\(try ports.reserve(kind))"
      return usedAddresses.contains { $0.hasSuffix(candidate) } ? try address(kind) : candidate
    }
    return (try address(.tcp), try address(.udp))
  }

  /// Adds a node that `node join` has created to the cluster's file.
  func enlist(_ directory: String, api: String, quic: String) throws {
    var file = cluster.file
    let id = try NodeConfiguration(loading: directory).node.key.hexadecimal
    file.nodes.append(
      ClusterFile.Node(
        index: file.nodes.count + 1, id: id, pid: 0, startTicks: 0, api: "http://\(api)",
        quic: quic,
        dir: directory))
    try file.write(in: cluster.directory)
    cluster = try LocalCluster(opening: cluster.directory, launcher: context.launcher)
  }

  func member(_ arguments: String...) throws { try member(arguments) }

  /// Runs a `member` command until it succeeds: a fault can get it refused.
  private func member(_ arguments: [String]) throws {
    var target = [
      "--api", roster.members.map { self[$0].api }.joined(separator: ","), "--token-file",
      cluster.file.operatorTokenFile,
    ]
    let waitsForChange = arguments[0] != "revoke"
    if waitsForChange { target += ["--timeout", "2m"] }
    _ = try retry("member \(arguments[0])") {
      try context.command(["member"] + arguments + target, meanwhile: endFaultIfDue)
    }
  }

  /// Pending consent expires at the end of an epoch, so it is resent.
  func changeValidators(
    _ added: [Int], _ removed: [Int], of current: [Int], in swarm: String? = nil,
    reader: APIClient? = nil
  ) throws {
    let request = AdminRequests.consent(
      add: added.map { self[$0].id }, remove: removed.map { self[$0].id })
    let targetSet = Set(
      (current.filter { !removed.contains($0) } + added).map { self[$0].id })
    var consent = (atMilliseconds: Int.min, refusal: "none")
    _ = try callAnyMember("the change of validators") { client in
      let reader = reader ?? client
      let validators = try reader.get("/v1/ledger/validators")["validators"]?.array ?? []
      let isInForce =
        Set(validators.compactMap { $0["node"]?.string }) == targetSet
        && validators.allSatisfy { $0["status"]?.string == "active" }
      if isInForce { return }
      if SystemClock.milliseconds > consent.atMilliseconds + 1_000 {
        for node in current where !lostNodes.contains(node) {
          do {
            _ = try AdminRequests.send(request, toNodeIn: self[node].dir, swarm: swarm)
          } catch {
            consent.refusal = "\(error)"
          }
        }
        consent.atMilliseconds = SystemClock.milliseconds
      }
      throw WorkFailure("it has not taken effect; last error: \(consent.refusal)")
    }
  }

  private func remove(_ node: Int) throws {
    let closeAt = SystemClock.milliseconds + 15_000
    _ = try callAnyMember("the removal", excluding: node) {
      if SystemClock.milliseconds > closeAt { try closeHiddenQuestions($0) }
      return try $0.send("DELETE", "/v1/members/\(self[node].id)")
    }
    if lostNodes.remove(node) == nil {
      // A node may exit on its own once it learns of its removal.
      try cluster.stop([node + 1])
      try loseDisk(of: node)
    }
  }

  /// The manual's remedy for a node whose escrow shares are needed, as after disk replacements.
  private func closeHiddenQuestions(_ client: APIClient) throws {
    for id in clients.writes.read({ $0.hiddenQuestions }) {
      do {
        _ = try client.send("POST", "/v1/questions/\(id)/close?consistency=quorum")
      } catch let refusal as APIRefusal where refusal.status == 404 {
        // A local write may be gone with its disk.
      }
      clients.writes.update { $0.hiddenQuestions.removeFirst(1) }
    }
  }

  private func transferLeadership() throws {
    let reply = try callAnyMember("the leadership transfer") {
      try $0.post("/v1/control/transfer", [:])
    }
    try callAnyMember("a leader") { client in
      guard ControlView(querying: client)?.leader != nil else {
        throw WorkFailure("no leader since \(reply["leader"]?.string ?? "the last") resigned")
      }
    }
  }
}
