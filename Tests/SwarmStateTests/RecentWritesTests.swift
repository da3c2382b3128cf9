import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Per-agent write rate limits over a sliding window.
@Suite struct RecentWritesTests {
  private static let start: UInt64 = 1_700_000_000_000

  private static func tables(perMinute: UInt64, at milliseconds: UInt64 = start) -> LiveTables {
    var tables = LiveTables()
    tables.recentWrites.limit(to: perMinute)
    tables.recentWrites.advance(to: milliseconds)
    return tables
  }

  private static func write(
    _ agent: AgentID, at milliseconds: UInt64, lane: UInt64 = 1, into tables: inout LiveTables
  ) {
    var rows: [Row] = []
    let definition = CollectionDefinition(name: "counts", policy: .counter, agent: agent)
    tables.apply(
      SwarmOperation.define(definition).encoded, at: Samples.stamp(milliseconds, lane: lane),
      into: &rows)
  }

  @Test func `an agent's write limit depends on its track record`() {
    var tables = RecentWritesTests.tables(perMinute: 100)
    var rows: [Row] = []
    let questions = (0..<200 as Range<UInt64>).map { QuestionID(high: 4, low: $0) }
    func expect(_ limit: UInt64, _ bound: ClosedRange<UInt32>, _ agent: AgentID) {
      let allowance = tables.writeAllowance(of: agent, at: RecentWritesTests.start)
      #expect(allowance?.limit == limit)
      #expect(allowance.map { bound.contains($0.accuracyBound) } == true)
    }
    // An agent without a track record gets the prior's limit.
    expect(180, 200_000...200_000, Samples.alice)
    var operations: [SwarmOperation] = [
      .register(Samples.registration(Samples.judge, capabilities: .all)),
      .register(Samples.registration(Samples.alice, token: 8)),
      .register(Samples.registration(Samples.bob, token: 9)),
    ]
    for question in questions {
      operations += [
        .ask(Samples.posting(question, asker: Samples.judge)),
        .answer(Samples.answer(Samples.alice, to: question)),
        .answer(Samples.answer(Samples.bob, to: question, value: "Lyon")),
        .resolve(Samples.resolution(of: question)),
      ]
    }
    for (number, operation) in operations.enumerated() {
      tables.apply(operation.encoded, at: Samples.stamp(UInt64(number + 1)), into: &rows)
    }
    // (203 − 2·√(203·2 / 206)) / 205 and (3 − 2·√(3·202 / 206)) / 205, in millionths.
    expect(980, 976_546...976_548, Samples.alice)
    expect(100, 0...0, Samples.bob)
  }

