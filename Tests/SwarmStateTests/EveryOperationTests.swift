import Operations
import Primitives
import Records
import SwarmState
import Testing
import Wire

/// Properties of every registered operation: a new one is covered without a change here.
@Suite struct EveryOperationTests {
  @Test(arguments: UInt64(0)..<8)
  func `every kind is valid, round-trips and rejects truncation`(seed: UInt64) throws {
    var generator = Xoshiro256(seed: seed, purpose: "samples")
    for operation in SwarmOperation.samples(using: &generator) {
      let bytes = operation.encoded
      #expect(operation.validate() == nil)
      #expect(operation.protocolVersion <= ProtocolVersion.latest)
      #expect(try SwarmOperation(decoding: bytes) == operation)
      #expect(bytes.indices.allSatisfy { SwarmOperation.validated(Array(bytes[..<$0])) == nil })
    }
  }

  @Test func `released tags keep their protocol versions and their effects on questions`() {
    var generator = Xoshiro256(seed: 0, purpose: "samples")
    let all = SwarmOperation.samples(using: &generator).filter { $0.header.tag <= 60 }
    func tags(where isWanted: (SwarmOperation) -> Bool) -> [UInt8] {
      all.filter(isWanted).map(\.header.tag).sorted()
    }
    #expect(tags { $0.protocolVersion == 1 } == Array(1...11))
    #expect(tags { $0.protocolVersion == 4 } == Array(24...31))
    #expect(tags { $0.protocolVersion == 5 } == [48])
    #expect(tags { $0.protocolVersion == 6 } == Array(12...20) + [23])
    #expect(
      tags { $0.protocolVersion == 7 } == [
        21, 32, 33, 34, 35, 36, 37, 38, 39, 40, 41, 49, 50, 51, 52, 60,
      ])
    #expect(tags { $0.protocolVersion == 8 } == Array(42...46) + [57])
    #expect(tags { $0.protocolVersion == 9 } == [47])
    let actions: [(SwarmOperation.QuestionAction, [UInt8])] = [
      (.ask, [2, 24, 32, 46, 47]), (.answer, [3, 25, 27, 28, 35, 37]), (.debate, [29, 30, 31]),
      (.resolve, [4, 26, 33]),
    ]
    for (action, expected) in actions {
      #expect(tags { SwarmOperation.peekAction(of: $0.encoded)?.action == action } == expected)
    }
    #expect(tags { SwarmOperation.escrowOperation($0.encoded) != nil } == [35, 36, 37])
    #expect(tags { SwarmOperation.revealedAnswer($0.encoded) != nil } == [28])
    #expect(tags { SwarmOperation.memory($0.encoded) != nil } == [14, 15, 16, 18, 51, 52])
  }

  @Test(arguments: UInt64(0)..<8)
  func `lanes of every kind commute, and their rows restore the tables`(seed: UInt64) throws {
    var generator = Xoshiro256(seed: seed, purpose: "samples")
    let lanes = (UInt64(1)...3).map { lane in
      SwarmOperation.samples(using: &generator).enumerated().map {
        StampedOperation($1, at: Samples.stamp(UInt64($0) * 4 + lane, lane: lane))
      }
    }
    let (first, second) = (Run(lanes.flatMap(\.self)), Run(lanes.reversed().flatMap(\.self)))
    #expect(first.tables.counts.ignored == 0)
    #expect(first.stored == second.stored)
    #expect(first.storedHash == second.tables.rowsHash)
    var restored = LiveTables()
    for row in first.stored.values { try restored.restore(row) }
    try restored.finishRestore()
    #expect(restored.rowsHash == first.tables.rowsHash)
  }
}
