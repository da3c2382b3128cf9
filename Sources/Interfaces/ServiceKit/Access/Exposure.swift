/// The hosts that can reach a node's API, and whether its operator chose to let them in unchecked.
package enum Exposure: String, CaseIterable, Sendable {
  /// Only the node's own host.
  case loopback
  /// Other hosts too. They are served only while registration and reads need a token.
  case network
  /// The operator chose to serve anyone, with `--insecure` or an open access policy.
  case insecure
}
