import ControlCore
import Primitives
import Records
import Testing
import Wire

@Suite struct SessionTests {
  private func command(
    _ session: UInt64, _ sequence: UInt64, openedAt: UInt64 = 0, below: UInt64 = 1,
    idempotency: UInt64? = nil, _ operation: ControlOperation
  ) -> ControlCommand {
    ControlCommand(
      session: ControlSession(number: session, openedAt: openedAt), sequence: sequence,
      acknowledgedBelow: below, idempotency: idempotency.map { Identifier(high: 0, low: $0) },
      operation: operation)
  }

  @Test func `a retried command returns its original result and changes nothing`() throws {
    var harness = StateHarness()
    let key = try name("k")
    let create = command(7, 1, .put(key: key, value: [1], condition: .mustBeAbsent))
    let first = harness.apply(create)
    #expect(first.outcome == .put(created: 1, formerVersion: 0))
    #expect(harness.apply(create) == first && harness.notices.isEmpty)
    // This still holds after other commands and a snapshot.
    harness.apply(command(7, 2, .delete(key: key)))
    harness.state = try ControlState(snapshot: harness.state.snapshotBytes, through: harness.index)
    #expect(harness.apply(create) == first && harness.entry(key) == nil)
  }

  @Test func `an acknowledged result is dropped, and a late duplicate is stale`() throws {
    var harness = StateHarness()
    let key = try name("k")
    harness.apply(command(7, 1, .put(key: key, value: [1])))
    harness.apply(command(7, 2, below: 2, .put(key: key, value: [2])))
    #expect(harness.state.counts.results == 1)
    let late = harness.apply(command(7, 1, .put(key: key, value: [1])))
    #expect(late.outcome == .refused(.stale) && harness.entry(key)?.value == [2])
  }

  @Test func `an evicted session's command is never applied again`() throws {
    var bounds = ControlBounds()
    bounds.sessions = 2
    var harness = StateHarness(bounds: bounds)
    let key = try name("k")
    let lost = command(1, 1, .put(key: key, value: [1]))
    harness.apply(lost)
    harness.apply(command(2, 1, .put(key: key, value: [2])))
    harness.apply(command(3, 1, .put(key: key, value: [3])))
    #expect(harness.notices.contains(.sessionForgotten(number: 1)))
    #expect(harness.apply(lost).outcome == .refused(.sessionExpired))
    #expect(harness.entry(key)?.value == [3])
    // Nor after a restart from a snapshot.
    harness.state = try ControlState(
      snapshot: harness.state.snapshotBytes, through: harness.index, bounds: bounds)
    #expect(harness.apply(lost).outcome == .refused(.sessionExpired))
    // A newly opened session is accepted.
    let fresh = command(4, 1, openedAt: harness.index, .put(key: key, value: [4]))
    #expect(!harness.apply(fresh).isRefused)
  }

  @Test func `a session that never acknowledges is throttled, not evicted`() throws {
    var bounds = ControlBounds()
    bounds.resultsPerSession = 3
    var harness = StateHarness(bounds: bounds)
    let key = try name("k")
    for sequence in 1...3 as ClosedRange<UInt64> {
      harness.apply(command(1, sequence, .put(key: key, value: [])))
    }
    let fourth = command(1, 4, .put(key: key, value: []))
    #expect(harness.apply(fourth).outcome == .refused(.tooManyUnacknowledged))
    #expect(harness.apply(command(1, 3, .put(key: key, value: []))).revision == 3)
    // The same command succeeds once an acknowledgement frees capacity.
    harness.apply(command(1, 5, below: 3, .delete(key: key)))
    #expect(!harness.apply(fourth).isRefused)
  }

  @Test func `an idempotency key identifies one operation across sessions`() throws {
    var harness = StateHarness()
    let (key, other) = (try name("k"), try name("other"))
    let first = harness.apply(command(1, 1, idempotency: 5, .put(key: key, value: [1])))
    let retry = harness.apply(command(2, 1, idempotency: 5, .put(key: key, value: [1])))
    #expect(retry == first && harness.state.revision == 1)
    #expect(
      harness.apply(command(2, 2, idempotency: 5, .put(key: other, value: [1]))).outcome
        == .refused(.idempotencyReused))
    #expect(harness.apply(command(2, 1, idempotency: 5, .put(key: key, value: [1]))) == first)
    // Refusals are cached too.
    let refused = command(
      1, 2, idempotency: 6, .put(key: key, value: [2], condition: .mustBeAbsent))
    let refusal = harness.apply(refused)
    #expect(refusal.outcome == .refused(.conditionFailed(version: 1)))
    harness.apply(.delete(key: key))
    #expect(
      harness.apply(
        command(2, 3, idempotency: 6, .put(key: key, value: [2], condition: .mustBeAbsent)))
        == refusal)
  }

  @Test func `from version 2, a full idempotency table rejects keys until some expire`()
    throws
  {
    var bounds = ControlBounds()
    bounds.idempotencyKeys = 3
    var harness = StateHarness(bounds: bounds, protocolVersion: 2)
    let key = try name("k")
    for number in 1...3 as ClosedRange<UInt64> {
      harness.apply(command(1, number, idempotency: number, .put(key: key, value: [])))
    }
    let refused = command(1, 4, idempotency: 4, .put(key: key, value: [4]))
    #expect(harness.apply(refused).outcome == .refused(.tooManyNames))
    #expect(harness.state.revision == 3)
    #expect(harness.apply(command(1, 5, idempotency: 1, .put(key: key, value: []))).revision == 1)
    #expect(harness.state.oldestIdempotencyIndex == 1)
    harness.apply(.pruneIdempotency(through: 2))
    #expect(harness.state.oldestIdempotencyIndex == 3)
    harness.state = try ControlState(
      snapshot: harness.state.snapshotBytes, through: harness.index, bounds: bounds)
    #expect(harness.apply(command(2, 1, idempotency: 4, .put(key: key, value: [4]))).revision == 4)
    #expect(harness.apply(command(2, 2, idempotency: 3, .put(key: key, value: []))).revision == 3)
  }

  @Test func `the oldest idempotency keys are evicted first`() throws {
    var bounds = ControlBounds()
    bounds.legacyIdempotencyKeys = 3
    var harness = StateHarness(bounds: bounds)
    let key = try name("k")
    for number in 1...4 as ClosedRange<UInt64> {
      harness.apply(command(1, number, idempotency: number, .put(key: key, value: [])))
    }
    let known = harness.apply(command(1, 5, idempotency: 2, .put(key: key, value: [])))
    #expect(known.revision == 2)
    let unknown = harness.apply(command(1, 6, idempotency: 1, .put(key: key, value: [])))
    #expect(unknown.revision == 5)
  }

  @Test func `inconsistent session fields fail to decode and trap on construction`()
    async throws
  {
    let good = command(7, 3, below: 3, .delete(key: try name("k"))).encoded
    #expect(try ControlCommand(decoding: good).sequence == 3)
    // The bytes after the session's number and index are the sequence and the acknowledgement.
    for (sequence, below) in [(0, 0), (2, 3)] as [(UInt8, UInt8)] {
      var bad = good
      (bad[9], bad[10]) = (sequence, below)
      #expect(throws: (any Error).self) { try ControlCommand(decoding: bad) }
    }
    var unnumbered = good
    for index in 0..<8 { unnumbered[index] = 0 }
    #expect(throws: (any Error).self) { try ControlCommand(decoding: unnumbered) }
    await #expect(processExitsWith: .failure) {
      _ = ControlCommand(sequence: 1, operation: .setSetting(.votersMax, value: 1))
    }
  }
}
