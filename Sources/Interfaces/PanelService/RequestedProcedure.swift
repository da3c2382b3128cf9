internal import Operations
internal import ServiceKit

/// The fields that override a procedure.
struct RequestedProcedure: Request {
  var decide: String?
  var rounds: UInt32?
  var seconds: UInt32?
  var graceSeconds: UInt32?
  var minConfidence: UInt32?

  static let fields: [Field<RequestedProcedure>] = [
    Field(
      "decide", .choice(PanelRule.allCases.map(\.name)), \.decide,
      "The decision rule. A panel's default is vote."),
    Field(
      "rounds", .integer(0...Int64(OperationLimits.rounds.upperBound)), \.rounds,
      "The most debate rounds if drafts disagree. A panel's default is 0."),
    Field(
      "seconds", .integer(1...Int64(PanelLimits.seconds.upperBound)), \.seconds,
      "The time limit of each step. A panel's default is 120."),
    Field(
      "graceSeconds", .integer(0...Int64(PanelLimits.seconds.upperBound)), \.graceSeconds,
      "The wait for members that cannot change the result, and before an adaptive panel asks"
        + " another. Initially 0, which waits for the whole step."),
    Field(
      "minConfidence", .decimal(0...1_000_000), \.minConfidence,
      "The measured confidence below which the panel abstains. Initially 0."),
  ]

  func applied(to defaults: PanelProcedure) -> PanelProcedure {
    var procedure = defaults
    procedure.rule = PanelRule.allCases.first { $0.name == decide } ?? defaults.rule
    procedure.rounds = rounds.map { UInt8($0) } ?? defaults.rounds
    procedure.seconds = seconds ?? defaults.seconds
    return procedure
  }

  func applied(to defaults: ConsultationOptions) -> ConsultationOptions {
    var options = defaults
    options.graceSeconds = graceSeconds ?? defaults.graceSeconds
    options.minConfidence = minConfidence ?? defaults.minConfidence
    return options
  }
}

/// The fields that change a panel's policy. Those that are omitted keep their values, so that a
/// program that does not know them cannot reset them.
struct RequestedPolicy: Request {
  var samplePercent: Int?
  var textSeconds: UInt32?
  var heartbeatNodes = 0
  var onDisconnect: String?
  var onTruncation: String?
  var usage: String?

  static let fields: [Field<RequestedPolicy>] = [
    Field(
      "samplePercent", .integer(0...100), \.samplePercent,
      "The share of consultations that ask everyone, so that their truths count. Initially 0."),
    Field(
      "textSeconds", .integer(0...Int64(PanelLimits.textSeconds.upperBound)), \.textSeconds,
      "The lifetime of texts after a consultation. Initially 0: that of the space, or 30 days."),
    Field(
      "onDisconnect", .choice(["continue", "cancel"]), \.onDisconnect,
      "The fate of a completion whose clients have been gone for 10 s. Initially continue."),
    Field(
      "onTruncation", .choice(["finish", "error"]), \.onTruncation,
      "Whether truncated drafts give finish_reason length, or 400. Initially finish."),
    Field(
      "usage", .choice(["total", "draft"]), \.usage,
      "Whether a completion's usage covers all model calls, or one draft. Initially total."),
    Field(
      "heartbeatNodes", .integer(0...255), \.heartbeatNodes, defaultValue: "0",
      "The number of nodes that each member polls. If that is all, offline members give 503."),
  ]

  /// Returns `nil` for the defaults, which a definition does not store.
  func applied(to current: PanelPolicy?, with procedure: RequestedProcedure) -> PanelPolicy? {
    var policy = current ?? PanelPolicy()
    policy.options = procedure.applied(to: policy.options)
    policy.samplePercent = samplePercent.map { UInt8($0) } ?? policy.samplePercent
    policy.textSeconds = textSeconds ?? policy.textSeconds
    policy.heartbeatNodes = UInt8(heartbeatNodes)
    policy.cancelsAbandoned = onDisconnect.map { $0 == "cancel" } ?? policy.cancelsAbandoned
    policy.failsTruncated = onTruncation.map { $0 == "error" } ?? policy.failsTruncated
    policy.reportsDraftUsage = usage.map { $0 == "draft" } ?? policy.reportsDraftUsage
    return policy == PanelPolicy() ? nil : policy
  }
}

/// The fields that change how a panel compares drafts. Those that are omitted keep their values.
struct RequestedComparison: Request {
  var derive: String?
  var compare: [String]?
  var calibration: UInt32?

  static let fields: [Field<RequestedComparison>] = [
    Field(
      "derive", .choice(["on", "off"]), \.derive,
      "Whether members derive the short answer of a chat reply with a second call. Initially on."),
    Field(
      "compare",
      .lines(each: PanelComparison.pointerLength, count: PanelComparison.pointerCount),
      \.compare, "The default of requests for the JSON pointers to compare. Empty compares all."),
    Field(
      "calibration", .integer(0...Int64(PanelComparison.calibrations.upperBound)), \.calibration,
      "The number of the calibration. Another number discards the track record."),
  ]

  static func checkPointers(_ pointers: [String]) throws(APIProblem) {
    guard pointers.allSatisfy({ $0.first == "/" }) else {
      throw APIProblem(
        field: "compare", rule: "format", "must list JSON pointers, such as /verdict")
    }
  }

  /// Returns `nil` if the request has none of the fields.
  func applied(to current: PanelComparison) throws(APIProblem) -> PanelComparison? {
    guard derive != nil || compare != nil || calibration != nil else { return nil }
    try Self.checkPointers(compare ?? [])
    var settings = current
    settings.derivesValues = derive.map { $0 == "on" } ?? current.derivesValues
    settings.pointers = compare ?? current.pointers
    settings.calibration = calibration ?? current.calibration
    return settings
  }
}
