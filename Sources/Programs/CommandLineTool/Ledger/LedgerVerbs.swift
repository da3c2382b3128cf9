internal import Configuration
internal import ExecutionCore
internal import FinalityStorage
internal import JSONText
internal import Primitives
internal import ProgramKit
internal import ProofFiles
internal import Records

/// `ledger show`, `ledger verify` and `ledger export`: the chain of final blocks.
enum LedgerVerbs {
  static let all = [show, verify, export]

  // MARK: Show

  private static let show = Verb(
    "ledger show", group: .check, summary: "List final blocks: cut, certificate, root",
    usage: "[HEIGHT]",
    details: """
      Lists blocks from HEIGHT on; without it the last ones. The root is that of the
      height in the column before, which the block vouches for. Nothing is checked:
      that is what ledger verify does.
      """,
    options: [
      APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, LedgerArguments.directory,
      LedgerArguments.genesis,
      .value("count", "N", "blocks to list (default: 20)"), .output,
    ], positionalMax: 1,
    examples: [
      Verb.Example("ledger show", "the last blocks of the cluster in ./swarm"),
      Verb.Example("ledger show 1 --count 5 --dir n1", "the first ones in the node's database"),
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

  private static func json(_ final: (block: Block, certificate: Certificate?)) -> JSONValue {
    let header = final.block.header
    return [
      "height": .number(header.height),
      "epoch": .number(header.epoch),
      "view": .number(header.view),
      "hash": .string(final.block.hash.hexadecimal),
      "at": .string(CalendarTime.text(milliseconds: header.timestamp)),
      "proposer": .number(header.proposer),
      "cut": .array(
        final.block.body.advances.map { advance in
          [
            "lane": .string(advance.lane.digest.hexadecimal),
            "number": .number(advance.number),
            "digest": .string(advance.digest.hexadecimal),
          ]
        }),
      "transactions": .number(final.block.body.transactions.count),
      "signers": final.certificate.map { .array($0.signers.map { .number($0) }) } ?? .null,
      "executedHeight": .number(header.executedHeight),
      "executedRoot": .string(header.executedRoot.hexadecimal),
    ]
  }

  // MARK: Export

  private static let export = Verb(
    "ledger export", group: .check, summary: "Write the whole chain of final blocks as JSON lines",
    details: """
      Everything that is needed to check the chain without a node: every block with its
      cut, its certificate, and every handover between epochs. ledger verify FILE and
      verify_ledger_proof.py, one of the examples, check what is written.
      """,
    options: [
      APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, LedgerArguments.directory,
      LedgerArguments.genesis,
    ],
    examples: [
      Verb.Example("ledger export > ledger.jsonl", "from the cluster in ./swarm"),
      Verb.Example("ledger export --dir n1 > ledger.jsonl", "from the database of a node"),
    ]
  ) { arguments, console in
    let source = try LedgerArguments.source(arguments)
    var height: UInt64 = 0
    func write(_ line: LedgerLine) {
      console.write(String(decoding: LedgerFile.bytes(line), as: UTF8.self))
    }
    write(.chain(source.chain))
    let missing = try source.forEachLine { line in
      if case .block(let block, _) = line { height = block.header.height }
      write(line)
      try console.checkWritten()
    }
    if let missing { console.error(LedgerVerbs.note(missing, height)) }
    return ExitStatus.success
  }

  private static func note(_ epoch: UInt64, _ height: UInt64) -> String {
    "no quorum has signed the handover to epoch \(epoch) yet: the chain ends at block \(height)"
  }

  // MARK: Verify

  private static let verify = Verb(
    "ledger verify", group: .check,
    summary: "Check the chain of final blocks with nothing but the genesis", usage: "[FILE]",
    details: """
      FILE is an exported ledger; - reads the standard input. Without it, a node is asked,
      or its database read, which is then checked record by record as well. Checks that
      blocks are a chain, that bodies are those of their headers, that cuts only move
      forward, every certificate, and every handover from epoch 1 on. Exit status 1 when
      something is wrong or nobody vouches for the last block.
      """,
    options: [
      LedgerArguments.genesis, APIOptions.api, APIOptions.tokenFile, APIOptions.caFile,
      LedgerArguments.directory, .output,
    ],
    positionalMax: 1,
    examples: [
      Verb.Example("ledger verify ledger.jsonl --genesis genesis.json", "an exported file"),
      Verb.Example("ledger verify --genesis genesis.json", "what a node of ./swarm says"),
      Verb.Example("ledger verify --dir n1", "the database of a node, which may be stopped"),
    ]
  ) { arguments, console in
    let trust = try LedgerArguments.trust(arguments)
    var audit = LedgerAudit(trust)
    var findings: [String] = []
    var missing: UInt64?
    do {
      if arguments.positional.isEmpty {
        findings += try LedgerVerbs.storedFindings(arguments, trust)
        missing = try LedgerArguments.source(arguments).forEachLine { try audit.take($0) }
      } else {
        try LedgerVerbs.audit(arguments.argument(0, "FILE"), trust, &audit)
      }
    } catch let fault as LedgerProofFault {
      findings.append("\(fault)")
    }
    let report = audit.report
    if report.certifiedHeight < report.height {
      findings.append("nobody vouches for the blocks above \(report.certifiedHeight)")
    }
    if report.height == 0 && findings.isEmpty { findings.append("there is no block") }
    if let missing { console.error(LedgerVerbs.note(missing, report.height)) }
    if arguments.wantsJSON {
      console.write(LedgerVerbs.json(report, findings))
    } else {
      console.write(LedgerVerbs.text(report, findings, console))
    }
    return findings.isEmpty ? ExitStatus.success : ExitStatus.failure
  }

  /// What is wrong with the records of a database that `--dir` names.
  private static func storedFindings(
    _ arguments: ArgumentList, _ trust: LedgerTrust
  ) throws -> [String] {
    guard let directory = arguments.value("dir") else { return [] }
    let report = try LedgerVerification.run(
      directory: try StoredLedger.place(in: directory), genesis: trust.validators,
      chain: trust.chain, tables: Ledger.schemas)
    return report.findings.map { "\($0)" }
  }

  private static func audit(
    _ path: String, _ trust: LedgerTrust, _ audit: inout LedgerAudit
  ) throws {
    var lines = try LineReader(path)
    var chain: ChainID?
    while let bytes = try lines.next() {
      let line = try LedgerFile.line(bytes, of: chain, number: lines.number)
      if case .chain(let name) = line {
        guard name == trust.chain else { throw LedgerProofFault.otherChain }
        chain = name
      }
      try audit.take(line)
    }
    guard chain != nil else { throw LedgerProofFault.format("the file is empty") }
  }

  private static func text(
    _ report: LedgerAuditReport, _ findings: [String], _ console: Console
  ) -> String {
    var lines =
      report.height == 0
      ? []
      : [
        "\(report.height) blocks in \(report.epoch) epochs, \(report.advances) moves of lanes",
        "\(report.certificates) certificates, final up to block \(report.certifiedHeight)",
        "executed up to \(report.executedHeight), root \(report.executedRoot.hexadecimal)",
        "last block \(report.hash.hexadecimal)",
      ]
    lines += findings.map { console.colored($0, .red) }
    lines.append(findings.isEmpty ? console.colored("sound", .green) : "not sound")
    return lines.map { $0 + "\n" }.joined()
  }

  private static func json(_ report: LedgerAuditReport, _ findings: [String]) -> JSONValue {
    return [
      "sound": .bool(findings.isEmpty),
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
  /// Takes a line of an export; the first one is the caller's to judge.
  mutating func take(_ line: LedgerLine) throws(LedgerProofFault) {
    switch line {
    case .chain: break
    case .handover(let handover): try take(handover)
    case .block(let block, let certificate): try take(block, certificate)
    }
  }
}
