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

/// Asking the replicas of a space, and requests between nodes.
extension MemoryReplicator {
  /// After so long the next holder is asked, too.
  private static let patience = TimeSpan.milliseconds(500)
  /// How long a replica waits for the position of a question.
  private static let positionTimeout = TimeSpan.milliseconds(250)
  /// Pauses before a question is asked again: a write's text or card may still be on its way.
  private static let retryPauses: [TimeSpan] = [.milliseconds(30), .milliseconds(250)]
  /// The same while only the vector of a write is awaited.
  private static let vectorPauses: [TimeSpan] = [20, 50, 130, 300, 500, 500].map {
    .milliseconds($0)
  }

  func queryReplicas(
    _ questions: [SpaceQuery], until deadline: Instant,
    completion: @escaping ([SpaceResponse?]) -> Void
  ) {
    // A write is visible to every later read at its home node, also without a position.
    let lane = swarm.ask { $0.gossip.ownLane }
    let written = swarm.durableHeads[lane]?.number ?? 0
    var questions = questions
    for index in questions.indices { questions[index].position.advance(lane, to: written) }
    ask(questions, attempt: 0, until: deadline, completion: completion)
  }

  private func ask(
    _ questions: [SpaceQuery], attempt: Int, until deadline: Instant,
    completion: @escaping ([SpaceResponse?]) -> Void
  ) {
    askOnce(questions, until: deadline) { [weak self] answers in
      let isIncomplete = zip(questions, answers).contains { question, answer in
        guard case .texts = question.kind else { return answer?.isBehind == true }
        return answer?.shortfall(of: question) ?? 0 > 0
      }
      let awaitsVectors = answers.contains { $0?.awaitsVectors == true }
      let pauses =
        isIncomplete
        ? MemoryReplicator.retryPauses : awaitsVectors ? MemoryReplicator.vectorPauses : []
      guard let self, let pause = pauses.dropFirst(attempt).first,
        moment.instant + pause + MemoryReplicator.patience < deadline
      else { return completion(answers) }
      loop.schedule(at: loop.now() + pause.nanoseconds) {
        // Strongly: the request must end also when the swarm is reopened meanwhile.
        self.ask(questions, attempt: attempt + 1, until: deadline, completion: completion)
      }
    }
  }

  private func askOnce(
    _ questions: [SpaceQuery], until deadline: Instant,
    completion: @escaping ([SpaceResponse?]) -> Void
  ) {
    guard !questions.isEmpty else {
      loop.schedule(at: loop.now()) { completion([]) }
      return
    }
    let own = swarm.configuration.node
    let work = { @Sendable (engine: MemoryEngine) in
      try questions.map { question -> (answer: SpaceResponse?, holders: [NodeID]) in
        let others = engine.replicas(of: question.space).filter { $0 != own }
        do {
          let answer = try engine.response(question)
          // A node that has lost its disk does not know yet what it lacks.
          let isDoubtful = answer.hits.isEmpty && !engine.replication.view.isCaughtUp
          return (answer, answer.shortfall(of: question) == 0 && !isDoubtful ? [] : others)
        } catch MemoryEngineFault.notReplica {
          return (nil, others)
        }
      }
    }
    consult(work, patience: max(deadline, moment.instant).since(moment.instant)) {
      [weak self] result in
      guard let self, case .success(let found) = result else {
        return completion(questions.map { _ in nil })
      }
      let missing = found.indices.filter { !found[$0].holders.isEmpty }
      guard !missing.isEmpty else { return completion(found.map(\.answer)) }
      let collector = AnswerCollector(found.map(\.answer), missing: missing.count, completion)
      for place in missing {
        askHolder(
          questions[place], of: found[place].holders, best: found[place].answer, until: deadline
        ) {
          collector.take($0, at: place)
        }
      }
    }
  }

