/// One type of server-sent event. OpenAPI 3.0 cannot describe the events of a stream, so they are
/// listed here; a test compares the list with the reference.
struct ClientEvent: Sendable {
  /// The value of the discriminator `type`.
  let type: String
  /// The name of the generated type.
  let name: String
  /// The fields besides `type`.
  let fields: [ClientField]

  /// Fields whose names end in `?` are absent from some events.
  private init(_ type: String, name: String? = nil, _ fields: [Fields]) {
    let words = type.split { !$0.isLetter }.map { String($0).capitalizedFirst }
    self.type = type
    self.name = (name ?? words.joined()) + "Event"
    self.fields = fields.joined().map { key, type in
      ClientField(
        name: key.filter { $0 != "?" }, type: type, isRequired: !key.hasSuffix("?"), summary: "")
    }
  }

  private typealias Fields = KeyValuePairs<String, ClientType>

  private static let object = ClientType.map(.anything)
  private static let state: Fields = ["tier": .enumeration(["local", "final"]), "at": .text]
  private static let fact: Fields = [
    "id": .text, "tier": .enumeration(["local", "final"]), "at": .text,
  ]
  private static let question: Fields = ["question": .text]
  private static let answer: Fields = ["value?": .text, "content?": .text, "confidence": .number]
  private static let hidden: Fields = ["hidden?": .boolean]
  private static let noVote: Fields = ["passed?": .boolean, "failed?": .boolean]
  private static let debate: Fields = ["question": .text, "agent": .text, "round": .integer]
  private static let memory: Fields = ["space": .text, "agent": .text, "memory": .text]
  private static let link: Fields = ["to": .text, "relation": .text]
  private static let tally: Fields = [
    "share": .number, "margin": .number, "answersCounted": .integer,
  ]
  private static let lock: Fields = ["lock": .text, "lease": .integer, "token": .integer]
  private static let revision: Fields = ["revision": .integer]

  /// The events of `GET /v1/events`.
  static let topics: [ClientEvent] = [
    ClientEvent("question:new", [fact, question, ["posted": object]]),
    ClientEvent(
      "question:resolved",
      [fact, question, ["value": .text, "aliases?": .list(.text), "resolver": .text]]),
    ClientEvent("question:closed", [fact, question, ["phase": .text, "value?": .text]]),
    ClientEvent(
      "answer:submitted",
      [fact, question, answer, hidden, noVote, ["agent": .text, "stake": .number]]),
    ClientEvent("answer:sealed", [fact, question, ["agent": .text, "stake": .number]]),
    ClientEvent("answer:revised", [fact, debate, answer]),
    ClientEvent("critique:submitted", [fact, debate, ["answerOf": .text, "text": .text]]),
    ClientEvent("vote:submitted", [fact, debate, ["answerOf": .text, "reasoning": .text]]),
    ClientEvent("debate:opened", [fact, question, ["round": .integer, "endsAt": .text]]),
    ClientEvent(
      "consensus:reached",
      [fact, question, tally, ["winner": .text, "carried": .boolean, "value?": .anything]]),
    ClientEvent("consensus:tentative", [state, question, tally, tentative, hidden]),
    ClientEvent("reputation:updated", [fact, question, reputation]),
    ClientEvent("memory:stored", [fact, memory, ["kind": .text, "replaces?": .list(.text)]]),
    ClientEvent("memory:forgotten", [fact, memory]),
    ClientEvent("memory:used", [fact, memory, ["success": .boolean]]),
    ClientEvent("memory:linked", [fact, memory, link]),
    ClientEvent("memory:unlinked", [fact, memory, link]),
    ClientEvent("space:erased", [fact, ["space": .text, "agent": .text]]),
    ClientEvent("leaderboard:updated", [state, ["agents": .list(object)]]),
    ClientEvent(
      "block:final", [fact, ["height": .integer, "executedRoot": .text, "operations": .integer]]),
    ClientEvent("member:changed", [fact, ["node": .text, "role": .optional(.text)]]),
    ClientEvent("cluster:updated", [state, cluster]),
    ClientEvent(
      "reset", [["room": .text, "reason": .enumeration(["expired", "behind", "forked"])]]),
  ]

  /// The events of `GET /v1/watch`. Clients consume `bookmark` and raise `compacted`.
  static let watches: [ClientEvent] = [
    ClientEvent("put", name: "KeyPut", [entry, revision]),
    ClientEvent(
      "delete", name: "KeyDelete", [["key": .text, "formerVersion": .integer], revision]),
    ClientEvent("lease-gone", [["lease": .integer, "expired": .boolean], revision]),
    ClientEvent("lock-granted", [lock, revision]),
    ClientEvent("lock-released", [lock, revision]),
  ]

  private static let tentative: Fields = [
    "phase": .text, "round": .integer, "endsAt": .text,
    "settled": .boolean, "winner": .optional(.text), "minimumAnswers": .integer, "numeric?": object,
    "refusedBecause?": .text, "reestimated?": .boolean, "capChangedWinner?": .boolean,
    "value": .anything, "winnerValue": .anything, "decidedBy": .optional(.text),
    "fields?": .list(object),
  ]
  private static let reputation: Fields = [
    "agent": .text, "right": .boolean, "correct": .integer, "resolvedAnswers": .integer,
  ]
  private static let cluster: Fields = [
    "members": .list(object), "leader": .optional(.text), "troubles": .list(object),
    "finalHeight?": .integer,
  ]
  private static let entry: Fields = [
    "key": .text, "value?": .text, "valueBase64?": .text, "version": .integer,
    "created": .integer, "lease": .optional(.integer),
  ]
}
