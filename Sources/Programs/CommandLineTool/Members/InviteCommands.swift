internal import Configuration
internal import ControlCore
internal import Crypto
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Records
internal import Wire

/// The commands that invite a node: `member add` and `member replace`.
struct InviteCommands {
  static let all = [add, replace]

  private static let options =
    OperatorSession.options + [
      .value("to", "FILE", "the invitation, or - for standard output (default: HOST.invitation)"),
      .value("name", "NAME", "name of the new node (default: the next node-N)"),
      .value("api-port", "P", "TCP port of its API (default: that of the members)"),
      .value("expires", "TIME", "lifetime of the invitation, up to 7d (default: 1h)"),
      .flag("behind-nat", "admit it although members cannot dial it"),
      .value("tls-name", "HOST", "additional name for its certificate; may be repeated"),
      .value("certificate", "FILE", "its certificate, if the cluster has no private CA"),
      .value("private-key", "FILE", "private key of that certificate"),
      .flag("wait", "show progress until the node has joined and taken its roles"),
    ]

  private static let add = Subcommand(
    "member add", group: .node, summary: "Invite a new node", usage: "HOST",
    details: """
      Writes an invitation for one node, signed with the operator key. Copy it to HOST,
      and run node join there. HOST is the name or address at which peers and clients
      reach it, optionally with the peer port. The file is secret; member revoke makes it
      useless.

      Once caught up, the node becomes a voter and a validator, as far as the setting
      failureTolerance needs. Voters are added once three nodes are ready, and validators
      once four are.
      """,
    options: options + [
      .value(
        "role", "ROLE", choices: ["voter", "learner", "edge"],
        "fixed Raft role; the node does not become a validator")
    ], positionalMax: 1,
    examples: [
      .init("member add node-2.example", "writes node-2.example.invitation"),
      .init("member add 192.0.2.5 --role edge", "an edge node"),
    ]
  ) { arguments, console in
    try Self(
      host: arguments.argument(0, "HOST"), OperatorSession(arguments, console), replacing: nil
    ).run()
  }

  private static let replace = Subcommand(
    "member replace", group: .node, summary: "Invite a node in place of a live or dead one",
    usage: "OLD HOST",
    details: """
      Like member add, but once the new node has caught up, it takes over the roles,
      swarms and memories of OLD, and OLD is removed. Keep OLD running until then. If it
      is down now, it is evicted, and local writes and memories that only it holds are
      lost.

      The cluster carries the change out, also across failovers. Run the command again to
      see its progress, or to evict OLD if it has died since. It is refused if a swarm has
      no validator quorum.
      """, options: options, positionalMax: 2,
    examples: [
      .init("member replace node-1 node-5.example", "then run node join on node-5.example")
    ]
  ) { arguments, console in
    let old = try arguments.argument(0, "OLD")
    let host = try arguments.argument(1, "HOST")
    let session = try OperatorSession(arguments, console)
    return try Self(host: host, session, replacing: session.member(old)).run()
  }

  private let session: OperatorSession
  private let old: MemberView?
  private let address: AdvertisedAddress
  private let apiPort: UInt16
  private let file: String

  private init(host: String, _ session: OperatorSession, replacing old: MemberView?) throws {
    self.session = session
    self.old = old
    guard let given = AdvertisedAddress(host, defaultPort: 1) else {
      throw UsageError("HOST is '\(host)': expected a name or an address, optionally with a port")
    }
    if given.numeric.flatMap(PlannedHost.problem) != nil {
      throw UsageError("HOST is '\(host)': expected an address that other hosts can reach")
    }
    let current = session.members.filter { !$0.isRemoved }
    let peers = current.compactMap { AdvertisedAddress($0.transportAddress) }
    if given.isLoopback, !peers.contains(where: \.isLoopback) {
      throw WorkFailure(
        "the members cannot reach \(host); use the address at which they see that host")
    }
    // A name may resolve to a loopback address.
    if !given.isLoopback, given.numeric != nil, peers.allSatisfy(\.isLoopback) {
      throw WorkFailure(
        "the members have loopback addresses, which \(host) cannot reach; see cluster plan")
    }
    func port(_ address: (MemberView) -> String, _ kind: PortReservation.Kind) throws -> UInt16 {
      if given.isLoopback { return try PortReservation().reserve(kind) }
      let ports = Set(
        current.compactMap { address($0).split(separator: ":").last.flatMap { UInt16($0) } }
      ).subtracting([0])
      if ports.count == 1, let common = ports.first { return common }
      return kind == .udp ? 4_001 : 8_001
    }
    address = given.port == 1 ? given.withPort(try port(\.transportAddress, .udp)) : given
    apiPort = UInt16(
      try session.arguments.integer(
        "api-port", in: 1...65_535, default: Int(port(\.apiAddress, .tcp))))
    let stem = (given.port == 1 ? address.host : "\(address.host)-\(address.port)").replacing(
      ":", with: "-")
    file = session.arguments.value("to") ?? "\(stem).invitation"
  }

