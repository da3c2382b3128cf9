internal import HandlerKit
internal import Wire
internal import JSONText
internal import MemoryService
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
package import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// The options of a read or long poll of one consultation.
package struct ConsultationQuery: Request {
  var includesTranscript = false
  package var after: Int?
  package var waitMilliseconds: UInt64 = 0

  package init() {}

  package static let fields: [Field<ConsultationQuery>] = [
    Field(
      "transcript", .flag, \.includesTranscript, "Whether to include the question and all steps."),
    Field("after", .integer(0...1_000), \.after, "Also ends the wait once version is above this."),
    .wait(\.waitMilliseconds, for: "for the result"),
  ]
}

private struct ConsultationsQuery: Request {
  var page = NamedPageRequest()
  var areResolved = false

  static let fields: [Field<ConsultationsQuery>] =
    Field.all(NamedPageRequest.fields, in: \.page) + [
      Field("resolved", .flag, \.areResolved, "Only resolved ones, the last resolved first.")
    ]
}

private struct TruthRequest: Request {
  var value = ""
  var aliases: [String]?

  var answers: [String] { [value] + (aliases ?? []) }

  static var title: String? { "ConsultationTruth" }
  static let fields: [Field<TruthRequest>] = [
    Field(
      "value", .scalar(OperationLimits.resolution, allowsLines: true), \.value, isRequired: true,
      "The correct short answer, or structured output or tool arguments as JSON text."),
    Field(
      "aliases", .lines(each: OperationLimits.resolution, count: OperationLimits.aliases),
      \.aliases,
      "Other correct answers, in the same form."),
  ]
}

extension Endpoint<PanelHandler> {
  static let consultations: [Endpoint] = [
    TypedEndpoint.getConsultation.erased,
    Endpoint(
      "listConsultations",
      .init(.get, "/v1/panels/{panel}/consultations", sdk: "consultations.list"),
      "Lists a panel's consultations, newest first. Pages of up to 20 include the questions.",
      .openOrBearer, .ledger, policy: .read(of: .swarm).needing(.nothing).ofPanels,
      problems: [.notFound, .notReady], PanelHandler.listConsultations),
    Endpoint(
      "resolveConsultation",
      .init(
        .put, "/v1/consultations/{consultationId}/truth", sdk: "consultations.resolve", status: 200
      ),
      "Declares the ground truth of a decided consultation, as its asker or the panel's owner.",
      .agent, .lane, policy: .write(quota: .disk).needing(.ask),
      problems: [.notFound, .forbidden, .notFinal, .alreadyResolved, .questionClosed, .notReady],
      PanelHandler.resolveConsultation),
    Endpoint(
      "eraseConsultation",
      .init(.delete, "/v1/consultations/{consultationId}", sdk: "consultations.erase", status: 200),
      "Deletes the texts of a finished consultation, as its asker or the panel's owner.", .agent,
      .lane, policy: .write(quota: .exempt).needing(.ask),
      problems: [.notFound, .forbidden, .notFinal, .notReady], PanelHandler.eraseConsultation
    ),
  ]
}

extension TypedEndpoint<PanelHandler, ConsultationQuery, ConsultationView> {
  package static let getConsultation = TypedEndpoint(PanelHandler.getConsultation) {
    Endpoint(
      "getConsultation",
      .init(.get, "/v1/consultations/{consultationId}", sdk: "consultations.get"),
      "Returns a consultation's progress or result.", .openOrBearer, .ledger,
      policy: .read(of: .swarm).needing(.nothing).polled.ofPanels.withoutRoundIfWaiting,
      problems: [.notFound, .notReady], $0)
  }
}

/// Reading, resolving and erasing consultations.
extension PanelHandler {
  /// The time past its deadline after which an unfinished step indicates stalled finality.
  private static let graceMilliseconds: UInt64 = 10_000
  /// The largest page size at which single-part prompts fit the page's byte limit.
  private static let promptsMax = 20

