internal import SwarmBackend
internal import HandlerKit
internal import Primitives
internal import Records
internal import SwarmState
internal import ExecutionCore
internal import ServiceKit
internal import Operations

extension Endpoint<LedgerHandler> {
  static let changes: [Endpoint] = [
    Endpoint(
      "listLedgerChanges", .init(.get, "/v1/ledger/changes", sdk: "ledger.changes"),
      "Returns the current version of every final row that changed after a cursor.", .open, .ledger,
      policy: .read(of: .swarm),
      problems: [.otherChain, .cursorExpired], LedgerHandler.listChanges),
    Endpoint(
      "getRetention", .init(.get, "/v1/ledger/retention", sdk: "ledger.retention"),
      "Returns the retention period in force, the retention height and the registered exporters.",
      .open, .ledger, policy: .read(of: .swarm), LedgerHandler.getRetention),
    Endpoint(
      "putExporter", .init(.put, "/v1/ledger/exporters/{exporter}", sdk: "ledger.putExporter"),
      "Registers an exporter, or reports its progress. Retention waits for it while it reports.",
      .agentOrOperator, .lane,
      policy: .write(quota: .exempt, right: .read, sessions: .none, audit: .none),
      problems: [.forbidden, .otherChain, .limitReached, .notReady],
      LedgerHandler.putExporter),
    Endpoint(
      "deleteExporter",
      .init(.delete, "/v1/ledger/exporters/{exporter}", sdk: "ledger.deleteExporter"),
      "Unregisters an exporter.", .agentOrOperator, .lane,
      policy: .write(quota: .exempt, right: .read, sessions: .none, audit: .body),
      problems: [.forbidden, .notReady],
      LedgerHandler.deleteExporter),
  ]
}

private struct ChangesRequest: Request {
  var after = "0"
  var limit = 2_000
  var waitSeconds: UInt64 = 0
  var tables: String?
  var omitsText = false
  var version = 1

  static let fields: [Field<ChangesRequest>] = [
    Field(
      "after", .line(1...512), \.after,
      "A cursor from any node; 0 (the default) for everything, or oldest for all that is retained."
    ),
    Field("limit", .integer(1...10_000), \.limit, defaultValue: "2000", "The maximum page size."),
    Field(
      "waitSeconds", .integer(0...30), \.waitSeconds, defaultValue: "0",
      "Seconds to wait if there is no change yet."),
    Field(
      "tables", .line(1...256), \.tables,
      "The tables, separated by commas; by default all of the version."),
    Field(
      "version", .integer(1...2), \.version, defaultValue: "1",
      "2 adds the tables decisions, weights, consultations, calibration, erasures and verdicts."),
    Field("noText", .flag, \.omitsText, "Whether the columns with user text are null."),
  ]

  func selectedTables() throws(APIProblem) -> [FeedTable] {
    guard let names = tables?.split(separator: ",", omittingEmptySubsequences: false) else {
      return version == 1 ? FeedTable.initial : FeedTable.all
    }
    return try names.map { name throws(APIProblem) in
      if let table = FeedTable.all.first(where: { $0.name == String(name).trimmed }) {
        return table
      }
      throw APIProblem(
        field: "query.tables", rule: "choice",
        "must be among \(FeedTable.all.map(\.name).joined(separator: ", "))")
    }
  }
}

private struct ChangeList: DescribedObject {
  let chain: ChainID
  let page: FeedPage

  static var title: String? { "LedgerChanges" }
  static let properties: [Property<ChangeList>] = [
    Property("chain") { $0.chain.digest },
    Property("changes") { RenderedChanges(json: $0.page.changes) },
    Property("next", note: "The cursor for the next request.") { $0.page.next.description },
    Property("height", note: "The height up to which the changes are complete.") {
      max($0.page.next.height, 1) - 1
    },
    Property("head", note: "The last height that this node has executed.") { $0.page.head },
    Property("floor", note: "The height at which this node reports all earlier changes.") {
      $0.page.floor
    },
    Property("more", note: "Whether this node has further changes now.") {
      $0.page.next.height <= $0.page.head
    },
  ]
}

private struct ExporterView: DescribedObject {
  let name: String
  let state: Retention.Exporter
  let isCaughtUp: Bool

