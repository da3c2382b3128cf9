internal import Operations
internal import PanelCore
internal import Primitives
package import Records
internal import SwarmState

/// An agent's standing in a signed swarm.
package struct Signer: Sendable {
  /// Whether nodes sign for it, with a key that derives from its token.
  package let isCustodial: Bool
  package var isRevoked = false
  let mayAnswer: Bool
  /// The highest serial of its panel definitions, above which a client with a slow clock continues.
  var serial: UInt64 = 0

  var isElector: Bool { mayAnswer && !isRevoked }
}

/// The rules of signed swarms that depend on state. Signatures were verified with their bundles.
extension Ledger {
  package static let signerSchema = TableSchema(
    number: 148, name: "signer",
    columns: [
      .init("agent", .bytes), .init("custodial", .integer), .init("revoked", .integer),
      .init("answers", .integer), .init("serial", .integer),
    ], keyColumnCount: 1, residency: .resident, lifetime: .state)

  /// The serial of each panel's definition. An owner may define several panels concurrently.
  package static let serialSchema = TableSchema(
    number: 154, name: "panel_serial", columns: [.init("panel", .text), .init("serial", .integer)],
    keyColumnCount: 1, residency: .resident, lifetime: .state)

  /// The signing context of a registration whose key the nodes hold.
  private static let custodialContext: [UInt8] = [1]

  /// Returns the reason why an authentic operation does not count, if any.
  func refusal(ofSigned operation: SwarmOperation, context: [UInt8]) -> ResultCode? {
    if case .register(let body) = operation {
      let isCustodial = context == Self.custodialContext
      return isCustodial && body.capabilities.contains(.resolve) ? .notAllowed : nil
    }
    guard case .signed(let author?, _) = operation.signingRule else { return nil }
    guard let signer = summary.signers[author] else { return .unknownAgent }
    guard !signer.isRevoked else { return .notAllowed }
    guard case .panel(let body) = operation else { return nil }
    guard case .define(let panel) = body else {
      guard let expectedContext = summary.panels.context(of: body) else { return nil }
      return context == expectedContext ? nil : .wrongContext
    }
    guard !signer.isCustodial else { return .notAllowed }
    let lastSerial = panelSerials[panel.name] ?? 0
    return Self.serial(context) > lastSerial ? nil : .wrongContext
  }

  /// Applies an accepted operation to the tables of signed swarms.
  mutating func record(signed operation: SwarmOperation, context: [UInt8]) {
    switch operation {
    case .register(let body):
      update(body.agent) {
        $0 = Signer(
          isCustodial: context == Self.custodialContext,
          mayAnswer: body.capabilities.contains(.answer))
      }
    case .revoke(let body):
      update(body.agent) { $0?.isRevoked = true }
      dismiss(body.agent)
    case .panel(.define(let panel)):
      let serial = Self.serial(context)
      panelSerials[panel.name] = serial
      put(Row(Ledger.serialSchema, [.text(panel.name), .integer(Int64(bitPattern: serial))]))
      let highestSerial = summary.signers[panel.owner]?.serial ?? 0
      if serial > highestSerial {
        update(panel.owner) { $0?.serial = serial }
      }
    case .answer(let posting): recordSpelling(of: posting, isFirst: true)
    case .reveal(let answer): recordSpelling(of: answer.posting, isFirst: true)
    case .debate(let message) where message.kind == .revision:
      recordSpelling(of: message.payload, isFirst: false)
    // open set: other operations change none of these tables.
    default: break
    }
  }

  /// Whether only the agent itself can have signed its statements, and they still count.
  func signsForItself(_ agent: AgentID) -> Bool {
    guard let signer = summary.signers[agent] else { return false }
    return !signer.isCustodial && !signer.isRevoked
  }

  mutating func restoreSigner(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.signerSchema)
    let signer = try Signer(
      isCustodial: columns.count(1, limit: 1) == 1, isRevoked: columns.count(2, limit: 1) == 1,
      mayAnswer: columns.count(3, limit: 1) == 1, serial: columns.bitPattern(4))
    summary.setSigner(signer, of: try columns.identifier(0))
  }

  mutating func restoreSerial(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.serialSchema)
    guard case .text(let name) = columns.row[0] else { throw columns.badValue(0) }
    panelSerials[name] = try columns.bitPattern(1)
  }

  private mutating func update(_ agent: AgentID, _ change: (inout Signer?) -> Void) {
    var entry = summary.signers[agent]
    change(&entry)
    guard let signer = entry else { preconditionFailure("\(agent) was accepted unregistered") }
    summary.setSigner(signer, of: agent)
    let flags = [signer.isCustodial, signer.isRevoked, signer.mayAnswer].map {
      ColumnValue.integer($0 ? 1 : 0)
    }
    put(
      Row(
        Ledger.signerSchema,
        [.bytes(agent.bytes)] + flags + [.integer(Int64(bitPattern: signer.serial))]))
  }

  private static func serial(_ context: [UInt8]) -> UInt64 {
    context.reversed().reduce(0) { $0 << 8 | UInt64($1) }
  }
}
