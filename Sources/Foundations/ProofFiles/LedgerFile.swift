package import JSONText
internal import Primitives
package import Records
internal import Wire

/// One line of an exported ledger.
package enum LedgerLine: Hashable, Sendable {
  /// The first line: the chain.
  case chain(ChainID)
  /// The handover that starts the next epoch; it precedes the epoch's first block.
  case handover(EpochHandover)
  /// A block, and the certificate that finalized it directly, if there is one.
  case block(Block, Certificate?)
}

/// An exported ledger: one JSON object per line, the chain first, then handovers and blocks in the
/// order of their heights.
package enum LedgerFile {
  /// Reads one line; every line but the first belongs to `chain`. Errors include the line number.
  package static func line(
    _ bytes: [UInt8], of chain: ChainID?, number: Int = 1
  ) throws(LedgerProofError) -> LedgerLine {
    var reader = try FileReader(try ProofFile.parse(bytes, fromLine: number), "")
    guard let chain else {
      let format = try reader.text("format")
      guard format == ProofFile.ledgerFormat else {
        throw .format("format is \"\(format.prefix(40))\", not \"\(ProofFile.ledgerFormat)\"")
      }
      let chain = ChainID(digest: try reader.digest("chain"))
      try reader.end()
      return .chain(chain)
    }
    if let value = reader.optional("handover") {
      try reader.end()
      return .handover(try EpochHandover(value, "handover", chain))
    }
    let value = try reader.value("block")
    try reader.end()
    var block = try FileReader(value, "block")
    let parts = try LedgerFile.block(&block, of: chain)
    try block.end()
    return .block(parts.block, parts.certificate)
  }

  /// Parses a block from a node's API response, ignoring informational fields.
  package static func block(
    fromAPI value: JSONValue, of chain: ChainID
  ) throws(LedgerProofError) -> (block: Block, certificate: Certificate?) {
    var reader = try FileReader(value, "block")
    return try block(&reader, of: chain)
  }

  /// Parses an epoch from a node's API response. There is no handover for the first epoch, or until
  /// a quorum has signed one.
  package static func epoch(
    fromAPI value: JSONValue, of chain: ChainID
  ) throws(LedgerProofError) -> (epoch: UInt64, handover: EpochHandover?) {
    var reader = try FileReader(value, "epoch")
    let epoch = try reader.number("epoch", max: BlockLimits.numberMax)
    let handover = try reader.value("handover")
    return (epoch, handover.isNull ? nil : try EpochHandover(handover, "handover", chain))
  }

  private static func block(
    _ reader: inout FileReader, of chain: ChainID
  ) throws(LedgerProofError) -> (block: Block, certificate: Certificate?) {
    let header = try BlockHeader(try reader.value("header"), "block.header")
    let bytes = try reader.bytes("body")
    guard bytes.count <= BlockLimits.bodyBytesMax else {
      throw .format("block.body exceeds the size limit")
    }
    let body: BlockBody
    do throws(WireError) {
      body = try BlockBody(decoding: bytes)
    } catch {
      throw .format("block.body is not a valid body: \(error)")
    }
    let certificate = try Certificate.optional(try reader.value("certificate"), chain)
    return (Block(header: header, body: body), certificate)
  }

  /// Encodes a line, including its newline.
  package static func bytes(_ line: LedgerLine) -> [UInt8] {
    var writer = JSONWriter()
    writer.beginObject()
    switch line {
    case .chain(let chain):
      writer.key("format")
      writer.string(ProofFile.ledgerFormat)
      writer.key("chain")
      writer.string(chain.digest.hexadecimal)
    case .handover(let handover):
      writer.key("handover")
      writer.write(handover)
    case .block(let block, let certificate):
      writer.key("block")
      writer.beginObject()
      writer.writeFields(of: block, certificate)
      writer.endObject()
    }
    writer.endObject()
    return writer.bytes + [0x0A]
  }
}

extension JSONWriter {
  /// Writes the fields of a block that a verifier needs, without the braces.
  package mutating func writeFields(of block: Block, _ certificate: Certificate?) {
    key("header")
    hexadecimal(block.header.encoded)
    key("body")
    hexadecimal(block.body.encoded)
    key("certificate")
    if let certificate { write(certificate) } else { null() }
  }
}
