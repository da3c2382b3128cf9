import FeedCore
import Primitives
import Records
import Testing

/// Tests of resuming subscribers from a cursor, and of resets that make them list again.
@Suite struct FeedReaderTests {
  private let one = FeedReaderTests.lane(1)
  private let two = FeedReaderTests.lane(2)

  private static func lane(_ number: UInt64) -> LaneID {
    LaneID(digest: Digest(words: number << 32, 0, 0, number))
  }

  private func frontier(_ numbers: [(LaneID, UInt64)]) -> Frontier {
    numbers.reduce(into: Frontier()) { $0[$1.0] = $1.1 }
  }

  private func position(_ numbers: [(LaneID, UInt64)], height: UInt64 = 0) -> SwarmPosition {
    var position = SwarmPosition()
    for (lane, number) in numbers { position.advance(lane, to: number) }
    position.height = height
    return position
  }

  /// Returns all remaining buffered events.
  private func drain(_ reader: inout FeedReader, in arrivals: Arrivals<String>) -> [String] {
    var delivered: [String] = []
    while case .arrival = reader.next(in: arrivals, before: arrivals.end) {
      if let content = reader.read(from: arrivals) { delivered.append(content) }
    }
    return delivered
  }

  private func arrivals(_ limits: ArrivalLimits = ArrivalLimits()) -> Arrivals<String> {
    var arrivals = Arrivals<String>(holding: frontier([(one, 5)]), height: 3, limits: limits)
    for (lane, number) in [(one, 6), (two, 1), (one, 7), (two, 2)] as [(LaneID, UInt64)] {
      arrivals.append(
        .lane(lane), to: number, lane == one ? "1-\(number)" : "2-\(number)", operationCount: 1,
        byteCount: 10)
    }
    arrivals.append(.height, to: 4, "h4", operationCount: 1, byteCount: 1)
    return arrivals
  }

  @Test func `a subscriber receives the events that it lacks, in arrival order`() {
    let arrivals = arrivals()
    var reader = FeedReader(after: position([(one, 6)], height: 3), by: [.lanes, .height])
    #expect(drain(&reader, in: arrivals) == ["2-1", "1-7", "2-2", "h4"])
    #expect(reader.cursor == arrivals.position)
    #expect(!reader.isAhead(of: arrivals.position))
  }

  @Test func `events seen on another node are skipped, and the cursor keeps unknown lanes`() {
    var arrivals = arrivals()
    let unknown = FeedReaderTests.lane(9)
    let cursor = position([(one, 9), (two, 1), (unknown, 4)], height: 4)
    var reader = FeedReader(after: cursor, by: [.lanes, .height])
    #expect(drain(&reader, in: arrivals) == ["2-2"])
    #expect(reader.isAhead(of: arrivals.position))
    for number in 8...10 as ClosedRange<UInt64> {
      arrivals.append(
        .lane(one), to: number, "1-\(number)", operationCount: 1, byteCount: 10)
    }
    #expect(drain(&reader, in: arrivals) == ["1-10"])
    #expect(reader.cursor[unknown] == 4)
  }

  @Test func `only the subscribed parts of a position are tracked`() {
    let arrivals = arrivals()
    var reader = FeedReader(after: position([(one, 1)], height: 3), by: .height)
    #expect(drain(&reader, in: arrivals) == ["h4"])
    #expect(reader.cursor.description == "h4")
    var emptyReader = FeedReader(after: SwarmPosition(), by: [])
    #expect(emptyReader.next(in: arrivals, before: arrivals.end) == .end)
  }

  @Test func `events that are no longer buffered are read from disk, lanes before blocks`() {
    var limits = ArrivalLimits()
    limits.operations = 2
    let arrivals = arrivals(limits)
    #expect(arrivals.end - arrivals.first == 2)
    var reader = FeedReader(after: position([(one, 5)], height: 3), by: [.lanes, .height])
    #expect(reader.next(in: arrivals, before: arrivals.end) == .bundles)
    for (lane, number) in [(one, 6), (two, 1), (one, 7)] as [(LaneID, UInt64)] {
      let isNew = (0..<2).map { _ in reader.read(.lane(lane), to: number, operationCount: 1) }
      #expect(isNew == [true, false])
    }
    #expect(drain(&reader, in: arrivals) == ["2-2", "h4"])

    var later = FeedReader(
      after: position([(one, 7), (two, 2)], height: 1), by: [.lanes, .height])
    #expect(later.next(in: arrivals, before: arrivals.end) == .blocks)
    let isNew = later.read(.height, to: 3, operationCount: 0)
    #expect(isNew)
    #expect(drain(&later, in: arrivals) == ["h4"])
  }

