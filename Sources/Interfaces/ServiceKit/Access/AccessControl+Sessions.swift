internal import Crypto
internal import Operations

/// Whose session it is, and whether it still is one.
extension AccessControl {
  /// How far the clocks of the node that made a token and of this one may be apart.
  private static let clockSeconds: UInt64 = 60

  /// Finds out who asks with the token of a session.
  func identify(session token: [UInt8]) throws(APIProblem) -> Deferred<Credentials> {
    let session = try check(token)
    if let refusal = refusal(of: session) { throw refusal }
    if session.source != nil { return .now(Credentials(session: session)) }
    let secret = session.answerSecret ?? Blake2b.hash(token, .answerSalt)
    let find = { [self] in backend.agent(session.agent) }
    if let agent = find() {
      return .now(Credentials(agent: agent, session: session, secret: secret))
    }
    let unknown = APIProblem(
      .unauthenticated,
      "the session's agent \(session.agent) has not replicated to this node yet; retry")
    return try awaitAgent(unknown, find).map {
      Credentials(agent: $0, session: session, secret: secret)
    }
  }

  /// Says why the token of a session counts no more, however long ago it was taken; `nil` while it
  /// does.
  package func refusal(of session: SessionToken) -> APIProblem? {
    let now = backend.wallMilliseconds / 1_000
    let reason: String
    if let source = session.source,
      !backend.admits(session.agent, of: source, issuer: session.issuer)
    {
      reason = "the peering has ended, the agent is suspended, or the issuing host has left"
    } else if session.source == nil, !backend.isMember(session.issuer) {
      reason =
        "the node that issued the session was removed from the"
        + " \(swarmID == nil ? "cluster" : "swarm")"
    } else if session.expiresSeconds + AccessControl.clockSeconds <= now {
      reason = "the session has expired"
    } else if session.issuedSeconds > now + AccessControl.clockSeconds {
      reason = "the session was issued by a node whose clock is ahead of this one"
    } else if session.source != nil {
      return nil
    } else if session.startMilliseconds < backend.sessionsEnd(of: session.agent) {
      reason = "the agent has revoked the session"
    } else if session.keyDigest != backend.keyReplacement(of: session.agent)?.tokenDigest {
      // A node that had not heard of the replacement can have made it after the end of sessions.
      reason = "the agent's API key was rotated after the session was issued"
    } else {
      return nil
    }
    return APIProblem(
      .unauthenticated, "\(reason); create a new one with POST /v1/sessions and the API key")
  }

  private func check(_ token: [UInt8]) throws(APIProblem) -> SessionToken {
    let digest = Blake2b.hash(token, .bearerToken)
    if let known = sessions[digest] { return known }
    sessionChecks += 1
    // Outside `main` a peer's host may have signed, which the claims tell.
    guard token.count <= SessionToken.bytesMax,
      let session = SessionToken(
        token, in: backend.identity.cluster, for: swarmID,
        signedBy: { swarmID != nil || backend.isMember($0) })
    else {
      throw APIProblem(
        .unauthenticated,
        "the session token was not issued by a member of this cluster for this swarm")
    }
    if swarmID == nil || refusal(of: session) == nil { sessions.keep(session, as: digest) }
    return session
  }
}