  @Test(arguments: 0..<8 as Range<UInt64>)
  func `the last minute's writes count in any arrival order`(seed: UInt64) throws {
    var random = Xoshiro256(seed: seed, purpose: "writes")
    var now = RecentWritesTests.start + random.next(below: 5_000)
    var tables = RecentWritesTests.tables(perMinute: 10, at: now)
    let agents = [Samples.alice, Samples.bob]
    var written: [(agent: Int, step: UInt64)] = []
    /// Counts writes in the current five-second bucket, the eleven before it, or a future one.
    func counted(_ agent: Int, at time: UInt64) -> Int {
      written.count { $0.agent == agent && $0.step + 11 >= time / 5_000 }
    }
    var (throttled, late) = (0, 0)
    for _ in 0..<600 {
      now += random.next(below: random.chance(Ratio(1, in: 100)) ? 90_000 : 1_000)
      tables.recentWrites.advance(to: now)
      let agent = random.next(below: 2)
      // Lanes are at most half a second ahead, but can lag arbitrarily.
      let time = now + 500 - random.next(below: random.chance(Ratio(1, in: 5)) ? 120_000 : 1_000)
      RecentWritesTests.write(agents[agent], at: time, lane: random.next(below: 3), into: &tables)
      written.append((agent, time / 5_000))
      if time + 60_000 < now { late += 1 }
      let allowance = try #require(tables.writeAllowance(of: agents[agent], at: now))
      #expect(allowance.limit == 18)
      #expect(allowance.writeCount == UInt64(counted(agent, at: now)))
      #expect(allowance.remaining == max(0, 18 - counted(agent, at: now)))
      let retryAt = allowance.retryAtMilliseconds
      #expect((retryAt > now) == (allowance.remaining == 0))
      guard retryAt > now else { continue }
      throttled += 1
      #expect(counted(agent, at: retryAt) < 18 && counted(agent, at: retryAt - 1) >= 18)
      #expect(tables.writeAllowance(of: agents[agent], at: retryAt - 1)?.remaining == 0)
      #expect(
        tables.writeAllowance(of: agents[agent], at: retryAt).map { $0.remaining > 0 } == true)
    }
    #expect(throttled > 50 && late > 10)
  }

  @Test func `queued writes count as written now`() throws {
    var tables = RecentWritesTests.tables(perMinute: 10)
    let start = RecentWritesTests.start
    for _ in 0..<17 { RecentWritesTests.write(Samples.alice, at: start, into: &tables) }
    let now = start + 20_000
    tables.recentWrites.advance(to: now)
    #expect(tables.writeAllowance(of: Samples.alice, at: now)?.remaining == 1)
    let one = try #require(tables.writeAllowance(of: Samples.alice, queued: 1, at: now))
    #expect(one.remaining == 0 && one.retryAtMilliseconds == start + 60_000)
    let many = try #require(tables.writeAllowance(of: Samples.alice, queued: 18, at: now))
    #expect(many.writeCount == 35 && many.retryAtMilliseconds == now + 60_000)
  }

  @Test func `a committed answer is not counted again when its node reveals it`() {
    var tables = RecentWritesTests.tables(perMinute: 10)
    let start = RecentWritesTests.start
    let reveal = Samples.reveal
    var rows: [Row] = []
    for (number, operation) in [SwarmOperation.commit(reveal.commitment), .reveal(reveal)]
      .enumerated()
    {
      tables.apply(operation.encoded, at: Samples.stamp(start + UInt64(number)), into: &rows)
    }
    #expect(tables.writeAllowance(of: reveal.posting.agent, at: start)?.writeCount == 1)
  }

  @Test func `registrations are not counted, and nothing is counted without a limit`() {
    var tables = RecentWritesTests.tables(perMinute: 1)
    let start = RecentWritesTests.start
    var rows: [Row] = []
    tables.apply(
      SwarmOperation.register(Samples.registration()).encoded, at: Samples.stamp(start), into: &rows
    )
    #expect(tables.writeAllowance(of: Samples.alice, at: start)?.writeCount == 0)
    RecentWritesTests.write(Samples.alice, at: start + 1, into: &tables)
    #expect(tables.writeAllowance(of: Samples.alice, at: start)?.remaining == 0)
    tables.recentWrites.limit(to: 0)
    #expect(tables.writeAllowance(of: Samples.alice, at: start) == nil)
    RecentWritesTests.write(Samples.alice, at: start + 2, into: &tables)
    tables.recentWrites.limit(to: 1)
    tables.recentWrites.advance(to: start)
    #expect(tables.writeAllowance(of: Samples.alice, at: start)?.writeCount == 0)
  }

  @Test func `counting resumes after the clock is set back`() {
    var tables = RecentWritesTests.tables(perMinute: 10)
    let start = RecentWritesTests.start
    RecentWritesTests.write(Samples.alice, at: start, into: &tables)
    let corrected = start - 3_600_000
    tables.recentWrites.advance(to: corrected)
    #expect(tables.writeAllowance(of: Samples.alice, at: corrected)?.writeCount == 0)
    RecentWritesTests.write(Samples.alice, at: corrected, into: &tables)
    #expect(tables.writeAllowance(of: Samples.alice, at: corrected)?.writeCount == 1)
  }
}
