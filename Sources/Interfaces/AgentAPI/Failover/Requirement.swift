internal import HTTPServer
internal import Primitives
internal import SwarmBackend

/// The header `X-Require`: the cluster and the levels without which a client wants another node.
struct Requirement {
  static let header = "X-Require"
  static let clusterPrefix = "cluster="

  private(set) var cluster: Substring?
  private(set) var levels: ServedLevels = []

  /// Returns `nil` without the header. Unknown words, as of later clients, are ignored.
  init?(_ headers: HTTPHeaders) {
    guard let text = headers[Self.header] else { return nil }
    for word in text.split(whereSeparator: { $0 == "," || $0 == " " }) {
      if word.hasPrefix(Self.clusterPrefix) { cluster = word.dropFirst(Self.clusterPrefix.count) }
      for (name, level) in ServedLevels.named where name == word { levels.insert(level) }
    }
  }
}
