import NodeRuntime
import Primitives
import ServiceKit
import SwarmRuntime
import Testing

/// Which troubles are told, and when.
@Suite struct TroubleBookTests {
  private typealias Found = [(trouble: HealthCondition, reason: String?)]

  /// What is said when `found` is there at some second.
  private func note(_ book: inout TroubleDebouncer, _ found: Found, at second: UInt64)
    -> [TroubleDebouncer.News]
  {
    book.note(found, at: .origin + .seconds(second), milliseconds: second * 1_000)
  }

  @Test func `a trouble without patience is told at once, and once`() {
    var book = TroubleDebouncer()
    let report = ConditionReport(.clockWrong, "by an hour", sinceMilliseconds: 5_000)
    #expect(note(&book, [(.clockWrong, "by an hour")], at: 5) == [.began(report)])
    #expect(note(&book, [(.clockWrong, "by two hours")], at: 6).isEmpty)
    // The reason is the present one, the beginning stays.
    let present = ConditionReport(.clockWrong, "by two hours", sinceMilliseconds: 5_000)
    #expect(book.present == [present])
    #expect(note(&book, [], at: 7) == [.ended(.clockWrong)])
    #expect(book.present.isEmpty)
  }

  @Test func `a moment is no trouble`() {
    var book = TroubleDebouncer()
    let patience = UInt64(HealthCondition.noQuorum.debounceSeconds)
    #expect(patience > 1)
    for round in 0..<10 as Range<UInt64> {
      let start = round * 2 * patience
      #expect(note(&book, [(.noQuorum, nil)], at: start).isEmpty)
      #expect(note(&book, [(.noQuorum, nil)], at: start + patience - 1).isEmpty)
      #expect(book.present.isEmpty)
      #expect(note(&book, [], at: start + patience).isEmpty)
    }
  }

  @Test func `what comes and goes begins once, and ends when it stays away`() {
    var book = TroubleDebouncer()
    let patience = UInt64(HealthCondition.noQuorum.debounceSeconds)
    _ = note(&book, [(.noQuorum, nil)], at: 0)
    #expect(note(&book, [(.noQuorum, nil)], at: patience).count == 1)
    for round in 1..<5 as Range<UInt64> {
      #expect(note(&book, [], at: patience + 2 * round - 1).isEmpty)
      #expect(book.present.isEmpty, "what is not there is not shown")
      #expect(note(&book, [(.noQuorum, nil)], at: patience + 2 * round).isEmpty)
      #expect(book.present.map(\.sinceMilliseconds) == [0])
    }
    #expect(note(&book, [], at: 100).isEmpty)
    #expect(note(&book, [], at: 100 + patience) == [.ended(.noQuorum)])
  }

  @Test func `several are shown in the order of the table`() {
    var book = TroubleDebouncer()
    _ = note(&book, [(.laneForked, nil)], at: 0)
    _ = note(&book, [(.laneForked, nil), (.diskFull, nil), (.clockWrong, nil)], at: 1)
    #expect(book.present.map(\.condition) == [.diskFull, .clockWrong, .laneForked])
  }
}

/// Who is behind, and who is merely busy.
@Suite struct LagWatchTests {
  private func look(
    _ watch: inout LagWatch<UInt64>, at second: UInt64, others: UInt64, own: UInt64
  ) -> UInt64 {
    watch.look(at: .origin + .seconds(second)) {
      others
    } lack: { goal in
      goal - min(goal, own)
    }
  }

  @Test func `a node that is always a little late is not behind`() {
    var watch = LagWatch<UInt64>()
    for second in 0..<100 as Range<UInt64> {
      #expect(look(&watch, at: second, others: 10 * second + 30, own: 10 * second) == 0)
    }
  }

  @Test func `a node that stands still is behind, until it has what others had`() {
    var watch = LagWatch<UInt64>()
    for second in 0..<10 as Range<UInt64> {
      #expect(look(&watch, at: second, others: 50 + second, own: 20) == 0)
    }
    #expect(look(&watch, at: 10, others: 60, own: 20) == 30)
    #expect(look(&watch, at: 11, others: 61, own: 49) == 1)
    #expect(look(&watch, at: 12, others: 62, own: 50) == 0)
  }
}
