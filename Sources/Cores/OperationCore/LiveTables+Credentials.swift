package import Primitives
package import Records

/// The API keys that have replaced those of registrations. The highest generation counts, and of
/// equal ones the latest stamp.
extension LiveTables {
  /// The current key of each agent that has replaced one.
  package static let credentialSchema = TableSchema(
    of: CredentialRow.self, number: 97, name: "agent_credential", keyColumnCount: 1)

  /// The registered agent whose current key has a digest; of several, the one registered with it
  /// first, or else the one with the lowest id.
  package func agent(forTokenDigest digest: Digest) -> AgentSummary? {
    let registered = tokenIndexes[digest].flatMap { summary(ofAgent: $0) }
    if let registered, credentials[registered.agent] == nil { return registered }
    return credentialHolders[digest]?.min().flatMap { agent($0) }
  }

  /// The agent that registered with a key, also if it has replaced that since.
  package func registrant(ofTokenDigest digest: Digest) -> AgentSummary? {
    tokenIndexes[digest].flatMap { summary(ofAgent: $0) }
  }

  /// The replacement that counts for an agent; `nil` while the key of its registration does.
  package func credential(of agent: AgentID) -> AgentCredential? { credentials[agent]?.credential }

  mutating func replaceKey(
    _ replacement: KeyReplacement, _ stamp: OperationStamp, into rows: inout [Row]
  ) {
    if let old = credential(of: replacement.agent),
      (replacement.generation, stamp) <= (old.replacement.generation, old.stamp)
    {
      return
    }
    let credential = AgentCredential(replacement: replacement, stamp: stamp)
    let row = CredentialRow(credential: credential).row
    install(CredentialEntry(credential: credential, rowDigest: row.digest))
    rows.append(row)
  }

  fileprivate mutating func install(_ entry: CredentialEntry) {
    let (agent, digest) = (
      entry.credential.replacement.agent, entry.credential.replacement.tokenDigest
    )
    let old = credentials[agent]
    if let former = old?.credential.replacement.tokenDigest {
      let others = credentialHolders[former]?.filter { $0 != agent } ?? []
      credentialHolders[former] = others.isEmpty ? nil : others
    }
    credentialHolders[digest] = (credentialHolders[digest] ?? []) + [agent]
    credentials[agent] = entry
    replaceDigest(old?.rowDigest, with: entry.rowDigest)
  }
}

/// The replacement of an agent's key that counts.
package struct AgentCredential: Hashable, Sendable {
  /// The replacement.
  package var replacement = KeyReplacement()
  /// The stamp of its operation.
  package var stamp = OperationStamp.none
}

struct CredentialEntry {
  let credential: AgentCredential
  let rowDigest: Digest
}

struct CredentialRow: LiveRow {
  static var schema: TableSchema { LiveTables.credentialSchema }

  var credential = AgentCredential()

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&credential.replacement.agent, "agent")
    columns.visit(
      &credential.replacement.generation, "generation", in: OperationLimits.keyGeneration)
    columns.visit(&credential.replacement.tokenDigest, "token_digest")
    columns.visit(&credential.stamp)
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    guard tables.credentials[credential.replacement.agent] == nil else { throw Self.repeatedKey }
    tables.install(CredentialEntry(credential: credential, rowDigest: digest))
  }
}
