internal import ExecutionCore
internal import HandlerKit
internal import Operations
internal import Records
internal import ServiceKit
internal import SwarmBackend

extension Endpoint<LedgerHandler> {
  static let ledger: [Endpoint] = [
    Endpoint(
      "getProof", .init(.get, "/v1/operations/{operationId}/proof", sdk: "ledger.proveInLane"),
      "Returns an offline-verifiable Merkle proof that the lanes root includes an operation.",
      policy: .read(of: .swarm).ofThisNode,
      problems: [.notFound, .notFinal, .erased, .overloaded, .storageFailed],
      LedgerHandler.getProof),
    Endpoint(
      "getLedgerHead", .init(.get, "/v1/ledger/head", sdk: "ledger.head"),
      "Returns the ledger's finalized height, its validators and, if it has stopped, the reason.",
      .open, .ledger, policy: .read(of: .swarm).polled, LedgerHandler.getLedgerHead),
    Endpoint(
      "listLedgerBlocks", .init(.get, "/v1/ledger/blocks", sdk: "ledger.blocks"),
      "Lists finalized blocks, ordered by height.", .open, .ledger, policy: .read(of: .swarm),
      LedgerHandler.listBlocks),
    Endpoint(
      "getLedgerBlock", .init(.get, "/v1/ledger/blocks/{height}", sdk: "ledger.block"),
      "Returns a finalized block and its finality certificate, if it has one.", .open, .ledger,
      policy: .read(of: .swarm),
      LedgerHandler.getBlock),
    Endpoint(
      "listLedgerEpochs", .init(.get, "/v1/ledger/epochs", sdk: "ledger.epochs"),
      "Lists epochs with their validators and handovers.", .open, .ledger,
      policy: .read(of: .swarm),
      LedgerHandler.listEpochs),
    Endpoint(
      "listValidators", .init(.get, "/v1/ledger/validators", sdk: "ledger.validators"),
      "Lists the BFT validators and the pending changes to the validator set.", .open, .ledger,
      policy: .read(of: .swarm),
      LedgerHandler.listValidators),
    Endpoint(
      "getOperationProof",
      .init(.get, "/v1/proofs/operation/{operationId}", sdk: "ledger.proveOperation"),
      "Returns a finality proof for an operation, verifiable offline against the genesis.", .open,
      .ledger, policy: .read(of: .swarm), problems: [.notFound, .notFinal, .erased],
      LedgerHandler.getOperationProof),
    Endpoint(
      "getRowProof", .init(.get, "/v1/proofs/row/{table}/{key}/...", sdk: "ledger.proveRow"),
      "Returns a proof of a row's value or absence in the finalized state, verifiable offline"
        + " against the genesis.", .open, .ledger, policy: .read(of: .swarm),
      problems: [.notFound, .notFinal, .erased],
      LedgerHandler.getRowProof),
    Endpoint(
      "getReceipt", .init(.get, "/v1/operations/{operationId}/receipt", sdk: "ledger.receipt"),
      "Returns an operation's receipt: its execution result, signed by this node.", .open, .ledger,
      policy: .read(of: .swarm),
      problems: [.notFound, .notFinal, .erased], LedgerHandler.getReceipt),
  ]
}

/// The paging parameters of a request for blocks or epochs.
private struct ChainRequest: Request {
  var first: UInt64 = 0
  var limit = 20

  static let fields: [Field<ChainRequest>] = [
    Field(
      "from", .integer(0...Int64(BlockLimits.numberMax)), \.first, defaultValue: "0",
      "The first height or epoch to return."),
    Field("limit", .integer(1...64), \.limit, defaultValue: "20", "The maximum page size."),
  ]
}

private struct ProofRequest: Request {
  var format = 1

  static let fields: [Field<ProofRequest>] = [
    Field(
      "format", .integer(1...2), \.format, defaultValue: "1",
      "The proof format. Format 2 does not grow with every epoch.")
  ]

  /// The kind of handovers that the proof includes.
  var links: HandoverLinks { format == 2 ? .changes : .epochs }
}

private struct ReceiptRequest: Request {
  var includesProof = false
  var proof = ProofRequest()

  static let fields: [Field<ReceiptRequest>] =
    [
      Field(
        "proof", .flag, \.includesProof, "Whether to include the operation's finality proof.")
    ] + Field.all(ProofRequest.fields, in: \.proof)
}

extension LedgerHandler {
  fileprivate func getLedgerHead() throws(APIProblem) -> Deferred<LedgerHead> {
    var head = try finalLedger().ledgerHead
    head.protocolVersion = backend.protocolVersion
    return .now(head)
  }

  fileprivate func listBlocks(_ request: ChainRequest) throws(APIProblem) -> Deferred<BlockList> {
    let ledger = try finalLedger()
    let blocks = deferredRead {
      ledger.ledgerBlocks(from: max(request.first, 1), count: request.limit, completion: $0)
    }
    return try blocks.map { blocks in
      let last = blocks.last?.block.header.height
      let hasMore = last.map { $0 < ledger.ledgerHead.finalized.height } ?? false
      return BlockList(blocks: blocks, next: hasMore ? last.map { $0 + 1 } : nil)
    }
  }

  fileprivate func getBlock() throws(APIProblem) -> Deferred<FinalBlock> {
    let height = try context.height()
    let ledger = try finalLedger()
    return try deferredRead { ledger.ledgerBlocks(from: height, count: 1, completion: $0) }.map {
      blocks throws(APIProblem) in
      guard let block = blocks.first, block.block.header.height == height else {
        throw APIProblem(
          .notFound,
          "no finalized block at height \(height) on this node; the last height is"
            + " \(ledger.ledgerHead.finalized.height)")
      }
      return block
    }
  }