  /// Waits until a consultation has ended, or has changed since a version.
  func waitForProgress(
    _ consultation: Consultation, milliseconds: UInt64, after version: Int? = nil
  ) throws(APIProblem) -> Deferred<Consultation> {
    guard consultation.end == nil, milliseconds > 0 else { return .now(consultation) }
    let id = consultation.request.id
    keepAlive(consultation, milliseconds: milliseconds)
    // The rows can be slightly ahead of the directory.
    var wasOpen = false
    let initialVersion = directory.version
    return try wait(milliseconds: milliseconds) { directory in
      guard let open = directory.open[id] else {
        return wasOpen || directory.version != initialVersion
      }
      wasOpen = true
      return version.map { open.version > $0 } ?? false
    }.then { () throws(APIProblem) in try load(id) }.map { current throws(APIProblem) in
      guard current.end == nil, backend.wallMilliseconds > current.deadline + Self.graceMilliseconds
      else { return current }
      throw APIProblem(
        .noFinality, "consultation \(id) is overdue because this node finalizes no blocks; retry",
        retryAfterSeconds: 5, causes: HealthCondition.finalityBlockers)
    }
  }

  /// Whether the caller may read the texts. A member must not learn its rivals' drafts or their
  /// authors early, even if it asks or owns the panel.
  func mayRead(_ consultation: Consultation) -> Bool {
    guard let reader = context.credentials.agent?.agent, isWithinSession(consultation) else {
      return false
    }
    return consultation.panel.members.contains(reader)
      ? consultation.end != nil : consultation.isControlled(by: reader)
  }

  func view(
    _ consultation: Consultation, withTranscript: Bool = false
  ) throws(APIProblem) -> Deferred<ConsultationView> {
    try verdict(on: consultation.request.id.bytes, hasEnded: consultation.end != nil).then {
      verdict throws(APIProblem) in
      try view(consultation, verdict, withTranscript: withTranscript)
    }
  }

  private func view(_ consultation: Consultation, _ verdict: FinalVerdict?, withTranscript: Bool)
    throws(APIProblem) -> Deferred<ConsultationView>
  {
    var view = ConsultationView(
      consultation: consultation, names: names(of: consultation.panel.members), root: root)
    var position = context.position
    position.height = max(position.height, try finalLedger().executedHeight)
    view.showsSteps = withTranscript
    view.position = position
    view.verdict = verdict
    view.access = mayRead(consultation) ? .readable : .hidden
    guard view.access == .readable, withTranscript || consultation.end != nil else {
      return .now(view)
    }
    let passes = consultation.steps[0].contributions.filter { $0?.kind.isDraft == false }
    let resultTexts = ([consultation.winner] + consultation.dissent.map(\.first) + passes).map {
      $0?.text
    }
    let references = consultation.texts.filter {
      withTranscript || resultTexts.contains($0) || $0 == consultation.resolution?.text
    }
    return try read(references, of: consultation).then { transcripts throws(APIProblem) in
      view.texts = transcripts.texts.mapValues(\.json)
      guard references.contains(where: { transcripts.texts[$0] == nil }) else { return .now(view) }
      view.access = transcripts.isIncomplete ? .unavailable : .erased
      // A signed swarm has no erased members, and its clients verify the winner's text.
      guard view.access == .erased, backend.authority == nil else { return .now(view) }
      return try substitutingErasedDrafts(in: view)
    }
  }

  /// Adds the drafts that can stand in for those of erased members. The answer stays readable while
  /// any member that gave it has its text.
  private func substitutingErasedDrafts(in view: ConsultationView) throws(APIProblem) -> Deferred<
    ConsultationView
  > {
    let consultation = view.consultation
    let others = consultation.drafts.map(\.text).filter { view.texts[$0] == nil }
    return try read(others, of: consultation).map { transcripts in
      var view = view
      view.texts.merge(transcripts.texts.mapValues(\.json)) { known, _ in known }
      let hasAnswer = consultation.winningDrafts.contains { view.texts[$0.text] != nil }
      if hasAnswer, !view.showsSteps {
        view.access = .readable
      } else if transcripts.isIncomplete {
        view.access = .unavailable
      }
      return view
    }
  }

