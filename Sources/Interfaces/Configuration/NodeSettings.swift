internal import Platform
internal import JSONText
package import Records
package import Telemetry

/// The content of `node.json`: the operator's settings for one node.
///
/// Paths are relative to the node's directory. Every key but the version, name and listen addresses
/// has a default, and unknown keys are rejected.
package struct NodeSettings: Hashable, Sendable {
  /// The file's name inside a node's directory.
  package static let fileName = "node.json"
  /// The maximum number of listen addresses for peers.
  package static let listenersMax = 8
  /// From one second to 30 days.
  package static let scrubSecondsRange = 1...2_592_000
  /// Up to 100 years.
  package static let historySecondsRange = 1...3_155_760_000
  /// From the QUIC minimum to a jumbo frame.
  package static let packetBytesRange = 1_200...9_000
  private static let version = 1

  /// The TLS certificate and key of the API.
  package struct TLSFiles: Hashable, Sendable {
    /// The PEM file of the certificate chain.
    package var certificate: String
    /// The PEM file of the private key.
    package var privateKey: String

    package init(certificate: String, privateKey: String) {
      self.certificate = certificate
      self.privateKey = privateKey
    }
  }

  /// The node's display name.
  package var name: String
  /// The QUIC listen addresses for peers.
  package var transportListen: [NetworkAddress]
  /// The address advertised to peers; defaults to the first listen address.
  package var transportAdvertise: AdvertisedAddress
  /// The addresses to try while no member is reachable.
  package var transportSeeds: [SeedAddress] = []
  /// The maximum size of a packet to a peer; `nil` for a size that is safe on every path.
  package var transportPacketBytes: Int?
  /// The listen address of the API.
  package var apiListen: NetworkAddress
  /// The address advertised to agents; defaults to the listen address.
  package var apiAdvertise: AdvertisedAddress
  /// The browser origins that may use the API, besides the node's own.
  package var apiOrigins: [String] = []
  /// The hosts and networks that webhooks may target, besides public addresses.
  package var webhookHosts: [String] = []
  /// The level of requests that name none; `nil` for the swarm's setting.
  package var apiConsistency: WriteLevel?
  /// TLS for the API; plain HTTP when absent.
  package var apiTLS: TLSFiles?
  /// The advertised API address, with its scheme.
  package var apiURL: String { "\(apiTLS == nil ? "http" : "https")://\(apiAdvertise)" }
  /// The API's address from the node's own host, which needs no name resolution.
  package var localAPIURL: String {
    let loopback = "\(apiListen.isIPv6 ? "[::1]" : "127.0.0.1"):\(apiListen.port)"
    return
      "\(apiTLS == nil ? "http" : "https")://\(apiListen.isUnspecified ? loopback : "\(apiListen)")"
  }
  /// The node's region; empty in a single-region cluster.
  package var region = ""
  /// The failure domain within the region.
  package var zone = ""
  /// Whether the node requests the role `edge`: never a voter, relay or replica of memories.
  package var isEdge = false
  /// Whether the node rejects the writes of clients.
  package var isReadOnly = false
  /// Whether the operator may inject network faults through the API.
  package var allowsRemoteFaults = false
  /// The restrictions that this node enforces regardless of the cluster's settings.
  package var access = NodeAccess.open
  /// Whether the operator chose to serve other hosts without tokens or TLS, with `--insecure`.
  package var isInsecure = false
  /// Placement labels: a space with a label is stored on the nodes that have it.
  package var labels: [String] = []
  /// Log lines below this level are not written.
  package var logLevel = LogLevel.info
  /// The interval between database scrubs.
  package var scrubSeconds = 86_400
  /// The days for which the files of a swarm stay in the trash.
  package var trashDays = 7
  /// The shortest retention that the node votes for in a signed swarm; `nil` to keep everything.
  package var signedRetentionSecondsMin: Int?
  /// The retention period of bundles.
  package var historySeconds = 2_592_000
  /// The additional retention of a bundle that some member has not received.
  package var absenceSeconds = 259_200
  package var bootstrap = Bootstrap.snapshot
  /// The backup settings; `nil` disables backups.
  package var backup: BackupSettings?
  /// An optional embedding server, used in addition to the built-in embeddings.
  package var embeddings: EmbeddingSettings?
  package var limits = NodeLimits()
  /// The genesis document's file.
  package var genesisFile = Genesis.fileName
  /// The file of the node's key.
  package var keyFile = NodeKey.fileName
  /// The file of the operator's token, or of its hash.
  package var operatorTokenFile = OperatorToken.fileName
  /// The join token file; `nil` for an initial voter.
  package var joinTokenFile: String?
  /// The file of the master key for encryption at rest.
  package var masterKeyFile: String?
  /// The age at which data keys are rotated; 0 for never.
  package var keyRotationDays = 90
  /// The directory of the databases.
  package var dataDirectory = "data"

  /// Creates default settings with the given name and addresses.
  package init(name: String, transport: NetworkAddress, api: NetworkAddress) {
    self.name = name
    transportListen = [transport]
    transportAdvertise = AdvertisedAddress(transport)
    apiListen = api
    apiAdvertise = AdvertisedAddress(api)
  }

  /// Reads `node.json`.
  package init(contentsOf path: String) throws {
    try self.init(json: try Files.readText(path), source: path)
  }

  /// Reads the JSON form.
  package init(json bytes: [UInt8], source: String = NodeSettings.fileName) throws {
    var fields = try JSONFields(parsing: bytes, source: source)
    _ = try fields.integer("version", in: NodeSettings.version...NodeSettings.version)
    name = try fields.text("name")
    try Name.check(name, key: "name", source: source)
    let transport = try Transport(fields.object("transport"))
    transportListen = transport.listen
    transportAdvertise = transport.advertise
    transportSeeds = transport.seeds
    transportPacketBytes = transport.packetBytes
    let api = try API(fields.object("api"))
    apiListen = api.listen
    apiAdvertise = api.advertise
    apiOrigins = api.origins
    webhookHosts = api.webhookHosts
    apiTLS = api.tls
    apiConsistency = api.consistency
    if let text = try fields.optionalKeyword("logLevel") {
      guard let level = LogLevel(name: text) else {
        let levelNames = LogLevel.allCases.map(\.name).joined(separator: ", ")
        throw fields.refusal("logLevel", text, "expected one of \(levelNames)")
      }
      logLevel = level
    }
    region = try NodeSettings.locationName("region", &fields)
    zone = try NodeSettings.locationName("zone", &fields)
    isEdge = try fields.optionalFlag("edge") ?? false
    isReadOnly = try fields.optionalFlag("readOnly") ?? false
    allowsRemoteFaults = try fields.optionalFlag("remoteFaults") ?? false
    access = try fields.optionalObject("access").map(NodeAccess.init) ?? .open
    isInsecure = try fields.optionalFlag("insecure") ?? false
    labels = try fields.optionalLabels("labels") ?? []
    trashDays = try fields.optionalInteger("trashDays", in: 0...3_650) ?? trashDays
    signedRetentionSecondsMin = try fields.optionalInteger(
      "signedRetentionSecondsMin", in: 1...1 << 32)
    scrubSeconds =
      try fields.optionalInteger("scrubSeconds", in: NodeSettings.scrubSecondsRange) ?? scrubSeconds
    let range = NodeSettings.historySecondsRange
    historySeconds = try fields.optionalInteger("historySeconds", in: range) ?? historySeconds
    absenceSeconds = try fields.optionalInteger("absenceSeconds", in: range) ?? absenceSeconds
    if let text = try fields.optionalKeyword("bootstrap") {
      guard let mode = Bootstrap(rawValue: text) else {
        throw fields.refusal("bootstrap", text, "expected snapshot or replay")
      }
      bootstrap = mode
    }
    backup = try fields.optionalObject("backup").map(BackupSettings.init)
    embeddings = try fields.optionalObject("embeddings").map(EmbeddingSettings.init)
    if let object = try fields.optionalObject("limits") { limits = try NodeLimits(object) }
    try readFiles(&fields)
    try fields.expectNoMore()
  }

  private mutating func readFiles(_ fields: inout JSONFields) throws {
    masterKeyFile = try NodeSettings.file("masterKeyFile", &fields)
    keyRotationDays =
      try fields.optionalInteger("keyRotationDays", in: 0...3_650) ?? keyRotationDays
    genesisFile = try NodeSettings.file("genesisFile", &fields) ?? genesisFile
    keyFile = try NodeSettings.file("keyFile", &fields) ?? keyFile
    operatorTokenFile = try NodeSettings.file("operatorTokenFile", &fields) ?? operatorTokenFile
    joinTokenFile = try NodeSettings.file("ticketFile", &fields)
    dataDirectory = try NodeSettings.file("dataDirectory", &fields) ?? dataDirectory
  }

  /// Reads the name of a region or zone; empty if absent.
  private static func locationName(_ key: String, _ fields: inout JSONFields) throws -> String {
    guard let text = try fields.optionalText(key), !text.isEmpty else { return "" }
    try Name.check(text, key: key, source: fields.source)
    guard text.utf8.count <= 32 else {
      throw fields.refusal(key, text, "expected at most 32 bytes")
    }
    return text
  }

  /// The `transport` object.
  private struct Transport {
    let listen: [NetworkAddress]
    let advertise: AdvertisedAddress
    let seeds: [SeedAddress]
    let packetBytes: Int?

    init(_ object: JSONFields) throws {
      var fields = object
      listen = try fields.addresses("listen", countMax: listenersMax)
      advertise = try advertisedAddress(&fields, default: listen[0])
      seeds = try fields.optionalSeeds("seeds") ?? []
      packetBytes = try fields.optionalInteger("packetBytes", in: packetBytesRange)
      try fields.expectNoMore()
    }
  }

  /// The `api` object.
  private struct API {
    let listen: NetworkAddress
    let advertise: AdvertisedAddress
    let origins: [String]
    let webhookHosts: [String]
    let consistency: WriteLevel?
    let tls: TLSFiles?

    init(_ object: JSONFields) throws {
      var fields = object
      listen = try fields.address("listen")
      advertise = try advertisedAddress(&fields, default: listen)
      origins = try fields.optionalOrigins("origins") ?? []
      webhookHosts = try fields.optionalHosts("webhookHosts") ?? []
      consistency = try fields.optionalKeyword("consistency").map { [fields] name in
        guard let level = WriteLevel(rawValue: name), level < .final else {
          throw fields.refusal("consistency", name, "expected quorum or local")
        }
        return level
      }
      let certificate = try file("certificateFile", &fields)
      let privateKey = try file("privateKeyFile", &fields)
      try fields.expectNoMore()
      switch (certificate, privateKey) {
      case (nil, nil): tls = nil
      case (let certificate?, let privateKey?):
        tls = TLSFiles(certificate: certificate, privateKey: privateKey)
      case (let certificate?, nil):
        throw fields.refusal("certificateFile", certificate, "requires privateKeyFile")
      case (nil, let privateKey?):
        throw fields.refusal("privateKeyFile", privateKey, "requires certificateFile")
      }
    }
  }

  private static func advertisedAddress(
    _ fields: inout JSONFields, default listen: NetworkAddress
  ) throws -> AdvertisedAddress {
    let text = try fields.optionalText("advertise") ?? listen.description
    guard let advertise = AdvertisedAddress(text, defaultPort: listen.port) else {
      throw fields.refusal("advertise", text, AdvertisedAddress.expectation)
    }
    guard !advertise.isUnspecified else {
      throw fields.refusal(
        "advertise", advertise.description,
        "other hosts cannot connect to this address; specify one at which they can reach this host")
    }
    return advertise
  }

  static func file(_ key: String, _ fields: inout JSONFields) throws -> String? {
    guard let path = try fields.optionalText(key) else { return nil }
    guard !path.isEmpty, !path.utf8.contains(0), path.utf8.count < 4_096 else {
      throw fields.refusal(key, path, "expected a file name")
    }
    return path
  }
}