  fileprivate func listEpochs(_ request: ChainRequest) throws(APIProblem) -> Deferred<EpochList> {
    let ledger = try finalLedger()
    let first = max(request.first, LedgerTrust.firstEpoch)
    return try deferredRead {
      ledger.ledgerEpochs(from: first, count: request.limit, completion: $0)
    }
    .map { epochs in
      let last = epochs.count == request.limit ? epochs.last : nil
      return EpochList(epochs: epochs, next: last.map { $0.epoch + 1 })
    }
  }

  // MARK: Proofs and receipts

  fileprivate func getProof() throws(APIProblem) -> Deferred<ProofView> {
    let operation = try context.operationID()
    return try deferredRead { backend.proof(of: operation, completion: $0) }.map {
      proof throws(APIProblem) in
      guard let proof else {
        throw APIProblem(
          .notFound,
          "operation \(operation) not found on this node; it may not have replicated yet, or be "
            + "older than the node's history")
      }
      try requireReadable(proof.parts.operation)
      return ProofView(operation: operation, proof: proof)
    }
  }

  fileprivate func getOperationProof(
    _ request: ProofRequest
  ) throws(APIProblem) -> Deferred<LedgerProof> {
    try proof(of: try context.operationID(), request)
  }

  private func proof(
    of operation: OperationID, _ request: ProofRequest
  ) throws(APIProblem) -> Deferred<LedgerProof> {
    let ledger = try finalLedger()
    return try deferredRead {
      ledger.ledgerProof(of: operation, links: request.links, completion: $0)
    }.map { result throws(APIProblem) in
      try proof(result, of: "the operation \(operation)")
    }
  }

  fileprivate func getRowProof(
    _ request: ProofRequest
  ) throws(APIProblem) -> Deferred<LedgerProof> {
    let schema = try FinalTables.schema(named: context.pathParameters[0])
    try context.requireReading(FinalTables.capability(toRead: schema))
    let key = try FinalTables.key(Array(context.pathParameters.dropFirst()), of: schema)
    let ledger = try finalLedger()
    return try deferredRead {
      ledger.ledgerProof(
        ofRowIn: schema.number, key: key, links: request.links, completion: $0)
    }.map { result throws(APIProblem) in
      try proof(result, of: "the row of \(schema.name)")
    }
  }

  /// A proof has its operation's bytes, and cannot be given without them.
  private func requireReadable(_ operation: [UInt8]) throws(APIProblem) {
    try requireDisclosed(operation: operation)
    // Bytes that do not decode have stored nothing.
    if context.credentials.isLimited, let decoded = try? SwarmOperation(decoding: operation) {
      try context.requireReading(decoded.readingCapability)
    }
    guard backend.finalSummary.erasures.covers(operation: operation) else { return }
    throw APIProblem(
      .erased, "the operator has erased this operation's question or agent; its receipt remains")
  }

  private func proof(
    _ result: LedgerProofResult, of subject: String
  ) throws(APIProblem) -> LedgerProof {
    switch result {
    case .proof(let proof):
      if case .row(let path) = proof.subject {
        try requireDisclosed(rowIn: path.table, key: path.key)
      }
      if let operation = proof.operationBytes { try requireReadable(operation) }
      return proof
    case .unknown:
      throw APIProblem(
        .notFound, "this node does not have \(subject); it may not have replicated yet")
    case .notFinal: throw Self.notFinal(subject)
    case .overtaken:
      throw APIProblem(
        .notReady, "the state changed before a finalized block certified \(subject); retry",
        retryAfterSeconds: 1, causes: HealthCondition.finalityBlockers)
    }
  }

  private static func notFinal(_ subject: String) -> APIProblem {
    APIProblem(
      .notFinal, "no finalized block certifies \(subject) yet; retry", retryAfterSeconds: 1,
      causes: HealthCondition.finalityBlockers)
  }

  fileprivate func getReceipt(
    _ request: ReceiptRequest
  ) throws(APIProblem) -> Deferred<ReceiptView> {
    let operation = try context.operationID()
    let ledger = try finalLedger()
    return try deferredRead {
      ledger.receipts(for: [operation], onlyIfRejected: false, completion: $0)
    }.then { receipts throws(APIProblem) in
      guard let receipt = receipts.first.flatMap(\.self) else {
        throw Self.notFinal("the operation \(operation)")
      }
      guard request.includesProof else { return .now(ReceiptView(receipt: receipt)) }
      return try proof(of: operation, request.proof).map {
        ReceiptView(receipt: receipt, proof: $0)
      }
    }
  }
}

extension LedgerProof {
  /// The operation that it proves, or that its row of refused operations holds.
  fileprivate var operationBytes: [UInt8]? {
    switch subject {
    case .operation(let path): return path.operation
    case .rows: return nil
    case .row(let path):
      guard path.table == Ledger.refusedSchema.number, case .bytes(let bytes)? = path.values?.last
      else { return nil }
      return bytes
    }
  }
}

extension SwarmOperation {
  /// The capability that covers its content; empty for public data.
  fileprivate var readingCapability: Capabilities {
    switch self {
    case .define, .change: .state
    case .memory: .memory
    // A recorded request has the result of any kind of write.
    case .request: .storage
    case .register, .revoke, .ask, .answer, .commit, .reveal, .share, .debate, .resolve, .close,
      .announce, .revokeSessions, .replaceKey, .panel, .retention, .tick:
      []
    }
  }
}
