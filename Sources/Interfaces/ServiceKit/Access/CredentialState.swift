internal import Operations
internal import Primitives
package import Records
package import Wire

/// The facts about an agent that revoke its sessions.
package struct CredentialState: Hashable, Sendable {
  /// Sessions issued before this time are revoked, in Unix milliseconds.
  private(set) var sessionsEnd: UInt64
  private var generation: UInt64
  /// The digest of the API key; `nil` for the key of the registration.
  private(set) var keyDigest: Digest?

  package init(of agent: AgentID, at backend: any AccessBackend) {
    let replacement = backend.keyReplacement(of: agent)
    sessionsEnd = backend.sessionsEnd(of: agent)
    generation = replacement?.generation ?? 0
    keyDigest = replacement?.tokenDigest
  }

  /// Adds a later report, which may come from a lagging host.
  package mutating func merge(_ other: CredentialState) {
    sessionsEnd = max(sessionsEnd, other.sessionsEnd)
    if other.generation >= generation {
      generation = other.generation
      keyDigest = other.keyDigest
    }
  }

  /// Returns the reason why a session is revoked, if it is.
  func revocation(of session: SessionToken) -> String? {
    if session.startMilliseconds < sessionsEnd { return "the agent has revoked the session" }
    // A node that missed the rotation may have issued the session after the revocation time.
    return session.keyDigest == keyDigest
      ? nil : "the agent's API key was rotated after the session was issued"
  }
}

extension CredentialState: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.write(sessionsEnd)
    writer.write(generation)
    writer.write(keyDigest ?? .zero)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    sessionsEnd = try cursor.readUInt64(span)
    generation = try cursor.readUInt64(span)
    let digest = try cursor.readDigest(span)
    keyDigest = digest == .zero ? nil : digest
  }
}
