internal import JSONText
internal import ControlCore
internal import Primitives
internal import Records
internal import ServiceKit

/// A message as a client sends it.
struct MessageRequest: Request {
  var target = ""
  var kind = ""
  var body = ""
  var priority = 5
  var expiresSeconds: UInt32 = 3_600
  var attemptsMax: UInt32 = 8

  static let kinds = PeeringKind.caseNames.filter { $0 != "read" }

  static var title: String? { "MessageSending" }
  static let fields: [Field<MessageRequest>] = [
    Field(
      "to", .token(1...SwarmGenesis.nameBytesMax), \.target, isRequired: true, "The target swarm."),
    Field("kind", .choice(kinds), \.kind, isRequired: true, "The kind of message."),
    Field(
      "body", .json(1...MessageSpec.bodyBytesMax), \.body, isRequired: true,
      "handoff: {question}. sync: {collection, everySeconds}. share: {memoryBytes, agents,"
        + " seconds}. notify: any JSON of up to 4 KiB, which every node stores."),
    Field(
      "priority", .integer(0...9), \.priority, defaultValue: "5",
      "Higher priorities are delivered first."),
    Field(
      "expiresSeconds", .integer(1...31_622_400), \.expiresSeconds, defaultValue: "3600",
      "The message's TTL, which also ends a repeating sync."),
    Field(
      "maxAttempts", .integer(1...100), \.attemptsMax, defaultValue: "8",
      "The number of claims after which the message is dead."),
  ]
}

/// The body of a message of any kind but `notify`.
struct MessageBody: Request {
  var question: QuestionID?
  var collection = ""
  var seconds: UInt32 = 0
  var amount = SwarmCapacity()

  static let fields = PeeringKind.allCases.flatMap(fields(of:))

  private static func fields(of kind: PeeringKind) -> [Field<MessageBody>] {
    switch kind {
    case .handoff: [Field("question", .identifier, \.question, isRequired: true, "")]
    case .sync:
      [
        Field("collection", .token(1...128), \.collection, isRequired: true, ""),
        Field("everySeconds", .integer(1...86_400), \.seconds, ""),
      ]
    case .share:
      [
        Field("memoryBytes", .integer(0...1 << 50), \.amount.memoryBytes, ""),
        Field("agents", .integer(0...1_000_000_000), \.amount.agents, ""),
        Field("seconds", .integer(1...31_622_400), \.seconds, isRequired: true, ""),
      ]
    case .read, .notify: []
    }
  }

  static func read(_ spec: MessageSpec) throws(APIProblem) -> MessageBody {
    guard spec.kind != .notify else { return MessageBody() }
    // Invalid JSON fails validation just as null does.
    let value = (try? JSONValue.parse(spec.body)) ?? .null
    return MessageBody(try ObjectRule("", fields(of: spec.kind).map(\.rule)).read(value).get())
  }
}

struct ClaimRequest: Request {
  var limit: UInt32 = 1
  var leaseSeconds: UInt32 = 30
  var waitSeconds: UInt64 = 0

  static var title: String? { "MessageClaim" }
  static let fields: [Field<ClaimRequest>] = [
    Field(
      "limit", .integer(1...Int64(QueuedMessage.claimMax)), \.limit,
      "The maximum number of messages. Defaults to 1."),
    Field(
      "leaseSeconds", .integer(1...3_600), \.leaseSeconds, defaultValue: "30",
      "The time after which an unsettled message is delivered again."),
    Field(
      "waitSeconds", .integer(0...30), \.waitSeconds, defaultValue: "0",
      "The time to wait for a message."),
  ]
}

struct SettlementRequest: Request {
  var token: UInt64 = 0
  var result = ""

  static var title: String? { "MessageSettlement" }
  static let fields: [Field<SettlementRequest>] = [
    Field(
      "token", .integer(1...Int64.max), \.token, isRequired: true, "The fencing token of the claim."
    ),
    Field(
      "result", .bytes(0...QueuedMessage.resultBytesMax), \.result,
      "A text for the sender. An acknowledged hand-off has the new question's ID instead."),
  ]
}

struct MessagesRequest: Request {
  var state: String?
  var after: UInt64 = 0
  var limit = 100

  static let fields: [Field<MessagesRequest>] = [
    Field("state", .choice(MessageView.states), \.state, "Only messages in this state."),
    Field("after", .integer(0...Int64.max), \.after, "The last ID of the previous page."),
    Field("limit", .integer(1...200), \.limit, defaultValue: "100", "The maximum page size."),
  ]
}

struct PoolRequest: Request {
  var pool = "default"
  var busy: UInt64 = 0
  var total: UInt64 = 0

  static var title: String? { "PoolReport" }
  static let fields: [Field<PoolRequest>] = [
    Field("busy", .integer(0...1_000_000), \.busy, isRequired: true, "The number of busy workers."),
    Field("total", .integer(0...1_000_000), \.total, isRequired: true, "The number of workers."),
    Field("pool", .token(1...64), \.pool, "The pool's name, if several report."),
  ]
}

struct PoolTarget: DescribedObject {
  let agents: UInt64

  static var title: String? { "PoolTarget" }
  static let properties: [Property<PoolTarget>] = [Property("desiredAgents") { $0.agents }]
}

/// A message as clients see it.
struct MessageView: DescribedObject {
  let message: QueuedMessage
  private let names: (source: String?, target: String?)
  var includesToken = false
  var question: [UInt8]?

  init(_ message: QueuedMessage, in state: ControlState) {
    self.message = message
    names = (state.swarm(message.source)?.name, state.swarm(message.spec.target)?.name)
  }

  static let states = QueuedMessage.State.caseNames.filter { $0 != "delayed" }

  static var title: String? { "QueueMessage" }
  static let properties: [Property<MessageView>] = [
    Property("id") { $0.message.id },
    Property("source", note: "The sending swarm; null if it was terminated.") { $0.names.source },
    Property("to") { $0.names.target ?? "" },
    Property("kind", as: .choice(MessageRequest.kinds)) { "\($0.message.spec.kind)" },
    Property("body") { StoredJSON(String(decoding: $0.message.spec.body, as: UTF8.self)) },
    Property("priority") { Int($0.message.spec.priority) },
    Property("state", as: .choice(states)) { "\($0.message.reportedState)" },
    Property("attempts") { $0.message.attempts },
    Property("result") {
      $0.message.result.isEmpty ? nil : String(decoding: $0.message.result, as: UTF8.self)
    },
    Property("createdAt") { Timestamp($0.message.sentMilliseconds) },
    Property("expiresAt") { Timestamp($0.message.expiresMilliseconds) },
    Property(optional: "token", note: "The fencing token. Only in a claim.") {
      $0.includesToken ? $0.message.token : nil
    },
    Property(
      optional: "question",
      note: "The question of a claimed hand-off. Absent if its source is unreachable."
    ) { $0.question.map { StoredJSON(String(decoding: $0, as: UTF8.self)) } },
  ]
}

extension QueuedMessage {
  var reportedState: State { state == .delayed ? .queued : state }
}

struct MessageList: DescribedObject {
  let messages: [MessageView]
  var more = false

  static var title: String? { "QueueMessageList" }
  static let properties: [Property<MessageList>] = [
    Property("messages") { $0.messages }, Property("more") { $0.more },
  ]
}