  fileprivate func getConsultation(_ query: ConsultationQuery) throws(APIProblem) -> Deferred<
    ConsultationView
  > {
    try load().then { consultation throws(APIProblem) in
      try waitForProgress(consultation, milliseconds: query.waitMilliseconds, after: query.after)
    }.then { consultation throws(APIProblem) in
      try view(consultation, withTranscript: query.includesTranscript)
    }
  }

  fileprivate func listConsultations(
    _ query: ConsultationsQuery
  ) throws(APIProblem) -> Deferred<NamedPage<ConsultationView>> {
    let panel = try panel(named: context.pathParameters[0])
    let limit = query.page.limit
    let list = FinalQuery.consultations(
      of: panel.name, areResolved: query.areResolved, after: try query.page.after.map(Self.cursor),
      limit: limit + 1)
    return try readFinal(list).then { entries throws(APIProblem) in
      let next = entries.count > limit ? entries[limit - 1] : nil
      let records: [FinalQuery<Consultation?>] = entries.prefix(limit).map { .consultation($0.id) }
      return try readFinal(.all(records)).then { consultations throws(APIProblem) in
        // The name may have belonged to an owner that is gone.
        try listViews(
          consultations.compactMap(\.self).filter { $0.panel.owner == panel.owner },
          promptsFrom: limit <= Self.promptsMax ? panel.space : nil)
      }.map { NamedPage(Page($0, next: next.map { "\($0.position.magnitude).\($0.id)" })) }
    }
  }

  private func listViews(
    _ consultations: [Consultation], promptsFrom space: SpaceID?
  ) throws(APIProblem) -> Deferred<[ConsultationView]> {
    let prompts = consultations.filter { $0.panel.space == space && mayRead($0) && !hasExpired($0) }
      .map(\.request.prompt).filter { $0.partCount == 1 }
    var texts = Deferred.now(Transcripts())
    if let space, !prompts.isEmpty { texts = try memory.read(prompts, in: space) }
    return try texts.map { transcripts in
      consultations.map {
        var view = ConsultationView(
          consultation: $0, names: names(of: $0.panel.members), root: root)
        view.texts[$0.request.prompt] = transcripts.texts[$0.request.prompt]?.json
        view.questionLength = 300
        return view
      }
    }
  }

  private static func cursor(_ text: String) throws(APIProblem) -> ConsultationCursor {
    let parts = text.split(separator: ".")
    guard parts.count == 2, let time = Int64(parts[0]), time >= 0,
      let id = ConsultationID(text: parts[1])
    else {
      throw APIProblem(field: "query.after", rule: "format", "must be next from the previous page")
    }
    return (-time, id)
  }

  /// Returns the consultation in the path, if the caller controls it.
  func loadControlled(mayBeOpen: Bool = false) throws(APIProblem) -> Deferred<Consultation> {
    return try load().map { consultation throws(APIProblem) in
      guard consultation.isControlled(by: agent.agent) else {
        throw APIProblem(.forbidden, "only the asker or the panel's owner can do this")
      }
      guard isWithinSession(consultation) else {
        throw APIProblem(
          .forbidden, "this session has not opened the consultation; use the API key")
      }
      guard mayBeOpen || consultation.end != nil else { throw .stillOpen }
      return consultation
    }
  }

