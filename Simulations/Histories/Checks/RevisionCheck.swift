/// A checker of revision order across keys, which per-key checks cannot see.
///
/// Versions are revisions of the whole control plane, one per change. A write called after any
/// client observed revision `r` has a revision above `r`, regardless of its key.
package enum RevisionCheck {
  /// Checks the whole history.
  package static func check(_ history: History) -> HistoryViolations {
    var violations = HistoryViolations()
    var observations: [(at: UInt64, revision: UInt64, record: Int)] = []
    var writes: [(call: UInt64, revision: UInt64, record: Int)] = []
    for (index, record) in history.records.enumerated() {
      guard let returned = record.returned else { continue }
      if let revision = record.writtenVersion { writes.append((record.call, revision, index)) }
      if let revision = record.observedVersion { observations.append((returned, revision, index)) }
    }
    observations.sort { ($0.at, $0.record) < ($1.at, $1.record) }
    writes.sort { ($0.call, $0.record) < ($1.call, $1.record) }
    var next = 0
    var highest: (revision: UInt64, record: Int)?
    for write in writes {
      while next < observations.count, observations[next].at < write.call {
        let highestRevision = highest?.revision ?? 0
        if observations[next].revision > highestRevision {
          highest = (observations[next].revision, observations[next].record)
        }
        next += 1
      }
      let record = history.records[write.record]
      if let highest, highest.revision >= write.revision {
        let before = history.records[highest.record]
        violations.add(
          .revisionOrder, record.key,
          "\(record.summary), called after \"\(before.key)\" was at \(before.summary)")
      }
    }
    writes.sort { ($0.revision, $0.record) < ($1.revision, $1.record) }
    for (left, right) in zip(writes, writes.dropFirst()) where left.revision == right.revision {
      let (one, other) = (history.records[left.record], history.records[right.record])
      violations.add(
        .revisionOrder, other.key,
        "revision \(left.revision) twice: \(other.summary), and \"\(one.key)\": \(one.summary)")
    }
    return violations
  }
}

extension HistoryRecord {
  /// The revision at which this operation changed its key, if the response reported one.
  var writtenVersion: UInt64? {
    switch result {
    case .written(let version): version
    case .deleted(let version): version
    case .unknown, .refused, .absent, .value, .conflict, .acquired, .held, .released, .lost,
      .observed:
      nil
    }
  }

  /// A revision that existed when the client received the response.
  var observedVersion: UInt64? {
    switch result {
    case .written(let version), .value(_, let version), .conflict(let version): version
    case .deleted(let version): version
    case .observed(_, let events): events.last?.revision
    case .unknown, .refused, .absent, .acquired, .held, .released, .lost: nil
    }
  }
}