/// The method by which a node without data catches up with its peers.
package enum Bootstrap: String, Sendable {
  /// Imports the newest certified snapshot, or replays if no peer has one.
  case snapshot
  /// Verifies and executes every bundle and block since genesis.
  case replay
}

extension NodeSettings {
  /// The JSON form, including every key that has a value.
  package var json: [UInt8] {
    var api = [
      JSONMember(key: "listen", value: .string(apiListen.description)),
      JSONMember(key: "advertise", value: .string(apiAdvertise.description)),
      JSONMember(key: "origins", value: .strings(apiOrigins)),
      JSONMember(key: "webhookHosts", value: .strings(webhookHosts)),
    ]
    if let apiConsistency {
      api.append(JSONMember(key: "consistency", value: .string(apiConsistency.rawValue)))
    }
    if let apiTLS {
      api.append(JSONMember(key: "certificateFile", value: .string(apiTLS.certificate)))
      api.append(JSONMember(key: "privateKeyFile", value: .string(apiTLS.privateKey)))
    }
    var transport = [
      JSONMember(key: "listen", value: .array(transportListen.map { .string($0.description) })),
      JSONMember(key: "advertise", value: .string(transportAdvertise.description)),
      JSONMember(key: "seeds", value: .array(transportSeeds.map { .string($0.description) })),
    ]
    if let transportPacketBytes {
      transport.append(
        JSONMember(key: "packetBytes", value: .integer(Int64(transportPacketBytes))))
    }
    let fields = [
      JSONMember(key: "version", value: .integer(Int64(NodeSettings.version))),
      JSONMember(key: "name", value: .string(name)),
      JSONMember(key: "transport", value: .object(transport)),
      JSONMember(key: "api", value: .object(api)),
      JSONMember(key: "region", value: .string(region)),
      JSONMember(key: "zone", value: .string(zone)),
      JSONMember(key: "edge", value: .bool(isEdge)),
      JSONMember(key: "labels", value: .strings(labels)),
      JSONMember(key: "logLevel", value: .string(logLevel.name)),
      JSONMember(key: "scrubSeconds", value: .integer(Int64(scrubSeconds))),
      JSONMember(key: "historySeconds", value: .integer(Int64(historySeconds))),
      JSONMember(key: "absenceSeconds", value: .integer(Int64(absenceSeconds))),
      JSONMember(key: "bootstrap", value: .string(bootstrap.rawValue)),
    ]
    return JSONLayout.bytes(.object(fields + additionalFields))
  }

