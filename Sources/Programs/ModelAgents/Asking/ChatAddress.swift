internal import Configuration

/// Where chats of OpenAI's kind are held: `POST …/chat/completions`.
package struct ChatAddress: Hashable, Sendable, CustomStringConvertible {
  /// What `init(_:)` takes, for refusals.
  package static let expectation = ModelAddress.expectation

  /// The URL that is asked.
  package let description: String
  /// Whether nobody on the way can read what is sent.
  package var isEncrypted: Bool { description.hasPrefix("https:") }

  /// Whether the server is OpenAI's own.
  package var isOpenAI: Bool {
    ["https://api.openai.com/", "https://api.openai.com:443/"].contains(
      where: description.lowercased().hasPrefix)
  }

  /// Reads an address as `ModelAddress` does.
  package init?(_ text: String) {
    guard let address = ModelAddress(text, endpoint: "/chat/completions") else { return nil }
    description = address.url
  }
}