  private var arguments: ArgumentList { session.arguments }
  private var result: String {
    old.map { "\(session.name($0.id)) is replaced and removed; stop it if it runs" }
      ?? "the node has joined"
  }

  private func run() throws -> Int32 {
    var changes = try session.changes()
    // The file may be missing, or hold anything; `invite` refuses to overwrite other content.
    let written = file == "-" ? nil : try? Invitation(contentsOf: file)
    let writtenID = written?.id.key.hexadecimal
    if let earlier = changes.last(where: isEarlierAttempt) {
      if earlier.isInProgress, let old, !old.isReachable { try session.declareLost(earlier) }
      if earlier.phase != .invited {
        session.console.error("\(earlier.name) has already joined, at \(earlier.address)")
        return try session.follow(earlier, result: result)
      }
      let changesTerms = [
        "name", "api-port", "expires", "behind-nat", "tls-name", "certificate", "role",
      ].contains(where: arguments.has)
      if writtenID == earlier.id, written?.token.address.host == address.host, !changesTerms {
        return try report(earlier)
      }
      try session.revoke(earlier)
      session.console.error("revoked the earlier invitation for \(earlier.address)")
      changes.removeAll { $0.id == earlier.id }
    }
    let isUsable = changes.contains { $0.phase == .invited && $0.id == writtenID }
    let holdsStaleInvitation = written != nil && !isUsable
    guard file == "-" || !Files.exists(file) || holdsStaleInvitation else {
      throw ConfigurationError(
        source: file,
        reason: "already exists; choose another --to"
          + (written == nil ? "" : ", or withdraw its invitation with member revoke"))
    }
    return try report(invite(named: newName(changes)))
  }

  private func isEarlierAttempt(_ change: MemberChangeView) -> Bool {
    guard !change.phase.isAbandoned else { return false }
    guard let old else {
      return change.kind == .add && change.isInProgress && change.address == address.description
    }
    guard change.kind == .replace, change.leaver == old.id else { return false }
    return change.isInProgress || old.isRemoved
  }

  private func newName(_ changes: [MemberChangeView]) throws -> String {
    let used =
      session.members.compactMap(\.name) + changes.filter(\.isInProgress).map(\.name)
      + session.target.localNodes.map(\.name)
    let highest =
      used.compactMap { $0.hasPrefix("node-") ? Int32($0.dropFirst(5).prefix { $0 != "@" }) : nil }
      .max() ?? 0
    let name = arguments.value("name") ?? "node-\(max(Int(highest), session.members.count) + 1)"
    try Invitation.check(name: name, source: "--name")
    guard Int(name) == nil else { throw UsageError("--name \(name) would hide node-\(name)") }
    for member in session.members where !member.isRemoved {
      let hasAddress = member.transportAddress == address.description
      // A successor may take its predecessor's name, and its address once it is down.
      let isReplaced = member.id == old?.id
      let conflicts =
        isReplaced ? (hasAddress && member.isReachable) : (hasAddress || member.name == name)
      guard !conflicts else {
        throw WorkFailure(
          "the member \(session.name(member.id)) has this "
            + (hasAddress
              ? "address; a rebuilt host can replace it once member list shows it as down" : "name")
        )
      }
    }
    return name
  }

