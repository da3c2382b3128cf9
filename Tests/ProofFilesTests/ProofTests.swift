import Configuration
import ExecutionCore
import JSONText
import Merkle
import Primitives
import ProofFiles
import Records
import Testing

/// Proofs and receipts of a ledger made from fixed keys.
struct ProofTests {
  /// The only valid mutation: a proof that lists every epoch is also a version 2 proof if the
  /// validators change in each.
  private static let version2Mutation = ".format as swarmoracle.proof/2"

  private static func proofs() throws -> [(name: String, proof: LedgerProof)] {
    let ledger = try FixedLedger()
    let presentKey = ledger.rows[4].values[0]
    let absent = try (0..<64).map { index in
      try ledger.rowPath([.bytes(Array(repeating: UInt8(200 + index % 50), count: 1 + index / 50))])
    }
    let other = try unwrap(
      absent.first { if case .other = $0.path.terminal { true } else { false } })
    let empty = try unwrap(absent.first { $0.path.terminal == .empty })
    return [
      ("operation.json", ledger.proof(.operation(ledger.path(bundle: 1, index: 2)))),
      ("row.json", ledger.proof(.row(try ledger.rowPath([presentKey])))),
      ("absent-other.json", ledger.proof(.row(other))),
      ("absent-empty.json", ledger.proof(.row(empty))),
      ("boundary.json", ledger.boundaryProof(.row(try ledger.rowPath([presentKey])))),
    ]
  }

  @Test func `proofs verify and match their golden files`() throws {
    let ledger = try FixedLedger()
    try Golden.expect(ledger.genesis.json, "genesis.json")
    let skipping = ledger.epochSkippingProof(.row(try ledger.rowPath([ledger.rows[4].values[0]])))
    #expect(try skipping.verify(ledger.trust, tables: FixedLedger.tables).signers == 3)
    #expect(try LedgerProof(json: Golden.bytes(skipping)) == skipping)
    for (name, proof) in try ProofTests.proofs() {
      let state = try proof.verify(ledger.trust, tables: FixedLedger.tables)
      #expect(state.height == proof.height)
      #expect(state.signers == 3)
      let bytes = Golden.bytes(proof)
      try Golden.expect(bytes, name)
      #expect(try LedgerProof(json: bytes) == proof)
    }
  }

