internal import Configuration

/// The URL of an OpenAI-compatible chat endpoint: `POST …/chat/completions`.
package struct ChatAddress: Hashable, Sendable, CustomStringConvertible {
  /// A description of the input that `init(_:)` accepts, for error messages.
  package static let expectation = ModelAddress.expectation

  /// The request URL.
  package let description: String

  /// The URL of the Responses API on the same server.
  var responsesURL: String {
    description.replacing("/chat/completions", with: "/responses", maxReplacements: 1)
  }

  /// Whether the server is OpenAI's own.
  package var isOpenAI: Bool {
    ["https://api.openai.com/", "https://api.openai.com:443/"].contains(
      where: description.lowercased().hasPrefix)
  }

  /// Parses an address as `ModelAddress` does.
  package init?(_ text: String) {
    guard let address = ModelAddress(text, endpoint: "/chat/completions") else { return nil }
    description = address.url
  }
}
