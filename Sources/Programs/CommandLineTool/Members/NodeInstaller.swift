internal import Configuration
internal import Encryption
internal import Glibc
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Reactor
internal import Records

/// The part of `node join` that creates a node's directory, or brings an existing one up to date.
struct NodeInstaller {
  let directory: String
  let arguments: ArgumentList
  let console: Console
  let options: StartOptions
  let patch: SettingsPatch?
  /// The master key that came with the credential, if any.
  let suppliedMasterKey: String?

  private func path(_ name: String) -> String { Files.resolve(name, in: directory) }
  private func exists(_ name: String) -> Bool { Files.exists(path(name)) }

  var hasNode: Bool { exists(NodeSettings.fileName) }

  /// Whether the directory holds an initial member, or a node that was admitted.
  var hasMember: Bool {
    let awaitsAdmission =
      exists(NodeConfiguration.joinTokenFileName) && !exists(NodeConfiguration.joinedFileName)
    return hasNode && !awaitsAdmission
  }

  // MARK: An existing node

  /// Whether a credential has created the node that is in the directory.
  func isOrigin(_ credential: JoinCredential) throws -> Bool {
    let hasToken = exists(NodeConfiguration.joinTokenFileName)
    guard case .archive(let archive) = credential else {
      guard hasToken else { return false }
      // A node that lacks the cluster's protection is created again, with the new options.
      if exists(NodeConfiguration.refusedFileName), exists(NodeConfiguration.inquiryFileName) {
        return false
      }
      let stored = try JoinToken(text: SecretFile.read(path(NodeConfiguration.joinTokenFileName)))
      return stored.guestSeed == credential.token?.guestSeed
    }
    let planned = try archive.settings()
    return try !hasToken
      && archive.contents(of: planned.genesisFile)
        == Files.contents(
          of: path(planned.genesisFile))
      && planned.name == NodeEncryption(directory).settings.name
  }

  /// Applies `--settings`, `--founded` and a master key that was missing to the existing node.
  func update() throws {
    if exists(NodeConfiguration.inquiryFileName), hasMember, arguments.has("founded") {
      try writeInquiry()
    }
    let stored = try NodeSettings(contentsOf: path(NodeSettings.fileName))
    var base = stored
    if arguments.has("insecure") { base.isInsecure = true }
    if let recorded = base.masterKeyFile, !exists(recorded), let key = try namedMasterKey {
      base.masterKeyFile = key
    }
    if patch != nil, exists(SettingsPatch.undoFileName) {
      base = try SettingsPatch(contentsOf: path(SettingsPatch.undoFileName)).applied(to: base)
    }
    let settings = try patch?.applied(to: base) ?? base
    // A node with a full disk must still start.
    guard settings != stored else { return }
    try writeUndo(for: base, in: directory)
    try Files.replace(path(NodeSettings.fileName), with: settings.json)
  }

  private func writeUndo(for base: NodeSettings, in directory: String) throws {
    guard let patch else { return }
    try Files.replace("\(directory)/\(SettingsPatch.undoFileName)", with: patch.undo(for: base))
  }

  /// Takes away the access that a container engine gives to a group when it mounts a volume.
  func restrictAccess() {
    for folder in [directory, "\(Files.parent(of: directory))/master-keys"] {
      for path in [folder] + Files.namesIfReadable(in: folder).map({ "\(folder)/\($0)" }) {
        // Reading a secret that is still exposed reports it.
        guard let status = try? Files.status(of: path, followsLinks: false), !Files.isLink(path)
        else { continue }
        if status.mode & 0o077 != 0 { chmod(path, status.mode & 0o700) }
      }
    }
  }

  /// Makes room for another credential, in place of a node that was never admitted.
  func setAsideUnadmittedNode() throws {
    let names =
      Invitation.fileNames + [
        NodeKey.fileName, Genesis.fileName, OperatorToken.fileName,
        NodeConfiguration.inquiryFileName, NodeConfiguration.refusedFileName,
        SettingsPatch.undoFileName,
      ]
    // A container that is refused at every start must not fill its volume.
    let aside = path("not-admitted")
    try Files.removeTree(aside)
    try Files.makeDirectory(aside, mode: 0o700)
    // The token goes last: a node without one counts as an initial member.
    for name in names + [NodeSettings.fileName, NodeConfiguration.joinTokenFileName] {
      try Files.moveIfPresent(path(name), to: "\(aside)/\(name)")
    }
    console.error("the files of the earlier invitation are in \(aside)")
  }

  // MARK: A new node

