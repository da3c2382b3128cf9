internal import Configuration
internal import Glibc
internal import HTTPClient
internal import JSONText
internal import Platform

extension LocalCluster {
  /// Starts the nodes that do not run; returns the started numbers. Each is written down at once,
  /// so that no process is lost when this command is interrupted.
  ///
  /// `refused` is told of a node that cannot be started, since it lacks its directory or its ports;
  /// unless it throws, the others are started.
  @discardableResult package mutating func start(
    _ indices: some Sequence<Int>, refused: (NotReadyError) throws -> Void = { throw $0 }
  ) throws -> [Int] {
    let indices = try indices.filter { try process($0).isAlive == false }
    try checkSecrets(indices)
    var started: [Int] = []
    for index in indices {
      var node = try node(index)
      do {
        try node.checkPlace()
      } catch let error as NotReadyError {
        try refused(error)
        continue
      }
      logStarts[index] = Int(Files.byteCount(of: node.log))
      let identity = try launcher.start(node.dir)
      node.pid = identity.number
      node.startTicks = identity.startTicks
      file.nodes[index - 1] = node
      try file.write(in: directory)
      started.append(index)
    }
    return started
  }

  /// Refuses secrets of nodes that others may touch, those of all nodes at once.
  private func checkSecrets(_ indices: [Int]) throws {
    let secrets = try indices.flatMap { try node($0).secrets }
    // What is refused is refused below, together with the token that was copied with it.
    guard (try? SecretFile.check(secrets)) == nil else { return }
    try SecretFile.check(secrets + [file.operatorTokenFile].filter(Files.exists))
  }

  /// Waits until nodes answer `/ready` with 200, with a quorum in reach when that is asked for;
  /// fails with the end of its log when one ends before that, or is not ready in time.
  package func waitUntilReady(
    _ indices: some Sequence<Int>, withQuorum: Bool = false, milliseconds: Int? = nil
  ) throws {
    let milliseconds = milliseconds ?? readyMilliseconds
    var backoff = Backoff(milliseconds: milliseconds)
    var waiting = Array(indices)
    while true {
      waiting = try waiting.filter { try isReady($0, withQuorum: withQuorum) == false }
      guard let first = waiting.first else { return }
      guard backoff.wait() else {
        throw try notReady(first, "was not ready after \(milliseconds / 1_000) s")
      }
    }
  }

  /// Waits a little until the running nodes have caught up, which they report as troubles.
  package func waitUntilCaughtUp() {
    var backoff = Backoff(milliseconds: LocalCluster.rulesMilliseconds)
    repeat {
      let names = file.nodes.filter { running.contains($0.index) }.flatMap { node in
        // A node that cannot answer is not waited for.
        (try? credentials.client(lookingAt: node.api).get("/ready"))?["troubles"]?.array ?? []
      }.map { $0["name"]?.string }
      guard names.contains("catching-up") || names.contains("memories-behind") else { return }
    } while backoff.wait()
  }

  /// Whether a node answers `/ready` with 200 at this moment, and not another one in its place;
  /// fails with the end of its log when it has ended.
  package func isReady(_ index: Int, withQuorum: Bool) throws -> Bool {
    guard try process(index).isAlive else {
      // Takes note of the end, so that no zombie of ours is left.
      _ = try process(index).waitForEnd(milliseconds: 0)
      throw try notReady(index, "exited before it was ready")
    }
    let node = try node(index)
    let look = credentials.client(lookingAt: node.api)
    // A node that is starting refuses connections.
    guard (try? look.get(withQuorum ? "/ready?quorum=1" : "/ready")) != nil else { return false }
    return Occupant(asking: look)?.node == node.id
  }

  /// A node that did not become ready, with what it says of that itself and the end of what it
  /// wrote since it was started.
  package func notReady(_ index: Int, _ reason: String) throws -> NotReadyError {
    let node = try node(index)
    var troubles: [String] = []
    if try process(index).isAlive,
      // One that is starting answers nothing.
      let response = try? HTTPConnection(
        responseBytesMax: 1 << 20, certificateAuthorityPath: credentials.trustedFile
      )
      .send(method: "GET", url: node.api + "/ready", timeoutMilliseconds: 1_000)
    {
      let answer = try? JSONValue.parse(response.body)
      troubles = answer?["troubles"]?.array?.compactMap { $0["reason"]?.string } ?? []
    }
    let said = troubles.isEmpty ? "" : " (\(troubles.joined(separator: "; ")))"
    return NotReadyError(node, reason + said, logStart: logStarts[index] ?? 0)
  }

  /// Kills a node at once; returns whether it ran.
  @discardableResult package func kill(_ index: Int) throws -> Bool {
    try checkObedience([index])
    let process = try process(index)
    let wasRunning = process.send(SIGKILL)
    _ = process.waitForEnd(milliseconds: LocalCluster.endMilliseconds)
    return wasRunning
  }

  /// Kills every node that runs.
  package func killAll() throws { for index in running { try kill(index) } }

  /// Asks nodes to end, and kills those that have not by then; returns the killed numbers.
  @discardableResult package func stop(
    _ indices: some Sequence<Int>, milliseconds: Int = endMilliseconds
  ) throws -> [Int] {
    let indices = Array(indices)
    try checkObedience(indices)
    for index in indices { try process(index).send(SIGTERM) }
    let deadline = SystemClock.milliseconds + milliseconds
    var killed: [Int] = []
    for index in indices {
      let left = max(0, deadline - SystemClock.milliseconds)
      if try process(index).waitForEnd(milliseconds: left) { continue }
      try kill(index)
      killed.append(index)
    }
    return killed
  }

  /// Nodes that another user has started cannot be stopped.
  private func checkObedience(_ indices: [Int]) throws {
    for index in indices {
      let process = try process(index)
      guard process.isAlive, !process.obeys else { continue }
      throw ConfigurationError(
        source: try node(index).dir,
        reason:
          "process \(process.number) runs this node as another user; stop it as that user or "
          + "as root")
    }
  }
}
