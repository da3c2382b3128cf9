internal import ExecutionCore
internal import JSONText
internal import LedgerStorage
internal import Primitives
internal import ProgramKit
internal import ProofFiles
internal import Records

/// `ledger show`, `ledger verify` and `ledger export`: the chain of final blocks.
enum LedgerCommands {
  static let all = [show, take, export]

  // MARK: Show

  private static let show = Subcommand(
    "ledger show", group: .check,
    summary: "List final blocks with their cuts, certificates and roots",
    usage: "[HEIGHT]",
    details: """
      Lists blocks starting at HEIGHT, or the latest blocks by default. ROOT is the state
      root that the block certifies, at the height shown under EXECUTED. This command
      verifies nothing; use ledger verify for that.
      """,
    options: [
      APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, LedgerArguments.directory,
      LedgerArguments.genesis,
      .value("count", "N", "number of blocks to list (default: 20)"), .output,
    ], positionalMax: 1,
    examples: [
      Subcommand.Example("ledger show", "the latest blocks of the cluster in ./swarm"),
      Subcommand.Example(
        "ledger show 1 --count 5 --dir n1", "the first five blocks in a node's database"),
    ]
  ) { arguments, console in
    let count = try arguments.integer("count", in: 1...64, default: 20)
    let source = try LedgerArguments.source(arguments)
    let first: UInt64
    if let text = arguments.positional.first {
      first = UInt64(
        try ArgumentList.integer(text, "HEIGHT", in: 1...Int(BlockLimits.numberMax)))
    } else {
      let height = try source.height()
      first = height - min(height, UInt64(count)) + 1
    }
    let blocks = try source.blocks(from: first, count: count)
    if arguments.wantsJSON {
      console.write(.array(blocks.map(json)))
    } else {
      console.write(try table(blocks).text(console))
    }
    return ExitStatus.success
  }

  private static func table(
    _ blocks: [(block: Block, certificate: Certificate?)]
  ) throws -> Table {
    var table = Table([
      ("HEIGHT", .right), ("EPOCH", .right), ("VIEW", .right), ("AT", .left), ("BY", .right),
      ("LANES", .right), ("CERTIFICATE", .left), ("BLOCK", .left), ("EXECUTED", .right),
      ("ROOT", .left),
    ])
    for (block, certificate) in blocks {
      let header = block.header
      let entries = block.body.transactions.isEmpty ? "" : "+\(block.body.transactions.count)"
      table.append([
        .init("\(header.height)"), .init("\(header.epoch)"), .init("\(header.view)"),
        .init(CalendarTime.text(milliseconds: header.timestamp)), .init("\(header.proposer)"),
        .init("\(block.body.advances.count)\(entries)"),
        .init(
          certificate.map { $0.signers.map { "\($0)" }.joined(separator: " ") } ?? "by descendant"),
        .init(block.hash.short), .init("\(header.executedHeight)"),
        .init(header.executedRoot.short),
      ])
    }
    return table
  }

  private static func json(_ entry: (block: Block, certificate: Certificate?)) -> JSONValue {
    let header = entry.block.header
    return [
      "height": .number(header.height),
      "epoch": .number(header.epoch),
      "view": .number(header.view),
      "hash": .string(entry.block.hash.hexadecimal),
      "at": .string(CalendarTime.text(milliseconds: header.timestamp)),
      "proposer": .number(header.proposer),
      "cut": .array(
        entry.block.body.advances.map { advance in
          [
            "lane": .string(advance.lane.digest.hexadecimal),
            "number": .number(advance.number),
            "digest": .string(advance.digest.hexadecimal),
          ]
        }),
      "transactions": .number(entry.block.body.transactions.count),
      "signers": entry.certificate.map { .array($0.signers.map { .number($0) }) } ?? .null,
      "executedHeight": .number(header.executedHeight),
      "executedRoot": .string(header.executedRoot.hexadecimal),
    ]
  }

  // MARK: Export

