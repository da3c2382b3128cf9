package import Records

/// What is said of memories, and of the spaces that hold them: see `docs/protocol/memory.md`.
///
/// None of these holds a text. A card names the digest of one that is kept beside the lanes, under
/// keys that can be destroyed.
package enum MemoryOperation: Hashable, Sendable {
  /// A space is made, or described anew.
  case describe(SpaceDescription)
  /// An agent is let into a space, or out of it.
  case admit(SpaceAdmission)
  /// Something is remembered.
  case remember(MemoryMetadata)
  /// A memory was used, and this came of it.
  case use(MemoryUse)
  /// A memory is said to lead to another one.
  case link(MemoryLink)
  /// This came with one memory or without it.
  case observe(MemoryObservation)
  /// A memory is forgotten, or a space with all that it holds.
  case forget(Forgetting)
  /// A node says what it is for.
  case label(NodeLabels)
  /// A node has erased a space.
  case erase(SpaceErasure)
  /// A space gets an additional key.
  case addKey(SpaceKey)
  /// An agent stands by an insight, or no longer does.
  case support(InsightSupport)
  /// The lost text of a memory is stored again.
  case restore(MemoryRestoration)

  /// The first rules under which agents remember.
  package static let rules: UInt16 = 6

  /// The agent whose operation it is; `nil` for a node's own.
  package var author: AgentID? {
    switch self {
    case .describe(let description): description.agent
    case .admit(let admission): admission.agent
    case .remember(let card): card.agent
    case .use(let use): use.agent
    case .link(let link): link.agent
    case .observe(let observation): observation.agent
    case .forget(let forgetting): forgetting.agent
    case .label, .erase: nil
    case .addKey(let key): key.agent
    case .support(let support): support.agent
    case .restore(let restoration): restoration.agent
    }
  }

  /// The space that it is about; `nil` for what a node says of itself.
  package var space: SpaceID? {
    switch self {
    case .describe(let description): description.space
    case .admit(let admission): admission.space
    case .remember(let card): card.space
    case .use(let use): use.space
    case .link(let link): link.space
    case .observe(let observation): observation.space
    case .forget(let forgetting): forgetting.space
    case .label: nil
    case .erase(let erasure): erasure.space
    case .addKey(let key): key.space
    case .support(let support): support.space
    case .restore(let restoration): restoration.space
    }
  }

  /// The memory that it is about; `nil` for what concerns whole spaces or nodes.
  package var memory: MemoryID? {
    switch self {
    case .describe, .admit, .label, .erase, .addKey: nil
    case .remember(let card): card.memory
    case .use(let use): use.memory
    case .link(let link): link.source
    case .observe(let observation): observation.source
    case .forget(let forgetting): forgetting.memory
    case .support(let support): support.memory
    case .restore(let restoration): restoration.memory
    }
  }

  /// The other memories that it says something about.
  package var mentioned: [MemoryID] {
    switch self {
    case .remember(let card): card.replaced
    case .link(let link): [link.target]
    case .restore(let restoration): [restoration.copy]
    case .describe, .admit, .label, .erase, .addKey, .use, .observe, .forget, .support: []
    }
  }

  /// Visits the fields in the order of the wire.
  mutating func visit<Visitor: FieldVisitor>(
    _ visitor: inout Visitor
  ) throws(Visitor.Failure) {
    switch self {
    case .describe(var description):
      try description.visit(&visitor)
      self = .describe(description)
    case .admit(var admission):
      try admission.visit(&visitor)
      self = .admit(admission)
    case .remember(var card):
      try card.visit(&visitor)
      self = .remember(card)
    case .use(var use):
      try use.visit(&visitor)
      self = .use(use)
    case .link(var link):
      try link.visit(&visitor)
      self = .link(link)
    case .observe(var observation):
      try observation.visit(&visitor)
      self = .observe(observation)
    case .forget(var forgetting):
      try forgetting.visit(&visitor)
      self = .forget(forgetting)
    case .label(var labels):
      try labels.visit(&visitor)
      self = .label(labels)
    case .erase(var erasure):
      try erasure.visit(&visitor)
      self = .erase(erasure)
    case .addKey(var key):
      try key.visit(&visitor)
      self = .addKey(key)
    case .support(var support):
      try support.visit(&visitor)
      self = .support(support)
    case .restore(var restoration):
      try restoration.visit(&visitor)
      self = .restore(restoration)
    }
  }
}