  static var title: String? { "Exporter" }
  static let properties: [Property<ExporterView>] = [
    Property("name") { $0.name },
    Property("height", note: "The height up to which it has all changes.") {
      max($0.state.height, 1) - 1
    },
    Property("completeAt", note: "The time up to which it has all changes.") {
      Timestamp($0.state.completeMilliseconds)
    },
    Property("reportedAt") { Timestamp($0.state.reportMilliseconds) },
    Property(
      optional: "caughtUp", note: "Whether nothing has changed since, so it need not report."
    ) { $0.isCaughtUp },
  ]
}

private struct LifetimeView: DescribedObject {
  let lifetime: TableLifetime

  static var title: String? { "TableLifetime" }
  static let properties: [Property<LifetimeView>] = [
    Property("lifetime") { $0.lifetime.rawValue }, Property("tables") { $0.lifetime.tables },
  ]
}

private struct RestoreView: DescribedObject {
  let base: GenesisBase
  let retentionHeight: UInt64

  static var title: String? { "RestoredChain" }
  static let properties: [Property<RestoreView>] = [
    Property("chain") { $0.base.chain.digest },
    Property("height", note: "Its last restored height.") { $0.base.height },
    Property("retentionHeight", note: "Its retention height; 0 if there is none on record.") {
      $0.retentionHeight
    },
  ]
}

private struct RetentionView: DescribedObject {
  let state: Retention
  let seconds: UInt64
  let expired: Int
  let coversAll: Bool
  let base: GenesisBase?

  static var title: String? { "Retention" }
  static let properties: [Property<RetentionView>] = [
    Property("seconds", note: "The period that a quorum of validators has voted for; 0 if off.") {
      $0.seconds
    },
    Property("height", note: "No change at or above this height was removed.") { $0.state.height },
    Property("expiredQuestions", note: "The questions that this node has removed.") { $0.expired },
    Property("exporters") { view in
      view.state.exporters.entries.map {
        ExporterView(name: $0.key, state: $0.value, isCaughtUp: view.state.isCaughtUp($0.value))
      }
    },
    Property(optional: "scope", as: .choice(["questions", "all"])) {
      $0.coversAll ? "all" : "questions"
    },
    Property(optional: "lifetimes", note: "The rule by which the rows of each table leave.") { _ in
      TableLifetime.allCases.map(LifetimeView.init)
    },
    Property(optional: "restoredFrom", note: "The chain that this one was restored from.") { view in
      view.base.map { RestoreView(base: $0, retentionHeight: view.state.restoredHeight ?? 0) }
    },
  ]
}

private struct ProgressRequest: Request {
  var cursor: String?

  static var title: String? { "ExporterProgress" }
  static let fields: [Field<ProgressRequest>] = [
    Field(
      "cursor", .line(1...512), \.cursor,
      "The cursor up to which the changes are durable in the sink; by default the last one.")
  ]
}

private struct ChangedExporter: DescribedObject {
  let name: String

  static var title: String? { "ExporterChanged" }
  static let properties: [Property<ChangedExporter>] = [Property("name") { $0.name }]
}

/// The change feed and its exporters.
extension LedgerHandler {
  private func cursor(_ text: String, field: String) throws(APIProblem) -> ChangeCursor {
    let head = try finalLedger().ledgerHead
    var start = ChangeCursor(on: head.chain)
    if text == "oldest" { start.waivedHeight = head.executedHeight + 1 }
    guard let cursor = text == "0" || text == "oldest" ? start : ChangeCursor(text) else {
      throw APIProblem(field: field, rule: "format", "must be a cursor of the feed, 0 or oldest")
    }
    guard cursor.chain == start.chain else {
      throw APIProblem(
        .otherChain,
        "the cursor is from another swarm, or from before a restore; start again at oldest")
    }
    return cursor
  }

  fileprivate func listChanges(_ request: ChangesRequest) throws(APIProblem) -> Deferred<ChangeList>
  {
    let query = try FeedQuery(
      after: cursor(request.after, field: "query.after"), tables: request.selectedTables(),
      limit: request.limit, omitsText: request.omitsText,
      concealsAnswers: canDeferAnswers && !questions.mayExportConcealedAnswers)
    return try changes(query, until: context.start + .seconds(request.waitSeconds))
  }

