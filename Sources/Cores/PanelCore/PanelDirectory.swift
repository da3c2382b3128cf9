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
  package private(set) var trackRecords = ChunkedMap<String, TrackRecord>()
  /// A cache, since replaying a track record costs more than all else in a consultation.
  private var calibrations = ChunkedMap<String, [PanelRule: Calibration]>()
  private var openByPanel = ChunkedMap<String, [ConsultationID]>()
  private var deadlines = ChunkedMap<Entry, Void>()

  /// The starts of the current steps, latest first.
  private var starts = ChunkedMap<Entry, Void>()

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

  /// Removes a panel and its track record.
  package mutating func remove(_ name: String) {
    panels[name] = nil
    trackRecords[name] = nil
    calibrations[name] = nil
    version += 1
  }

  /// Replaces a panel's track record.
  package mutating func update(_ record: TrackRecord, of panel: String) {
    trackRecords[panel] = record
    calibrations[panel] = nil
  }

  /// Opens a consultation with the calibration of its panel.
  package mutating func open(
    _ request: ConsultationRequest, to panel: PanelDefinition, at time: UInt64
  ) {
    let rule = request.procedure.rule
    var cached = calibrations[panel.name] ?? [:]
    if request.isCalibrated, cached[rule] == nil, let record = trackRecords[panel.name] {
      cached[rule] = record.projected(onto: panel.members).calibration(
        for: rule == .adaptive ? .adaptive : .vote, minimum: panel.minimumAnswers(under: rule))
      calibrations[panel.name] = cached
    }
    update(Consultation(request, to: panel, calibration: cached[rule], at: time))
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
