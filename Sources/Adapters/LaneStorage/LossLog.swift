internal import Journal
package import Platform
internal import Primitives
package import Records

/// A record of acknowledged writes that repairs may have lost, kept until the operator clears it.
package struct LossLog: Sendable {
  /// One line of the file.
  package enum Loss: Hashable, Sendable {
    /// One of this node's lanes had reached this position. The loss is resolved once it does again.
    case bundles(LanePosition)
    /// The ledger had reached this height. The loss is resolved once it does again.
    case blocks(through: UInt64)
    /// A loss that no peer can undo.
    case permanent(String)
  }

  /// The file's name in the root of a swarm.
  package static let name = "losses"
  private static let linesMax = 64

  private let path: String

  package init(in directory: String) { path = "\(directory)/\(Self.name)" }

  package var losses: [Loss] {
    lines.map { line in
      let words = line.split(separator: " ").map(String.init)
      if words.count == 2, words[0] == "blocks", let height = UInt64(words[1]) {
        return .blocks(through: height)
      }
      guard words.count == 2, let lane = Digest(hexadecimal: words[0]),
        let number = UInt64(words[1])
      else { return .permanent(line) }
      return .bundles(LanePosition(lane: LaneID(digest: lane), number: number))
    }
  }

  /// Records a loss durably, without duplicates.
  package func add(_ loss: Loss) throws(IOError) {
    let line =
      switch loss {
      case .bundles(let head): "\(head.lane.digest.hexadecimal) \(head.number)"
      case .blocks(let height): "blocks \(height)"
      case .permanent(let text): text
      }
    let all = (lines.filter { $0 != line } + [line]).suffix(Self.linesMax)
    try StoredFile.replace(path, with: all.flatMap { "\($0)\n".utf8 })
  }

  /// Removes all losses.
  package func clear() throws(IOError) { try Files.removeIfPresent(path) }

  private var lines: [String] {
    guard Files.exists(path) else { return [] }
    do {
      return String(decoding: try StoredFile.read(path), as: UTF8.self).split(separator: "\n").map(
        String.init)
    } catch { return ["\(error)"] }
  }
}
