internal import Primitives
internal import Platform
internal import Configuration

/// A filter that redacts secrets from text to be shared: every occurrence of the secrets in a
/// node's files, and every word that looks like a token, join token or key.
struct SecretFilter {
  static let placeholder = "[secret]"
  /// The prefixes of agent and operator tokens, join tokens, session tokens and webhook secrets.
  private static let prefixes = ["so_", "sot1_", "eyJ", "whsec_"].map { Array($0.utf8) }
  /// Shorter words are not treated as secrets.
  private static let secretBytesMin = 12

  private let secrets: [[UInt8]]

  /// Loads the secrets in `files`, line by line.
  init(files: [String]) {
    secrets = files.flatMap { path -> [[UInt8]] in
      // A user who cannot read a secret cannot have written it anywhere.
      let bytes = (try? Files.read(path)) ?? []
      return bytes.split { $0 == 0x0A || $0 == 0x0D || $0 == 0x20 }.map(Array.init)
        .filter { $0.count >= SecretFilter.secretBytesMin }
    }
  }

  func redact(_ text: [UInt8]) -> [UInt8] {
    let placeholder = Array(SecretFilter.placeholder.utf8)
    let text = secrets.reduce(text) { $0.replacing($1, with: placeholder) }
    var result: [UInt8] = []
    result.reserveCapacity(text.count)
    var rest = text[...]
    while !rest.isEmpty {
      let separator = rest.prefix { !SecretFilter.isTokenByte($0) }
      result += separator
      rest = rest.dropFirst(separator.count)
      var word = rest.prefix(while: SecretFilter.isTokenByte)
      let isSecret = SecretFilter.prefixes.contains { word.starts(with: $0) }
      // Base64 secrets continue past characters that end other words.
      if isSecret { word = rest.prefix { SecretFilter.isTokenByte($0) || "+/=".utf8.contains($0) } }
      rest = rest.dropFirst(word.count)
      result += isSecret && word.count >= SecretFilter.secretBytesMin ? placeholder : Array(word)
    }
    return result
  }

  private static func isTokenByte(_ byte: UInt8) -> Bool { byte.isPortableNameByte }
}
