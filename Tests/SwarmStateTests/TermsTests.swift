import AnswerCore
import Operations
import SwarmState
import Testing

/// Question terms, which are stored separately from question rows.
@Suite struct TermsTests {
  /// Swift treats the ohm sign and the letter omega as equal strings, but their bytes differ.
  @Test(arguments: [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]])
  func `units are compared bytewise, in any arrival order`(order: [Int]) {
    let postings = ["\u{3a9}", "\u{2126}", "\u{3a9}"].enumerated().map { index, unit in
      StampedOperation(
        .ask(Samples.posting(form: AnswerFormat(.decimal, unit: unit))),
        at: Samples.stamp(UInt64(index) + 1))
    }
    let run = Run(order.map { postings[$0] })
    #expect(run.tables.rowsHash == Run([postings[0]]).tables.rowsHash)
    #expect(run.tables.rowsHash == run.storedHash)
  }
}