  @Test func `the buffer is also bounded in bytes`() {
    var limits = ArrivalLimits()
    limits.bytes = 21
    let arrivals = arrivals(limits)
    #expect(arrivals.end - arrivals.first == 3)
  }

  @Test func `reading can stop at an index before the end`() {
    let arrivals = arrivals()
    var reader = FeedReader(after: position([(one, 5)], height: 3), by: [.lanes, .height])
    #expect(reader.next(in: arrivals, before: 1) == .arrival)
    #expect(reader.read(from: arrivals) == "1-6")
    #expect(reader.next(in: arrivals, before: 1) == .end)
    #expect(drain(&reader, in: arrivals) == ["2-1", "1-7", "2-2", "h4"])
  }

  @Test func `a subscriber is reset if it lags too far or its revision has expired`() {
    var arrivals = Arrivals<String>(holding: frontier([(one, 5)]), revision: 8)
    var lagging = FeedReader(after: position([(one, 1)]), by: .lanes)
    #expect(lagging.next(in: arrivals, before: arrivals.end) == .bundles)
    let isNew = lagging.read(.lane(one), to: 2, operationCount: FeedReader.operationsReadMax + 1)
    #expect(isNew)
    #expect(lagging.next(in: arrivals, before: arrivals.end) == .reset(.lanes, .behind))
    lagging.move(.lanes, to: arrivals.position, before: arrivals.end)
    #expect(lagging.next(in: arrivals, before: arrivals.end) == .end)
    #expect(lagging.cursor.description == position([(one, 5)]).description)

    var early = FeedReader(after: position([(one, 5)]), by: [.lanes, .revision])
    #expect(early.next(in: arrivals, before: arrivals.end) == .reset(.revision, .expired))
    early.move(.revision, to: arrivals.position, before: arrivals.end)
    arrivals.advance(revision: 9)
    arrivals.append(.revision, to: 11, "r11", operationCount: 1, byteCount: 1)
    #expect(drain(&early, in: arrivals) == ["r11"])
  }

  @Test func `a cursor into a forked lane is reset until the fork is resolved`() {
    var arrivals = Arrivals<String>(
      holding: frontier([(one, 5), (two, 9)]), height: 3, forked: [one])
    func step(_ number: UInt64, height: UInt64) -> FeedReader.Step {
      var reader = FeedReader(
        after: position([(one, number), (two, 9)], height: height), by: [.lanes, .height])
      return reader.next(in: arrivals, before: arrivals.end)
    }
    #expect(step(5, height: 3) == .end)
    #expect(step(7, height: 3) == .reset([.lanes, .height], .forked))
    // The other branch becomes final, so a cursor at that height is unambiguous.
    arrivals.append(.lane(one), to: 6, "1-6", operationCount: 1, byteCount: 1)
    arrivals.append(.height, to: 4, "h4", operationCount: 1, byteCount: 1)
    #expect(step(6, height: 3) == .reset([.lanes, .height], .forked))
    #expect(step(6, height: 4) == .end)
  }

  @Test func `a lane id prefix collision causes a reset but loses no event`() {
    let colliding = LaneID(digest: Digest(words: 1 << 32 | 7, 1, 1, 1))
    var arrivals = arrivals()
    var caughtUp = FeedReader(after: SwarmPosition(), by: .lanes)
    caughtUp.move(.lanes, to: arrivals.position, before: arrivals.end)
    arrivals.append(.lane(colliding), to: 1, "twin", operationCount: 1, byteCount: 1)
    #expect(drain(&caughtUp, in: arrivals) == ["twin"])
    var resumed = FeedReader(after: caughtUp.cursor, by: .lanes)
    #expect(resumed.next(in: arrivals, before: arrivals.end) == .reset(.lanes, .forked))
    resumed.move(.lanes, to: arrivals.position, before: arrivals.end)
    arrivals.append(.lane(colliding), to: 2, "twin 2", operationCount: 1, byteCount: 1)
    #expect(drain(&resumed, in: arrivals) == ["twin 2"])
  }
}
