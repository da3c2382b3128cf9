/// A checker of mutual exclusion and increasing fencing tokens.
///
/// A client that released a lock held it from the response to `lock` until the call of `unlock`.
/// Otherwise its lease may have expired at an unknown time, and only the token fences it off.
/// Locking again while holding the lock returns the same token and is not a second hold.
package enum LockCheck {
  private struct Hold {
    let token: UInt64
    let grant: Int
    let call: UInt64
    let grantedAt: UInt64
    /// The call time of the acknowledged `unlock`.
    var heldUntil: UInt64?
  }

  /// Checks every lock of the history.
  package static func check(_ history: History) -> HistoryViolations {
    var violations = HistoryViolations()
    var lockIndices: [[UInt8]: Int] = [:]
    var locks: [(name: String, grants: [Int], releases: [Int])] = []
    for (index, record) in history.records.enumerated() {
      let isGrant: Bool
      switch (record.operation, record.result) {
      case (.lock, .acquired): isGrant = true
      case (.unlock, .released): isGrant = false
      default: continue
      }
      let name = Array(record.key.utf8)
      let lockIndex = lockIndices[name] ?? locks.count
      if lockIndex == locks.count {
        lockIndices[name] = lockIndex
        locks.append((record.key, [], []))
      }
      if isGrant {
        locks[lockIndex].grants.append(index)
      } else {
        locks[lockIndex].releases.append(index)
      }
    }
    for lock in locks { check(lock, history.records, &violations) }
    return violations
  }

  private static func check(
    _ lock: (name: String, grants: [Int], releases: [Int]), _ records: [HistoryRecord],
    _ violations: inout HistoryViolations
  ) {
    var holds = lock.grants.compactMap { index -> Hold? in
      guard case .acquired(let token) = records[index].result,
        let grantedAt = records[index].returned
      else { return nil }
      return Hold(token: token, grant: index, call: records[index].call, grantedAt: grantedAt)
    }
    holds.sort { ($0.token, $0.grant) < ($1.token, $1.grant) }
    matchReleases(lock.releases, of: &holds, records)
    for (left, right) in zip(holds, holds.dropFirst()) where left.token == right.token {
      let (one, other) = (records[left.grant], records[right.grant])
      // A holder that locks again receives its current token.
      guard one.client != other.client else { continue }
      violations.add(
        .tokenOrder, lock.name,
        "token \(left.token) twice: \(one.summary); \(other.summary)")
    }
    var latest: Hold?
    var longest: Hold?
    for hold in holds {
      if let latest, latest.token < hold.token, latest.call > hold.grantedAt {
        violations.add(
          .tokenOrder, lock.name,
          "\(records[latest.grant].summary), after \(records[hold.grant].summary)")
      }
      if let longest, longest.token < hold.token, let end = longest.heldUntil, end > hold.grantedAt
      {
        let until = Milliseconds.text(end, decimals: 3)
        violations.add(
          .lockOverlap, lock.name,
          "\(records[hold.grant].summary), while token \(longest.token) was held until \(until)")
      }
      if hold.call > latest?.call ?? 0 { latest = hold }
      if hold.heldUntil ?? 0 > longest?.heldUntil ?? 0 { longest = hold }
    }
  }

  /// Matches each acknowledged release to the hold with its token.
  private static func matchReleases(
    _ releases: [Int], of holds: inout [Hold], _ records: [HistoryRecord]
  ) {
    for index in releases {
      guard case .unlock(let token) = records[index].operation else { continue }
      var (low, high) = (0, holds.count)
      while low < high {
        let middle = (low + high) / 2
        if holds[middle].token < token { low = middle + 1 } else { high = middle }
      }
      guard low < holds.count, holds[low].token == token else { continue }
      holds[low].heldUntil = max(holds[low].heldUntil ?? 0, records[index].call)
    }
  }
}