  private var additionalFields: [JSONMember] {
    var fields: [JSONMember] = []
    if isReadOnly { fields.append(JSONMember(key: "readOnly", value: .bool(true))) }
    if allowsRemoteFaults { fields.append(JSONMember(key: "remoteFaults", value: .bool(true))) }
    if trashDays != 7 { fields.append(JSONMember(key: "trashDays", value: .number(trashDays))) }
    if let seconds = signedRetentionSecondsMin {
      fields.append(JSONMember(key: "signedRetentionSecondsMin", value: .number(seconds)))
    }
    if access != .open { fields.append(JSONMember(key: "access", value: access.json)) }
    if isInsecure { fields.append(JSONMember(key: "insecure", value: .bool(true))) }
    if let backup { fields.append(JSONMember(key: "backup", value: backup.json)) }
    if let embeddings { fields.append(JSONMember(key: "embeddings", value: embeddings.json)) }
    fields += [
      JSONMember(key: "limits", value: limits.json),
      JSONMember(key: "genesisFile", value: .string(genesisFile)),
      JSONMember(key: "keyFile", value: .string(keyFile)),
      JSONMember(key: "operatorTokenFile", value: .string(operatorTokenFile)),
    ]
    if let joinTokenFile {
      fields.append(JSONMember(key: "ticketFile", value: .string(joinTokenFile)))
    }
    fields.append(JSONMember(key: "dataDirectory", value: .string(dataDirectory)))
    if let masterKeyFile {
      fields.append(JSONMember(key: "masterKeyFile", value: .string(masterKeyFile)))
    }
    if keyRotationDays != 90 {
      fields.append(JSONMember(key: "keyRotationDays", value: .number(keyRotationDays)))
    }
    return fields
  }
}

extension LogLevel {
  /// The level's name in configuration and on the command line.
  package var name: String {
    switch self {
    case .debug: "debug"
    case .info: "info"
    case .warning: "warning"
    case .error: "error"
    }
  }

  /// Parses a level's name.
  package init?(name: String) {
    guard let level = LogLevel.allCases.first(where: { $0.name == name }) else { return nil }
    self = level
  }
}