  fileprivate func resolveConsultation(_ request: TruthRequest) throws(APIProblem) -> Deferred<
    ConsultationView
  > {
    let call = try finalizing()
    return try loadControlled().then { consultation throws(APIProblem) in
      guard consultation.isResolvable else {
        throw APIProblem(.questionClosed, "the consultation failed, so it has no answer to judge")
      }
      let id = consultation.request.id
      let drafts = consultation.draftsForTruth
      return try require(
        [consultation.request.prompt] + drafts.map(\.text), of: consultation, allowsErased: true
      ).then {
        texts throws(APIProblem) in
        let stated = try groundTruth(of: request, in: consultation, texts: texts)
        var text = PrivateText(stated.json.compact, salt: keyedHash("truth", id.bytes))
        var truth = stated.resolution(by: agent.agent)
        if let signed = try signedTruth(of: id) {
          (truth, text) = signed
          try checkIsRead(request, signedAs: truth, prompt: texts[0], among: drafts)
        }
        truth.text = text.reference
        truth.witness = consultation.encoded
        return try call.commit(.resolve(truth), text, in: id) { current throws(APIProblem) in
          guard let existing = current.resolution else { return false }
          let drafted = current.drafts(before: 1).map(\.value)
          let addsAlias = truth.aliases.contains {
            drafted.contains($0) && !current.aliases.contains($0)
          }
          let mayPredateAliases =
            request.aliases == nil && PanelPrompt(json: texts[0].json).predatesAliases
          let isRepeated =
            (existing.value == truth.value && !addsAlias)
            || (mayPredateAliases && existing.value == stated.ownValue)
          guard isRepeated else {
            throw APIProblem(.alreadyResolved, "the consultation has another ground truth")
          }
          return true
        }
      }
    }.then { resolved throws(APIProblem) in
      // If the prompt is gone, a concurrent erasure has missed the ground truth's text.
      try memory.deletions(of: [resolved.request.prompt], in: resolved.panel.space, by: agent.agent)
        .then { deletions throws(APIProblem) in
          try deletions.isEmpty ? call.eraseAll(of: resolved) : view(resolved)
        }
    }
  }

  /// Rejects a truth whose signer has missed the JSON in it, and would grade every member wrong.
  private func checkIsRead(
    _ request: TruthRequest, signedAs truth: ConsultationResolution, prompt: PrivateText,
    among drafts: [Contribution]
  ) throws(APIProblem) {
    let hasRightDraft = drafts.contains {
      $0.value == truth.value || truth.aliases.contains($0.value)
    }
    let embedsJSON = request.answers.contains(where: PanelPrompt(json: prompt.json).embedsJSON)
    guard embedsJSON, !hasRightDraft else { return }
    throw APIProblem(field: "value", rule: "format", "must be JSON without any text around it")
  }

  /// `texts` has the prompt, and then the drafts that are not erased.
  private func groundTruth(
    of request: TruthRequest, in consultation: Consultation, texts: [PrivateText]
  ) throws(APIProblem) -> GroundTruth {
    let prompt = PanelPrompt(json: texts[0].json)
    let shown = try request.answers.map { answer throws(APIProblem) in
      try prompt.read(value: answer).shown
    }
    let keys = try prompt.keys(ofTruths: request.answers, among: texts.dropFirst().map(\.json))
    let answers = zip(shown, keys).flatMap { shown, keys in keys.map { (shown, $0) } }
    // The record tells whether a draft calls a tool, even if its text is erased.
    let withoutCall = consultation.draftsForTruth.filter { $0.kind != .toolCall }
    return GroundTruth(
      answers, to: texts[0], winner: consultation.winner,
      accepting: request.answers.contains(where: prompt.namesNoCall) ? withoutCall : [])
  }

  fileprivate func eraseConsultation() throws(APIProblem) -> Deferred<ConsultationView> {
    let call = try finalizing()
    return try loadControlled().then(call.eraseAll)
  }

  private func eraseAll(of consultation: Consultation) throws(APIProblem) -> Deferred<
    ConsultationView
  > {
    // Only the owner of a space can delete what others wrote in it.
    try erase(consultation.texts, in: consultation.panel.space, by: consultation.panel.owner)
      .then { () throws(APIProblem) in try load(consultation.request.id) }
      .then { current throws(APIProblem) in
        try current.texts == consultation.texts ? view(current) : eraseAll(of: current)
      }
  }
}

extension APIProblem {
  static var stillOpen: APIProblem {
    APIProblem(.notFinal, "the consultation has not ended; retry", retryAfterSeconds: 1)
  }
}
