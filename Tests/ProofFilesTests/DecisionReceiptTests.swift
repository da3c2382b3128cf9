import Configuration
import ExecutionCore
import Foundation
import JSONText
import Merkle
import Primitives
import ProofFiles
import Records
import Testing

/// The receipts of decisions, on the vectors that all three verifiers share.
struct DecisionReceiptTests {
  private struct Vector {
    let json: JSONValue
    let trust: LedgerTrust

    init(_ name: String) throws {
      let file = Golden.directory.appending(path: "../../Vectors/receipts/\(name).json")
      json = try ProofFile.parse(Array(try Data(contentsOf: file.standardizedFileURL)))
      let genesis = try Genesis(json: try unwrap(json["genesis"]).compact)
      trust = LedgerTrust(
        chain: genesis.swarm?.chain
          ?? ChainID(cluster: genesis.cluster, swarm: SwarmID(named: "main", in: genesis.cluster)),
        validators: try unwrap(ValidatorSet(genesis.swarm?.validators ?? genesis.validators)))
    }

    var receipt: JSONValue { json["receipt"] ?? .null }
    var rows: [JSONValue] { receipt["proof"]?["rows"]?.array ?? [] }

    func accepts(_ receipt: JSONValue) -> Bool { (try? DecisionReceipt(receipt, trust)) != nil }

    func accepts(rows: [JSONValue]) -> Bool {
      let proof = (receipt["proof"]?.object ?? []).map {
        $0.key == "rows" ? JSONMember(key: "rows", value: .array(rows)) : $0
      }
      return accepts(receipt.merging(["proof": .object(proof)]))
    }
  }

  private static let names = [
    "corrected", "debated", "earlier-version", "erased", "handover", "restored", "signed",
    "structured", "undecided",
  ]

  @Test(arguments: names) func `a vector has its statement`(name: String) throws {
    let vector = try Vector(name)
    let receipt = try DecisionReceipt(vector.receipt, vector.trust)
    #expect(receipt.decision.json.normalized == vector.json["statement"]?.normalized)
  }

  @Test(arguments: names) func `no row can be dropped, repeated or moved`(name: String) throws {
    let vector = try Vector(name)
    let rows = vector.rows
    #expect(vector.accepts(rows: rows))
    for index in rows.indices {
      let (before, after) = (Array(rows[..<index]), Array(rows[(index + 1)...]))
      var (repeated, moved) = (rows, rows)
      repeated.insert(rows[index], at: index)
      moved.swapAt(index, min(index + 1, rows.count - 1))
      for changed in [before, before + after, repeated, moved] {
        #expect(changed == rows || !vector.accepts(rows: changed), "row \(index)")
      }
    }
  }

  @Test func `every change of a receipt is noticed`() throws {
    let vector = try Vector("undecided")
    let accepted = JSONMutations(of: vector.receipt).all.filter { vector.accepts($0.value) }
    // In the first epoch, both formats of a proof say the same.
    #expect(accepted.map(\.index) == [".proof.format as swarmoracle.proof/1"])
  }

  /// Both questions have the same respondents, and their rows are proven at the same height.
  @Test func `a proven row of another question is refused`() throws {
    let (vector, other) = try (Vector("undecided"), Vector("undecided-neighbor"))
    try #require(vector.receipt["proof"]?["rowsRoot"] == other.receipt["proof"]?["rowsRoot"])
    for (index, row) in other.rows.enumerated() where !vector.rows.contains(row) {
      var rows = vector.rows
      rows[index] = row
      #expect(!vector.accepts(rows: rows) && !vector.accepts(rows: vector.rows + [row]))
    }
    #expect(!vector.accepts(rows: other.rows))
  }

  @Test func `the tables are those of the ledger`() throws {
    for table in DecisionTables.all {
      let schema = try #require(Ledger.schemas.first { $0.number == table.number })
      #expect(schema.name == table.name && schema.keyColumnCount == table.keyColumnCount)
      #expect(schema.columns.starts(with: table.columns), "\(table.name)")
    }
  }
}
