internal import Configuration
internal import CoreKit
internal import GossipCore
internal import Memories
internal import MemoryCore
internal import NodeCore
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import ServiceKit
internal import Wire

/// Queries to the replicas of a space, and requests between nodes.
extension MemoryReplicator {
  /// The time after which the next replica is tried.
  private static let replicaTimeout = TimeSpan.milliseconds(500)
  /// The time that a replica waits to reach a query's position.
  private static let positionTimeout = TimeSpan.milliseconds(250)
  /// The backoff for incomplete results: a write's text or card may still be in flight.
  private static let retryDelays: [TimeSpan] = [.milliseconds(30), .milliseconds(250)]
  /// The backoff while every host is reachable, so that a write that a replica lacks will arrive.
  private static let lagRetryDelays = retryDelays + repeatElement(.milliseconds(250), count: 12)
  /// The backoff when only a write's vector is missing.
  private static let vectorRetryDelays: [TimeSpan] = [20, 50, 130, 300, 500, 500].map {
    .milliseconds($0)
  }

  func queryReplicas(
    _ queries: [SpaceQuery], until deadline: Instant,
    completion: @escaping ([SpaceResponse?]) -> Void
  ) {
    // A write is visible to every later read at its home node, also without a position.
    let lane = swarm.withMachine { $0.gossip.ownLane }
    let lastWritten = swarm.durableHeads[lane]?.number ?? 0
    var queries = queries
    for index in queries.indices { queries[index].position.advance(lane, to: lastWritten) }
    queryWithRetries(queries, attempt: 0, until: deadline, completion: completion)
  }

  private func queryWithRetries(
    _ queries: [SpaceQuery], attempt: Int, until deadline: Instant,
    completion: @escaping ([SpaceResponse?]) -> Void
  ) {
    queryOnce(queries, until: deadline) { [weak self] responses in
      let isIncomplete = zip(queries, responses).contains { query, response in
        guard let response else { return false }
        guard case .texts = query.kind else { return response.isBehind }
        return response.shortfall(of: query) > 0
      }
      let received = responses.lazy.compactMap(\.self)
      let awaitsVectors = received.contains(where: \.awaitsVectors)
      guard let self else { return completion(responses) }
      let isLagging =
        received.contains(where: \.isBehind) && driver.view.members.allSatisfy(\.isReachable)
      let delays: [TimeSpan] =
        if isLagging { Self.lagRetryDelays } else if isIncomplete { Self.retryDelays } else {
          awaitsVectors ? Self.vectorRetryDelays : []
        }
      guard let delay = delays.dropFirst(attempt).first,
        moment.instant + delay + MemoryReplicator.replicaTimeout < deadline
      else { return completion(responses) }
      loop.schedule(at: loop.now() + delay.nanoseconds) {
        // A strong capture: the request must complete even if the swarm is reopened meanwhile.
        self.queryWithRetries(
          queries, attempt: attempt + 1, until: deadline, completion: completion)
      }
    }
  }

  private func queryOnce(
    _ queries: [SpaceQuery], until deadline: Instant,
    completion: @escaping ([SpaceResponse?]) -> Void
  ) {
    guard !queries.isEmpty else {
      loop.schedule(at: loop.now()) { completion([]) }
      return
    }
    let localNode = swarm.configuration.node
    let work = { @Sendable (engine: MemoryEngine) in
      try queries.map { query -> (answer: SpaceResponse?, replicas: [NodeID]) in
        let peers = engine.replicas(of: query.space).filter { $0 != localNode }
        do {
          let response = try engine.response(query)
          // A node that has lost its disk does not know yet what it lacks.
          let mayBeIncomplete = response.hits.isEmpty && !engine.replication.view.isCaughtUp
          return (response, response.shortfall(of: query) == 0 && !mayBeIncomplete ? [] : peers)
        } catch MemoryEngineFault.notReplica {
          return (nil, peers)
        }
      }
    }
    consult(work, timeout: max(deadline, moment.instant).since(moment.instant)) {
      [weak self] result in
      guard let self, case .success(let lookups) = result else {
        return completion(queries.map { _ in nil })
      }
      let missing = lookups.indices.filter { !lookups[$0].replicas.isEmpty }
      guard !missing.isEmpty else { return completion(lookups.map(\.answer)) }
      let collector = ResponseCollector(lookups.map(\.answer), missing: missing.count, completion)
      for index in missing {
        queryReplicas(
          queries[index], of: lookups[index].replicas, best: lookups[index].answer, until: deadline
        ) {
          collector.record($0, at: index)
        }
      }
    }
  }

