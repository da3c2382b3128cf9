package import Operations
internal import Primitives
internal import Records

/// The track records of a panel: one for each `RequestKind`, and one for requests that name none.
extension PanelDirectory {
  private static let kinds: [RequestKind?] = [nil] + RequestKind.allCases

  /// Returns the key of a track record. A panel's name has no slash.
  package static func trackRecordKey(_ panel: String, _ kind: RequestKind?) -> String {
    kind.map { "\(panel)/\($0.name)" } ?? panel
  }

  /// Returns the keys of all track records that a panel can have.
  package static func trackRecordKeys(_ panel: String) -> [String] {
    kinds.map { trackRecordKey(panel, $0) }
  }

  /// Returns the truths that vouch for a kind of request.
  package func trackRecord(of panel: PanelDefinition, for kind: RequestKind) -> TrackRecord {
    trackRecord(of: panel, in: TruthScope(kind))
  }

  /// Returns the kind of request for which a panel has the most truths, the first in a tie.
  package func bestKnownKind(of panel: PanelDefinition) -> RequestKind {
    bestKnownKind(of: panel, beside: TruthScope(nil))
  }

  /// Summarizes the truths for a request. While its kind has too few for a confidence, the members
  /// are weighted by the kind that has the most.
  func calibration(of panel: PanelDefinition, under rule: PanelRule, in scope: TruthScope)
    -> Calibration
  {
    let summary = { (scope: TruthScope) in
      trackRecord(of: panel, in: scope).calibration(
        for: rule == .adaptive ? .adaptive : .vote, minimum: panel.minimumAnswers(under: rule))
    }
    var calibration = summary(scope)
    if scope.kind != nil, calibration.truthCount < Calibration.truthsMin {
      calibration.members = summary(scope.with(bestKnownKind(of: panel, beside: scope))).members
    }
    return calibration
  }

  private func trackRecord(of panel: PanelDefinition, in scope: TruthScope) -> TrackRecord {
    let own = trackRecords[Self.trackRecordKey(panel.name, scope.kind)]
    let unclassified = scope.includesUnclassified ? trackRecords[panel.name] : nil
    // A panel that is down has no members.
    let members = panel.members.isEmpty ? (own ?? unclassified)?.members ?? [] : panel.members
    return (unclassified ?? TrackRecord()).projected(onto: members)
      .followed(by: (own ?? TrackRecord()).projected(onto: members))
  }

  private func bestKnownKind(of panel: PanelDefinition, beside scope: TruthScope) -> RequestKind {
    RequestKind.allCases.reduce(.typed) { best, kind in
      let counts = [best, kind].map { trackRecord(of: panel, in: scope.with($0)).samples.count }
      return counts[1] > counts[0] ? kind : best
    }
  }
}
