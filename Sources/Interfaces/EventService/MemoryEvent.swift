internal import Operations
internal import Records
internal import ServiceKit

/// A memory change, as delivered to its author and the owner of its space. It omits the content.
struct MemoryEvent: DescribedObject {
  let type: String
  private let space: SpaceID
  private let agent: AgentID
  private let memory: MemoryID?
  private var card: MemoryMetadata?
  private var link: MemoryLink?
  private var isSuccess: Bool?

  /// `nil` for an operation that has no event.
  init?(_ operation: MemoryOperation) {
    guard let space = operation.space, let agent = operation.author else { return nil }
    (self.space, self.agent, memory) = (space, agent, operation.memory)
    switch operation {
    case .remember(let card) where card.form == .transcript: return nil
    case .remember(let card): (type, self.card) = ("memory:stored", card)
    case .forget: type = memory == nil ? "space:erased" : "memory:forgotten"
    case .use(let use): (type, isSuccess) = ("memory:used", use.isSuccess)
    case .link(let link):
      (type, self.link) = (link.isRemoved ? "memory:unlinked" : "memory:linked", link)
    case .describe, .admit, .observe, .label, .erase, .addKey, .support, .restore, .overwrite:
      return nil
    }
  }

  static let properties: [Property<MemoryEvent>] = [
    Property("space") { $0.space }, Property("agent") { $0.agent },
    Property(optional: "memory") { $0.memory }, Property(optional: "kind") { $0.card?.form },
    Property(optional: "replaces") { $0.card?.replaced.isEmpty == false ? $0.card?.replaced : nil },
    Property(optional: "success") { $0.isSuccess }, Property(optional: "to") { $0.link?.target },
    Property(optional: "relation") { $0.link?.relation },
  ]
}
