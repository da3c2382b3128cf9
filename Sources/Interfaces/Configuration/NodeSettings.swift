internal import Platform
internal import JSONText
package import Telemetry

/// The content of `node.json`: what an operator may choose for one node.
///
/// File names are seen from the node's directory. Every key but the listed addresses has a default,
/// and unknown keys are refused.
package struct NodeSettings: Hashable, Sendable {
  /// The file's name inside a node's directory.
  package static let fileName = "node.json"
  /// Addresses one node may listen on for peers.
  package static let listenersMax = 8
  /// How often the databases may be read through, in seconds: from 1 to 30 days.
  package static let scrubSecondsRange = 1...2_592_000
  /// How long history may be kept, in seconds: up to a hundred years.
  package static let historySecondsRange = 1...3_155_760_000
  /// What a packet to a peer may carry: from what every path passes to what a local network's frame
  /// holds.
  package static let packetBytesRange = 1_200...9_000
  private static let version = 1

  /// Certificate and key of an API that speaks TLS.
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

  /// The node's name for people.
  package var name: String
  /// Where the node listens for peers over QUIC.
  package var transportListen: [NetworkAddress]
  /// Where peers reach the node; the first listening address unless stated.
  package var transportAdvertise: NetworkAddress
  /// Where members may be found while none is in reach.
  package var transportSeeds: [SeedAddress] = []
  /// Bytes of the largest packet to a peer; what every path passes unless the operator says more.
  package var transportPacketBytes: Int?
  /// Where the node listens for agents.
  package var apiListen: NetworkAddress
  /// Where agents reach the node; the listening address unless stated.
  package var apiAdvertise: NetworkAddress
  /// Pages from there may use the API from within a browser, beside those of the node itself.
  package var apiOrigins: [String] = []
  /// Hosts and networks that webhooks may lead to, beside what everybody on the Internet reaches.
  package var webhookHosts: [String] = []
  /// TLS for the API; plain HTTP when absent.
  package var apiTLS: TLSFiles?
  /// Where agents reach the node, with the scheme.
  package var apiURL: String { "\(apiTLS == nil ? "http" : "https")://\(apiAdvertise)" }
  /// The region that the node stands in; empty when all nodes stand in one.
  package var region = ""
  /// The part of the region that fails as one.
  package var zone = ""
  /// Whether the node asks for the role `edge`: never a voter, relay or replica of memories.
  package var isEdge = false
  /// Whether the node rejects the writes of clients.
  package var isReadOnly = false
  /// Whether the operator may inject network faults through the API.
  package var allowsRemoteFaults = false
  /// What this node closes, whatever the cluster's settings say.
  package var access = NodeAccess.open
  /// What the node is for: spaces with one of these labels are kept by the nodes that have it.
  package var labels: [String] = []
  /// Log lines below this level are not written.
  package var logLevel = LogLevel.info
  /// How often the databases are read through, in seconds.
  package var scrubSeconds = 86_400
  /// The days for which the files of a swarm stay in the trash.
  package var trashDays = 7
  /// For how long every bundle is kept, in seconds.
  package var historySeconds = 2_592_000
  /// For how much longer a bundle is kept that some member has not got, in seconds.
  package var absenceSeconds = 259_200
  /// How a node without data comes to what others have.
  package var bootstrap = Bootstrap.snapshot
  /// The archives that the node makes of its data; none unless the operator says where to.
  package var backup: BackupSettings?
  /// Who says what texts mean, beside the node itself; nobody unless the operator names a server.
  package var embeddings: EmbeddingSettings?
  /// What the node may hold at once.
  package var limits = NodeLimits()
  /// The genesis document's file.
  package var genesisFile = Genesis.fileName
  /// The file of the node's key.
  package var keyFile = NodeKey.fileName
  /// The file of the operator's token, or of its hash.
  package var operatorTokenFile = OperatorToken.fileName
  /// The file of the ticket with which the node joins; absent for a founding voter.
  package var ticketFile: String?
  /// The file of the master key, with which the node encrypts what it stores.
  package var masterKeyFile: String?
  /// The age at which data keys are rotated; 0 for never.
  package var keyRotationDays = 90
  /// The directory of the databases.
  package var dataDirectory = "data"

  /// Chooses addresses and a name and keeps every default.
  package init(name: String, transport: NetworkAddress, api: NetworkAddress) {
    self.name = name
    transportListen = [transport]
    transportAdvertise = transport
    apiListen = api
    apiAdvertise = api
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
    if let text = try fields.optionalText("logLevel") {
      guard let level = LogLevel(name: text) else {
        let known = LogLevel.allCases.map(\.name).joined(separator: ", ")
        throw fields.refusal("logLevel", text, "expected one of \(known)")
      }
      logLevel = level
    }
    region = try NodeSettings.place("region", &fields)
    zone = try NodeSettings.place("zone", &fields)
    isEdge = try fields.optionalFlag("edge") ?? false
    isReadOnly = try fields.optionalFlag("readOnly") ?? false
    allowsRemoteFaults = try fields.optionalFlag("remoteFaults") ?? false
    access = try fields.optionalObject("access").map(NodeAccess.init) ?? .open
    labels = try fields.optionalLabels("labels") ?? []
    trashDays = try fields.optionalInteger("trashDays", in: 0...3_650) ?? trashDays
    scrubSeconds =
      try fields.optionalInteger("scrubSeconds", in: NodeSettings.scrubSecondsRange) ?? scrubSeconds
    let range = NodeSettings.historySecondsRange
    historySeconds = try fields.optionalInteger("historySeconds", in: range) ?? historySeconds
    absenceSeconds = try fields.optionalInteger("absenceSeconds", in: range) ?? absenceSeconds
    if let text = try fields.optionalText("bootstrap") {
      guard let way = Bootstrap(rawValue: text) else {
        throw fields.refusal("bootstrap", text, "expected snapshot or replay")
      }
      bootstrap = way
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
    ticketFile = try NodeSettings.file("ticketFile", &fields)
    dataDirectory = try NodeSettings.file("dataDirectory", &fields) ?? dataDirectory
  }

  /// A name of a region or zone; empty when it is not given.
  private static func place(_ key: String, _ fields: inout JSONFields) throws -> String {
    guard let text = try fields.optionalText(key), !text.isEmpty else { return "" }
    try Name.check(text, key: key, source: fields.source)
    guard text.utf8.count <= 32 else {
      throw fields.refusal(key, text, "expected at most 32 bytes")
    }
    return text
  }

  /// What stands under `transport`.
  private struct Transport {
    let listen: [NetworkAddress]
    let advertise: NetworkAddress
    let seeds: [SeedAddress]
    let packetBytes: Int?

    init(_ given: JSONFields) throws {
      var fields = given
      listen = try fields.addresses("listen", countMax: listenersMax)
      advertise = try reachable(&fields, default: listen[0])
      seeds = try fields.optionalSeeds("seeds") ?? []
      packetBytes = try fields.optionalInteger("packetBytes", in: packetBytesRange)
      try fields.expectNoMore()
    }
  }

  /// What stands under `api`.
  private struct API {
    let listen: NetworkAddress
    let advertise: NetworkAddress
    let origins: [String]
    let webhookHosts: [String]
    let tls: TLSFiles?

    init(_ given: JSONFields) throws {
      var fields = given
      listen = try fields.address("listen")
      advertise = try reachable(&fields, default: listen)
      origins = try fields.optionalOrigins("origins") ?? []
      webhookHosts = try fields.optionalHosts("webhookHosts") ?? []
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

  private static func reachable(
    _ fields: inout JSONFields, default listen: NetworkAddress
  ) throws -> NetworkAddress {
    let advertise = try fields.optionalAddress("advertise") ?? listen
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

/// How a node without data comes to what others have.
package enum Bootstrap: String, Sendable {
  /// By the newest snapshot that validators vouch for; by replay when nobody has one.
  case snapshot
  /// By every bundle and every block since genesis, each checked and executed here.
  case replay
}

extension NodeSettings {
  /// The JSON form, with every key written out that has a value.
  package var json: [UInt8] {
    var api = [
      JSONMember(key: "listen", value: .string(apiListen.description)),
      JSONMember(key: "advertise", value: .string(apiAdvertise.description)),
      JSONMember(key: "origins", value: .strings(apiOrigins)),
      JSONMember(key: "webhookHosts", value: .strings(webhookHosts)),
    ]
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
    let members = [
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
    return JSONLayout.bytes(.object(members + furtherMembers))
  }

  private var furtherMembers: [JSONMember] {
    var members: [JSONMember] = []
    // Left out when false: earlier programs reject fields that they do not know.
    if isReadOnly { members.append(JSONMember(key: "readOnly", value: .bool(true))) }
    if allowsRemoteFaults { members.append(JSONMember(key: "remoteFaults", value: .bool(true))) }
    if trashDays != 7 { members.append(JSONMember(key: "trashDays", value: .number(trashDays))) }
    if access != .open { members.append(JSONMember(key: "access", value: access.json)) }
    if let backup { members.append(JSONMember(key: "backup", value: backup.json)) }
    if let embeddings { members.append(JSONMember(key: "embeddings", value: embeddings.json)) }
    members += [
      JSONMember(key: "limits", value: limits.json),
      JSONMember(key: "genesisFile", value: .string(genesisFile)),
      JSONMember(key: "keyFile", value: .string(keyFile)),
      JSONMember(key: "operatorTokenFile", value: .string(operatorTokenFile)),
    ]
    if let ticketFile { members.append(JSONMember(key: "ticketFile", value: .string(ticketFile))) }
    members.append(JSONMember(key: "dataDirectory", value: .string(dataDirectory)))
    if let masterKeyFile {
      members.append(JSONMember(key: "masterKeyFile", value: .string(masterKeyFile)))
    }
    if keyRotationDays != 90 {
      members.append(JSONMember(key: "keyRotationDays", value: .number(keyRotationDays)))
    }
    return members
  }
}

extension LogLevel {
  /// The level's word in configuration and on the command line.
  package var name: String {
    switch self {
    case .debug: "debug"
    case .info: "info"
    case .warning: "warning"
    case .error: "error"
    }
  }

  /// The level of a word.
  package init?(name: String) {
    guard let level = LogLevel.allCases.first(where: { $0.name == name }) else { return nil }
    self = level
  }
}