  /// Asks one holder after the other until one lacks nothing, and gives the fullest answer.
  private func askHolder(
    _ question: SpaceQuery, of holders: [NodeID], best: SpaceResponse?, until deadline: Instant,
    completion: @escaping (SpaceResponse?) -> Void
  ) {
    guard let holder = holders.first, moment.instant < deadline else { return completion(best) }
    let rest = Array(holders.dropFirst())
    // Giving up on the last one that may answer would fail the request while it still has time.
    let isLastHope =
      best == nil && swarm.links.isInReach(holder) && !rest.contains(where: swarm.links.isInReach)
    let patience = isLastHope ? deadline : min(deadline, moment.instant + MemoryReplicator.patience)
    counters.questionsForwarded += 1
    inquire(.recall, question.encoded, of: holder, until: patience) { [weak self] result in
      var best = best
      // What cannot be read is as good as no answer.
      if case .success(let bytes) = result, let answer = try? SpaceResponse(decoding: bytes) {
        let lacking = answer.shortfall(of: question)
        if lacking == 0 { return completion(answer) }
        if best.map({ lacking < $0.shortfall(of: question) }) ?? true { best = answer }
      }
      guard let self else { return completion(best) }
      askHolder(question, of: rest, best: best, until: deadline, completion: completion)
    }
  }

  // MARK: Requests between nodes

  /// Asks a member something that is answered by one frame.
  func inquire(
    _ kind: RequestKind, _ body: [UInt8], of member: NodeID, until deadline: Instant,
    completion: @escaping (Result<[UInt8], ReadFault>) -> Void
  ) {
    let wait = swarm.waits.begin(
      .reading, until: deadline, onTimeout: .failure(.busy(retryAfterSeconds: 1)),
      completion: completion)
    let request = swarm.links.request([kind.rawValue] + body, ofMember: member)
    guard let request else {
      loop.schedule(at: loop.now()) { [weak swarm] in
        swarm?.waits.end(
          wait, with: Result<[UInt8], ReadFault>.failure(.busy(retryAfterSeconds: 1)))
      }
      return
    }
    inquiries[request] = { [weak swarm] in swarm?.waits.end(wait, with: $0) }
  }

  /// Takes a frame that answers a request of this office; false when it is somebody else's.
  func take(_ frame: [UInt8], _ id: RequestID) -> Bool {
    guard inquiries[id] != nil else { return false }
    answers[id] = frame
    return true
  }

  func end(_ id: RequestID, _ how: ResponseEnd) -> Bool {
    guard let completion = inquiries.removeValue(forKey: id) else { return false }
    let answer = answers.removeValue(forKey: id)
    if case .complete = how, let answer {
      completion(.success(answer))
    } else {
      completion(.failure(.busy(retryAfterSeconds: 1)))
    }
    return true
  }

  /// Answers a member's question about a space, once this node has reached its position.
  func serveQuestion(_ body: [UInt8], _ id: RequestID) {
    swarm.links.beginAnswer(id)
    // The member treats a cancelled request like any other that fails.
    guard let question = try? SpaceQuery(decoding: body) else {
      swarm.links.cancelAnswer(id)
      return
    }
    let swarm = swarm
    if swarm.covers(question.position) { return answer(question, id, isBehind: false) }
    swarm.wait(for: .position, until: moment.instant + MemoryReplicator.positionTimeout) {
      [unowned swarm] in
      swarm.covers(question.position) ? () : nil
    } completion: { [weak self] reached in
      self?.answer(question, id, isBehind: reached == nil)
    }
  }

  private func answer(_ question: SpaceQuery, _ id: RequestID, isBehind: Bool) {
    withEngine { engine in
      var answer = try engine.response(question)
      if isBehind { answer.isBehind = true }
      return answer.encoded
    } completion: { [weak self] result in
      guard let self else { return }
      switch result {
      case .success(let frame): _ = swarm.links.finishAnswer(id, [frame])
      case .failure: swarm.links.cancelAnswer(id)
      }
    }
  }
}

/// Joins the answers of several holders.
private final class AnswerCollector {
  private var answers: [SpaceResponse?]
  private var missing: Int
  private let completion: ([SpaceResponse?]) -> Void

  init(
    _ answers: [SpaceResponse?], missing: Int, _ completion: @escaping ([SpaceResponse?]) -> Void
  ) {
    self.answers = answers
    self.missing = missing
    self.completion = completion
  }

  func take(_ answer: SpaceResponse?, at place: Int) {
    answers[place] = answer
    missing -= 1
    if missing == 0 { completion(answers) }
  }
}