  func create(from credential: JoinCredential) throws {
    try credential.token?.checkExpiry(atMilliseconds: SystemClock.wallMilliseconds)
    switch credential {
    case .archive(let archive): try unpack(archive)
    case .invitation(let invitation):
      try create(settings(for: invitation), invitation.token, files: invitation.files)
    case .token(let token):
      // An invitation says how the cluster is protected. With a token, the node must ask.
      try create(settings(for: token), token, files: [(NodeConfiguration.inquiryFileName, [])])
    }
  }

  private func unpack(_ archive: PlannedArchive) throws {
    var base = try archive.settings()
    if arguments.has("insecure") { base.isInsecure = true }
    if base.masterKeyFile != nil, let key = try namedMasterKey { base.masterKeyFile = key }
    options.apply(to: &base)
    let settings = try patch?.applied(to: base) ?? base
    try Files.makeDirectory(directory, mode: 0o700)
    let lock = try Directory(directory).lock()
    defer { lock.unlock() }
    let hasRun = exists(NodeConfiguration.foundedFileName)
    let isResuming = exists(NodeConfiguration.inquiryFileName)
    guard hasRun || isResuming || !exists(settings.dataDirectory) else {
      throw ConfigurationError(
        source: path(settings.dataDirectory),
        reason: "this already exists; move it away, or choose another --dir")
    }
    if !hasRun { try writeInquiry() }
    // The markers of a directory that was packed after its first start would skip the inquiry.
    let skipped = [NodeConfiguration.foundedFileName, NodeConfiguration.inquiryFileName]
    try archive.unpack(
      into: directory, skipping: skipped + (hasRun ? [settings.dataDirectory] : []))
    try writeUndo(for: base, in: directory)
    try Files.replace(path(NodeSettings.fileName), with: settings.json)
  }

  private func writeInquiry() throws {
    let answer = Array((arguments.value("founded") ?? "").utf8)
    try Files.replacePrivate(path(NodeConfiguration.inquiryFileName), with: answer)
  }

  private func create(
    _ defaults: NodeSettings, _ token: JoinToken, files given: ClusterBootstrap.ExtraFiles
  ) throws {
    var base = defaults
    options.apply(to: &base)
    if arguments.has("insecure") { base.isInsecure = true }
    let ownCertificate = try protect(&base)
    let contents = given + ownCertificate
    let settings = try patch?.applied(to: base) ?? base
    try checkPorts(of: settings)
    try Files.makeDirectory(directory, mode: 0o700)
    let files = try StagedFiles(in: directory, marker: NodeSettings.fileName)
    guard !files.didResume else { return }
    try files.make { staging in
      let master = try settings.masterKeyFile.map {
        try EncryptionCommands.masterKey(
          Files.resolve($0, in: directory), for: NodeEncryption(directory, settings), console)
      }
      let key = try NodeKey.create(at: "\(staging)/\(settings.keyFile)", under: master)
      // The operator of such a node may have no token with which to ask it.
      if !token.isInvitation { console.error("the node's ID is \(key.node.key.hexadecimal)") }
      for (name, bytes) in contents { try Files.create("\(staging)/\(name)", bytes, mode: 0o600) }
      try writeUndo(for: base, in: staging)
      try NodeConfiguration.write(
        settings, genesis: token.genesis, operatorToken: token.isInvitation ? nil : .generate(),
        joinToken: token, under: master, in: staging)
    }
    guard !ownCertificate.isEmpty else { return }
    console.error("the node has its own CA: give clients \(path(APICredentials.authorityFileName))")
  }

  /// Adds the protections that a node on a network address lacks, and returns the files of a
  /// certificate if it needs one. The key of that CA is discarded, since no node may hold it.
  private func protect(_ base: inout NodeSettings) throws -> ClusterBootstrap.ExtraFiles {
    let settings = try patch?.applied(to: base) ?? base
    guard settings.needsProtection(under: nil) else { return [] }
    base.access = .closed
    if settings.masterKeyFile == nil { base.masterKeyFile = defaultMasterKey(of: settings) }
    guard settings.apiTLS == nil else { return [] }
    base.apiTLS = PrivateAuthority.tlsFiles
    return try PrivateAuthority().files(for: [settings.apiAdvertise.host])
  }

  private func defaultMasterKey(of settings: NodeSettings) -> String {
    "\(Files.parent(of: directory))/master-keys/\(settings.name).key"
  }

  private func checkPorts(of settings: NodeSettings) throws {
    let listeners =
      settings.transportListen.map { ($0, PortReservation.Kind.udp) } + [(settings.apiListen, .tcp)]
    for (address, kind) in listeners where PortReservation.isInUse(address, kind) {
      throw WorkFailure(
        "\(kind == .udp ? "UDP" : "TCP") port \(address) is in use;"
          + " stop its process, or invite this node with other ports")
    }
  }