  private static let export = Subcommand(
    "ledger export", group: .check, summary: "Export the chain of final blocks as JSON Lines",
    details: """
      Writes everything required to verify the chain offline: every block with its cut and
      certificate, and every handover between epochs. Verify the output with ledger verify
      FILE, or with the example script verify_ledger_proof.py.
      """,
    options: [
      APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, LedgerArguments.directory,
      LedgerArguments.genesis,
    ],
    examples: [
      Subcommand.Example("ledger export > ledger.jsonl", "from the cluster in ./swarm"),
      Subcommand.Example("ledger export --dir n1 > ledger.jsonl", "from a node's database"),
    ]
  ) { arguments, console in
    let source = try LedgerArguments.source(arguments)
    if let first = try source.firstRetainedHeader() {
      throw LedgerProofError.format(
        "an export starts at block 1, but this ledger starts at block \(first.height) because it is"
          + " pruned or from a snapshot; export from another node, or use ledger show")
    }
    var height: UInt64 = 0
    func write(_ line: LedgerLine) {
      console.write(String(decoding: LedgerFile.bytes(line), as: UTF8.self))
    }
    write(.chain(source.chain))
    let uncertifiedEpoch = try source.forEachLine { line in
      if case .block(let block, _) = line { height = block.header.height }
      write(line)
      try console.checkWritten()
    }
    if let uncertifiedEpoch {
      console.error(LedgerCommands.handoverWarning(uncertifiedEpoch, height))
    }
    return ExitStatus.success
  }

  private static func handoverWarning(_ epoch: UInt64, _ height: UInt64) -> String {
    "no quorum has signed the handover to epoch \(epoch) yet: the chain ends at block \(height)"
  }

  // MARK: Verify

  private static let take = Subcommand(
    "ledger verify", group: .check,
    summary: "Verify the chain of final blocks against the genesis", usage: "[FILE]",
    details: """
      FILE is an exported ledger; - reads standard input. Without FILE, the command
      queries a node, or reads its database and also checks every record in it. It
      verifies that the blocks form a chain, that bodies match their headers, that cuts
      only advance, and that every certificate and every handover since epoch 1 is valid.
      A ledger that is pruned or from a snapshot is verified from its first stored block.
      Exits 1 if a check fails or the last block is not certified.
      """,
    options: [
      LedgerArguments.genesis, APIOptions.api, APIOptions.tokenFile, APIOptions.caFile,
      LedgerArguments.directory, .output,
    ],
    positionalMax: 1,
    examples: [
      Subcommand.Example("ledger verify ledger.jsonl --genesis genesis.json", "an exported file"),
      Subcommand.Example(
        "ledger verify --genesis genesis.json", "the chain served by a node in ./swarm"),
      Subcommand.Example("ledger verify --dir n1", "the database of a running or stopped node"),
    ]
  ) { arguments, console in
    let trust = try LedgerArguments.trust(arguments)
    var audit = LedgerAudit(trust)
    var findings: [String] = []
    var uncertifiedEpoch: UInt64?
    do {
      if arguments.positional.isEmpty {
        findings += try LedgerCommands.storedFindings(arguments, trust)
        uncertifiedEpoch = try LedgerCommands.audit(
          LedgerArguments.source(arguments), trust, &audit)
      } else {
        try LedgerCommands.audit(arguments.argument(0, "FILE"), trust, &audit)
      }
    } catch let fault as LedgerProofError {
      findings.append("\(fault)")
    } catch let error as LedgerError where error.isCorruption {
      // The check of the records has usually reported it.
      if findings.isEmpty { findings.append("\(error)") }
    }
    let report = audit.report
    if report.certifiedHeight < report.height {
      let certifiedHeight = max(report.certifiedHeight, report.firstHeight - 1)
      let advice = arguments.positional.isEmpty ? "; retry if the node is catching up" : ""
      findings.append("the blocks above \(certifiedHeight) are not certified\(advice)")
    }
    if report.height == 0 && findings.isEmpty { findings.append("there are no blocks") }
    if let uncertifiedEpoch {
      console.error(LedgerCommands.handoverWarning(uncertifiedEpoch, report.height))
    }
    if arguments.wantsJSON {
      console.write(LedgerCommands.json(report, findings))
    } else {
      console.write(LedgerCommands.text(report, findings, console))
    }
    return findings.isEmpty ? ExitStatus.success : ExitStatus.failure
  }

