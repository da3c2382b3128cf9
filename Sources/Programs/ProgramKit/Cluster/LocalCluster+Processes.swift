internal import Configuration
internal import Glibc
internal import HTTPClient
internal import JSONText
internal import Platform

extension LocalCluster {
  /// The time to wait for ready nodes to catch up with their peers.
  private static let catchUpMilliseconds = 5_000

  /// Starts the nodes that are not running, and returns their numbers. Each process is recorded
  /// immediately, so that none is lost if this command is interrupted.
  ///
  /// `onFailure` is called for a node whose directory or ports are unavailable; unless it throws,
  /// the other nodes are still started.
  @discardableResult package mutating func start(
    _ indices: some Sequence<Int>, onFailure: (NotReadyError) throws -> Void = { throw $0 }
  ) throws -> [Int] {
    let indices = try indices.filter { try process($0).isAlive == false }
    try checkSecrets(indices)
    var started: [Int] = []
    for index in indices {
      var node = try node(index)
      do {
        try node.checkCanStart()
      } catch let error as NotReadyError {
        try onFailure(error)
        continue
      }
      logStarts[index] = Int(Files.byteCount(of: node.log))
      let identity = try launcher.start(node.dir)
      node.pid = identity.pid
      node.startTicks = identity.startTicks
      file.nodes[index - 1] = node
      try file.write(in: directory)
      started.append(index)
    }
    return started
  }

  /// Rejects secret files that other users can access, reporting all nodes at once.
  private func checkSecrets(_ indices: [Int]) throws {
    let secrets = try indices.flatMap { try node($0).secrets }
    // The check below throws the error again, and includes the token that was copied with the
    // secrets.
    guard (try? SecretFile.check(secrets)) == nil else { return }
    try SecretFile.check(secrets + [file.operatorTokenFile].filter(Files.exists))
  }

  /// Waits until `/ready` returns 200 on the nodes, optionally requiring a reachable quorum. Throws
  /// with a node's log tail if it exits first or times out.
  package func waitUntilReady(
    _ indices: some Sequence<Int>, withQuorum: Bool = false, milliseconds: Int? = nil
  ) throws {
    let milliseconds = milliseconds ?? readyMilliseconds
    var backoff = Backoff(milliseconds: milliseconds)
    var pendingNodes = Array(indices)
    while true {
      pendingNodes = try pendingNodes.filter { try !isReady($0, withQuorum: withQuorum) }
      guard let first = pendingNodes.first else { return }
      guard backoff.wait() else {
        throw try notReady(first, "was not ready after \(milliseconds / 1_000) s")
      }
    }
  }

  /// Waits briefly until the health conditions of the running nodes show that they have caught up.
  package func waitUntilCaughtUp() throws {
    var backoff = Backoff(milliseconds: LocalCluster.catchUpMilliseconds)
    repeat {
      var names: [String] = []
      for node in file.nodes where running.contains(node.index) {
        // Do not wait for an unresponsive node.
        guard let response = try? credentials.client(polling: node.api).read("/ready")
        else { continue }
        names += try ConditionView.all(in: response).map(\.name)
      }
      guard names.contains("catching-up") || names.contains("memories-behind") else { return }
    } while backoff.wait()
  }

  /// Whether `/ready` returns 200 now, from this node and not another on its port. Throws with the
  /// log tail if the node has exited.
  package func isReady(_ index: Int, withQuorum: Bool) throws -> Bool {
    guard try process(index).isAlive else {
      // Reap the process, so that it does not remain a zombie.
      _ = try process(index).waitForExit(milliseconds: 0)
      throw try notReady(index, "exited before it was ready")
    }
    let node = try node(index)
    let client = credentials.client(polling: node.api)
    // A node that is starting refuses connections.
    guard (try? client.get(withQuorum ? "/ready?quorum=1" : "/ready")) != nil else { return false }
    return PortOwner(querying: client)?.node == node.id
  }

  /// Returns the error for a node that did not become ready, with its health conditions and the
  /// tail of its log since startup.
  package func notReady(_ index: Int, _ reason: String) throws -> NotReadyError {
    let node = try node(index)
    var conditions: [String] = []
    if try process(index).isAlive,
      // A starting node does not respond.
      let response = try? HTTPConnection(
        responseBytesMax: 1 << 20, certificateAuthorityPath: credentials.trustedFile
      )
      .send(method: "GET", url: node.api + "/ready", timeoutMilliseconds: 1_000)
    {
      let json = try? JSONValue.parse(response.body)
      conditions = json?["troubles"]?.array?.compactMap { $0["reason"]?.string } ?? []
    }
    let details = conditions.isEmpty ? "" : " (\(conditions.joined(separator: "; ")))"
    return NotReadyError(node, reason + details, logStart: logStarts[index] ?? 0)
  }

  /// Sends SIGKILL to a node, and returns whether it was running.
  @discardableResult package func kill(_ index: Int) throws -> Bool {
    try checkCanSignal([index])
    let process = try process(index)
    let wasRunning = process.send(SIGKILL)
    _ = process.waitForExit(milliseconds: LocalCluster.shutdownMilliseconds)
    return wasRunning
  }

  /// Kills every running node.
  package func killAll() throws { for index in running { try kill(index) } }

  /// Sends SIGTERM to the nodes, and kills those still running after the timeout. Returns the
  /// numbers of the killed nodes.
  @discardableResult package func stop(
    _ indices: some Sequence<Int>, milliseconds: Int = shutdownMilliseconds
  ) throws -> [Int] {
    let indices = Array(indices)
    try checkCanSignal(indices)
    for index in indices { try process(index).send(SIGTERM) }
    let deadline = SystemClock.milliseconds + milliseconds
    var killed: [Int] = []
    for index in indices {
      let remaining = max(0, deadline - SystemClock.milliseconds)
      if try process(index).waitForExit(milliseconds: remaining) { continue }
      try kill(index)
      killed.append(index)
    }
    return killed
  }

  /// Throws if a node belongs to another user, and so cannot be stopped.
  private func checkCanSignal(_ indices: [Int]) throws {
    for index in indices {
      let process = try process(index)
      guard process.isAlive, !process.canBeSignaled else { continue }
      throw ConfigurationError(
        source: try node(index).dir,
        reason:
          "process \(process.pid) runs this node as another user; stop it as that user or "
          + "as root")
    }
  }
}
