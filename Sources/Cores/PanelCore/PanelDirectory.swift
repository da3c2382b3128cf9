package import Operations
package import Primitives
package import Records

/// The panels of a swarm and their open consultations. Copies share their storage.
package struct PanelDirectory: Sendable {
  /// The definitions by name, deleted panels included.
  package private(set) var panels = ChunkedMap<String, PanelDefinition>()
  /// The open consultations.
  package private(set) var open = ChunkedMap<ConsultationID, Consultation>()
  /// A counter of changes, local to this process.
  package private(set) var version = 0
  /// The time of the latest change of a step that this process has executed.
  package private(set) var changedAt: UInt64 = 0
  /// The track records by `trackRecordKey`.
  package private(set) var trackRecords = ChunkedMap<String, TrackRecord>()
  /// The settings of the panels that have a row of them, and the block time
  /// at which their calibration began.
  package private(set) var comparisons = ChunkedMap<
    String, (settings: PanelComparison, since: UInt64)
  >()
  /// A cache, since replaying a track record costs more than all else in a consultation.
  private var calibrations = ChunkedMap<String, [CalibrationKey: Calibration]>()
  private var openByPanel = ChunkedMap<String, [ConsultationID]>()
  private var deadlines = ChunkedMap<Entry, Void>()

  /// The starts of the current steps, latest first.
  private var starts = ChunkedMap<Entry, Void>()

  private struct CalibrationKey: Hashable {
    let rule: PanelRule
    let scope: TruthScope
  }

  private struct Entry: Comparable {
    let time: UInt64
    let id: ConsultationID

    static func < (left: Entry, right: Entry) -> Bool {
      (left.time, left.id) < (right.time, right.id)
    }
  }

  package init() {}

  /// The earliest deadline of a step.
  package var nextDeadline: UInt64? { deadlines.first?.key.time }

  /// The open consultations of a panel, in no defined order.
  package func openIDs(of panel: String) -> [ConsultationID] { openByPanel[panel] ?? [] }

  /// The first consultations whose deadline is before a time.
  package func expired(at time: UInt64, limit: Int) -> [ConsultationID] {
    deadlines.prefix(limit).prefix { $0.key.time < time }.map(\.key.id)
  }

  /// The consultations whose current step began after a time.
  package func started(after time: UInt64) -> [ConsultationID] {
    starts.prefix { ~$0.key.time > time }.map(\.key.id)
  }

  /// The panels that an agent may ask. O(panels).
  package func panels(askableBy agent: AgentID) -> [PanelDefinition] {
    panels.lazy.map(\.value).filter { $0.admits(agent) }
  }

  /// Whether an agent may define another panel. O(panels).
  package func hasCapacity(forPanelOf owner: AgentID) -> Bool {
    panels.count < PanelLimits.panelsMax
      && panels.count(where: { $0.value.owner == owner }) < PanelLimits.panelsPerOwnerMax
  }

  /// Adds or replaces a definition.
  package mutating func define(_ panel: PanelDefinition) {
    panels[panel.name] = panel
    calibrations[panel.name] = nil
    version += 1
  }

  /// Returns the settings by which a panel compares drafts.
  package func comparison(of name: String) -> PanelComparison {
    comparisons[name]?.settings ?? PanelComparison()
  }

  /// Replaces the settings by which a panel compares drafts.
  package mutating func update(_ settings: PanelComparison, of name: String, since time: UInt64) {
    comparisons[name] = (settings, time)
    version += 1
  }

  /// Removes a panel, its settings and its track records.
  package mutating func remove(_ name: String) {
    panels[name] = nil
    comparisons[name] = nil
    removeTrackRecords(of: name)
    version += 1
  }

  /// Removes all track records of a panel.
  package mutating func removeTrackRecords(of name: String) {
    for key in Self.trackRecordKeys(name) { trackRecords[key] = nil }
    calibrations[name] = nil
  }

  /// Replaces the track record that has a `trackRecordKey`.
  package mutating func update(_ record: TrackRecord, of key: String) {
    trackRecords[key] = record
    calibrations[String(key.prefix { $0 != "/" })] = nil
  }

  /// Opens a consultation with the calibration of its panel for a kind of request.
  package mutating func open(
    _ request: ConsultationRequest, to panel: PanelDefinition,
    in scope: TruthScope = TruthScope(nil),
    at time: UInt64
  ) {
    let key = CalibrationKey(rule: request.procedure.rule, scope: scope)
    var cached = calibrations[panel.name] ?? [:]
    if request.isCalibrated, cached[key] == nil {
      cached[key] = calibration(of: panel, under: key.rule, in: scope)
      calibrations[panel.name] = cached
    }
    update(Consultation(request, to: panel, calibration: cached[key], at: time))
  }

  /// Stores the new state of a consultation, or removes one that has ended.
  package mutating func update(_ consultation: Consultation) {
    let (id, name) = (consultation.request.id, consultation.panel.name)
    version += 1
    changedAt = max(changedAt, consultation.end ?? consultation.step.changedAt)
    if let old = open[id] {
      index(old, isPresent: false)
    } else {
      openByPanel[name] = openIDs(of: name) + [id]
    }
    if consultation.end == nil {
      open[id] = consultation
      index(consultation, isPresent: true)
    } else {
      open[id] = nil
      openByPanel[name] = openIDs(of: name).filter { $0 != id }
    }
    precondition(open.count == deadlines.count, "\(open.count) open, \(deadlines.count) deadlines")
  }

  private mutating func index(_ consultation: Consultation, isPresent: Bool) {
    let id = consultation.request.id
    deadlines[Entry(time: consultation.timeout, id: id)] = isPresent ? () : nil
    starts[Entry(time: ~consultation.step.changedAt, id: id)] = isPresent ? () : nil
  }
}
