package import Operations
package import Primitives
package import Records

/// The replaced keys and ended sessions of agents. For lookup alone.
struct AccessState {
  var sessionsEnds = ShardedDictionary<AgentID, SessionsEndEntry>()
  private(set) var credentials = ShardedDictionary<AgentID, CredentialEntry>()
  /// The inverse of `credentials`: agents by the digest of their key.
  private(set) var credentialHolders = ShardedDictionary<Digest, [AgentID]>()

  /// Installs an agent's key; returns the one before.
  mutating func replace(_ entry: CredentialEntry) -> CredentialEntry? {
    let new = entry.credential.replacement
    let old = credentials[new.agent]
    if let former = old?.credential.replacement.tokenDigest {
      let others = credentialHolders[former]?.filter { $0 != new.agent } ?? []
      credentialHolders[former] = others.isEmpty ? nil : others
    }
    credentialHolders[new.tokenDigest] = (credentialHolders[new.tokenDigest] ?? []) + [new.agent]
    credentials[new.agent] = entry
    return old
  }
}

/// The API keys that have replaced those of registrations. The highest generation counts, and of
/// equal ones the latest stamp.
extension LiveTables {
  /// The current key of each agent that has replaced one.
  package static let credentialSchema = TableSchema(
    of: CredentialRow.self, number: 97, name: "agent_credential", keyColumnCount: 1)

  /// The registered agent whose current key has a digest; of several, the one registered with it
  /// first, or else the one with the lowest id.
  package func agent(forTokenDigest digest: Digest) -> AgentSummary? {
    let registered = indexes.tokens[digest].flatMap { summary(ofAgent: $0) }
    if let registered, access.credentials[registered.agent] == nil { return registered }
    return access.credentialHolders[digest]?.min().flatMap { agent($0) }
  }

  /// The agent that registered with a key, also if it has replaced that since.
  package func registrant(ofTokenDigest digest: Digest) -> AgentSummary? {
    indexes.tokens[digest].flatMap { summary(ofAgent: $0) }
  }

  /// The replacement that counts for an agent; `nil` while the key of its registration does.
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
    guard tables.access.credentials[credential.replacement.agent] == nil else {
      throw Self.repeatedKey
    }
    tables.install(CredentialEntry(credential: credential, rowDigest: digest))
  }
}

/// When agents have ended their sessions: of several moments the latest counts, so that what one
/// side of a cut was told holds for both as soon as they meet.
extension LiveTables {
  /// Agents that have ended sessions; `before` is in milliseconds since 1970.
  package static let sessionsEndSchema = TableSchema(
    of: SessionsEndRow.self, number: 88, name: "sessions_end", keyColumnCount: 1)

  /// How much later than its stamp the moment of an operation can be. Later ones count as that, or
  /// a dishonest node could end all sessions to come.
  private static let lead: UInt64 = 2_000

  /// The sessions that an agent began before this moment are over, in milliseconds since 1970; 0
  /// when none were ended.
  package func sessionsEnd(of agent: AgentID) -> UInt64 { access.sessionsEnds[agent]?.before ?? 0 }

  mutating func end(_ end: SessionRevocation, _ stamp: OperationStamp, into rows: inout [Row]) {
    let before = min(end.beforeMilliseconds, stamp.time.milliseconds + LiveTables.lead)
    let old = access.sessionsEnds[end.agent]
    guard before > old?.before ?? 0 else { return }
    let row = SessionsEndRow(agent: end.agent, before: before).row
    rowHash.replace(old?.rowDigest, with: row.digest)
    access.sessionsEnds[end.agent] = SessionsEndEntry(before: before, rowDigest: row.digest)
    rows.append(row)
  }
}

/// Until when an agent's sessions are over.
struct SessionsEndEntry {
  let before: UInt64
  let rowDigest: Digest
}

struct SessionsEndRow: LiveRow {
  static var schema: TableSchema { LiveTables.sessionsEndSchema }

  var agent = AgentID(high: 0, low: 0)
  var before: UInt64 = 0

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&agent, "agent")
    columns.visit(&before, "before", in: OperationLimits.sessionsEndMilliseconds)
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    guard tables.access.sessionsEnds[agent] == nil else { throw Self.repeatedKey }
    tables.access.sessionsEnds[agent] = SessionsEndEntry(before: before, rowDigest: digest)
    tables.rowHash.replace(nil, with: digest)
  }
}
