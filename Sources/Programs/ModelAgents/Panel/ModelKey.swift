internal import Platform
internal import Configuration
internal import ProgramKit

/// The source of a model server's API key. It is never the command line, which every user on the
/// host can read.
package enum ModelKey: Hashable, Sendable {
  /// The standard environment variable. Its key is sent only to OpenAI.
  case standard
  /// A file that only its owner can read.
  case file(String)
  /// An environment variable.
  case variable(String)

  /// The variable that OpenAI-compatible clients use by convention.
  package static let standardVariable = "OPENAI_API_KEY"

  /// Returns the key for a server, or `nil` if none should be sent.
  package func read(for address: ChatAddress) throws -> String? {
    switch self {
    case .standard:
      guard address.isOpenAI, ModelKey.isOpenAIKeySet(in: Environment.value) else { return nil }
      return try ModelKey.value(of: ModelKey.standardVariable)
    case .file(let path):
      return try APIOptions.validatedSecret(SecretFile.read(path), from: path, named: "key")
    case .variable(let name): return try ModelKey.value(of: name)
    }
  }

  /// Whether the standard variable has a key of OpenAI's. Clients of other servers use it too, as
  /// `panel up` suggests, and then name their server in `OPENAI_BASE_URL`.
  package static func isOpenAIKeySet(in environment: (String) -> String?) -> Bool {
    guard let key = environment(standardVariable)?.trimmed, !key.isEmpty, !key.hasPrefix("so_")
    else { return false }
    guard let url = environment("OPENAI_BASE_URL"), !url.isEmpty else { return true }
    return ChatAddress(url)?.isOpenAI ?? false
  }

  private static func value(of variable: String) throws -> String {
    guard let text = Environment.value(variable) else {
      throw ConfigurationError(source: "$\(variable)", reason: "the variable is not set")
    }
    return try APIOptions.validatedSecret(String(text.trimmed), from: "$\(variable)", named: "key")
  }
}
