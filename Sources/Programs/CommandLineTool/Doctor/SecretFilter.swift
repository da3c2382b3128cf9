internal import Primitives
internal import Platform
internal import Configuration

/// Takes secrets out of texts that others are to read: those of a node's files wherever they stand,
/// and every word that has the form of a token, a ticket or a key.
struct SecretFilter {
  /// What stands in their place.
  static let mark = "[secret]"
  /// How tokens of agents and operators, tickets, session tokens and webhooks' secrets begin.
  private static let beginnings = ["so_", "sot1_", "eyJ", "whsec_"].map { Array($0.utf8) }
  /// Shorter words are no secrets.
  private static let secretMin = 12

  private let secrets: [[UInt8]]

  /// Learns the secrets that files hold, line by line.
  init(files: [String]) {
    secrets = files.flatMap { path -> [[UInt8]] in
      // Whoever may not read a secret cannot have written it anywhere.
      let bytes = (try? Files.read(path)) ?? []
      return bytes.split { $0 == 0x0A || $0 == 0x0D || $0 == 0x20 }.map(Array.init)
        .filter { $0.count >= SecretFilter.secretMin }
    }
  }

  /// The text without secrets.
  func clean(_ text: [UInt8]) -> [UInt8] {
    let mark = Array(SecretFilter.mark.utf8)
    let text = secrets.reduce(text) { $0.replacing($1, with: mark) }
    var result: [UInt8] = []
    result.reserveCapacity(text.count)
    var rest = text[...]
    while !rest.isEmpty {
      let between = rest.prefix { !SecretFilter.isPart($0) }
      result += between
      rest = rest.dropFirst(between.count)
      var word = rest.prefix(while: SecretFilter.isPart)
      let isSecret = SecretFilter.beginnings.contains { word.starts(with: $0) }
      // Those in base 64 go on behind what ends other words.
      if isSecret { word = rest.prefix { SecretFilter.isPart($0) || "+/=".utf8.contains($0) } }
      rest = rest.dropFirst(word.count)
      result += isSecret && word.count >= SecretFilter.secretMin ? mark : Array(word)
    }
    return result
  }

  /// Whether a byte may be part of a token.
  private static func isPart(_ byte: UInt8) -> Bool { byte.isPortableNameByte }
}
