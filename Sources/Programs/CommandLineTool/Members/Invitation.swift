internal import Configuration
internal import ControlCore
internal import Crypto
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Records
internal import Wire

/// The file that `member add` writes and `node join` reads: all that a node's directory needs but
/// the node's own keys. It is secret until it is used, and its certificate's key stays so.
struct Invitation {
  static let fileNames = [
    OperatorKey.pinFileName, OperatorToken.hashFileName, NodeConfiguration.peersFileName,
    PrivateAuthority.tlsFiles.certificate, PrivateAuthority.tlsFiles.privateKey,
    APICredentials.authorityFileName,
  ]

  let name: String
  /// The genesis, the node's peer address, the expiry and the one-time key.
  let token: JoinToken
  let apiPort: UInt16
  var access = NodeAccess.open
  var isEncrypted = false
  var isEdge = false
  var files: ClusterBootstrap.ExtraFiles = []

  var id: NodeID { NodeID(key: token.guestKey.publicKey) }
  var hasCertificate: Bool { files.contains { $0.name == PrivateAuthority.tlsFiles.certificate } }
  var apiURL: String { "\(hasCertificate ? "https" : "http")://\(token.address.withPort(apiPort))" }

  /// The peer addresses of the members.
  var peers: [SeedAddress] {
    let bytes = files.first { $0.name == NodeConfiguration.peersFileName }?.bytes ?? []
    return String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace).compactMap {
      SeedAddress(String($0))
    }
  }

  var json: JSONValue {
    [
      "name": .string(name), "apiPort": .number(apiPort), "access": access.json,
      "encrypted": .bool(isEncrypted), "edge": .bool(isEdge), "token": .string(token.text),
      "files": .object(
        files.map {
          JSONMember(key: $0.name, value: .string(String(decoding: $0.bytes, as: UTF8.self)))
        }),
    ]
  }
}

extension Invitation {
  /// Reads a file, or standard input for `-`.
  init(contentsOf path: String) throws {
    var fields = try JSONFields(
      parsing: path == "-" ? Files.readInputText() : Files.readText(path), source: path)
    guard let text = try fields.optionalText("token") else {
      throw ConfigurationError(
        source: path, reason: "expected an invitation from member add or member replace")
    }
    try self.init(
      name: fields.text("name"), token: JoinToken(text: text),
      apiPort: UInt16(fields.optionalInteger("apiPort", in: 1...65_535) ?? 8_001))
    try Self.check(name: name, source: path)
    access = try fields.optionalObject("access").map(NodeAccess.init) ?? .closed
    isEncrypted = try fields.optionalFlag("encrypted") ?? false
    isEdge = try fields.optionalFlag("edge") ?? false
    var contents = try fields.object("files")
    files = try Self.fileNames.compactMap { name in
      try contents.optionalText(name).map { (name, Array($0.utf8)) }
    }
    try contents.expectNoMore()
    try fields.expectNoMore()
  }

  /// The name becomes that of a directory and of a service.
  static func check(name: String, source: String) throws {
    try Name.check(name, key: "name", source: source)
    guard let first = name.first, first.isLetter || first.isNumber else {
      throw ConfigurationError(
        source: source, key: "name", value: name, reason: "expected a letter or digit first")
    }
  }
}
