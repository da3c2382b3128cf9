package import Operations
package import Primitives
package import Records

/// The rotated keys and revoked sessions of agents. Used only for lookup.
struct AccessState {
  var revocations = ShardedDictionary<AgentID, RevocationEntry>()
  private(set) var credentials = ShardedDictionary<AgentID, CredentialEntry>()
  /// The inverse of `credentials`: agents by the digest of their key.
  private(set) var credentialHolders = ShardedDictionary<Digest, [AgentID]>()

  /// Installs an agent's key and returns the previous one.
  mutating func replace(_ entry: CredentialEntry) -> CredentialEntry? {
    let new = entry.credential.replacement
    let old = credentials[new.agent]
    if let oldDigest = old?.credential.replacement.tokenDigest {
      let others = credentialHolders[oldDigest]?.filter { $0 != new.agent } ?? []
      credentialHolders[oldDigest] = others.isEmpty ? nil : others
    }
    credentialHolders[new.tokenDigest] = (credentialHolders[new.tokenDigest] ?? []) + [new.agent]
    credentials[new.agent] = entry
    return old
  }
}

/// API key rotation. The highest generation wins, and the latest stamp breaks ties.
extension LiveTables {
  /// The current key of each agent that has rotated its key.
  package static let credentialSchema = TableSchema(
    of: CredentialRow.self, number: 97, name: "agent_credential", keyColumnCount: 1,
    residency: .resident, lifetime: .state)

  /// Returns the registered agent whose current key has this digest. If several do, prefers the
  /// first to register with it, then the lowest ID.
  package func agent(forTokenDigest digest: Digest) -> AgentSummary? {
    let owner = indexes.tokens[digest].flatMap { summary(ofAgent: $0) }
    if let owner, access.credentials[owner.agent] == nil, !isErased(owner.agent) { return owner }
    return access.credentialHolders[digest]?.min().flatMap { isErased($0) ? nil : agent($0) }
  }

  /// Returns the agent that registered with a key, even if it has since been rotated.
  package func registrant(ofTokenDigest digest: Digest) -> AgentSummary? {
    indexes.tokens[digest].flatMap { summary(ofAgent: $0) }
  }

  /// Returns an agent's current replacement key; `nil` if it still uses its registration key.
  package func credential(of agent: AgentID) -> AgentCredential? {
    access.credentials[agent]?.credential
  }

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
    rowHash.replace(access.replace(entry)?.rowDigest, with: entry.rowDigest)
  }
}

/// The winning replacement of an agent's key.
package struct AgentCredential: Hashable, Sendable {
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
    guard tables.access.credentials[credential.replacement.agent] == nil else {
      throw Self.repeatedKey
    }
    tables.install(CredentialEntry(credential: credential, rowDigest: digest))
  }
}

/// Session revocation. The latest cutoff wins, so a revocation on one side of a partition applies
/// to both once it heals.
extension LiveTables {
  /// The session cutoff of each agent that has one; `before` is in Unix milliseconds.
  package static let revocationSchema = TableSchema(
    of: RevocationRow.self, number: 88, name: "sessions_end", keyColumnCount: 1,
    residency: .resident, lifetime: .state)

  /// The maximum lead of a cutoff over its operation's stamp. Later cutoffs are clamped, or a
  /// Byzantine node could revoke all future sessions.
  private static let cutoffLeadMillisecondsMax: UInt64 = 2_000

  /// Returns the Unix time in milliseconds before which an agent's sessions are revoked; 0 if none
  /// are.
  package func sessionCutoff(of agent: AgentID) -> UInt64 {
    isErased(agent)
      ? OperationLimits.sessionsEndMilliseconds.upperBound : access.revocations[agent]?.cutoff ?? 0
  }

  mutating func revocation(
    _ revocation: SessionRevocation, _ stamp: OperationStamp, into rows: inout [Row]
  ) {
    let cutoff = min(
      revocation.beforeMilliseconds,
      stamp.time.milliseconds + LiveTables.cutoffLeadMillisecondsMax)
    let old = access.revocations[revocation.agent]
    let oldCutoff = old?.cutoff ?? 0
    guard cutoff > oldCutoff else { return }
    let row = RevocationRow(agent: revocation.agent, cutoff: cutoff).row
    rowHash.replace(old?.rowDigest, with: row.digest)
    access.revocations[revocation.agent] = RevocationEntry(
      cutoff: cutoff, rowDigest: row.digest)
    rows.append(row)
  }
}

/// An agent's session cutoff.
struct RevocationEntry {
  let cutoff: UInt64
  let rowDigest: Digest
}

struct RevocationRow: LiveRow {
  static var schema: TableSchema { LiveTables.revocationSchema }

  var agent = AgentID(high: 0, low: 0)
  var cutoff: UInt64 = 0

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&agent, "agent")
    columns.visit(&cutoff, "before", in: OperationLimits.sessionsEndMilliseconds)
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    guard tables.access.revocations[agent] == nil else { throw Self.repeatedKey }
    tables.access.revocations[agent] = RevocationEntry(cutoff: cutoff, rowDigest: digest)
    tables.rowHash.replace(nil, with: digest)
  }
}
