internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import ServiceKit

private struct MemberRecord: DescribedObject {
  let agent: AgentID
  let name: String
  let accuracy: Accuracy

  static var title: String? { "PanelMemberRecord" }
  static let properties: [Property<MemberRecord>] = [
    Property("agent") { $0.agent }, Property("name") { $0.name },
    Property("questions") { $0.accuracy.count }, Property("correct") { $0.accuracy.right },
    Property("weight", note: "Its weight in an adaptive vote.") { $0.accuracy.weight },
  ]
}

private struct StrategyRecord: DescribedObject {
  let strategy: TrackRecord.Strategy
  let result: (accuracy: Accuracy, calls: Int)

  static var title: String? { "PanelStrategyRecord" }
  static let properties: [Property<StrategyRecord>] = [
    Property("name", as: .choice(TrackRecord.Strategy.allCases.map(\.rawValue))) {
      $0.strategy.rawValue
    },
    Property("questions") { $0.result.accuracy.count },
    Property("correct") { $0.result.accuracy.right },
    Property("calls", note: "The drafts that all questions would have needed.") { $0.result.calls },
  ]
}

private struct AgreementRecord: DescribedObject {
  let level: Agreement
  let calibration: Calibration

  static var title: String? { "PanelAgreementRecord" }
  static let properties: [Property<AgreementRecord>] = [
    Property("name", as: .choice(Agreement.allCases.map { "\($0)" })) { "\($0.level)" },
    Property("questions") { $0.calibration.levels[$0.level.rawValue].count },
    Property("correct") { $0.calibration.levels[$0.level.rawValue].right },
    Property("confidence", note: "Null below 100 ground truths.") {
      $0.calibration.accuracy(at: $0.level).map { Millionths(Int64($0.probability)) }
    },
  ]
}

private struct TrackRecordRequest: Request {
  var kind: String?

  static let fields: [Field<TrackRecordRequest>] = [
    Field(
      "kind", .choice(RequestKind.allCases.map(\.name)), \.kind,
      "The kind of request. Defaults to the one with the most ground truths.")
  ]
}

private struct TrackRecordView: DescribedObject {
  let kind: RequestKind
  let calibration: Calibration
  let members: [MemberRecord]
  let strategies: [StrategyRecord]

  static var title: String? { "PanelTrackRecord" }
  static let properties: [Property<TrackRecordView>] = [
    Property("truths", note: "The resolved consultations that asked all current members.") {
      $0.calibration.truthCount
    },
    Property(
      optional: "kind", as: .choice(RequestKind.allCases.map(\.name)),
      note: "The kind of request for which it vouches."
    ) { $0.kind.name },
    Property("members") { $0.members },
    Property("strategies", note: "Five-fold cross-validated replays of ways to decide.") {
      $0.strategies
    },
    Property(
      "levels", note: "The results by agreement: of adaptive if that is the rule, else of vote."
    ) { view in
      Agreement.allCases.map { AgreementRecord(level: $0, calibration: view.calibration) }
    },
  ]
}

extension Endpoint<PanelHandler> {
  static let trackRecord = Endpoint(
    "getPanelRecord", .init(.get, "/v1/panels/{panel}/record", sdk: "panels.record"),
    "Returns a panel's weights, and its accuracy against calls and against confidence.",
    .open, .ledger, policy: .read(of: .swarm).ofPanels, problems: [.notFound],
    PanelHandler.getTrackRecord)
}

extension PanelHandler {
  fileprivate func getTrackRecord(
    _ request: TrackRecordRequest
  ) throws(APIProblem) -> Deferred<TrackRecordView> {
    let panel = try panel(named: context.pathParameters[0])
    let kind =
      RequestKind.allCases.first { $0.name == request.kind } ?? directory.bestKnownKind(of: panel)
    let record = directory.trackRecord(of: panel, for: kind)
    let minimum = panel.minimumAnswers(under: .adaptive)
    let calibration = record.calibration(
      for: panel.procedure.rule == .adaptive ? .adaptive : .vote, minimum: minimum)
    return .now(
      TrackRecordView(
        kind: kind, calibration: calibration,
        members: zip(record.members, calibration.members).map {
          MemberRecord(agent: $0, name: names(of: [$0])[0], accuracy: $1)
        },
        strategies: TrackRecord.Strategy.allCases.map {
          StrategyRecord(strategy: $0, result: record.evaluate($0, minimum: minimum))
        }))
  }
}
