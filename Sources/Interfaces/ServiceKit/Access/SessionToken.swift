package import ControlCore
package import Crypto
internal import JSONText
package import Operations
package import Primitives
package import Records

/// What the token of a session says.
///
/// It is a JSON Web Token (RFC 7519) that a node has signed with its key (`EdDSA`, RFC 8037), so
/// that every member can check it. What is signed begins with `eyJ`; nothing else does that a node
/// signs, so no signature serves two purposes.
///
/// The sessions of an agent that may answer carry what its own key hides answers with: an answer
/// must have one seal, whichever token it comes with, and the node that gets it may never have seen
/// the key.
package struct SessionToken: Hashable, Sendable {
  /// Bytes of a token; longer ones are refused unread.
  package static let bytesMax = 2_048
  /// For how long a session may last.
  package static let secondsMax: UInt64 = 86_400

  /// Seconds since 1970 that can be counted with.
  private static let times: ClosedRange<Int64> = 0...1 << 40

  /// The node that made it.
  package let issuer: NodeID
  /// Whose session it is.
  package let agent: AgentID
  /// What the session may do, of what the agent may.
  package let capabilities: Capabilities
  /// Whether it was made with an explicit list of capabilities.
  package let isRestricted: Bool
  /// The digest of the key that it was made with; `nil` for that of the registration.
  package let keyDigest: Digest?
  /// Its own name.
  package let name: String
  /// When it was made, in seconds since 1970.
  package let issuedSeconds: UInt64
  /// When it is over, likewise.
  package let expiresSeconds: UInt64
  /// What hides the agent's answers; `nil` when it gives none.
  package let answerSecret: Digest?
  /// The swarm in which it is valid; `nil` for `main`.
  package var swarm: SwarmID?
  /// The agent's own swarm, if the session only reads another one.
  package var source: SwarmNumber?

  package init(
    issuer: NodeID, agent: AgentID, capabilities: Capabilities, name: String,
    issuedSeconds: UInt64, expiresSeconds: UInt64, answerSecret: Digest?,
    isRestricted: Bool = false, keyDigest: Digest? = nil
  ) {
    self.issuer = issuer
    self.agent = agent
    self.capabilities = capabilities
    self.isRestricted = isRestricted
    self.keyDigest = keyDigest
    self.name = name
    self.issuedSeconds = issuedSeconds
    self.expiresSeconds = expiresSeconds
    self.answerSecret = answerSecret
  }

  /// Whether a bearer token is that of a session. No API key is as long.
  static func isOne(_ token: [UInt8]) -> Bool {
    token.count > AccessControl.tokenBytesMax && token.starts(with: "eyJ".utf8)
  }

  // MARK: When it was made

  /// A new name (UUID version 7, RFC 9562 section 5.7), which begins with the moment: sessions that
  /// are ended and those that follow may share a second.
  package static func name(atMilliseconds start: UInt64) -> String {
    let random: Identifier<SessionToken> = Entropy.identifier()
    return Identifier<SessionToken>(
      high: start << 16 | 0x7000 | random.high & 0xFFF, low: 1 << 63 | random.low >> 2
    ).description
  }

  /// When it was made, in milliseconds since 1970, as exactly as it says.
  var startMilliseconds: UInt64 {
    guard let name = Identifier<SessionToken>(text: name), name.high >> 12 & 0xF == 7 else {
      return issuedSeconds * 1_000
    }
    return name.high >> 16
  }
}

// MARK: - As text

extension SessionToken {
  /// The token, signed with the key of the node that makes it.
  package func text(in cluster: ClusterID, signedWith key: SigningKey) -> String {
    precondition(key.publicKey == issuer.key, "\(issuer) does not sign with its own key")
    let header: JSONValue = [
      "alg": "EdDSA", "kid": .string(issuer.key.hexadecimal), "typ": "JWT",
    ]
    var claims = [
      JSONMember(key: "iss", value: .string(SessionToken.issuer(in: cluster))),
      JSONMember(key: "sub", value: .string(agent.description)),
      JSONMember(key: "aud", value: .string(SessionToken.audience(swarm))),
      JSONMember(key: "iat", value: .number(issuedSeconds)),
      JSONMember(key: "exp", value: .number(expiresSeconds)),
      JSONMember(key: "jti", value: .string(name)),
      JSONMember(key: "cap", value: .strings(CapabilityNames.names(of: capabilities))),
    ]
    if let source { claims.append(JSONMember(key: "from", value: .number(source))) }
    if isRestricted { claims.append(JSONMember(key: "restricted", value: .bool(true))) }
    if let keyDigest {
      claims.append(JSONMember(key: "key", value: .string(keyDigest.hexadecimal)))
    }
    if let answerSecret {
      claims.append(JSONMember(key: "salt", value: .string(Base64.urlText(answerSecret.bytes))))
    }
    let signed =
      Base64.urlText(header.compact) + "." + Base64.urlText(JSONValue.object(claims).compact)
    return signed + "." + Base64.urlText(key.signRaw(Array(signed.utf8)).bytes)
  }

