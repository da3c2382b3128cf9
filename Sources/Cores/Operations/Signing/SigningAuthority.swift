internal import Primitives
package import Records

/// The stateless verification of operations in a signed swarm.
package struct SigningAuthority: Hashable, Sendable {
  /// The reason why an operation is not authentic.
  package enum Fault: String, Error, Sendable {
    case form = "it is not a well-formed envelope"
    case kind = "it does not contain an operation that is signed"
    case context = "its context is malformed"
    case signer = "its key is not the author's"
    case subject = "its ID is not the hash of its content"
    case signature = "its signature is not valid for this swarm's chain"
  }

  package let chain: ChainID
  private let nonce: Identifier<SwarmGenesis>
  private var isRestored = false

  package init(chain: ChainID, admin: AgentID) {
    self.chain = chain
    nonce = SwarmGenesis.nonce(admin: admin)
  }

  /// Returns `nil` unless the swarm is signed.
  package init?(_ genesis: SwarmGenesis?) {
    guard let genesis, genesis.isSigned else { return nil }
    chain = genesis.chain
    nonce = genesis.nonce
    isRestored = genesis.base != nil
  }

  /// Verifies an envelope. The operation's own validation is left to the caller.
  package func open(_ bytes: [UInt8]) throws(Fault) -> (
    envelope: Envelope, operation: SwarmOperation
  ) {
    guard var envelope = Envelope(unverified: bytes) else { throw .form }
    // What does not decode is no operation.
    guard let operation = try? SwarmOperation(decoding: envelope.operation),
      case .signed(let author, let contextBytes) = operation.signingRule
    else { throw .kind }
    var chain = chain
    // An answer that was hidden during a restore names the chain for which it was signed. The
    // ledger counts it only with its restored commitment.
    if isRestored, case .reveal(let answer) = operation, answer.commitStamp != nil,
      let origin = Digest(envelope.context)
    {
      chain = ChainID(digest: origin)
      envelope.context = []
    }
    guard envelope.context.count == contextBytes else { throw .context }
    // A context of one byte is a Boolean.
    if contextBytes == 1, envelope.context[0] > 1 { throw .context }
    let signer = AgentID(publicKey: envelope.publicKey)
    if let author {
      guard signer == author else { throw .signer }
    } else {
      guard SwarmGenesis.nonce(admin: signer) == nonce else { throw .signer }
    }
    guard operation.hasValidSubjectID else { throw .subject }
    guard envelope.signs(operation.statement, on: chain) else { throw .signature }
    return (envelope, operation)
  }

  /// Returns the bundle with its `authentication`, which is computed at most once. Envelopes from
  /// the index `trusted` on were verified or signed when this node accepted them.
  package func authenticate(_ bundle: SignedBundle, trustingFrom trusted: Int = .max)
    -> SignedBundle
  {
    guard bundle.authentication == nil else { return bundle }
    var payloads: [[UInt8]] = []
    var contexts: [[UInt8]] = []
    var verifiedCount = 0
    for (index, bytes) in bundle.operations.enumerated() {
      guard bytes.first == Envelope.tag else {
        // What does not decode is invalid anyway.
        let operation = try? SwarmOperation(decoding: bytes)
        payloads.append(operation?.signingRule == .unsigned ? bytes : [])
        contexts.append([])
        continue
      }
      if index < trusted { verifiedCount += 1 }
      // Every fault makes the operation invalid.
      let envelope = index < trusted ? (try? open(bytes))?.envelope : Envelope(unverified: bytes)
      payloads.append(envelope?.operation ?? [])
      contexts.append(envelope?.context ?? [])
    }
    var bundle = bundle
    bundle.authentication = .init(
      payloads: payloads, contexts: contexts, verifiedCount: verifiedCount)
    return bundle
  }
}
