package import Records

/// What is said of memories, and of the spaces that hold them: see `docs/protocol/memory.md`.
///
/// None of these holds a text. A card names the digest of one that is kept beside the lanes, under
/// keys that can be destroyed.
package enum MemoryOperation: OperationBody {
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
  package var author: AgentID? { header.author }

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

  /// One empty operation for each tag, see `SwarmOperation.blanks`.
  static let blanks: [MemoryOperation] = [
    .describe(SpaceDescription()), .admit(SpaceAdmission()), .remember(MemoryMetadata()),
    .remember(MemoryMetadata(isRestricted: true)), .use(MemoryUse()), .link(MemoryLink()),
    .link(MemoryLink(isRemoved: true)), .observe(MemoryObservation()), .forget(Forgetting()),
    .label(NodeLabels()), .erase(SpaceErasure()), .addKey(SpaceKey()), .support(InsightSupport()),
    .restore(MemoryRestoration()),
  ]

  var header: OperationHeader {
    switch self {
    case .describe(let body): body.header
    case .admit(let body): body.header
    case .remember(let body): body.header
    case .use(let body): body.header
    case .link(let body): body.header
    case .observe(let body): body.header
    case .forget(let body): body.header
    case .label(let body): body.header
    case .erase(let body): body.header
    case .addKey(let body): body.header
    case .support(let body): body.header
    case .restore(let body): body.header
    }
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    switch self {
    case .describe(let body): self = .describe(try body.visited(by: &visitor))
    case .admit(let body): self = .admit(try body.visited(by: &visitor))
    case .remember(let body): self = .remember(try body.visited(by: &visitor))
    case .use(let body): self = .use(try body.visited(by: &visitor))
    case .link(let body): self = .link(try body.visited(by: &visitor))
    case .observe(let body): self = .observe(try body.visited(by: &visitor))
    case .forget(let body): self = .forget(try body.visited(by: &visitor))
    case .label(let body): self = .label(try body.visited(by: &visitor))
    case .erase(let body): self = .erase(try body.visited(by: &visitor))
    case .addKey(let body): self = .addKey(try body.visited(by: &visitor))
    case .support(let body): self = .support(try body.visited(by: &visitor))
    case .restore(let body): self = .restore(try body.visited(by: &visitor))
    }
  }
}
