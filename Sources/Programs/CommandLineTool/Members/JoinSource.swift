internal import Configuration
internal import Platform
internal import Primitives
internal import ProgramKit

/// The credential with which a host joins a cluster.
enum JoinCredential {
  /// The directory of an initial member, from `cluster plan --archives`.
  case archive(PlannedArchive)
  case invitation(Invitation)
  case token(JoinToken)

  /// The start of a join token of any version, so that `JoinToken` can say what is wrong with it.
  private static let tokenStart = "sot"
  /// The largest archive that is read from standard input, which is held in memory.
  private static let inputBytesMax = 256 << 20

  /// Reads a file, standard input for `-`, or a join token itself.
  init(_ argument: String) throws {
    if argument.hasPrefix(Self.tokenStart), argument.contains("_"), !Files.exists(argument) {
      self = .token(try JoinToken(text: argument))
    } else if argument == "-" {
      let bytes = try Files.read(.standardInput, limit: Self.inputBytesMax)
      self = try PlannedArchive(bytes).map(Self.archive) ?? Self(text: bytes, source: argument)
    } else if let archive = try PlannedArchive(path: argument) {
      self = .archive(archive)
    } else {
      try self.init(text: Files.read(argument), source: argument)
    }
  }

  private init(text bytes: [UInt8], source: String) throws {
    let text = TextDecoder.text(bytes)
    let trimmed = String(decoding: text, as: UTF8.self).trimmed
    guard !trimmed.isEmpty else { throw ConfigurationError(source: source, reason: "it is empty") }
    if trimmed.hasPrefix(Self.tokenStart) {
      self = .token(try JoinToken(text: String(trimmed)))
    } else if trimmed.contains("{"), !text.contains(0) {
      self = .invitation(try Invitation(json: text, source: source))
    } else {
      throw ConfigurationError(
        source: source,
        reason: "expected an invitation from member add or member replace, a join token, or an "
          + "uncompressed archive from cluster plan --archives")
    }
  }

  /// The token with which the node asks for admission; `nil` for an initial member.
  var token: JoinToken? {
    switch self {
    case .archive: nil
    case .invitation(let invitation): invitation.token
    case .token(let token): token
    }
  }

  /// The name that the node gets.
  var nodeName: String {
    get throws {
      switch self {
      case .archive(let archive): try archive.settings().name
      case .invitation(let invitation) where invitation.group == nil: invitation.name
      case .invitation, .token: ThisHost.name
      }
    }
  }
}

/// A directory of secrets, as it is mounted into a container. A file for this host has its name, or
/// the name `own` where a mount cannot be named after the host.
struct SecretsDirectory {
  let path: String

  /// The file with this host's credential, if there is one.
  var credentialFile: String? { first(of: candidates) }

  /// The file with this host's master key, if there is one.
  var masterKeyFile: String? { first(of: ["own.key", "\(ThisHost.name).key", "group.key"]) }

  /// The error for a directory without a credential.
  var emptiness: ConfigurationError {
    ConfigurationError(
      source: path,
      reason: "this volume has no node, and none of \(candidates.joined(separator: ", ")) exists")
  }

  private var candidates: [String] {
    ["own", ThisHost.name].flatMap { ["\($0).tar", "\($0).invitation", "\($0).ticket"] }
      + ["\(GroupInviteCommand.defaultName).invitation"]
  }

  /// Kubernetes mounts an entry that a secret lacks as an empty directory.
  private func first(of names: [String]) -> String? {
    names.map { Files.resolve($0, in: path) }.first { Files.exists($0) && !Files.isDirectory($0) }
  }
}
