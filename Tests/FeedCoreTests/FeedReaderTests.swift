import FeedCore
import Primitives
import Records
import Testing

/// Where followers go on, and when they have to list anew.
@Suite struct CourseTests {
  private let one = CourseTests.lane(1)
  private let two = CourseTests.lane(2)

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

  /// Takes all that comes next of what is kept.
  private func rest(_ course: inout FeedReader, in arrivals: Arrivals<String>) -> [String] {
    var shown: [String] = []
    while case .arrival = course.next(in: arrivals, before: arrivals.end) {
      if let content = course.take(from: arrivals) { shown.append(content) }
    }
    return shown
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

  @Test func `a follower is shown what it lacks, in the order of arrival`() {
    let arrivals = arrivals()
    var course = FeedReader(after: position([(one, 6)], height: 3), by: [.lanes, .height])
    #expect(rest(&course, in: arrivals) == ["2-1", "1-7", "2-2", "h4"])
    #expect(course.seen == arrivals.position)
    #expect(!course.isAhead(of: arrivals.position))
  }

  @Test func `what was seen elsewhere is passed over when it comes, and unknown lanes stay`() {
    var arrivals = arrivals()
    let unknown = CourseTests.lane(9)
    let cursor = position([(one, 9), (two, 1), (unknown, 4)], height: 4)
    var course = FeedReader(after: cursor, by: [.lanes, .height])
    #expect(rest(&course, in: arrivals) == ["2-2"])
    #expect(course.isAhead(of: arrivals.position))
    for number in 8...10 as ClosedRange<UInt64> {
      arrivals.append(
        .lane(one), to: number, "1-\(number)", operationCount: 1, byteCount: 10)
    }
    #expect(rest(&course, in: arrivals) == ["1-10"])
    #expect(course.seen[unknown] == 4)
  }

  @Test func `only the parts that matter are looked at`() {
    let arrivals = arrivals()
    var course = FeedReader(after: position([(one, 1)], height: 3), by: .height)
    #expect(rest(&course, in: arrivals) == ["h4"])
    #expect(course.seen.description == "h4")
    var nothing = FeedReader(after: SwarmPosition(), by: [])
    #expect(nothing.next(in: arrivals, before: arrivals.end) == .end)
  }

  @Test func `what is not kept is read from the disk, lanes before blocks`() {
    var limits = ArrivalLimits()
    limits.operations = 2
    let arrivals = arrivals(limits)
    #expect(arrivals.end - arrivals.first == 2)
    var course = FeedReader(after: position([(one, 5)], height: 3), by: [.lanes, .height])
    #expect(course.next(in: arrivals, before: arrivals.end) == .bundles)
    for (lane, number) in [(one, 6), (two, 1), (one, 7)] as [(LaneID, UInt64)] {
      let isNew = (0..<2).map { _ in course.take(.lane(lane), to: number, operationCount: 1) }
      #expect(isNew == [true, false])
    }
    #expect(rest(&course, in: arrivals) == ["2-2", "h4"])

    var later = FeedReader(
      after: position([(one, 7), (two, 2)], height: 1), by: [.lanes, .height])
    #expect(later.next(in: arrivals, before: arrivals.end) == .blocks)
    let isNew = later.take(.height, to: 3, operationCount: 0)
    #expect(isNew)
    #expect(rest(&later, in: arrivals) == ["h4"])
  }

  @Test func `bytes are bounded, too`() {
    var limits = ArrivalLimits()
    limits.bytes = 21
    let arrivals = arrivals(limits)
    #expect(arrivals.end - arrivals.first == 3)
  }

  @Test func `a place may be reached before the end`() {
    let arrivals = arrivals()
    var course = FeedReader(after: position([(one, 5)], height: 3), by: [.lanes, .height])
    #expect(course.next(in: arrivals, before: 1) == .arrival)
    #expect(course.take(from: arrivals) == "1-6")
    #expect(course.next(in: arrivals, before: 1) == .end)
    #expect(rest(&course, in: arrivals) == ["2-1", "1-7", "2-2", "h4"])
  }

  @Test func `who lacks too much, or changes that nobody remembers, lists anew`() {
    var arrivals = Arrivals<String>(holding: frontier([(one, 5)]), revision: 8)
    var behind = FeedReader(after: position([(one, 1)]), by: .lanes)
    #expect(behind.next(in: arrivals, before: arrivals.end) == .bundles)
    let isNew = behind.take(.lane(one), to: 2, operationCount: FeedReader.operationsReadMax + 1)
    #expect(isNew)
    #expect(behind.next(in: arrivals, before: arrivals.end) == .reset(.lanes, .behind))
    behind.move(.lanes, to: arrivals.position, before: arrivals.end)
    #expect(behind.next(in: arrivals, before: arrivals.end) == .end)
    #expect(behind.seen.description == position([(one, 5)]).description)

    var early = FeedReader(after: position([(one, 5)]), by: [.lanes, .revision])
    #expect(early.next(in: arrivals, before: arrivals.end) == .reset(.revision, .expired))
    early.move(.revision, to: arrivals.position, before: arrivals.end)
    arrivals.reach(revision: 9)
    arrivals.append(.revision, to: 11, "r11", operationCount: 1, byteCount: 1)
    #expect(rest(&early, in: arrivals) == ["r11"])
  }

  @Test func `a cursor that may mean another version of a lane is refused until that is settled`() {
    var arrivals = Arrivals<String>(
      holding: frontier([(one, 5), (two, 9)]), height: 3, forked: [one])
    func step(_ number: UInt64, height: UInt64) -> FeedReader.Step {
      var course = FeedReader(
        after: position([(one, number), (two, 9)], height: height), by: [.lanes, .height])
      return course.next(in: arrivals, before: arrivals.end)
    }
    #expect(step(5, height: 3) == .end)
    #expect(step(7, height: 3) == .reset([.lanes, .height], .forked))
    // The other version becomes final, and who has seen that means the same.
    arrivals.append(.lane(one), to: 6, "1-6", operationCount: 1, byteCount: 1)
    arrivals.append(.height, to: 4, "h4", operationCount: 1, byteCount: 1)
    #expect(step(6, height: 3) == .reset([.lanes, .height], .forked))
    #expect(step(6, height: 4) == .end)
  }

  @Test func `lanes whose names begin alike cost a reset and no event`() {
    let twin = LaneID(digest: Digest(words: 1 << 32 | 7, 1, 1, 1))
    var arrivals = arrivals()
    var present = FeedReader(after: SwarmPosition(), by: .lanes)
    present.move(.lanes, to: arrivals.position, before: arrivals.end)
    arrivals.append(.lane(twin), to: 1, "twin", operationCount: 1, byteCount: 1)
    #expect(rest(&present, in: arrivals) == ["twin"])
    var again = FeedReader(after: present.seen, by: .lanes)
    #expect(again.next(in: arrivals, before: arrivals.end) == .reset(.lanes, .forked))
    again.move(.lanes, to: arrivals.position, before: arrivals.end)
    arrivals.append(.lane(twin), to: 2, "twin 2", operationCount: 1, byteCount: 1)
    #expect(rest(&again, in: arrivals) == ["twin 2"])
  }
}