  @Test func `only a version 2 proof may skip epochs, and only forward`() throws {
    let ledger = try FixedLedger()
    var proof = ledger.epochSkippingProof(.row(try ledger.rowPath([ledger.rows[4].values[0]])))
    _ = try proof.verify(ledger.trust, tables: FixedLedger.tables)
    proof.links = .epochs
    let wrongFormat = proof
    proof.links = .changes
    proof.handovers += proof.handovers
    for invalid in [wrongFormat, proof] {
      #expect(throws: LedgerProofError.self) {
        try invalid.verify(ledger.trust, tables: FixedLedger.tables)
      }
    }
    let verdicts = try Golden.python(
      [wrongFormat, proof].map { Golden.bytes($0) }, genesis: ledger.genesis.json)
    #expect(verdicts.count == 2 && !verdicts.contains("accepted"))
  }

  @Test func `a receipt verifies with and without a proof`() throws {
    let ledger = try FixedLedger()
    let proof = ledger.proof(.operation(ledger.path(bundle: 1, index: 2)))
    for (name, file) in [
      ("receipt.json", ReceiptFile(receipt: ledger.receipt)),
      ("receipt-with-proof.json", ReceiptFile(receipt: ledger.receipt, proof: proof)),
    ] {
      let bytes = Golden.bytes(file)
      try Golden.expect(bytes, name)
      let read = try ReceiptFile(json: try ProofFile.parse(bytes))
      #expect(read == file)
      try read.receipt.verify(ledger.chain, with: read.proof)
    }
  }

  @Test func `every mutation of a proof is rejected`() throws {
    let ledger = try FixedLedger()
    var count = 0
    for (name, proof) in try ProofTests.proofs() {
      for altered in JSONMutations(of: try ProofFile.parse(Golden.bytes(proof))).all
      where altered.index != ProofTests.version2Mutation {
        count += 1
        #expect(throws: LedgerProofError.self, "\(name)\(altered.index)") {
          try LedgerProof(json: altered.value).verify(ledger.trust, tables: FixedLedger.tables)
        }
      }
    }
    #expect(count > 1_000)
  }

  @Test func `every mutation of a receipt is rejected`() throws {
    let ledger = try FixedLedger()
    let file = ReceiptFile(receipt: ledger.receipt)
    for altered in JSONMutations(of: try ProofFile.parse(Golden.bytes(file))).all {
      #expect(throws: LedgerProofError.self, "\(altered.index)") {
        let read = try ReceiptFile(json: altered.value)
        try read.receipt.verify(ledger.chain, with: read.proof)
      }
    }
  }

  /// Returns proofs with valid Merkle paths but invalid certificates, handovers or headers.
  private static func forgeries(_ ledger: FixedLedger) -> [LedgerProof] {
    let proof = ledger.proof(.operation(ledger.path(bundle: 1, index: 2)))
    let last = ledger.blocks[4].block
    func statement(_ kind: StatementKind, view: UInt64) -> Statement {
      Statement(kind: kind, chain: ledger.chain, epoch: 2, view: view, hash: last.hash)
    }
    let final = statement(.finalize, view: last.header.view)
    let certificates = [
      ledger.certificate(
        statement(.notarize, view: last.header.view), by: ledger.second, [0, 1, 2]),
      ledger.certificate(statement(.finalize, view: 9), by: ledger.second, [0, 1, 2]),
      ledger.certificate(final, by: ledger.second, [0, 1]),
      ledger.certificate(final, by: ledger.second, [0, 1, 2, 3]),
      ledger.certificate(final, by: ledger.first, [0, 1, 2]),
      ledger.certificate(final, by: ledger.second, [0, 0, 1]),
      ledger.certificate(final, by: ledger.second, [0, 1, 1]),
      ledger.certificate(final, by: ledger.second, [2, 1, 0]),
      ledger.certificate(final, by: ledger.second, [0, 1, 9]),
      Certificate(
        statement: final, signers: [0, 1, 2],
        signatures: ledger.certificate(final, by: ledger.second, [1, 0, 2]).signatures),
      Certificate(statement: final, signers: [], signatures: []),
    ]
    var forgeries = certificates.map { certificate in
      var forgery = proof
      forgery.certificate = certificate
      return forgery
    }
    var uncertified = proof
    uncertified.certificate = nil
    forgeries.append(uncertified)
    for handovers in forgedHandovers(ledger) {
      var forged = proof
      forged.handovers = handovers
      forgeries.append(forged)
    }
    forgeries += headerForgeries(ledger, proof)
    return forgeries
  }

  /// Returns invalid handover chains from the genesis validators.
  private static func forgedHandovers(_ ledger: FixedLedger) -> [[EpochHandover]] {
    guard let handover = ledger.handover else { return [] }
    func signed(
      _ epoch: UInt64, _ next: ValidatorSet, by set: ValidatorSet, _ signers: [UInt16]
    ) -> EpochHandover {
      let boundary = BlockReference(epoch: epoch, view: 0, height: 3, hash: handover.boundary)
      let statement = Handover.statement(chain: ledger.chain, boundary: boundary, next: next)
      return EpochHandover(
        boundary: handover.boundary, validators: next,
        certificate: ledger.certificate(statement, by: set, signers))
    }
    return [
      [],
      [handover, handover],
      // Signed by the incoming validators, by too few, by one twice, for the wrong epoch, or for
      // the wrong validator set.
      [signed(1, ledger.second, by: ledger.second, [0, 1, 2])],
      [signed(1, ledger.second, by: ledger.first, [0, 1])],
      [signed(1, ledger.second, by: ledger.first, [0, 1, 1])],
      [signed(0, ledger.second, by: ledger.first, [0, 1, 2])],
      [signed(2, ledger.second, by: ledger.first, [0, 1, 2])],
      [
        EpochHandover(
          boundary: handover.boundary, validators: ledger.second,
          certificate: signed(1, ledger.first, by: ledger.first, [0, 1, 2]).certificate)
      ],
      // One epoch too many: the proof's last header then belongs to a past epoch.
      [handover, signed(2, ledger.second, by: ledger.second, [0, 1, 2])],
    ]
  }

  /// Returns copies of the proof with headers that certify another height, or none.
  private static func headerForgeries(
    _ ledger: FixedLedger, _ proof: LedgerProof
  ) -> [LedgerProof] {
    let headers = ledger.blocks.map(\.block.header)
    var forgeries: [LedgerProof] = []
    for wrongHeaders in [
      [headers[4]], [headers[4], headers[3]], [headers[3], headers[3], headers[4]],
      [headers[2], headers[4]], headers, [],
    ] {
      var forgery = proof
      forgery.headers = wrongHeaders
      forgeries.append(forgery)
    }
    // Valid headers with a wrong claimed height: the roots match here, but the height does not.
    for height in [0, 2, 4, UInt64.max] {
      var forgery = proof
      forgery.height = height
      forgeries.append(forgery)
    }
    // The first block certifies height 0, for which no proof exists.
    var atGenesis = proof
    atGenesis.height = 0
    atGenesis.headers = [headers[0]]
    atGenesis.certificate = ledger.blocks[0].certificate
    atGenesis.handovers = []
    forgeries.append(atGenesis)
    // The epoch's last block without a handover that names it.
    var boundary = ledger.boundaryProof(proof.subject)
    boundary.handovers = []
    forgeries.append(boundary)
    var tooLong = proof
    tooLong.headers = Array(repeating: headers[4], count: LedgerProof.headersMax + 1)
    forgeries.append(tooLong)
    return forgeries
  }

  @Test func `a proof or receipt truncated at any byte is rejected`() throws {
    let ledger = try FixedLedger()
    let proof = Golden.bytes(ledger.proof(.operation(ledger.path(bundle: 1, index: 2))))
    for count in 0..<proof.count {
      #expect(throws: LedgerProofError.self, "\(count) bytes") {
        try LedgerProof(json: Array(proof.prefix(count)))
      }
    }
    let receipt = Golden.bytes(ReceiptFile(receipt: ledger.receipt))
    for count in 0..<receipt.count {
      #expect(throws: LedgerProofError.self, "\(count) bytes") {
        try ReceiptFile(json: try ProofFile.parse(Array(receipt.prefix(count))))
      }
    }
  }

  @Test func `Merkle paths of the wrong length or for another leaf are rejected`() throws {
    let ledger = try FixedLedger()
    let good = ledger.path(bundle: 1, index: 2)
    var bad: [OperationPath] = []
    func addMutation(_ change: (inout OperationPath) -> Void) {
      var path = good
      change(&path)
      bad.append(path)
    }
    for index in [0, 1, 3, -1, 999] { addMutation { $0.index = index } }
    for count in [0, good.laneCount - 1, good.laneCount + 1, .max] as [UInt64] {
      addMutation { $0.laneCount = count }
    }
    addMutation { $0.lastSequence += 1 }
    addMutation { $0.lastSequence = .max }
    addMutation { $0.operationPath.append(.zero) }
    addMutation { $0.operationPath.removeLast() }
    addMutation { $0.operationPath = Array(repeating: .zero, count: OperationPath.stepsMax + 1) }
    addMutation { $0.lanePath.append(.zero) }
    addMutation { $0.lanePath = [] }
    addMutation { $0.lanesPath = [] }
    addMutation { $0.lanesPath.append(PathStep(isLeft: true, hash: .zero)) }
    addMutation { $0.lanesPath = $0.lanesPath.map { PathStep(isLeft: !$0.isLeft, hash: $0.hash) } }
    addMutation { $0.operation.append(0) }
    addMutation { $0.header = ledger.path(bundle: 0, index: 0).header }
    for (index, path) in bad.enumerated() {
      #expect(throws: LedgerProofError.self, "\(index)") { try path.check(under: ledger.lanesRoot) }
    }
    let row = try ledger.rowPath([.bytes(Array(repeating: 4, count: 16))])
    for siblings in [[], row.path.siblings + [.zero], Array(repeating: .zero, count: 257)] {
      var long = row
      long.path = TrieProof(siblings: siblings, terminal: row.path.terminal)
      #expect(throws: LedgerProofError.self) {
        try long.check(under: ledger.rowsRoot, tables: FixedLedger.tables)
      }
    }
    // No path ending can prove the absence of an existing row.
    for ending in [
      TrieProof.Terminal.empty, .leaf, .other(key: .zero, value: .zero),
      .other(key: Row.trieKey(table: row.table, row.key), value: .zero),
    ] {
      var absent = row
      absent.values = nil
      absent.path = TrieProof(siblings: row.path.siblings, terminal: ending)
      #expect(throws: LedgerProofError.self) {
        try absent.check(under: ledger.rowsRoot, tables: FixedLedger.tables)
      }
    }
  }

  @Test func `a proof with the wrong genesis, signers or certificate kind is rejected`()
    throws
  {
    let ledger = try FixedLedger()
    let proof = ledger.proof(.operation(ledger.path(bundle: 1, index: 2)))
    let wrongChain = LedgerTrust(chain: ChainID(digest: .zero), validators: ledger.first)
    #expect(throws: LedgerProofError.otherChain) {
      try proof.verify(wrongChain, tables: FixedLedger.tables)
    }
    let wrongValidators = LedgerTrust(chain: ledger.chain, validators: ledger.second)
    #expect(throws: LedgerProofError.self) {
      try proof.verify(wrongValidators, tables: FixedLedger.tables)
    }
    for (index, forgery) in ProofTests.forgeries(ledger).enumerated() {
      #expect(throws: LedgerProofError.self, "\(index)") {
        try forgery.verify(ledger.trust, tables: FixedLedger.tables)
      }
    }
  }

  @Test func `a receipt with another operation's proof is rejected`() throws {
    let ledger = try FixedLedger()
    let other = ledger.proof(.operation(ledger.path(bundle: 1, index: 1)))
    #expect(throws: LedgerProofError.self) {
      try ledger.receipt.verify(ledger.chain, with: other)
    }
  }

  /// Returns a row proof with `values` set to null and the ending of its path replaced.
  private static func replacing(
    _ proof: JSONValue, with ending: JSONValue
  ) -> JSONValue {
    func replaced(_ value: JSONValue, _ name: String) -> JSONValue {
      switch (name, value) {
      case ("values", _): .null
      case ("ending", _): ending
      case (_, .object(let fields)):
        .object(
          fields.map { JSONMember(key: $0.key, value: replaced($0.value, $0.key)) })
      default: value
      }
    }
    return replaced(proof, "")
  }

  @Test func `a proof of absence for a malformed key is rejected`() throws {
    let ledger = try FixedLedger()
    let key = ColumnValue.bytes(Array(repeating: 200, count: 16))
    let malformed: [(table: UInt16, key: [ColumnValue])] = [
      (33, [.text("question")]), (33, [.integer(7)]), (33, [.null]), (33, []), (33, [key, key]),
      (34, [key]), (36, [key]), (99, [key]),
    ]
    let forgeries = try malformed.map { table, key in
      ledger.proof(.row(try ledger.rowPath(key, in: table)))
    }
    for (forgery, (table, key)) in zip(forgeries, malformed) {
      // The Merkle path is valid; only the key does not match the schema.
      guard case .row(let path) = forgery.subject else { return }
      #expect(path.path.proves(nil, of: Row.trieKey(table: table, key), under: ledger.rowsRoot))
      #expect(throws: LedgerProofError.self, "table \(table), \(key)") {
        try forgery.verify(ledger.trust, tables: Ledger.schemas)
      }
    }
    let valid = ledger.proof(.row(try ledger.rowPath([key, key], in: 34)))
    _ = try valid.verify(ledger.trust, tables: Ledger.schemas)
    let verdicts = try Golden.python(
      (forgeries + [valid]).map { Golden.bytes($0) }, genesis: ledger.genesis.json)
    #expect(verdicts.last == "accepted" && verdicts.count == malformed.count + 1)
    #expect(verdicts.dropLast().allSatisfy { $0.contains("no key of the table") }, "\(verdicts)")
  }

  @Test func `the Python verifier's key types match every table's schema`() throws {
    let known = try JSONValue.parse(Array(try Golden.pythonKeys().utf8))
    let expected = Ledger.schemas.map { schema in
      JSONMember(
        key: "\(schema.number)",
        value: .array(
          schema.columns.prefix(schema.keyColumnCount).map { .string("\($0.type)") }))
    }
    #expect(known.object?.sorted { $0.key < $1.key } == expected.sorted { $0.key < $1.key })
  }

  @Test func `shifting bytes between hashes cannot hide a row from the Python verifier`()
    throws
  {
    let ledger = try FixedLedger()
    var forgeries: [[UInt8]] = []
    for row in ledger.rows where row.table == FixedLedger.schema.number {
      let proof = ledger.proof(.row(try ledger.rowPath([row.values[0]])))
      let key = Row.trieKey(table: row.table, [row.values[0]]).hexadecimal
      let digits = row.digest.hexadecimal
      for count in [2, 64] {
        let ending = JSONValue.object([
          JSONMember(key: "kind", value: .string("other")),
          JSONMember(key: "key", value: .string(key + digits.prefix(count))),
          JSONMember(key: "value", value: .string(String(digits.dropFirst(count)))),
        ])
        forgeries.append(
          Golden.bytes(
            ProofTests.replacing(try ProofFile.parse(Golden.bytes(proof)), with: ending)))
      }
    }
    let verdicts = try Golden.python(forgeries, genesis: ledger.genesis.json)
    #expect(verdicts.count == forgeries.count && forgeries.count > 8)
    #expect(!verdicts.contains("accepted"))
  }

  @Test func `the Python verifier accepts and rejects the same proofs`() throws {
    let ledger = try FixedLedger()
    let file = Golden.bytes(
      ReceiptFile(
        receipt: ledger.receipt, proof: ledger.proof(.operation(ledger.path(bundle: 1, index: 2)))))
    let skipping = ledger.epochSkippingProof(.row(try ledger.rowPath([ledger.rows[4].values[0]])))
    let good =
      try ProofTests.proofs().map { Golden.bytes($0.proof) } + [file, Golden.bytes(skipping)]
    let verdicts = try Golden.python(good, genesis: ledger.genesis.json)
    #expect(verdicts == Array(repeating: "accepted", count: good.count))
    let mutations =
      try (good.prefix(3) + [Golden.bytes(ReceiptFile(receipt: ledger.receipt))])
      .flatMap { JSONMutations(of: try ProofFile.parse($0)).all }
      .filter { $0.index != ProofTests.version2Mutation }
      + ProofTests.forgeries(ledger).enumerated().map {
        ("forgery \($0.offset)", try ProofFile.parse(Golden.bytes($0.element)))
      }
    let rejections = try Golden.python(
      mutations.map { Golden.bytes($0.value) }, genesis: ledger.genesis.json)
    #expect(rejections.count == mutations.count)
    for (rejection, altered) in zip(rejections, mutations) {
      #expect(rejection != "accepted", "\(altered.index)")
    }
  }
}
