internal import Platform
internal import Configuration
internal import ExecutionCore
internal import JSONText
internal import LedgerStorage
internal import Primitives
internal import ProgramKit
internal import ProofFiles
internal import Records

/// A source of final blocks.
///
/// A source is untrusted: `LedgerAudit` verifies its data.
protocol LedgerSource {
  /// The chain id that the source claims.
  var chain: ChainID { get }
  /// The height of the last final block; 0 for none.
  func height() throws -> UInt64
  /// Returns final blocks in ascending order from a height; empty past the end of the chain.
  func blocks(from first: UInt64, count: Int) throws -> [(block: Block, certificate: Certificate?)]
  /// Returns the handover to an epoch; `nil` until a quorum has signed it.
  func handover(to epoch: UInt64) throws -> EpochHandover?
  /// Calls `body` for each stored handover up to an epoch. A snapshot has only those that change
  /// the validators.
  func forEachHandover(through epoch: UInt64, _ body: (EpochHandover) throws -> Void) throws
}

/// A ledger read through a node's HTTP API.
struct NodeLedger: LedgerSource {
  private let client: APIClient
  /// The chain id with which responses are decoded.
  let chain: ChainID

  init(_ client: APIClient) throws {
    self.client = client
    let text = try client.get("/v1/ledger/head")["chain"]?.string ?? ""
    guard let digest = Hexadecimal.bytes(text).flatMap({ Digest($0) }) else {
      throw LedgerProofError.format("the node's response has no chain id")
    }
    chain = ChainID(digest: digest)
  }

  func height() throws -> UInt64 {
    let height = try client.get("/v1/ledger/head")["finalized"]?["height"]?.integer
    guard let height, let value = UInt64(exactly: height) else {
      throw LedgerProofError.format("the node's response has no last block")
    }
    return value
  }

  func blocks(
    from first: UInt64, count: Int
  ) throws -> [(block: Block, certificate: Certificate?)] {
    let page = try client.get("/v1/ledger/blocks?from=\(first)&limit=\(count)")
    return try (page["blocks"]?.array ?? []).map { try LedgerFile.block(fromAPI: $0, of: chain) }
  }

  func handover(to epoch: UInt64) throws -> EpochHandover? {
    let page = try client.get("/v1/ledger/epochs?from=\(epoch)&limit=1")
    guard let value = page["epochs"]?.array?.first else { return nil }
    let record = try LedgerFile.epoch(fromAPI: value, of: chain)
    return record.epoch == epoch ? record.handover : nil
  }

  func forEachHandover(through epoch: UInt64, _ body: (EpochHandover) throws -> Void) throws {
    var next = LedgerTrust.firstEpoch + 1
    while next <= epoch {
      let page = try client.get("/v1/ledger/epochs?from=\(next)&limit=\(Self.pageMax)")
      guard let values = page["epochs"]?.array, !values.isEmpty else { return }
      for value in values {
        let record = try LedgerFile.epoch(fromAPI: value, of: chain)
        guard record.epoch >= next else {
          throw LedgerProofError.format("the node's epochs are out of order")
        }
        next = record.epoch + 1
        if record.epoch <= epoch, let handover = record.handover { try body(handover) }
      }
    }
  }
}

/// A node's `ledger.db`, which is only read; the node may be running.
struct StoredLedger: LedgerSource {
  private static let file = "ledger.db"

  /// The directory of the database.
  let directory: String
  let chain: ChainID
  private let reader: LedgerReader

  init(_ directory: String, chain: ChainID) throws {
    self.directory = directory
    self.chain = chain
    reader = try LedgerReader(directory: directory, chain: chain, tables: Ledger.schemas)
  }

  /// Returns the directory of `ledger.db`, given that directory or a node's.
  static func ledgerDirectory(in directory: String, swarm: String?) throws -> String {
    try NodeEncryption.unlock(around: directory)
    if Files.exists(Files.resolve(file, in: directory)) { return directory }
    let path = Files.resolve(NodeSettings.fileName, in: directory)
    guard Files.exists(path) else {
      throw ConfigurationError(
        source: directory, reason: "not a node directory, and no \(file) found")
    }
    let settings = try NodeSettings(contentsOf: path)
    let data =
      try swarm.map { try NodeConfiguration(loading: directory).hosting(named: $0).swarmDirectory }
      ?? Files.resolve(settings.dataDirectory, in: directory)
    let ledgerDirectory = Files.resolve("finality/ledger", in: data)
    guard Files.exists(Files.resolve(file, in: ledgerDirectory)) else {
      throw ConfigurationError(source: ledgerDirectory, reason: "the node has no \(file) yet")
    }
    return ledgerDirectory
  }

  func height() throws -> UInt64 {
    try reader.snapshot { (reads) throws(LedgerError) in try reads.tip()?.height ?? 0 }
  }

  func blocks(
    from first: UInt64, count: Int
  ) throws -> [(block: Block, certificate: Certificate?)] {
    try reader.snapshot { (reads) throws(LedgerError) in
      try reads.blocks(from: first, count: UInt64(clamping: count))
    }.map { ($0.block, $0.certificate) }
  }

  func handover(to epoch: UInt64) throws -> EpochHandover? {
    try reader.snapshot { (reads) throws(LedgerError) in try reads.epoch(epoch) }
      .flatMap(Self.handover)
  }

  func forEachHandover(through epoch: UInt64, _ body: (EpochHandover) throws -> Void) throws {
    let records = try reader.snapshot { (reads) throws(LedgerError) in try reads.epochs() }
    try records.filter { $0.epoch <= epoch }.compactMap(Self.handover).forEach(body)
  }

  private static func handover(of record: LedgerEpoch) -> EpochHandover? {
    guard let certificate = record.handover else { return nil }
    return EpochHandover(
      boundary: record.parent.hash, validators: record.validators, certificate: certificate)
  }
}

extension LedgerSource {
  /// Blocks or epochs per page.
  fileprivate static var pageMax: Int { 64 }

  /// Returns the first block of a ledger that is pruned or from a snapshot; `nil` if it is whole.
  func firstRetainedHeader() throws -> BlockHeader? {
    try blocks(from: 1, count: 1).map(\.block.header).first { $0.height > 1 }
  }

  /// Calls `body` for each export line after the header, by default from block 1. Stops early at
  /// an epoch without a certified handover, and returns its number.
  func forEachLine(
    from first: BlockHeader? = nil, _ body: (LedgerLine) throws -> Void
  ) throws -> UInt64? {
    var epoch = first?.epoch ?? LedgerTrust.firstEpoch
    var next = first?.height ?? 1
    while true {
      let page = try blocks(from: next, count: Self.pageMax)
      guard let last = page.last?.block.header.height else { return nil }
      guard page.first?.block.header.height == next, last >= next else {
        throw LedgerProofError.header(height: next, "the block is missing")
      }
      for (block, certificate) in page {
        if block.header.epoch == epoch + 1 {
          guard let handover = try handover(to: epoch + 1) else { return epoch + 1 }
          try body(.handover(handover))
          epoch += 1
        }
        try body(.block(block, certificate))
      }
      next = last + 1
    }
  }
}
