import AnswerCore
import Operations
import SwarmState
import Testing

/// What questions ask for, beside their rows.
@Suite struct TermsTests {
  /// The sign of the ohm and the letter omega are one text to Swift, and other bytes.
  @Test(arguments: [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]])
  func `units are told apart by their bytes, whatever comes first`(order: [Int]) {
    let postings = ["\u{3a9}", "\u{2126}", "\u{3a9}"].enumerated().map { place, unit in
      Placed(
        .ask(Samples.posting(form: AnswerFormat(.decimal, unit: unit))),
        at: Samples.stamp(UInt64(place) + 1))
    }
    let run = Run(order.map { postings[$0] })
    #expect(run.tables.rowSet == Run([postings[0]]).tables.rowSet)
    #expect(run.tables.rowSet == run.storedHash)
  }
}