  private var namedMasterKey: String? {
    get throws { try (arguments.value("master-key") ?? suppliedMasterKey).map(Files.absolute) }
  }

  // MARK: Settings

  private func settings(for invitation: Invitation) throws -> NodeSettings {
    var settings: NodeSettings
    if let group = invitation.group {
      settings = try self.settings(
        in: group.domain, ports: (invitation.token.address.port, invitation.apiPort),
        peers: invitation.peers)
    } else {
      settings = try self.settings(
        name: invitation.name, address: invitation.token.address, apiPort: invitation.apiPort,
        listen: listenAddress(
          for: invitation.token.address, isStable: options.host == nil, peers: invitation.peers))
    }
    settings.transportSeeds = Array(invitation.peers.prefix(SeedAddress.countMax / 2))
    settings.access = invitation.access
    settings.isInsecure = invitation.isInsecure
    settings.isEdge = invitation.isEdge
    // An edge node hosts no swarm and no memories, so its backups would add nothing.
    settings.backup = invitation.hasBackups && !invitation.isEdge ? .standard : nil
    settings.apiTLS = invitation.hasCertificate ? PrivateAuthority.tlsFiles : nil
    settings.operatorTokenFile = OperatorToken.hashFileName
    if invitation.isEncrypted, settings.masterKeyFile == nil {
      settings.masterKeyFile = defaultMasterKey(of: settings)
    }
    return settings
  }

  private func settings(for token: JoinToken) throws -> NodeSettings {
    let addresses = [token.address.description] + token.genesis.voters.map(\.transport.description)
    var settings = try settings(
      in: "", ports: (4_001, 8_001), peers: addresses.compactMap(SeedAddress.init))
    // A token does not say whether the members make backups. Planned ones do, local ones do not.
    settings.backup = settings.transportAdvertise.isLoopback ? nil : .standard
    settings.isInsecure = token.isInsecure
    return settings
  }

  /// Returns the settings of a node that takes its name and address from its host.
  private func settings(in domain: String, ports: (peer: UInt16, api: UInt16), peers: [SeedAddress])
    throws -> NodeSettings
  {
    let name = patch?.name ?? ThisHost.name
    let label = name.prefix { $0 != "." }
    let named = domain.isEmpty ? nil : AdvertisedAddress("\(label).\(domain):\(ports.peer)")
    let address =
      try named ?? options.host?.withPort(ports.peer)
      ?? ThisHost.address(toward: peers, port: ports.peer)
    // With a loopback address, the members are on this host too, and have the usual ports.
    let reservation = PortReservation()
    let own = address.isLoopback ? address.withPort(try reservation.reserve(.udp)) : address
    return try settings(
      name: name, address: own, apiPort: address.isLoopback ? reservation.reserve(.tcp) : ports.api,
      listen: listenAddress(for: own, isStable: false, peers: peers))
  }

  private func settings(
    name: String, address: AdvertisedAddress, apiPort: UInt16, listen: NetworkAddress
  ) throws -> NodeSettings {
    var settings = NodeSettings(name: name, transport: listen, api: listen.withPort(apiPort))
    settings.transportAdvertise = address
    settings.apiAdvertise = address.withPort(apiPort)
    // The variable overrides the setting at every start.
    settings.masterKeyFile =
      try Environment.value(NodeEncryption.environmentVariable).map(Files.absolute)
      ?? namedMasterKey
    return settings
  }

  /// A name may move to another address, a host often resolves its own to a loopback one, and a
  /// container has another address at each start. So such a node, like one behind NAT, listens on
  /// all addresses of the members' family.
  private func listenAddress(for address: AdvertisedAddress, isStable: Bool, peers: [SeedAddress])
    throws -> NetworkAddress
  {
    if isStable, !arguments.has("listen"), let numeric = address.numeric,
      PortReservation.isLocal(numeric)
    {
      return numeric
    }
    let isIPv6 = (options.host?.numeric ?? address.numeric)?.isIPv6 ?? areAllIPv6(peers)
    let host =
      arguments.value("listen")
      ?? (address.isLoopback ? (isIPv6 ? "::1" : "127.0.0.1") : isIPv6 ? "::" : "0.0.0.0")
    guard let listen = NetworkAddress(host: host, port: address.port) else {
      throw UsageError("--listen is '\(host)': expected an IP address without a port")
    }
    return listen
  }

  private func areAllIPv6(_ peers: [SeedAddress]) -> Bool {
    let addresses = peers.prefix(4).flatMap { HostLookup.addresses(of: $0.host, port: $0.port) }
    return !addresses.isEmpty && addresses.allSatisfy { $0.family == .ipv6 }
  }
}
