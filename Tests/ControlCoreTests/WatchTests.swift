import ControlCore
import Primitives
import Records
import Testing

@Suite struct WatchTests {
  private func events(_ response: ControlWatchResponse) -> (records: [ControlEventRecord], UInt64)?
  {
    guard case .events(let records, let through) = response else { return nil }
    return (records, through)
  }

  @Test(arguments: 0..<8 as Range<UInt64>)
  func `a resumed watch sees every event once, in order, in complete revisions`(
    seed: UInt64
  ) throws {
    var generator = CommandGenerator(seed: seed)
    var harness = StateHarness()
    let filter = ControlFilter(
      keyPrefixes: [Array("a/".utf8), Array("b".utf8)], lockPrefixes: [[]], leases: true)
    var all: [ControlEventRecord] = []
    var seen: [ControlEventRecord] = []
    var cursor: UInt64 = 0
    for _ in 0..<500 {
      let before = harness.state.revision
      harness.apply(from: &generator)
      let added = try #require(
        events(harness.state.events(after: before, matching: filter, limit: 10_000)))
      all += added.records
      guard generator.once(in: 20) else { continue }
      repeat {
        let page = try #require(
          events(harness.state.events(after: cursor, matching: filter, limit: 3)))
        #expect(page.1 > cursor || page.1 == harness.state.revision)
        #expect(page.records.allSatisfy { $0.revision > cursor && $0.revision <= page.1 })
        seen += page.records
        cursor = page.1
      } while cursor < harness.state.revision
    }
    #expect(seen == all.filter { $0.revision <= cursor } && seen.count > 40)
  }

  @Test func `a watch that starts before the history floor gets a compacted response`() throws {
    var bounds = ControlBounds()
    bounds.historyEvents = 10
    var harness = StateHarness(bounds: bounds)
    let key = try name("k")
    for number in 0..<25 as Range<UInt8> { harness.apply(.put(key: key, value: [number])) }
    let filter = ControlFilter(keyPrefixes: [[]])
    #expect(harness.state.historyFloor == 15 && harness.state.counts.historyEvents == 10)
    #expect(harness.state.events(after: 14, matching: filter) == .compacted(oldest: 15))
    let rest = try #require(events(harness.state.events(after: 15, matching: filter)))
    #expect(rest.records.map(\.revision) == Array(16...25) && rest.1 == 25)
    // A follower that lags the watch's cursor returns no events yet.
    #expect(harness.state.events(after: 30, matching: filter) == .events([], through: 30))
    let restored = try ControlState(snapshot: harness.state.snapshotBytes, through: 25)
    #expect(restored.events(after: 24, matching: filter) == .compacted(oldest: 25))
    #expect(restored.events(after: 25, matching: filter) == .events([], through: 25))
  }

  @Test func `history is trimmed by complete revisions`() throws {
    var bounds = ControlBounds()
    bounds.historyEvents = 6
    var harness = StateHarness(bounds: bounds)
    let lease = try harness.lease()
    for number in 0..<4 {
      harness.apply(.put(key: try name("k\(number)"), value: [], lease: lease))
    }
    harness.apply(.revokeLease(lease))
    let filter = ControlFilter(keyPrefixes: [[]], leases: true)
    let end = harness.state.revision
    let page = try #require(
      events(harness.state.events(after: end - 1, matching: filter, limit: 1)))
    #expect(page.records.count == 5 && page.1 == end)
    harness.apply(.put(key: try name("k"), value: []))
    // Six events fit the bound; one more evicts the entire revision that revoked the lease.
    #expect(harness.state.counts.historyEvents == 6)
    harness.apply(.put(key: try name("k"), value: []))
    #expect(harness.state.counts.historyEvents == 2 && harness.state.historyFloor == end)
  }

  @Test func `large values evict old events at the byte limit`() throws {
    var harness = StateHarness()
    let value = [UInt8](repeating: 1, count: ControlLimits.valueBytesMax)
    for _ in 0..<300 { harness.apply(.put(key: try name("k"), value: value)) }
    let counts = harness.state.counts
    #expect(counts.historyBytes <= ControlBounds.standard.historyBytes)
    #expect(counts.historyEvents == ControlBounds.standard.historyBytes / (64 + 1 + value.count))
  }

  @Test func `a selective watch scans a bounded number of events per call`() throws {
    var harness = StateHarness()
    for _ in 0..<9_000 { harness.apply(.put(key: try name("k"), value: [])) }
    let filter = ControlFilter(keyPrefixes: [Array("other".utf8)])
    #expect(harness.state.events(after: 0, matching: filter) == .events([], through: 8_192))
    #expect(harness.state.events(after: 8_192, matching: filter) == .events([], through: 9_000))
  }
}
