internal import Merkle
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import SwarmState
internal import Wire

/// The work on consultations that is left for the end of the current block.
struct PanelWork {
  /// The consultations whose rows have to be written.
  var changed: Set<ConsultationID> = []
  /// The consultations that the block has resolved, which the row tree does not show yet.
  var resolved: Set<ConsultationID> = []
  /// The keys of the track records that have to be written.
  var graded: Set<String> = []
  /// The error of a lookup in the row tree, which fails the block.
  var fault: TrieFileError?
}

/// Panels and their consultations.
extension Ledger {
  /// The maximum number of steps that one block times out. The rest wait for the next block.
  private static let timeoutsMax = 1_024

  /// Applies an operation, or changes nothing and returns the reason.
  mutating func execute(_ operation: PanelOperation) -> ResultCode {
    switch operation {
    case .define(let panel): define(panel)
    case .consult(let request): consult(request)
    case .contribute(let contribution): add(contribution)
    case .resolve(let resolution): resolve(resolution)
    case .cancel(let cancellation): cancel(cancellation)
    case .remove(let removal): remove(removal)
    }
  }

  /// Ends the steps that are complete or late, and writes each changed consultation once.
  mutating func advanceConsultations() throws(ExecutionError) {
    if let fault = panelWork.fault { throw .unreadable(fault) }
    let overdueIDs = summary.panels.expired(at: deadlineCutoff, limit: Self.timeoutsMax)
    for id in panelWork.changed.union(overdueIDs).sorted() {
      guard var consultation = summary.panels.open[id] else {
        preconditionFailure("consultation \(id) ended before its block did")
      }
      if advance(&consultation) { summary.updatePanels { $0.update(consultation) } }
      if consultation.end != nil {
        put(Row(removing: [.bytes(id.bytes)], from: PanelTables.open))
        putVerdict(on: consultation)
      }
      put(PanelTables.row(of: consultation))
    }
    for name in panelWork.graded.sorted() {
      put(
        Row(
          PanelTables.trackRecord,
          [.text(name), .bytes(summary.panels.trackRecords[name]?.encoded ?? [])]))
    }
    panelWork = PanelWork()
  }

  /// Advances a consultation if it is due, past every step that asks only members that are gone.
  /// Returns whether it has changed.
  private func advance(_ consultation: inout Consultation) -> Bool {
    var hasChanged = consultation.passMembers(where: isGone)
    while consultation.isDue(at: deadlineCutoff) {
      consultation.advance(at: timestamp)
      hasChanged = true
      guard consultation.passMembers(where: isGone) else { break }
    }
    return hasChanged
  }

  mutating func restorePanel(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(PanelTables.panel)
    guard case .panel(.define(let panel))? = SwarmOperation.validated(try columns.bytes(1)) else {
      throw columns.badValue(1)
    }
    summary.updatePanels { $0.define(panel) }
  }

  mutating func restoreTrackRecord(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(PanelTables.trackRecord)
    // Any decoding failure is reported as an invalid column.
    guard let record = try? TrackRecord(decoding: try columns.bytes(1)) else {
      throw columns.badValue(1)
    }
    // order: the columns are an array.
    guard case .text(let name) = columns.row.values[0] else { throw columns.badValue(0) }
    summary.updatePanels { $0.update(record, of: name) }
  }

  mutating func restoreComparison(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(PanelTables.comparison)
    guard case .text(let name) = columns.row[0] else { throw columns.badValue(0) }
    guard case .text(let pointerLines) = columns.row[2] else { throw columns.badValue(2) }
    var settings = PanelComparison()
    settings.derivesValues = try columns.count(1, limit: 1) == 1
    settings.pointerLines = pointerLines
    settings.calibration = UInt32(try columns.count(3, limit: Int64(UInt32.max)))
    let since = UInt64(try columns.count(4))
    summary.updatePanels { $0.update(settings, of: name, since: since) }
  }

  mutating func restoreConsultation(_ row: Row) throws(RestoreError) {
    let consultation = try PanelTables.consultation(row)
    summary.updatePanels { $0.update(consultation) }
  }

  private mutating func define(_ panel: PanelDefinition) -> ResultCode {
    let authorization = authorize(panel.owner, .ask)
    guard authorization == .accepted else { return authorization }
    if let existing = summary.panels.panels[panel.name] {
      guard existing.owner == panel.owner else { return .notAllowed }
    } else if !summary.panels.hasCapacity(forPanelOf: panel.owner) {
      return .limitReached
    }
    let isNew = summary.panels.panels[panel.name] == nil
    let storesDefaults = isNew && classifiesRequests
    if panel.comparison != nil || storesDefaults {
      configure(panel.name, with: panel.comparison ?? PanelComparison())
    }
    summary.updatePanels { $0.define(panel.stored) }
    let bytes = SwarmOperation.panel(.define(panel.stored)).encoded
    put(Row(PanelTables.panel, [.text(panel.name), .bytes(bytes)]))
    return .accepted
  }

  private mutating func configure(_ name: String, with settings: PanelComparison) {
    var since = summary.panels.comparisons[name]?.since ?? 0
    if settings.calibration != summary.panels.comparison(of: name).calibration {
      removeTrackRecords(of: name)
      since = timestamp
    }
    summary.updatePanels { [since] in $0.update(settings, of: name, since: since) }
    put(
      Row(
        PanelTables.comparison,
        [
          .text(name), .integer(settings.derivesValues ? 1 : 0), .text(settings.pointerLines),
          .integer(Int64(settings.calibration)), .integer(Int64(since)),
        ]))
  }