  private func invite(named name: String) throws -> MemberChangeView {
    let leaver = try old?.nodeID()
    let plan = try session.plan(leaver.map { "?replace=true&leaver=\($0.key.hexadecimal)" } ?? "")
    let role = ControlRole.allCases.first {
      "\($0)" == arguments.value("role") || ($0 == .edge && old?.role == .edge)
    }
    var invitation = try makeInvitation(name, plan)
    invitation.isEdge = role == .edge
    var terms = ChangeTerms(
      old == nil ? .add : .replace, id: invitation.id,
      expiresMilliseconds: invitation.token.expiresMilliseconds)
    terms.name = name
    terms.address = address.description
    terms.leaver = leaver
    terms.role = role
    terms.isBehindNAT = arguments.has("behind-nat")
    if old != nil {
      terms.seats = plan.seats.map(\.seat)
    } else {
      terms.seats = role == nil ? [.init(on: plan.genesis.chain)] : []
    }
    // The file comes first, so that no registered invitation is without one.
    if file != "-" {
      try Files.replace(Files.absolute(file), with: JSONLayout.bytes(invitation.json), mode: 0o600)
    }
    let change: MemberChangeView
    do { change = try session.begin(terms, signedWith: plan.key) } catch let refusal as APIRefusal
      where refusal.status < 500
    {
      if file != "-" { try Files.remove(Files.absolute(file)) }
      throw refusal
    }
    if file == "-" { session.console.write(invitation.json) }
    session.target.cluster.remember(invitation.apiURL)
    if plan.leaverMakesBackups {
      session.console.error(
        "warning: \(session.name(old?.id)) makes backups;"
          + " set backup.directory in the new node's node.json"
      )
    }
    return change
  }

  private func makeInvitation(_ name: String, _ plan: ChangePlan) throws -> Invitation {
    let key = SigningKey(seed: Entropy.digest())
    let lifetime = try arguments.milliseconds("expires", in: 1_000...604_800_000) ?? 3_600_000
    let token = JoinToken(
      genesis: plan.genesis, address: address, guestSeed: key.seed,
      expiresMilliseconds: SystemClock.wallMilliseconds + UInt64(lifetime),
      checkpoint: plan.checkpoint, signedWith: key)
    var invitation = Invitation(
      name: name, token: token, apiPort: apiPort, isEncrypted: plan.isEncrypted)
    let settings = try session.settings()
    invitation.access = NodeAccess(
      closesRegistration: settings.nodeClosesRegistration, closesReads: settings.nodeClosesReads)
    let peers = session.members.filter { !$0.isRemoved }.map { member in
      [member.id, member.transportAddress, member.name].compactMap(\.self).joined(separator: " ")
        + "\n"
    }
    invitation.files =
      try certificate(plan) + [
        (
          OperatorKey.pinFileName,
          Array("\(OperatorKey.text(of: plan.key.signingKey.publicKey))\n".utf8)
        ),
        (
          OperatorToken.hashFileName,
          OperatorToken.hashFile(of: session.target.credentials.token(for: []) ?? "")
        ),
        (NodeConfiguration.peersFileName, Array(peers.joined().utf8)),
      ]
    return invitation
  }

  private func certificate(_ plan: ChangePlan) throws -> ClusterBootstrap.ExtraFiles {
    let given = try ClusterPlan.readTLS(arguments)
    let authority = [plan.directory, session.target.directory].compactMap(\.self).first {
      Files.exists("\($0)/\(PrivateAuthority.keyFileName)")
    }
    if given.isEmpty, let authority {
      return try PrivateAuthority(in: authority).files(
        for: [address.host] + arguments.values("tls-name").map(PrivateAuthority.host))
    }
    let usesTLS = session.members.contains { $0.apiAddress.hasPrefix("https://") }
    if given.isEmpty, usesTLS {
      throw UsageError(
        "the cluster uses TLS, and no \(PrivateAuthority.keyFileName) is beside the "
          + "operator key: pass --certificate and --private-key"
      )
    }
    return given
  }

  private func report(_ change: MemberChangeView) throws -> Int32 {
    var text = "\(change.name) is invited until \(change.expiresAt)"
    if change.isLeaverLost {
      text += "; \(session.name(old?.id)) is down, and will be evicted"
    }
    if file != "-" {
      text +=
        "\nCopy \(file) to its host and run node join there, or:\n  ssh "
        + "root@\(address.host) \(ThisProgram.name) node join - <\(ShellText.quoted(file))"
    }
    guard file == "-" || arguments.has("wait") else {
      session.console.write(arguments, change.json.merging(["file": .string(file)]), text + "\n")
      return ExitStatus.success
    }
    session.console.error(text)
    return file == "-" ? ExitStatus.success : try session.follow(change, result: result)
  }
}
