internal import FeedCore
internal import Memories
internal import MemoryCore
internal import OperationCore
internal import Primitives
internal import Records

/// What requests about memories have in common.
extension Call {
  /// What the node does about memories; refused while some members know of none.
  func memoryBackend() throws(APIProblem) -> any MemoryBackend {
    guard backend.rules >= MemoryOperation.rules, let memories = service.memories else {
      throw APIProblem(
        .notReady,
        "agents remember as soon as all members run version"
          + " \(ProtocolRules.version(knowing: MemoryOperation.rules)) or a later one",
        pauseSeconds: 5)
    }
    return memories
  }

  /// Does something with what this node knows of memories.
  func consult<Value: Sendable>(
    _ work: @escaping @Sendable (Library) throws -> Value
  ) throws(APIProblem) -> Eventual<Value> {
    let memories = try memoryBackend()
    return .later { done in
      memories.consult(work) { done($0.mapError(APIProblem.init)) }
    }
  }

  /// Has questions answered by whoever holds their spaces, and has what the client has seen.
  func ask(_ questions: [SpaceQuestion]) throws(APIProblem) -> Eventual<[SpaceAnswer?]> {
    let memories = try memoryBackend()
    var questions = questions
    for index in questions.indices { questions[index].position = position.limited(to: .lanes) }
    return .later { done in
      memories.ask(questions, until: deadline) { done(.success($0)) }
    }
  }

  /// What the node's model says that texts mean; nothing without a model, or when it is silent.
  func embed(_ texts: [String]) throws(APIProblem) -> Eventual<[[Int8]]> {
    let memories = try memoryBackend()
    guard memories.embeddingModel != nil else { return .now([]) }
    return .later { done in memories.embed(texts) { done(.success($0)) } }
  }

  /// Shows memories with their texts, in the order given; those whose texts nobody has at present
  /// are left out.
  func view(_ summaries: [MemorySummary]) throws(APIProblem) -> Eventual<[MemoryView]> {
    try texts(of: summaries).map { found in
      summaries.compactMap { summary in
        found.texts[summary.textID].map {
          MemoryView(summary: summary, words: MemoryWords(stored: $0))
        }
      }
    }
  }

  /// Returns the texts of memories by their `textID`, and whether a replica of each space answered.
  func texts(
    of summaries: [MemorySummary]
  ) throws(APIProblem) -> Eventual<(texts: [MemoryID: [UInt8]], isAnswered: Bool)> {
    let now = backend.wallMilliseconds
    var questions: [SpaceQuestion] = []
    for space in Set(summaries.map(\.card.space)).sorted() {
      // Each answer fits one message between nodes.
      var memories: [MemoryID] = []
      var byteCount = 0
      for summary in summaries where summary.card.space == space {
        if byteCount + summary.textByteCount > Parcel.textBytesMax
          || memories.count == Wants.countMax
        {
          questions.append(SpaceQuestion(space, .texts(memories), atMilliseconds: now))
          (memories, byteCount) = ([], 0)
        }
        memories.append(summary.textID)
        byteCount += summary.textByteCount
      }
      questions.append(SpaceQuestion(space, .texts(memories), atMilliseconds: now))
    }
    return try ask(questions).map { answers in
      var texts: [MemoryID: [UInt8]] = [:]
      for finding in answers.compactMap(\.self).flatMap(\.findings) {
        texts[finding.memory] = finding.text
      }
      return (texts, answers.allSatisfy { $0 != nil })
    }
  }

  /// Shows one memory, or says that its text is nowhere at present.
  func view(_ summary: MemorySummary) throws(APIProblem) -> Eventual<MemoryView> {
    try view([summary]).then { views throws(APIProblem) in
      if let view = views.first { return .now(view) }
      return try lost(among: [summary.textID], in: summary.card.space).map {
        lost throws(APIProblem) -> MemoryView in
        guard lost.isEmpty else {
          throw APIProblem(
            .notReady,
            "this memory is lost: no member has its text or key; import it again, or delete it",
            pauseSeconds: 3_600
          ).with("lost", true)
        }
        throw APIProblem(
          .notReady, "no node that answers has the text of this memory at present", pauseSeconds: 1)
      }
    }
  }

  /// A name for something that is counted once, however often it is sent.
  func countRequest(kind: UInt8) -> CountRequestID {
    creation(scope: agent.agent.bytes, kind: kind).identifier()
  }
}