  /// Returns the problems in the records of the database that `--dir` names.
  private static func storedFindings(
    _ arguments: ArgumentList, _ trust: LedgerTrust
  ) throws -> [String] {
    guard let directory = arguments.value("dir") else { return [] }
    let ledger = try StoredLedger.ledgerDirectory(in: directory, swarm: arguments.swarm)
    let report = try LedgerVerification.run(
      directory: ledger, genesis: trust.validators, chain: trust.chain, tables: Ledger.schemas)
    // The audit of the blocks reports that too, if their certificate has not arrived by then.
    let lacksOnlyLastCertificate =
      report.certifiedHeight < report.height && report.findings.count == 1
    guard report.findings.isEmpty || lacksOnlyLastCertificate else {
      return report.findings.map { "\($0)" }
    }
    return LedgerDatabase.findings(ledger, tables: Ledger.schemas)
  }

  /// Audits the stored blocks, and returns the epoch at which a missing handover ends them, if any.
  private static func audit(
    _ source: any LedgerSource, _ trust: LedgerTrust, _ audit: inout LedgerAudit, retries: Int = 3
  ) throws -> UInt64? {
    let first = try source.firstRetainedHeader()
    if let first {
      var earlier = EpochChain(trust, links: .changes)
      try source.forEachHandover(through: first.epoch) { try earlier.advance($0) }
      audit = try LedgerAudit(trust, from: first, after: earlier)
    }
    do {
      return try source.forEachLine(from: first) { try audit.verify($0) }
    } catch let fault as LedgerProofError {
      // A running node may have pruned the blocks that were next.
      let next = max(audit.report.height + 1, audit.report.firstHeight)
      let isPruned = try source.firstRetainedHeader().map { $0.height > next } ?? false
      guard isPruned, retries > 0 else { throw fault }
      return try LedgerCommands.audit(source, trust, &audit, retries: retries - 1)
    }
  }

  private static func audit(
    _ path: String, _ trust: LedgerTrust, _ audit: inout LedgerAudit
  ) throws {
    var lines = try LineReader(path)
    var chain: ChainID?
    while let bytes = try lines.next() {
      let line = try LedgerFile.line(bytes, of: chain, number: lines.number)
      if case .chain(let name) = line {
        guard name == trust.chain else { throw LedgerProofError.otherChain }
        chain = name
      }
      try audit.verify(line)
    }
    guard chain != nil else { throw LedgerProofError.format("the file is empty") }
  }

  private static func text(
    _ report: LedgerAuditReport, _ findings: [String], _ console: Console
  ) -> String {
    let blocks =
      report.firstHeight > 1
      ? "blocks \(report.firstHeight) to \(report.height) (earlier ones are not stored)"
      : "\(report.height) blocks in \(report.epoch) epochs"
    var lines =
      report.height == 0
      ? []
      : [
        "\(blocks), \(report.advances) lane advances",
        "\(report.certificates) certificates, final up to block \(report.certifiedHeight)",
        "executed up to \(report.executedHeight), root \(report.executedRoot.hexadecimal)",
        "last block \(report.hash.hexadecimal)",
      ]
    lines += findings.map { console.colored($0, .red) }
    lines.append(findings.isEmpty ? console.colored("valid", .green) : "invalid")
    return lines.map { $0 + "\n" }.joined()
  }

  private static func json(_ report: LedgerAuditReport, _ findings: [String]) -> JSONValue {
    return [
      "sound": .bool(findings.isEmpty),
      "firstHeight": .number(report.firstHeight),
      "height": .number(report.height),
      "hash": .string(report.hash.hexadecimal),
      "certifiedHeight": .number(report.certifiedHeight),
      "epoch": .number(report.epoch),
      "certificates": .number(report.certificates),
      "advances": .number(report.advances),
      "executedHeight": .number(report.executedHeight),
      "executedRoot": .string(report.executedRoot.hexadecimal),
      "findings": .strings(findings),
    ]
  }
}

extension LedgerAudit {
  /// Verifies one line of an export; the caller must check the header line.
  mutating func verify(_ line: LedgerLine) throws(LedgerProofError) {
    switch line {
    case .chain: break
    case .handover(let handover): try append(handover)
    case .block(let block, let certificate): try append(block, certificate)
    }
  }
}