  private mutating func removeTrackRecords(of name: String) {
    for key in PanelDirectory.trackRecordKeys(name) where summary.panels.trackRecords.contains(key)
    {
      panelWork.graded.remove(key)
      put(Row(removing: [.text(key)], from: PanelTables.trackRecord))
    }
    summary.updatePanels { $0.removeTrackRecords(of: name) }
  }

  private mutating func remove(_ removal: PanelRemoval) -> ResultCode {
    let name = removal.name
    guard summary.panels.panels[name]?.owner == removal.owner, isGone(removal.owner) else {
      return .notAllowed
    }
    for id in summary.panels.openIDs(of: name) {
      var cancellation = ConsultationCancellation()
      cancellation.consultation = id
      cancellation.agent = removal.owner
      _ = cancel(cancellation)
    }
    removeTrackRecords(of: name)
    summary.updatePanels { $0.remove(name) }
    panelSerials[name] = nil
    for table in [PanelTables.panel, PanelTables.comparison, Ledger.serialSchema] {
      put(Row(removing: [.text(name)], from: table))
    }
    return .accepted
  }

  private mutating func consult(_ request: ConsultationRequest) -> ResultCode {
    guard summary.panels.open[request.id] == nil, outcomeDigest(of: request.id) == nil else {
      return .exists
    }
    let authorization = authorize(request.asker, .ask)
    guard authorization == .accepted else { return authorization }
    guard let panel = summary.panels.panels[request.panel], panel.admits(request.asker),
      panel.space == request.space
    else { return .notAllowed }
    guard summary.panels.openIDs(of: panel.name).count < PanelLimits.openMax else {
      return .limitReached
    }
    let scope = TruthScope(kind(of: request), sharesUnclassified: !confinesUnclassifiedTruths)
    summary.updatePanels { [timestamp] in $0.open(request, to: panel, in: scope, at: timestamp) }
    panelWork.changed.insert(request.id)
    index(request, isResolved: false)
    let ids = [request.asker.bytes, request.fingerprint.bytes, request.id.bytes]
    put(Row(PanelTables.request, ids.map { .bytes($0) }))
    return .accepted
  }

  private mutating func add(_ contribution: Contribution) -> ResultCode {
    guard var consultation = summary.panels.open[contribution.consultation] else { return .closed }
    switch consultation.refusal(of: contribution) {
    case .wrongStep?: return .closed
    case .notAsked?: return .notAllowed
    case .repeated?: return .exists
    case .malformed?: return .notAChoice
    case nil:
      consultation.add(contribution)
      update(consultation)
      return .accepted
    }
  }

  private mutating func resolve(_ resolution: ConsultationResolution) -> ResultCode {
    // A witness that does not decode identifies no consultation.
    guard var consultation = try? Consultation(decoding: resolution.witness),
      let digest = outcomeDigest(of: consultation.request.id)
    else { return .unknownQuestion }
    guard digest == PanelTables.row(of: consultation).digest,
      !panelWork.resolved.contains(consultation.request.id)
    else { return .exists }
    guard consultation.resolve(resolution) else { return .notAllowed }
    panelWork.resolved.insert(consultation.request.id)
    put(PanelTables.row(of: consultation))
    if let row = PanelTables.aliasRow(of: consultation) { put(row) }
    index(consultation.request, isResolved: true)
    if calibratesPanels, consultation.isSample {
      learn(from: consultation)
    }
    return .accepted
  }

  private mutating func learn(from consultation: Consultation) {
    let name = consultation.panel.name
    let calibrationStart = summary.panels.comparisons[name]?.since ?? 0
    // The panel may have been removed since, and its name taken by another owner.
    guard let panel = summary.panels.panels[name], panel.owner == consultation.panel.owner,
      consultation.steps[0].start >= calibrationStart
    else { return }
    let key = PanelDirectory.trackRecordKey(name, kind(of: consultation.request))
    var record = summary.panels.trackRecords[key] ?? TrackRecord()
    record.add(consultation, among: panel.members)
    summary.updatePanels { $0.update(record, of: key) }
    panelWork.graded.insert(key)
  }

  /// A signing client names a kind under any protocol version.
  private func kind(of request: ConsultationRequest) -> RequestKind? {
    classifiesRequests ? request.kind : nil
  }

  private mutating func cancel(_ cancellation: ConsultationCancellation) -> ResultCode {
    guard var consultation = summary.panels.open[cancellation.consultation] else { return .closed }
    guard consultation.cancel(cancellation) else { return .notAllowed }
    update(consultation)
    return .accepted
  }

  mutating func update(_ consultation: Consultation) {
    summary.updatePanels { $0.update(consultation) }
    panelWork.changed.insert(consultation.request.id)
  }

  private mutating func index(_ request: ConsultationRequest, isResolved: Bool) {
    let list: [ColumnValue] = [.text(request.panel), .integer(isResolved ? 1 : 0)]
    put(
      Row(
        PanelTables.index, list + [.integer(-Int64(clamping: timestamp)), .bytes(request.id.bytes)])
    )
  }

  /// The digest of a finished consultation's row after the previous block.
  private mutating func outcomeDigest(of id: ConsultationID) -> Digest? {
    do throws(TrieFileError) {
      return try trie.value(of: Row.trieKey(table: PanelTables.outcome.number, [.bytes(id.bytes)]))
    } catch {
      panelWork.fault = error
      return nil
    }
  }
}
