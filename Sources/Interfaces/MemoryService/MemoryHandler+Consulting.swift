internal import FeedCore
internal import Memories
internal import MemoryCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

/// What requests about memories have in common.
extension MemoryHandler {
  /// What the node does about memories; refused while some members know of none.
  func memoryBackend() throws(APIProblem) -> any MemoryBackend {
    guard backend.rules >= MemoryOperation.protocolVersion, let memories else {
      throw APIProblem(needingRules: MemoryOperation.protocolVersion, "memories are available")
    }
    return memories
  }

  /// Does something with what this node knows of memories.
  func consult<Value: Sendable>(
    _ work: @escaping @Sendable (MemoryEngine) throws -> Value
  ) throws(APIProblem) -> Deferred<Value> {
    let memories = try memoryBackend()
    return .later { done in
      memories.consult(work) { done($0.mapError(APIProblem.init)) }
    }
  }

  /// Has questions answered by whoever holds their spaces, and has what the client has seen.
  /// `patience` shortens the request's deadline.
  func ask(
    _ questions: [SpaceQuery], patience: TimeSpan? = nil
  ) throws(APIProblem) -> Deferred<[SpaceResponse?]> {
    let memories = try memoryBackend()
    var questions = questions
    for index in questions.indices {
      if questions[index].filter.isExtended { try requireKeyRules() }
      questions[index].position = context.position.limited(to: .lanes)
      questions[index].isExtended = hasKeyRules
    }
    let end = patience.map { min(context.deadline, backend.now + $0) } ?? context.deadline
    return .later { done in
      memories.ask(questions, until: end) { done(.success($0)) }
    }
  }

  /// Has one question answered, or fails.
  func ask(_ question: SpaceQuery) throws(APIProblem) -> Deferred<SpaceResponse> {
    try ask([question]).map { answers throws(APIProblem) in
      guard let answer = answers[0] else { throw Self.nobodyHolds }
      return answer
    }
  }

  static var nobodyHolds: APIProblem {
    APIProblem(.notReady, "no replica of the space is reachable", pauseSeconds: 2)
  }

  /// The space that a name stands for, if the agent may read it.
  func readableSpace(_ name: SpaceName) throws(APIProblem) -> Deferred<SpaceID> {
    let agent = agent.agent
    return try consult { engine in
      let space = name.space(of: agent, in: engine.directory)
      try engine.require(.read, of: agent, in: space)
      return space
    }
  }

  /// Whether every member knows keys, metadata and the other additions of protocol version 7.
  var hasKeyRules: Bool { backend.rules >= MemoryMetadata.keyVersion }

  func requireKeyRules() throws(APIProblem) {
    try backend.requireRules(MemoryMetadata.keyVersion, "this request is available")
  }

  /// Shows what replicas have found in some spaces, in that order. Memories are left out that this
  /// node has not heard of yet, or that are in none of the spaces: a replica may name anything.
  func view(_ findings: [SpaceHit], in spaces: [SpaceID]) throws(APIProblem) -> Deferred<
    [MemoryView]
  > {
    try summaries(of: findings, in: spaces).then { summaries throws(APIProblem) in
      try answeredViews(of: summaries.compactMap(\.self))
    }
  }

  /// The card of each finding; `nil` for one that was forgotten.
  func summaries(
    of findings: [SpaceHit], in spaces: [SpaceID]
  ) throws(APIProblem) -> Deferred<[MemorySummary?]> {
    try consult { try $0.summaries(of: findings, in: spaces) }
  }

  /// Shows memories with their texts, or fails if no replica answers.
  func answeredViews(of summaries: [MemorySummary]) throws(APIProblem) -> Deferred<[MemoryView]> {
    try texts(of: summaries).then { found throws(APIProblem) in
      guard found.isAnswered || !found.texts.isEmpty else { throw Self.nobodyHolds }
      return try views(of: summaries, found.texts)
    }
  }

  /// Shows memories with their texts, in the order given; those whose texts nobody has at present
  /// are left out.
  func view(_ summaries: [MemorySummary]) throws(APIProblem) -> Deferred<[MemoryView]> {
    try texts(of: summaries).then { found throws(APIProblem) in
      try views(of: summaries, found.texts)
    }
  }

  /// Parses texts; beyond 128 KiB, which can take 10 ms, on the engine's thread.
  private func views(
    of summaries: [MemorySummary], _ texts: [MemoryID: [UInt8]]
  ) throws(APIProblem) -> Deferred<[MemoryView]> {
    let parse = { @Sendable in
      summaries.compactMap { summary in
        texts[summary.textID].map { MemoryView(summary: summary, words: MemoryContent(stored: $0)) }
      }
    }
    guard texts.values.reduce(0, { $0 + $1.count }) > 128 << 10 else { return .now(parse()) }
    return try consult { _ in parse() }
  }

  /// Returns the texts of memories by their `textID`, and whether a replica of each space answered.
  func texts(
    of summaries: [MemorySummary]
  ) throws(APIProblem) -> Deferred<(texts: [MemoryID: [UInt8]], isAnswered: Bool)> {
    let now = backend.wallMilliseconds
    var questions: [SpaceQuery] = []
    for space in Set(summaries.map(\.card.space)).sorted() {
      // Each answer fits one message between nodes.
      var memories: [MemoryID] = []
      var byteCount = 0
      for summary in summaries where summary.card.space == space {
        if byteCount + summary.textByteCount > ReplicaBatch.textBytesMax
          || memories.count == ReplicaFetch.countMax
        {
          questions.append(SpaceQuery(space, .texts(memories), atMilliseconds: now))
          (memories, byteCount) = ([], 0)
        }
        memories.append(summary.textID)
        byteCount += summary.textByteCount
      }
      questions.append(SpaceQuery(space, .texts(memories), atMilliseconds: now))
    }
    return try ask(questions).map { answers in
      var texts: [MemoryID: [UInt8]] = [:]
      for finding in answers.compactMap(\.self).flatMap(\.hits) {
        texts[finding.memory] = finding.text
      }
      return (texts, answers.allSatisfy { $0 != nil })
    }
  }

  /// Shows one memory, or says that its text is nowhere at present.
  func view(_ summary: MemorySummary) throws(APIProblem) -> Deferred<MemoryView> {
    try view([summary]).then { views throws(APIProblem) in
      if let view = views.first { return .now(view) }
      return try lost(among: [summary.textID], in: summary.card.space).map {
        lost throws(APIProblem) -> MemoryView in
        guard lost.isEmpty else {
          throw APIProblem(
            .notReady,
            "this memory is lost: no node has its content or key; import it again, or delete it",
            pauseSeconds: 3_600
          ).with("lost", true)
        }
        throw APIProblem(
          .notReady, "no reachable node has the content of this memory", pauseSeconds: 1)
      }
    }
  }

  /// A name for something that is counted once, however often it is sent.
  func countRequest(kind: UInt8) -> CountRequestID {
    writing.creation(scope: agent.agent.bytes, kind: kind).identifier()
  }
}