  /// Reads a token; `nil` for what no member has signed as one of this cluster. Whether it is over
  /// is another question.
  package init?(
    _ token: [UInt8], in cluster: ClusterID, for swarm: SwarmID? = nil,
    signedBy isMember: (NodeID) -> Bool
  ) {
    let parts = token.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    // An extension that must be understood (`crit`) is none of ours.
    guard parts.count == 3, let header = SessionToken.object(parts[0]),
      header["alg"]?.string == "EdDSA", header["crit"] == nil,
      let key = header["kid"]?.string.flatMap({ Digest(hexadecimal: $0) }),
      isMember(NodeID(key: key)),
      let signature = SessionToken.bytes(parts[2]).flatMap({ Signature($0) }),
      SigningKey.isValidRaw(signature, of: Array(token[..<parts[1].endIndex]), by: key),
      let claims = SessionToken.object(parts[1]),
      claims["aud"]?.string == SessionToken.audience(swarm)
    else { return nil }
    self.init(claims, of: NodeID(key: key), in: cluster)
    self.swarm = swarm
    source = claims["from"]?.integer.map { UInt64(clamping: $0) }
  }

  private static func audience(_ swarm: SwarmID?) -> String {
    swarm.map { "swarmoracle:\($0.identifier)" } ?? "swarmoracle"
  }

  private init?(_ claims: JSONValue, of issuer: NodeID, in cluster: ClusterID) {
    guard claims["iss"]?.string == SessionToken.issuer(in: cluster),
      let agent = claims["sub"]?.string.flatMap({ AgentID(text: $0) }),
      let issued = SessionToken.seconds(claims["iat"]),
      let expires = SessionToken.seconds(claims["exp"]),
      expires > issued, expires - issued <= SessionToken.secondsMax,
      let name = claims["jti"]?.string, let capabilities = claims["cap"]?.array
    else { return nil }
    var secret: Digest?
    if let salt = claims["salt"] {
      secret = salt.string.flatMap { Base64.bytes(urlText: $0) }.flatMap { Digest($0) }
      if secret == nil { return nil }
    }
    self.init(
      issuer: issuer, agent: agent,
      capabilities: CapabilityNames.capabilities(named: capabilities.compactMap(\.string)),
      name: name, issuedSeconds: issued, expiresSeconds: expires, answerSecret: secret,
      isRestricted: claims["restricted"]?.bool == true,
      keyDigest: claims["key"]?.string.flatMap { Digest(hexadecimal: $0) })
  }

  private static func issuer(in cluster: ClusterID) -> String {
    "swarmoracle:\(cluster.digest.hexadecimal)"
  }

  private static func seconds(_ value: JSONValue?) -> UInt64? {
    guard let number = value?.integer, times.contains(number) else { return nil }
    return UInt64(number)
  }

  private static func bytes(_ part: ArraySlice<UInt8>) -> [UInt8]? {
    Base64.bytes(urlText: String(decoding: part, as: UTF8.self))
  }

  private static func object(_ part: ArraySlice<UInt8>) -> JSONValue? {
    // What cannot be read was signed by no node.
    guard let bytes = bytes(part), let value = try? JSONValue.parse(bytes) else { return nil }
    return value
  }
}

/// Tokens whose signatures were checked, which takes longer than most requests.
///
/// One that is over keeps its place until another takes it.
struct KnownSessions {
  /// Tokens that are kept; of more the oldest are forgotten.
  static let countMax = 16_384

  // For lookup alone: the order is that in which they came.
  private var sessions: [Digest: SessionToken] = [:]
  private var order: [Digest] = []
  private var oldest = 0

  subscript(digest: Digest) -> SessionToken? { sessions[digest] }

  /// Keeps a token that is not kept yet, by its digest.
  mutating func keep(_ session: SessionToken, as digest: Digest) {
    let other = sessions.updateValue(session, forKey: digest)
    precondition(other == nil, "a token was checked twice")
    guard order.count == KnownSessions.countMax else { return order.append(digest) }
    sessions[order[oldest]] = nil
    order[oldest] = digest
    oldest = (oldest + 1) % KnownSessions.countMax
  }
}
