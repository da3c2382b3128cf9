internal import HTTPClient

/// The remedy for a connection that fails because client and node disagree about TLS.
package enum ConnectionHint {
  /// Returns the remedy; `nil` for any other error.
  package static func text(for error: any Error) -> String? {
    guard let failure = error as? HTTPClientError else { return nil }
    if failure.reason == .connectionLost, failure.url.hasPrefix("http://") {
      return "if the node serves TLS, begin its address with https://"
    }
    guard failure.reason == .tls else { return nil }
    return "for nodes with a private CA, pass --ca-file FILE or set SSL_CERT_FILE; for nodes "
      + "without TLS, begin the address with http://"
  }
}