  /// Queries replicas in order until one has everything, and completes with the best response.
  private func queryReplicas(
    _ query: SpaceQuery, of replicas: [NodeID], best: SpaceResponse?, until deadline: Instant,
    completion: @escaping (SpaceResponse?) -> Void
  ) {
    guard let replica = replicas.first, moment.instant < deadline else { return completion(best) }
    let rest = Array(replicas.dropFirst())
    // Abandoning the last reachable replica would fail the request before its deadline.
    let hasAlternative = rest.contains(where: swarm.links.isReachable)
    let isLastReachable = best == nil && swarm.links.isReachable(replica) && !hasAlternative
    let attemptDeadline =
      isLastReachable ? deadline : min(deadline, moment.instant + MemoryReplicator.replicaTimeout)
    counters.queriesForwarded += 1
    sendRequest(
      .recall, query.encoded, of: replica, until: attemptDeadline,
      ifSilent: hasAlternative ? .fail : .wait
    ) { [weak self] result in
      var best = best
      // An undecodable response counts as none.
      if case .success(let bytes) = result, let response = try? SpaceResponse(decoding: bytes) {
        let missing = response.shortfall(of: query)
        if missing == 0 { return completion(response) }
        if best.map({ missing < $0.shortfall(of: query) }) ?? true { best = response }
      }
      guard let self else { return completion(best) }
      queryReplicas(query, of: rest, best: best, until: deadline, completion: completion)
    }
  }

  // MARK: Requests between nodes

  /// Sends a member a request whose response is one frame.
  func sendRequest(
    _ kind: RequestKind, _ body: [UInt8], of member: NodeID, until deadline: Instant,
    ifSilent policy: SilencePolicy = .wait,
    completion: @escaping (Result<[UInt8], ReadFault>) -> Void
  ) {
    let wait = swarm.waits.begin(
      .reading, until: deadline, onTimeout: .failure(.busy(retryAfterSeconds: 1)),
      completion: completion)
    let request = swarm.links.request([kind.rawValue] + body, ofMember: member, ifSilent: policy)
    guard let request else {
      loop.schedule(at: loop.now()) { [weak swarm] in
        swarm?.waits.end(
          wait, with: Result<[UInt8], ReadFault>.failure(.busy(retryAfterSeconds: 1)))
      }
      return
    }
    pendingRequests[request] = { [weak swarm] in swarm?.waits.end(wait, with: $0) }
  }

  /// Stores a response frame. Returns false if the request is not this replicator's.
  func receive(_ frame: [UInt8], _ id: RequestID) -> Bool {
    guard pendingRequests[id] != nil else { return false }
    responses[id] = frame
    return true
  }

  func end(_ id: RequestID, _ reason: ResponseEnd) -> Bool {
    guard let completion = pendingRequests.removeValue(forKey: id) else { return false }
    let response = responses.removeValue(forKey: id)
    if case .complete = reason, let response {
      completion(.success(response))
    } else {
      completion(.failure(.busy(retryAfterSeconds: 1)))
    }
    return true
  }

  /// Serves a member's query about a space, once this node has reached its position.
  func serveQuery(_ body: [UInt8], _ id: RequestID) {
    swarm.links.beginResponse(id)
    // The member treats a cancelled request like any other that fails.
    guard let query = try? SpaceQuery(decoding: body) else {
      swarm.links.cancelResponse(id)
      return
    }
    let swarm = swarm
    if swarm.covers(query.position) { return response(query, id, isBehind: false) }
    swarm.wait(for: .position, until: moment.instant + MemoryReplicator.positionTimeout) {
      [unowned swarm] in
      swarm.covers(query.position) ? () : nil
    } completion: { [weak self] reached in
      self?.response(query, id, isBehind: reached == nil)
    }
  }

  private func response(_ query: SpaceQuery, _ id: RequestID, isBehind: Bool) {
    withEngine { engine in
      var response = try engine.response(query)
      if isBehind { response.isBehind = true }
      return response.encoded
    } completion: { [weak self] result in
      guard let self else { return }
      switch result {
      case .success(let frame): _ = swarm.links.finishResponse(id, [frame])
      case .failure: swarm.links.cancelResponse(id)
      }
    }
  }
}

/// Collects the responses of several replicas.
private final class ResponseCollector {
  private var responses: [SpaceResponse?]
  private var missing: Int
  private let completion: ([SpaceResponse?]) -> Void

  init(
    _ responses: [SpaceResponse?], missing: Int, _ completion: @escaping ([SpaceResponse?]) -> Void
  ) {
    self.responses = responses
    self.missing = missing
    self.completion = completion
  }

  func record(_ response: SpaceResponse?, at index: Int) {
    responses[index] = response
    missing -= 1
    if missing == 0 { completion(responses) }
  }
}
