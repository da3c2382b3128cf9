internal import HandlerKit
internal import AnswerCore
internal import JSONText
internal import MemoryService
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
package import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// A question to a panel.
package struct ConsultRequest: Request {
  var text: String?
  var panel: String?
  var chat: String?
  var choices: [String]?
  var type: String?
  var procedure = RequestedProcedure()
  var join = "open"
  var waitMilliseconds: UInt64 = 0

  package init() {}

  package static var title: String? { "ConsultationRequest" }
  package static var acceptsNull: Bool { true }
  package static let fields: [Field<ConsultRequest>] =
    [
      Field(
        "text", .bytes(1...(PanelPrompt.bytesMax - 1_024)), \.text,
        "The question. Required without chat."),
      Field(
        "panel", .token(OperationLimits.collection), \.panel,
        "The panel's name. Defaults to the only one that the agent may ask, or else swarm."),
      Field(
        "chat", .json(0...(1 << 20), depth: JSONLimits.schemaDepth), \.chat,
        "Instead of text, a chat completion request with messages, tools or response_format."),
      Field(
        "choices", .lines(each: OperationLimits.choice, count: OperationLimits.choiceCount),
        \.choices, "The allowed answers."),
      Field(
        "type", .choice(AnswerFormat.Kind.allCases.map(\.name)), \.type,
        "The answer type. Omit it and choices for an ordinary chat reply."),
    ] + Field.all(RequestedProcedure.fields, in: \.procedure) + [
      Field(
        "join", .choice(["never", "open", "recent"]), \.join, defaultValue: "open",
        "Without an Idempotency-Key, whether to return the agent's last identical consultation:"
          + " while it is open, or also for ten minutes afterwards."),
      .wait(\.waitMilliseconds, for: "for the result"),
    ]

  func prompt() throws(APIProblem) -> [UInt8] {
    guard (text == nil) != (chat == nil), text?.allSatisfy(\.isWhitespace) != true else {
      throw APIProblem(field: "text", rule: "required", "send either a non-blank text or chat")
    }
    let singleMessage: JSONValue = ["messages": [["role": "user", "content": .text(text)]]]
    let chatJSON = chat.map { JSONValue(parsing: $0) ?? .null } ?? singleMessage
    let bytes = try PanelPrompt(chat: chatJSON, choices: choices, type: type).json.compact
    guard bytes.count <= PanelPrompt.bytesMax else {
      throw APIProblem(
        .payloadTooLarge,
        "the prompt has \(bytes.count) bytes; the maximum is \(PanelPrompt.bytesMax)")
    }
    return bytes
  }
}

extension TypedEndpoint<PanelHandler, ConsultRequest, ConsultationView> {
  package static let consult = TypedEndpoint(PanelHandler.consult) {
    Endpoint(
      "consult", .init(.post, "/v1/consultations", sdk: "consultations.create", status: 200),
      "Asks a panel, and returns the consultation when it has ended or the wait is over.", .agent,
      .lane, policy: .write(quota: .consultation).polled,
      problems: [.notFound, .forbidden, .notReady, .idempotencyMismatch], $0)
  }
}

extension PanelHandler {
  /// The time after a consultation's end during which a retry still joins it.
  private static let recentMilliseconds: UInt64 = 600_000

  fileprivate func consult(_ input: ConsultRequest) throws(APIProblem) -> Deferred<ConsultationView>
  {
    try context.require(.ask)
    let (call, prompt) = (try finalizing(), try input.prompt())
    let panel = try askablePanel(named: input.panel)
    var request = ConsultationRequest()
    (request.asker, request.panel, request.space) = (agent.agent, panel.name, panel.space)
    request.procedure = input.procedure.applied(to: panel.procedure)
    let parameters: JSONValue = [
      .string(panel.name), .text(input.procedure.decide), .number(input.procedure.rounds),
      .number(input.procedure.seconds),
    ]
    request.fingerprint = keyedHash("request", parameters.compact + prompt)
    return try id(for: request.fingerprint, joining: input.join).then { id throws(APIProblem) in
      request.id = id
      let text = PrivateText(prompt, salt: keyedHash("prompt", id.bytes))
      request.prompt = text.reference
      return try call.open(request, text, panel)
    }.then { consultation throws(APIProblem) in
      try waitForProgress(consultation, milliseconds: input.waitMilliseconds)
    }.then { consultation throws(APIProblem) in try view(consultation) }
  }

  private func askablePanel(named name: String?) throws(APIProblem) -> PanelDefinition {
    if name == nil {
      let panels = directory.panels(askableBy: agent.agent)
      if panels.count == 1 { return panels[0] }
    }
    let panel = try panel(named: name ?? PanelDefinition.defaultName)
    guard !panel.members.isEmpty else {
      throw APIProblem(.notFound, "panel \(panel.name) is down; its owner can start it again")
    }
    guard panel.admits(agent.agent) else {
      throw APIProblem(
        .forbidden,
        "agent \(agent.agent) may not ask panel \(panel.name); use the panel's API key, or have its"
          + " owner add the agent to askers")
    }
    return panel
  }

  /// Chooses the consultation id. Without an idempotency key, it is derived from the id of the last
  /// identical request, so that a retry on another node collides with a first attempt that is not
  /// final yet.
  private func id(
    for fingerprint: KeyedHash, joining: String
  ) throws(APIProblem) -> Deferred<ConsultationID> {
    if let key = context.options.idempotencyKey { return .now(keyedHash("key", Array(key.utf8))) }
    return try readFinal(.latestConsultation(of: agent.agent, fingerprint)).then(find).map { last in
      guard let last else { return keyedHash("id", fingerprint.bytes) }
      let joins =
        last.end.map {
          joining == "recent" && backend.wallMilliseconds < $0 + Self.recentMilliseconds
        }
        ?? (joining != "never")
      return joins ? last.request.id : keyedHash("id", fingerprint.bytes + last.request.id.bytes)
    }
  }

  /// Writes a request, unless the ledger has it.
  private func open(
    _ request: ConsultationRequest, _ prompt: PrivateText, _ panel: PanelDefinition
  ) throws(APIProblem) -> Deferred<Consultation> {
    try find(request.id).then { existing throws(APIProblem) in
      if let existing {
        guard existing.request.fingerprint == request.fingerprint else {
          return try eraseUnlessRecorded(prompt, in: existing).map { () throws(APIProblem) in
            throw APIProblem(
              .idempotencyMismatch,
              "this Idempotency-Key was used for another question; repeat that, or use a new key")
          }
        }
        return .now(existing)
      }
      let overloadError = APIProblem.overloaded(
        5, "panel \(panel.name) has \(PanelLimits.openMax) open consultations")
      let isFull = { directory.openIDs(of: panel.name).count >= PanelLimits.openMax }
      guard !isFull() else { throw overloadError }
      if let refusal = writing.admit(prompt.parts.count + 1).refusal { throw refusal }
      return try memory.store(prompt, for: panel).then { cards throws(APIProblem) in
        Deferred.attempt { () throws(APIProblem) in
          try write(
            cards + [.panel(.consult(request))], to: [.consultation(request.id)],
            retry: { call throws(APIProblem) in try call.open(request, prompt, panel) },
            done: { _ throws(APIProblem) in try load(request.id) })
        }
      }.map { result throws(APIProblem) in
        try result.mapError { $0.kind == .refusedFinally && isFull() ? overloadError : $0 }.get()
      }
    }
  }
}