  private func changes(_ query: FeedQuery, until deadline: Instant) throws(APIProblem) -> Deferred<
    ChangeList
  > {
    let ledger = try finalLedger()
    return try deferredRead { ledger.changes(query, completion: $0) }.then {
      page throws(APIProblem) in
      guard page.retentionHeight <= max(query.after.height, query.after.waivedHeight) else {
        throw APIProblem(
          .cursorExpired,
          "retention has removed changes below height \(page.retentionHeight) that follow this"
            + " cursor; set after to oldest to accept the gap"
        ).with("retentionHeight", page.retentionHeight)
      }
      let list = ChangeList(chain: ledger.ledgerHead.chain, page: page)
      guard page.isEmpty, page.next.height > page.head, backend.now < deadline else {
        return .now(list)
      }
      // Each long poll holds one page's share of the node's byte budget.
      guard reader.feedPolls < Retention.exportersMax else {
        throw .overloaded(1, "too many requests are waiting for changes")
      }
      let hasChanges: Deferred<Bool?> = .later { done in
        reader.feedPolls += 1
        backend.requestWaits.begin(
          .outcome, on: .executedHeight, until: deadline, isAbandoned: context.isDisconnected
        ) { () -> Bool? in
          guard isServing else { return false }
          return ledger.executedHeight < page.next.height ? nil : true
        } completion: {
          reader.feedPolls -= 1
          done(.success($0))
        }
      }
      return try hasChanges.then { hasChanges throws(APIProblem) in
        if let revocation { throw revocation }
        guard let hasChanges, hasChanges, !context.isDisconnected() else { return .now(list) }
        var next = query
        next.after = page.next
        return try changes(next, until: deadline)
      }
    }
  }

  fileprivate func getRetention() throws(APIProblem) -> Deferred<RetentionView> {
    let state = backend.finalSummary.retention
    let head = try finalLedger().ledgerHead
    return .now(
      RetentionView(
        state: state, seconds: state.seconds(among: head.validators),
        expired: backend.lookUp { $0.tombstoneCount },
        coversAll: state.purgeSeconds(among: head.validators) > 0, base: head.base))
  }

  private func isExporter(named name: String) -> Bool {
    agent.capabilities == .exporter
      && agent.name.unpadded(to: OperationLimits.name.lowerBound) == name
  }

  private func exporterName() throws(APIProblem) -> String {
    let name = context.pathParameters[0]
    guard context.credentials.isOperator || isExporter(named: name) else {
      throw APIProblem(
        .forbidden,
        "this endpoint requires the operator token, or that of an exporter agent with this name")
    }
    guard RetentionOperation.nameBytes.contains(name.utf8.count),
      name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) })
    else {
      throw APIProblem(
        field: "path", rule: "name",
        "an exporter's name has 1 to 64 letters, digits, dots, hyphens or underscores")
    }
    return name
  }

  fileprivate func putExporter(_ request: ProgressRequest) throws(APIProblem) -> Deferred<
    MergedResponse<ChangedExporter, WriteReceipt>
  > {
    let name = try exporterName()
    let ledger = try finalLedger()
    let exporters = backend.finalSummary.retention.exporters
    var height = exporters[name]?.height ?? 0
    if let text = request.cursor { height = try cursor(text, field: "cursor").height }
    guard exporters[name] != nil || exporters.count < Retention.exportersMax else {
      throw APIProblem(.limitReached, "\(exporters.count) exporters are registered; unregister one")
    }
    return try deferredRead { ledger.ledgerBlocks(from: max(height, 1), count: 1, completion: $0) }
      .then {
        blocks throws(APIProblem) in
        try write(
          .report(
            exporter: name, height: height,
            milliseconds: blocks.first?.block.header.timestamp ?? backend.wallMilliseconds),
          of: name, action: "putExporter")
      }
  }

  fileprivate func deleteExporter() throws(APIProblem) -> Deferred<
    MergedResponse<ChangedExporter, WriteReceipt>
  > {
    let name = try exporterName()
    return try write(.unregister(exporter: name), of: name, action: "deleteExporter")
  }

  private func write(_ operation: RetentionOperation, of name: String, action: String)
    throws(APIProblem) -> Deferred<MergedResponse<ChangedExporter, WriteReceipt>>
  {
    var call = self
    // Only the ledger knows exporters, so a lower level would promise nothing.
    call.context.options.consistency = context.options.consistency ?? WriteLevel.final.rawValue
    let response = ChangedExporter(name: name)
    return try call.once(action, about: Array(name.utf8)) { call throws(APIProblem) in
      try call.write([.retention(operation)], to: [], isLimited: false) { call throws(APIProblem) in
        try call.write(operation, of: name, action: action)
      } done: {
        .now(MergedResponse(response, $0))
      }
    } replay: {
      .now(MergedResponse(response, $0.receipt))
    }
  }
}
