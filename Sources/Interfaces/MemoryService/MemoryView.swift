internal import SwarmBackend
internal import Memories
internal import MemoryCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit

/// The API representation of a memory.
struct MemoryView: DescribedObject, Listed {
  let summary: MemorySummary
  var content: MemoryContent
  /// The relevance to the query, in a recall.
  var score: Millionths?
  /// Whether the content was truncated to fit the character budget.
  var isTruncated = false

  private var card: MemoryMetadata { summary.card }

  static var title: String? { "Memory" }
  static var listTitle: String? { "MemoryList" }
  static var plural: String { "memories" }
  static let properties: [Property<MemoryView>] =
    headerProperties + contentProperties + usageProperties
  private static let headerProperties: [Property<MemoryView>] = [
    Property("id") { $0.card.memory }, Property("space") { $0.card.space },
    Property("agent") { $0.card.agent }, Property("kind") { $0.card.form },
    Property("createdAt") { Timestamp($0.content.createdAt ?? $0.summary.stamp.time.milliseconds) },
    Property(optional: "score", note: "The relevance to the query, from 0 to 1.") {
      $0.score
    },
    Property(optional: "cut", note: "True if the content was truncated to fit maxCharacters.") {
      $0.isTruncated ? true : nil
    },
  ]
  private static let contentProperties: [Property<MemoryView>] = [
    Property(all: MemoryContent.properties) { $0.content },
    Property(optional: "expiresAt") { view in
      view.card.expiresMilliseconds == 0 ? nil : Timestamp(view.card.expiresMilliseconds)
    },
    Property(optional: "replaces") {
      $0.summary.predecessors.isEmpty ? nil : $0.summary.predecessors
    },
    Property(optional: "replacedBy") { $0.summary.replacement },
  ]
  private static let usageProperties: [Property<MemoryView>] = [
    Property(optional: tally) { $0.summary.tally.uses > 0 ? $0.summary.tally : nil },
    Property(optional: "supporters", note: "The agents that endorse the insight.") {
      $0.card.form == .insight ? $0.summary.supporters : nil
    },
    Property(optional: "formedAt", note: "The time at which a third agent endorsed the insight.") {
      $0.summary.formedMilliseconds.map { Timestamp($0) }
    },
  ]

  private static let tally: [Property<MemoryTally>] = [
    Property("uses") { $0.uses }, Property("successes") { $0.successes },
    Property("meanReward", note: "The mean reward per use, from -1 to 1.") {
      Millionths($0.rewardMillionths ?? 0)
    },
    Property("meanLatencyMs") { $0.milliseconds ?? 0 },
    Property("meanTokensUsed") { $0.tokens ?? 0 },
  ]
}

/// A near-duplicate of a newly stored memory.
struct SimilarMemory: DescribedObject {
  let memory: MemoryID
  let similarity: Millionths

  static var title: String? { "SimilarMemory" }
  static let properties: [Property<SimilarMemory>] = [
    Property("id") { $0.memory }, Property("similarity") { $0.similarity },
  ]
}

/// A space ID, or one of the aliases that every agent has.
enum SpaceName: Hashable {
  case own
  case common
  case named(SpaceID)

  init?(_ text: String) {
    switch text {
    case "own": self = .own
    case "common": self = .common
    default:
      guard let space = SpaceID(text: text) else { return nil }
      self = .named(space)
    }
  }

  /// A unique encoding of the name.
  var bytes: [UInt8] {
    switch self {
    case .own: SpaceID(high: 0, low: 0).bytes
    case .common: SpaceID.common.bytes
    case .named(let space): space.bytes
    }
  }

  /// Resolves the name for an agent.
  func space(of agent: AgentID, in directory: SpaceDirectory) -> SpaceID {
    switch self {
    case .own: directory.ownSpace(of: agent)
    case .common: .common
    case .named(let space): space
    }
  }

  /// Parses a request field.
  static func read(_ text: String?, field: String) throws(APIProblem) -> SpaceName? {
    guard let text else { return nil }
    guard let name = SpaceName(text) else {
      throw APIProblem(field: field, rule: "format", "must be a space UUID, own or common")
    }
    return name
  }
}

extension APIProblem {
  /// Converts an error of the memory backend.
  init(_ fault: MemoryFault) {
    switch fault {
    case .busy: self = .overloaded(1, "too many memory requests are pending")
    case .failed(let reason):
      self.init(.storageFailed, "memories could not be read: \(reason); try another node")
    case .engine(let fault): self.init(fault)
    }
  }

  private init(_ fault: MemoryEngineFault) {
    switch fault {
    case .unknownSpace(let space):
      self.init(
        .notFound,
        "space \(space) not found, or not readable by the agent; if it was created on another node,"
          + " retry shortly")
    case .unknownMemory(let memory):
      self.init(
        .notFound,
        "memory \(memory) not found, or not readable by the agent; if it was written on another"
          + " node, retry shortly")
    case .notAuthor(let memory):
      self.init(.forbidden, "only the author or the space's owner can delete or replace \(memory)")
    case .unknownLink:
      self.init(
        .notFound, "the agent has not claimed this link; an agent can remove only its own claim")
    case .indexing:
      self.init(.notReady, "this node is still indexing its memories", retryAfterSeconds: 1)
    case .notInsight(let memory):
      self.init(.notFound, "\(memory) is not an insight; only insights have supporters")
    case .noFreeID(let memory):
      self.init(
        .limitReached,
        "\(memory) was imported into this space and deleted too many times; import it without its"
          + " id")
    case .notAllowed(let space, let right):
      self.init(
        .forbidden,
        "the agent may not \(right == .write ? "write to" : "read") space \(space); its owner can"
          + " grant access with PUT /v1/spaces/{spaceId}/readers/{agentId}")
    case .notReplica(let space):
      self.init(.notReady, "no replica of space \(space) is reachable", retryAfterSeconds: 2)
    case .full(let space):
      self.init(
        .limitReached,
        "space \(space) has the maximum of \(MemoryEngine.memoriesMax) memories; create another")
    case .tooManySpaces(let agent):
      self.init(
        .limitReached,
        "agent \(agent) has the maximum of \(MemoryEngine.spacesMax) spaces; erase one")
    case .purged(let memory):
      self.init(
        .idempotencyMismatch,
        "\(memory) was stored with this Idempotency-Key and has been deleted; use a new key")
    case .idTaken(let memory):
      self.init(
        .idempotencyMismatch,
        "\(memory) was stored with this Idempotency-Key and different fields; retry the original"
          + " request or use a new key")
    }
  }
}
