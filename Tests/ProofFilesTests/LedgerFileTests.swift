import Configuration
import JSONText
import Primitives
import ProofFiles
import Records
import Testing

/// Parsing and auditing of an exported ledger from its first line.
struct LedgerFileTests {
  private static func audit(
    _ lines: [LedgerLine], _ trust: LedgerTrust
  ) throws -> LedgerAuditReport {
    for case .chain(let chain) in lines { #expect(chain == trust.chain) }
    return try audit(lines, startingWith: LedgerAudit(trust))
  }

  private static func audit(
    _ lines: [LedgerLine], startingWith start: LedgerAudit
  ) throws -> LedgerAuditReport {
    var audit = start
    for line in lines {
      switch line {
      case .chain: break
      case .handover(let handover): try audit.append(handover)
      case .block(let block, let certificate): try audit.append(block, certificate)
      }
    }
    return audit.report
  }

  @Test func `an export verifies and matches its golden file`() throws {
    let ledger = try FixedLedger()
    let bytes = ledger.lines.flatMap(LedgerFile.bytes)
    try Golden.expect(bytes, "ledger.jsonl")
    var chain: ChainID?
    var lines: [LedgerLine] = []
    for text in bytes.split(separator: 0x0A) {
      let line = try LedgerFile.line(Array(text), of: chain)
      if case .chain(let name) = line { chain = name }
      lines.append(line)
    }
    #expect(lines == ledger.lines)
    let report = try LedgerFileTests.audit(lines, ledger.trust)
    #expect(report.height == 5)
    #expect(report.certifiedHeight == 5)
    #expect(report.epoch == 2)
    #expect(report.certificates == 3)
    #expect(report.executedHeight == 4)
  }

  @Test(arguments: [1, 2, 3, 4])
  func `an audit from a later block needs the handovers to its epoch`(index: Int) throws {
    let ledger = try FixedLedger()
    let first = ledger.blocks[index].block.header
    let lines = ledger.lines.drop {
      $0 != .block(ledger.blocks[index].block, ledger.blocks[index].certificate)
    }
    func audit(after earlier: EpochChain) throws -> LedgerAuditReport {
      try Self.audit(
        Array(lines), startingWith: LedgerAudit(ledger.trust, from: first, after: earlier))
    }
    let genesis = EpochChain(ledger.trust, links: .changes)
    var handedOver = genesis
    try handedOver.advance(try #require(ledger.handover))
    let report = try audit(after: first.epoch == 1 ? genesis : handedOver)
    #expect(report.firstHeight == first.height)
    #expect(report.certifiedHeight == 5)
    #expect(throws: LedgerProofError.self) {
      try audit(after: first.epoch == 1 ? handedOver : genesis)
    }
  }

  @Test func `a handover certifies the block that it follows`() throws {
    let ledger = try FixedLedger()
    let report = try LedgerFileTests.audit(Array(ledger.lines.prefix(5)), ledger.trust)
    #expect(report.height == 3)
    #expect(report.certifiedHeight == 3)
  }

  @Test func `a missing, duplicated or reordered line is detected`() throws {
    let ledger = try FixedLedger()
    for index in 1..<(ledger.lines.count - 1) {
      var fewer = ledger.lines
      fewer.remove(at: index)
      #expect(throws: LedgerProofError.self, "without line \(index)") {
        try LedgerFileTests.audit(fewer, ledger.trust)
      }
      var more = ledger.lines
      more.insert(more[index], at: index)
      #expect(throws: LedgerProofError.self, "line \(index) twice") {
        try LedgerFileTests.audit(more, ledger.trust)
      }
      var moved = ledger.lines
      moved.swapAt(index, index + 1)
      #expect(throws: LedgerProofError.self, "lines \(index) and the next") {
        try LedgerFileTests.audit(moved, ledger.trust)
      }
    }
  }

  @Test func `every mutation of a line is rejected`() throws {
    let ledger = try FixedLedger()
    let lines = ledger.lines
    for index in lines.indices.dropFirst() {
      let value = try ProofFile.parse(LedgerFile.bytes(lines[index]))
      for altered in JSONMutations(of: value).all {
        // A block without its certificate is still valid, only uncertified.
        if altered.index.hasSuffix("certificate as null") { continue }
        #expect(throws: LedgerProofError.self, "line \(index)\(altered.index)") {
          var copy = lines
          copy[index] = try LedgerFile.line(Golden.bytes(altered.value), of: ledger.chain)
          _ = try LedgerFileTests.audit(copy, ledger.trust)
        }
      }
    }
  }

  @Test func `the Python verifier accepts an export and rejects its mutations`() throws {
    let ledger = try FixedLedger()
    let values = try ledger.lines.map { try ProofFile.parse(LedgerFile.bytes($0)) }
    var cases: [(name: String, lines: [JSONValue])] = []
    for index in values.indices {
      var copy = values
      copy.remove(at: index)
      cases.append(("without line \(index)", copy))
      copy = values
      copy.insert(values[index], at: index)
      cases.append(("line \(index) twice", copy))
      for altered in JSONMutations(of: values[index]).all
      where !altered.index.hasSuffix("certificate as null") {
        copy = values
        copy[index] = altered.value
        cases.append(("line \(index)\(altered.index)", copy))
      }
    }
    let texts = ([values] + cases.map(\.lines)).map { Golden.bytes(.array($0)) }
    let verdicts = try Golden.python(texts, genesis: ledger.genesis.json)
    #expect(verdicts.count == cases.count + 1)
    #expect(verdicts.first == "accepted")
    for (verdict, altered) in zip(verdicts.dropFirst(), cases) {
      #expect(verdict != "accepted", "\(altered.name)")
    }
  }
}
