import ControlCore
import Primitives
import Testing

@Suite struct EquivalenceTests {
  /// Bounds small enough for random commands to reach.
  static let small: ControlBounds = {
    var bounds = ControlBounds()
    bounds.storeBytes = 160
    bounds.keyCount = 6
    bounds.leases = 5
    bounds.attachmentsPerLease = 4
    bounds.locks = 4
    bounds.waiters = 4
    bounds.sessions = 4
    bounds.resultsPerSession = 6
    bounds.results = 15
    bounds.legacyIdempotencyKeys = 10
    bounds.idempotencyKeys = 12
    bounds.historyEvents = 60
    bounds.historyBytes = 5_000
    return bounds
  }()

  private static let everything = ControlFilter(keyPrefixes: [[]], lockPrefixes: [[]], leases: true)

  private func expectEqual(_ state: ControlState, _ reference: ReferenceState) {
    #expect(state.brokenInvariant == nil)
    #expect(state.revision == reference.revision)
    let keys = reference.keys.sorted { $0.name.lexicographicallyPrecedes($1.name) }
    let entries = keys.compactMap { key in
      ControlName(validating: key.name).map {
        ControlEntry(
          key: $0, value: key.value, version: key.version, created: key.created,
          lease: LeaseID(key.lease), owner: key.owner)
      }
    }
    #expect(state.evaluate(.list(prefix: [])).content == .entries(entries, more: false))
    let leases = reference.leases.sorted { $0.key < $1.key }.compactMap { lease in
      LeaseID(lease.key).map {
        ControlLease(
          id: $0, ttlMilliseconds: lease.value.ttl, renewals: lease.value.renewals,
          attachments: UInt32(reference.attachments(lease.key)), owner: lease.value.owner)
      }
    }
    #expect(state.leases == leases)
    let locks = reference.locks.sorted { $0.name.lexicographicallyPrecedes($1.name) }
      .compactMap { lock in
        let queue = lock.queue.compactMap { LeaseID($0) }
        return ControlName(validating: lock.name).map {
          ControlLock(
            name: $0, holder: queue[0], token: lock.token, waiters: Array(queue.dropFirst()))
        }
      }
    #expect(state.evaluate(.locks(prefix: [])).content == .locks(locks, more: false))
    let members = reference.roles.sorted { $0.key < $1.key }
    #expect(state.members == members.map { ControlMember(node: $0.key, role: $0.value) })
    for setting in ControlSetting.allCases {
      #expect(state.settings[setting] == reference.settings[setting] ?? setting.defaultValue)
    }
    #expect(state.counts.storeBytes == reference.bytes)
    #expect(state.counts.sessions == reference.sessions.count)
    #expect(state.counts.idempotencyKeys == reference.idempotencyEntries.count)
    let later = reference.events.filter { $0.revision > state.historyFloor }
    #expect(
      state.events(after: state.historyFloor, matching: EquivalenceTests.everything)
        == .events(later, through: reference.revision))
  }

  /// Returns the kinds of outcome. `upgrades` has the protocol version that starts at a round.
  @discardableResult
  private func run(
    _ bounds: ControlBounds, seed: UInt64, commands: Int, upgrades: [Int: UInt64] = [:]
  ) throws -> Set<String> {
    var kinds: Set<String> = []
    var generator = CommandGenerator(seed: seed)
    var state = ControlState(bounds: bounds, protocolVersion: 1)
    var reference = ReferenceState(bounds: bounds)
    // A replica that never starts from a snapshot.
    var replica = state
    var (notices, index): ([ControlNotice], UInt64) = ([], 0)
    for round in 0..<commands {
      index += generator.once(in: 10) ? 3 : 1
      let upgrade = upgrades[round].map {
        ControlCommand(operation: .setSetting(.rules, value: $0))
      }
      let command = upgrade ?? generator.next(index: index)
      notices.removeAll()
      let result = state.apply(command, index: index, into: &notices)
      let expected = reference.apply(command, index: index)
      #expect(result == expected, "\(command) at \(index)")
      kinds.insert(EquivalenceTests.kind(result.outcome))
      generator.observe(result, of: command, at: index)
      var replicaNotices: [ControlNotice] = []
      #expect(replica.apply(command, index: index, into: &replicaNotices) == result)
      #expect(replicaNotices == notices)
      if round % 25 == 24 { expectEqual(state, reference) }
      if generator.once(in: 40) {
        let bytes = state.snapshotBytes
        #expect(bytes == replica.snapshotBytes)
        state = try ControlState(snapshot: bytes, through: index, bounds: bounds)
        #expect(state.historyFloor == state.revision)
        #expect(state.snapshotBytes == bytes && state.digest == replica.digest)
      }
    }
    expectEqual(state, reference)
    expectEqual(replica, reference)
    #expect(state.snapshotBytes == replica.snapshotBytes)
    return kinds
  }

  @Test func `the commands of agents match the reference model across the upgrade`() throws {
    let refusals: Set = ["foreignLease", "leasedKey", "operatorKey"]
    var kinds: Set<String> = []
    for seed in 200..<208 as Range<UInt64> {
      kinds.formUnion(try run(.standard, seed: seed, commands: 600, upgrades: [0: 9, 200: 10]))
    }
    #expect(kinds.isSuperset(of: refusals))
    #expect(
      try run(.standard, seed: 200, commands: 300, upgrades: [0: 9]).isDisjoint(with: refusals))
  }

  @Test(arguments: 0..<16 as Range<UInt64>)
  func `the state matches the reference model at its bounds`(seed: UInt64) throws {
    try run(EquivalenceTests.small, seed: seed, commands: 500)
  }

  @Test(arguments: 100..<108 as Range<UInt64>)
  func `the state matches the reference model far from its bounds`(seed: UInt64) throws {
    try run(.standard, seed: seed, commands: 500)
  }

  /// Returns the case name of an outcome or its refusal.
  private static func kind(_ outcome: ControlOutcome) -> String {
    let shown: String
    if case .refused(let refusal) = outcome {
      shown = "\(refusal)"
    } else {
      shown = "\(outcome)"
    }
    return String(shown.prefix { $0 != "(" })
  }

  @Test func `the random commands cover every outcome and every refusal but one`() {
    var kinds: Set<String> = []
    var noticeKinds: Set<String> = []
    for seed in 0..<16 as Range<UInt64> {
      var generator = CommandGenerator(seed: seed)
      var state = ControlState(bounds: EquivalenceTests.small, protocolVersion: 1)
      for index in 1...500 as ClosedRange<UInt64> {
        var notices: [ControlNotice] = []
        let command = generator.next(index: index)
        let result = state.apply(command, index: index, into: &notices)
        generator.observe(result, of: command, at: index)
        kinds.insert(EquivalenceTests.kind(result.outcome))
        for notice in notices { noticeKinds.insert(String("\(notice)".prefix { $0 != "(" })) }
      }
    }
    let outcomes: Set = [
      "put", "deleted", "leaseGranted", "leaseRenewed", "leaseEnded", "lockHeld", "lockQueued",
      "lockReleased", "waitCancelled", "memberChanged", "settingChanged", "unchanged",
    ]
    // Not `tooManyMembers`, which has a test of its own.
    let refusals: Set = [
      "conditionFailed", "storeFull", "leaseUnknown", "leaseOutOfRange", "tooManyLeases",
      "leaseFull", "lockTaken", "tooManyWaiters", "notHolder", "staleToken", "memberRemoved",
      "lastVoter", "settingOutOfRange", "idempotencyReused", "stale", "sessionExpired",
      "tooManyUnacknowledged", "tooManyNames",
    ]
    #expect(kinds == outcomes.union(refusals))
    #expect(
      noticeKinds == [
        "eventsAdded", "lockGranted", "waitEnded", "leaseArmed", "leaseGone", "memberChanged",
        "settingChanged", "sessionForgotten", "waitArmed",
      ])
  }

  @Test func `equal states with different histories have identical snapshots`() throws {
    let names = CommandGenerator.names
    var forward = ControlState()
    var backward = ControlState()
    var notices: [ControlNotice] = []
    // Both end with the same versions: all keys are written and deleted in different orders first.
    for (number, name) in (names + names.reversed()).enumerated() {
      let index = UInt64(number + 1)
      let isDeletion = number >= names.count
      let other = isDeletion ? name : names.reversed()[number]
      _ = forward.apply(
        ControlCommand(
          operation: isDeletion ? .delete(key: name) : .put(key: name, value: [1])),
        index: index, into: &notices)
      _ = backward.apply(
        ControlCommand(
          operation: isDeletion ? .delete(key: other) : .put(key: other, value: [2])),
        index: index, into: &notices)
    }
    #expect(forward.revision == backward.revision && forward.counts.keys == 0)
    for (number, name) in names.enumerated() {
      let put = ControlCommand(operation: .put(key: name, value: [3]))
      let index = UInt64(100 + number)
      #expect(
        forward.apply(put, index: index, into: &notices)
          == backward.apply(put, index: index, into: &notices))
    }
    #expect(forward.snapshotBytes == backward.snapshotBytes)
    #expect(forward.digest == backward.digest)
    _ = forward.apply(
      ControlCommand(operation: .delete(key: names[0])), index: 200, into: &notices)
    #expect(forward.digest != backward.digest)
  }
}
