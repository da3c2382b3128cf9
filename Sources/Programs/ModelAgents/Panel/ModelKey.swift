internal import Platform
internal import Configuration
internal import ProgramKit

/// Where the secret is that a model's server wants to see: never on a command line, which everybody
/// on the host can read.
package enum ModelKey: Hashable, Sendable {
  /// In the usual variable, for servers that nobody can listen to; others are sent none.
  case usual
  /// In a file that nobody but its owner can read.
  case file(String)
  /// In a variable of the environment.
  case variable(String)

  /// The variable that programs of this kind share.
  package static let usualVariable = "OPENAI_API_KEY"

  /// The key for a server; `nil` when it gets none.
  package func read(for address: ChatAddress) throws -> String? {
    switch self {
    case .usual:
      guard address.isEncrypted, Environment.value(ModelKey.usualVariable) != nil else {
        return nil
      }
      return try ModelKey.value(of: ModelKey.usualVariable)
    case .file(let path):
      return try APIOptions.validatedSecret(SecretFile.read(path), from: path, named: "key")
    case .variable(let name): return try ModelKey.value(of: name)
    }
  }

  private static func value(of variable: String) throws -> String {
    guard let text = Environment.value(variable) else {
      throw ConfigurationError(source: "$\(variable)", reason: "the variable is not set")
    }
    return try APIOptions.validatedSecret(String(text.trimmed), from: "$\(variable)", named: "key")
  }
}
