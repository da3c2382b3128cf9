package import Records

/// An operation on memories or their spaces: see `docs/protocol/memory.md`.
///
/// None of these carries content. A card has the digest of content that is stored outside the
/// lanes, under keys that can be destroyed.
package enum MemoryOperation: OperationBody {
  /// Creates or updates a space.
  case describe(SpaceDescription)
  /// Grants or revokes an agent's access to a space.
  case admit(SpaceAdmission)
  /// Stores a memory's card.
  case remember(MemoryMetadata)
  /// Records a use of a memory and its result.
  case use(MemoryUse)
  /// Links one memory to another.
  case link(MemoryLink)
  /// Records an outcome observed with or without a memory.
  case observe(MemoryObservation)
  /// Deletes a memory, or a space with all its memories.
  case forget(MemoryDeletion)
  /// Sets a node's placement labels.
  case label(NodeLabels)
  /// Confirms that a node has erased a space.
  case erase(SpaceErasure)
  /// Adds a key to a space.
  case addKey(SpaceKey)
  /// Endorses an insight, or withdraws the endorsement.
  case support(InsightSupport)
  /// Restores the lost content of a memory.
  case restore(MemoryRestoration)
  /// Supersedes the loser of concurrent writes under one key.
  case overwrite(MemoryOverwrite)

  /// The agent whose operation it is; `nil` for a node's own.
  package var author: AgentID? { header.author }

  /// The affected space; `nil` for node labels.
  package var space: SpaceID? {
    switch self {
    case .describe(let description): description.space
    case .admit(let admission): admission.space
    case .remember(let card): card.space
    case .use(let use): use.space
    case .link(let link): link.space
    case .observe(let observation): observation.space
    case .forget(let deletion): deletion.space
    case .label: nil
    case .erase(let erasure): erasure.space
    case .addKey(let key): key.space
    case .support(let support): support.space
    case .restore(let restoration): restoration.space
    case .overwrite(let overwrite): overwrite.space
    }
  }

  /// The affected memory; `nil` for operations on spaces or nodes.
  package var memory: MemoryID? {
    switch self {
    case .describe, .admit, .label, .erase, .addKey: nil
    case .remember(let card): card.memory
    case .use(let use): use.memory
    case .link(let link): link.source
    case .observe(let observation): observation.source
    case .forget(let deletion): deletion.memory
    case .support(let support): support.memory
    case .restore(let restoration): restoration.memory
    case .overwrite(let overwrite): overwrite.memory
    }
  }

  /// The other memories that it refers to.
  package var referenced: [MemoryID] {
    switch self {
    case .remember(let card): card.replaced
    case .link(let link): [link.target]
    case .restore(let restoration): [restoration.copy]
    case .overwrite(let overwrite): [overwrite.successor]
    case .describe, .admit, .label, .erase, .addKey, .use, .observe, .forget, .support: []
    }
  }

  /// One empty operation for each tag, see `SwarmOperation.blanks`.
  static let blanks: [MemoryOperation] = [
    .describe(SpaceDescription()), .admit(SpaceAdmission()), .remember(MemoryMetadata()),
    .remember(MemoryMetadata(isRestricted: true)), .use(MemoryUse()), .link(MemoryLink()),
    .link(MemoryLink(isRemoved: true)), .observe(MemoryObservation()), .forget(MemoryDeletion()),
    .label(NodeLabels()), .erase(SpaceErasure()), .addKey(SpaceKey()), .support(InsightSupport()),
    .restore(MemoryRestoration()), .overwrite(MemoryOverwrite()),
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
    case .overwrite(let body): body.header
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
    case .overwrite(let body): self = .overwrite(try body.visited(by: &visitor))
    case .restore(let body): self = .restore(try body.visited(by: &visitor))
    }
  }
}
